# Lets a namespace use only the Instances and Databases that it was granted: kubectl apply -k manifests/use-policy
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
