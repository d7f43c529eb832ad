# What the controller may do with its own kinds, anywhere. What it may read of Secrets and workloads stands apart, in
# controller-secrets.yaml. Every write of its own kinds is a PUT under the resourceVersion and UID that were judged, so
# there is `update` and no `patch`: a patch of a status does not look at the UID.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: covenant-controller
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
rules:
  # Contracts: judge them and write the verdict. A contract has no finalizer, so the object itself is never written.
  - apiGroups: [secrets.codepop.tech]
    resources: [secretcontracts]
    verbs: [get, list, watch]
  - apiGroups: [secrets.codepop.tech]
    resources: [secretcontracts/status]
    verbs: [update]

  # Instances: `update` for the finalizer. `create` is for the canary alone, a dry-run CREATE of a faulty Instance that
  # must come back refused before failurePolicy goes to Fail; RBAC cannot say "dry run only".
  - apiGroups: [database.ayatori.ddupan.top]
    resources: [postgresqlinstances]
    verbs: [get, list, watch, create, update]
  # Databases: `create` for a dynamic one, `update` for finalizer and spec.tenantRef, `delete` for a released one whose
  # policy says so. `bind` is a virtual verb: the admission policy covenant-database-bind asks for it. `reopen`
  # is another one, for handing a database back when an administrator asks for that.
  - apiGroups: [database.ayatori.ddupan.top]
    resources: [postgresqldatabases]
    verbs: [get, list, watch, create, update, delete, bind, reopen]
  # Tenants: `update` for the finalizer alone.
  - apiGroups: [database.ayatori.ddupan.top]
    resources: [postgresqltenants]
    verbs: [get, list, watch, update]
  - apiGroups: [database.ayatori.ddupan.top]
    resources: [postgresqlinstances/status, postgresqldatabases/status, postgresqltenants/status]
    verbs: [update]
  # To name a Database (of a claim Lease) or a Tenant (of what is delivered) as the owner that blocks its deletion,
  # where the cluster checks that right.
  - apiGroups: [database.ayatori.ddupan.top]
    resources: [postgresqldatabases/finalizers, postgresqltenants/finalizers]
    verbs: [update]

  # Deleting a CRD deletes all its objects. The controller checks for that before it drops a database.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - postgresqldatabases.database.ayatori.ddupan.top
      - postgresqlinstances.database.ayatori.ddupan.top
      - postgresqltenants.database.ayatori.ddupan.top
    verbs: [get]
  # Nothing is bound in a namespace that is going away. `create` is for covenant-credentials alone: the admission policy
  # covenant-secrets refuses every other name.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, create]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # The one webhook configuration: what is shipped of it, its caBundle and its failurePolicy are the controller's. A list or
  # watch passes only when it asks for this one name (fieldSelector metadata.name=covenant).
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [covenant]
    verbs: [get, list, watch, patch]
  # To tell whether injection is installed. manifests/injection adds `patch`, for its caBundle.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [covenant]
    verbs: [get, list, watch]
  # To tell whether the sync guard is installed.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    resourceNames: [covenant-sync-guard]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: covenant-controller
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: covenant-controller
subjects:
  - kind: ServiceAccount
    name: covenant-controller
    namespace: covenant-system
