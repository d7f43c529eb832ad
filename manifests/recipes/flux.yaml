# A Kustomization of Flux that is ready only when the contracts in it are. Of a contract that the controller has not looked at
# yet Flux says that the expressions cannot be evaluated, because it has no status, and waits for one. `failed` ends the wait at
# once, so it leaves out what another tool has still to make.
#
# Do not set `force: true` here if the path has PostgreSQLTenants: Flux would delete a Tenant whose edit is refused, and with
# reclaimPolicy Delete that drops its database. Annotate other objects with `kustomize.toolkit.fluxcd.io/force: enabled` instead.
# Under `force: true`, only `kustomize.toolkit.fluxcd.io/ssa: IfNotPresent` exempts a Tenant, and then Flux applies no edit of it.
# To keep a Tenant that is removed from Git, annotate it with `kustomize.toolkit.fluxcd.io/prune: disabled`.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: shop
  namespace: flux-system
spec:
  interval: 10m
  path: ./deploy
  prune: true
  wait: true
  timeout: 5m
  sourceRef:
    kind: GitRepository
    name: shop
  healthCheckExprs:
    - apiVersion: secrets.codepop.tech/v1alpha1
      kind: SecretContract
      inProgress: "!has(status.conditions) || !status.conditions.exists(c, c.type == 'Ready' && c.observedGeneration == metadata.generation && c.status != 'Unknown')"
      failed: "status.conditions.exists(c, c.type == 'Ready' && c.status == 'False' && !(c.reason in ['SecretNotFound', 'ExternalSecretNotFound', 'ExternalSecretNotReady', 'TargetMissing', 'WorkloadNotFound']))"
      current: "status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')"
