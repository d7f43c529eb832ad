# Part of the ConfigMap argocd-cm: what is Ready is Healthy, what is wrong is Degraded. What is not judged yet or waits for an
# object that another tool has still to make is Progressing, because a sync with waves fails at the first Degraded object.
#
# Do not sync PostgreSQLTenants with Force: Argo CD would delete a Tenant whose edit is refused, and with reclaimPolicy Delete that
# drops its database. Annotate other objects with `argocd.argoproj.io/sync-options: Force=true,Replace=true` instead.
# No annotation exempts a Tenant from a forced sync; only reclaimPolicy Retain keeps its data then.
# To keep a Tenant that is removed from Git, annotate it with `argocd.argoproj.io/sync-options: Prune=false,Delete=false`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  namespace: argocd
  labels:
    app.kubernetes.io/part-of: argocd
data:
  resource.customizations.health.secrets.codepop.tech_SecretContract: |
    health = {status = "Progressing", message = "not judged yet"}
    awaited = {SecretNotFound = true, ExternalSecretNotFound = true, ExternalSecretNotReady = true, TargetMissing = true,
      WorkloadNotFound = true}
    if obj.status ~= nil and obj.status.conditions ~= nil then
      for _, condition in ipairs(obj.status.conditions) do
        if condition.type == "Ready" and condition.observedGeneration == obj.metadata.generation then
          health.message = condition.reason .. ": " .. condition.message
          if condition.status == "True" then
            health.status = "Healthy"
          elseif condition.status == "False" and not awaited[condition.reason] then
            health.status = "Degraded"
          end
        end
      end
    end
    return health
  resource.customizations.health.database.ayatori.ddupan.top_PostgreSQLTenant: |
    health = {status = "Progressing", message = "not judged yet"}
    if obj.status ~= nil and obj.status.conditions ~= nil then
      for _, condition in ipairs(obj.status.conditions) do
        if condition.type == "Ready" and condition.observedGeneration == obj.metadata.generation then
          health.message = condition.reason .. ": " .. condition.message
          if condition.status == "True" then
            health.status = "Healthy"
          elseif condition.reason == "DatabaseLost" or condition.reason == "InvalidSpec" then
            health.status = "Degraded"
          end
        end
      end
    end
    return health
