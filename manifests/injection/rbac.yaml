# The controller keeps caBundle of the configuration beside this file.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: covenant-controller-injection
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [covenant]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: covenant-controller-injection
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: covenant-controller-injection
subjects:
  - kind: ServiceAccount
    name: covenant-controller
    namespace: covenant-system
