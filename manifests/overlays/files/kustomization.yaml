# The whole installation with a certificate from files:
#
#   webhook-certs/make-certificate.sh manifests/overlays/files/certificates
#   kubectl apply -k manifests/overlays/files
#
# The three files stand in certificates/ beside this one (git ignores that folder). Make them with the script, or put there
# what your own authority signed. Renew: make them again before they run out, and apply again; the webhook takes up the
# new pair without a restart.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../namespace
  - ../../crds
  - ../../rbac
  - ../../policies
  - ../../webhook
  - ../../controller
secretGenerator:
  - name: covenant-webhook-tls
    namespace: covenant-system
    type: kubernetes.io/tls
    files:
      - certificates/tls.crt
      - certificates/tls.key
      - certificates/ca.crt
generatorOptions:
  # One fixed name: a renewal must change the Secret that the Pods have mounted, not make another.
  disableNameSuffixHash: true
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: webhook
replacements:
  # The authority's certificate is what the API server checks the webhook against.
  - source:
      kind: Secret
      name: covenant-webhook-tls
      fieldPath: data.[ca.crt]
    targets:
      - select:
          kind: ValidatingWebhookConfiguration
          name: covenant
        fieldPaths:
          - webhooks.*.clientConfig.caBundle
        options:
          create: true
images:
  # The image as your registry knows it:
  #   newName: your.registry/platform/covenant
  - name: covenant
    newTag: 0.3.0
