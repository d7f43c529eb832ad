# Everything that runs lives here, under the strictest Pod Security level: a Pod that asks for more is refused.
apiVersion: v1
kind: Namespace
metadata:
  name: covenant-system
  # It holds the administrators' Secrets, the CA and the fingerprint key, so GitOps tools must not prune it.
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/part-of: covenant
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/warn: restricted
