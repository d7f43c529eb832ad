# The platform's database administrators: they register servers and databases, set reclaim policies and, with the virtual
# verb `reopen`, give a released database back for use. They cannot `bind`, nor write any status, and read Tenants only.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: covenant-resource-admin
  labels:
    app.kubernetes.io/name: covenant
rules:
  - apiGroups: [database.ayatori.ddupan.top]
    resources: [postgresqlinstances]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [database.ayatori.ddupan.top]
    resources: [postgresqldatabases]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection, reopen]
  - apiGroups: [database.ayatori.ddupan.top]
    resources: [postgresqltenants]
    verbs: [get, list, watch]
  # `covenant status -A` also shows contracts, and the Events of each object.
  - apiGroups: [secrets.codepop.tech]
    resources: [secretcontracts]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # As in covenant-lease-viewer, so that `covenant status` notices a stopped controller.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [covenant-controller]
    verbs: [get, list]
