# Accepted. Ready is False with reason SecretNotFound until the Secret is there, and True once the External Secrets Operator
# has made it. Until then ExternalSecretReady is Unknown with reason APINotServed where the operator is not installed, and
# False with reason ExternalSecretNotFound where it is. The ExternalSecret that would fulfil the contract:
#
#   apiVersion: external-secrets.io/v1
#   kind: ExternalSecret
#   metadata:
#     name: billing
#   spec:
#     refreshInterval: 1h
#     secretStoreRef:
#       kind: ClusterSecretStore
#       name: vault
#     data:
#       - secretKey: API_KEY
#         remoteRef:
#           key: billing
#           property: apiKey
apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata:
  name: billing
spec:
  secretRef:
    name: billing
  requiredKeys:
    - name: API_KEY
      minLength: 20
  externalSecretRef:
    name: billing
    apiVersion: external-secrets.io/v1
  policy:
    requireExternalSecretReady: true
    requirePlausibleValues: true
