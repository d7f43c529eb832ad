apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - service-accounts.yaml
  - webhook.yaml
  - controller.yaml
  - controller-namespace.yaml
  - fingerprint.yaml
  - controller-secrets.yaml
  # Leave this one out to bind the role per namespace: controller-secrets.yaml says how.
  - controller-secrets-binding.yaml
  - controller-delivery.yaml
  # Leave this one out too, because its role also reads Secrets: controller-delivery.yaml says how.
  - controller-delivery-binding.yaml
  - contract-roles.yaml
  - tenant-roles.yaml
  - service-binding.yaml
  - resource-admin.yaml
  - database-repair.yaml
  - lease-viewer.yaml
