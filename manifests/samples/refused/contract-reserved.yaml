# Refused by the webhook, with all of these in one answer:
#   spec.injection.mode
#   spec.rotation.restartOnChange
#   spec.rotation.maxAge
#   spec.rotation.rotatedAtAnnotation
# A mode that does not exist, restarts without workloads, a duration that is not Go's, and an annotation
# under a prefix that is not ours to use.
apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata:
  name: reserved
spec:
  secretRef:
    name: web
  injection:
    mode: Enabled
  rotation:
    restartOnChange: true
    maxAge: 30d
    rotatedAtAnnotation: kubernetes.io/rotated-at
