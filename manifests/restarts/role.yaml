# A restart is a patch of two fields. RBAC cannot limit a patch to those; the admission policy covenant-restarts does.
#
# To allow restarts in some namespaces only, leave role-binding.yaml out and run this for each:
#
#   kubectl create rolebinding covenant-controller-restarts --namespace TEAM \
#     --clusterrole covenant-controller-restarts --serviceaccount covenant-system:covenant-controller
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: covenant-controller-restarts
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
rules:
  - apiGroups: [apps]
    resources: [deployments, statefulsets, daemonsets]
    verbs: [patch]
