# Refuses syncs of the External Secrets Operator that would break a labelled contract: kubectl apply -k manifests/sync-guard
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
