# What checking contracts needs in the namespaces of the teams: the Secret, the ExternalSecret that makes it, the
# workloads that consume it. Read only, but for one thing: an ExternalSecret that was delivered to a PostgreSQLTenant is deleted with
# its Tenant. Without `delete` the garbage collection does that, a little later.
#
# The controller reads the bytes of one Secret at a time (`get`) and watches the metadata of all of them. RBAC has no
# "metadata only": whoever may list Secrets may read them, so this is a promise of the program and not of the API server.
# Bind this role as narrowly as your cluster wants:
#
#   - for the cluster, as controller-secrets-binding.yaml does; or
#   - per namespace: leave that file out of rbac/kustomization.yaml, make one RoleBinding in each namespace that takes
#     part, and start the controller with one --watch-namespace for each:
#
#       kubectl create rolebinding covenant-controller-secrets --namespace TEAM \
#         --clusterrole covenant-controller-secrets --serviceaccount covenant-system:covenant-controller
#
# A contract in a namespace where it is not bound says so itself: Ready=Unknown with reason AccessDenied.
#
# The rule for ExternalSecrets does nothing where the External Secrets Operator is not installed, and may be taken out where
# no contract names one: the controller is ready without it, and a contract that does has ExternalSecretReady=Unknown with
# reason AccessDenied.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: covenant-controller-secrets
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch]
  - apiGroups: [external-secrets.io]
    resources: [externalsecrets]
    verbs: [get, list, watch, delete]
  - apiGroups: [apps]
    resources: [deployments, statefulsets, daemonsets]
    verbs: [get, list, watch]
  # Watched only once a contract names one.
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [get, list, watch]
  # To see which Pods started before their Secret changed.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
