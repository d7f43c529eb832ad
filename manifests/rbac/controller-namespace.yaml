# What the controller may do in its own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: covenant-controller
  namespace: covenant-system
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
rules:
  # Leader election: this one Lease is taken, renewed and given up.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [covenant-controller]
    verbs: [update]
  # Claims on physical databases and roles are Leases whose names are hashes, so no list of names can limit them; nor can
  # `create` be limited by name at all. A claim is made whole, read, awaited and removed, never changed.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, delete]
  # The admin credentials that a PostgreSQLInstance names, one at a time. No list and no watch.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
  # To store the key of the fingerprints, and to store it again when the Secret is emptied.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [covenant-fingerprint]
    verbs: [list, watch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: covenant-controller
  namespace: covenant-system
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: covenant-controller
subjects:
  - kind: ServiceAccount
    name: covenant-controller
    namespace: covenant-system
