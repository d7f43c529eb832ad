# Warns at kubectl apply when a Secret lacks a key that a contract requires: kubectl apply -k manifests/warnings
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
