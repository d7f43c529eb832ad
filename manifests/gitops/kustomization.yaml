# For an overlay that Argo CD or Flux applies: docs/operate/gitops.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: failure-policy.yaml
