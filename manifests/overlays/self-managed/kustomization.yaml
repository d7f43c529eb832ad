# The whole installation with the controller as the certificate authority: kubectl apply -k manifests/overlays/self-managed
# Nothing else is needed. The controller makes the authority and the webhook's certificate, renews both, and keeps caBundle
# right; the webhook reads its Secret through the API.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../namespace
  - ../../crds
  - ../../rbac
  - ../../rbac/certificates
  - ../../policies
  - ../../webhook
  - ../../controller
patches:
  - path: webhook.yaml
  - path: controller.yaml
images:
  # The image as your registry knows it:
  #   newName: your.registry/platform/covenant
  - name: covenant
    newTag: 0.3.0
