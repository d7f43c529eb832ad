# Gives Pods the variables of contracts with injection.mode EnvVars: kubectl apply -k manifests/injection
# It works with every certificate variant. Read docs/secrets/injection.md before you remove it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - rbac.yaml
  - mutating-webhook-configuration.yaml
