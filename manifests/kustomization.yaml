# The whole installation: kubectl apply -k manifests
#
# The webhook's Pods wait for the Secret covenant-webhook-tls. docs/operate/certificates.md says how to make it, and
# overlays/ holds the same installation with the certificate taken care of.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - crds
  - rbac
  - policies
  - webhook
  - controller
images:
  # The image as your registry knows it:
  #   newName: your.registry/platform/covenant
  - name: covenant
    newTag: 0.3.0
