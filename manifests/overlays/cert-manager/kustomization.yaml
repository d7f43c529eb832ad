# The whole installation with cert-manager as the certificate authority: kubectl apply -k manifests/overlays/cert-manager
# cert-manager must be installed; it makes covenant-webhook-tls, renews it, and keeps caBundle right.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../namespace
  - ../../crds
  - ../../rbac
  - ../../policies
  - ../../webhook
  - ../../controller
  - issuers.yaml
  - certificates.yaml
patches:
  - path: inject-ca.yaml
images:
  # The image as your registry knows it:
  #   newName: your.registry/platform/covenant
  - name: covenant
    newTag: 0.3.0
