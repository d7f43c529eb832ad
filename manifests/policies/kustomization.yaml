apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - contract-author.yaml
  - contract-author-binding.yaml
  - database-bind.yaml
  - database-bind-binding.yaml
  - database-reopen.yaml
  - database-reopen-binding.yaml
  - database-policy.yaml
  - database-policy-binding.yaml
  - secrets.yaml
  - secrets-binding.yaml
  - tenant-delivery.yaml
  - tenant-delivery-binding.yaml
  - uninstall.yaml
  - uninstall-binding.yaml
