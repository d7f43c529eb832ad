# Lets `covenant status` see whether the controller is running. The Lease holds only a Pod's name and times. The tool does not
# know Covenant's namespace, so it lists by name; a list without that name is refused.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: covenant-lease-viewer
  labels:
    app.kubernetes.io/name: covenant
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [covenant-controller]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: covenant-lease-viewer
  labels:
    app.kubernetes.io/name: covenant
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: covenant-lease-viewer
# GKE can refuse a binding to all users. Give people a binding of their own, because an upgrade resets this list.
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:serviceaccounts
