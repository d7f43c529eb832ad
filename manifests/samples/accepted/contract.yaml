# Accepted, and Ready=True: the Secret holds every key that the contract asks for.
apiVersion: v1
kind: Secret
metadata:
  name: web
type: Opaque
stringData:
  username: web
  password: correct-horse-battery
  endpoint: https://db.example.com/web
---
apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata:
  name: web
spec:
  secretRef:
    name: web
  requiredKeys:
    - name: username
    - name: password
      minLength: 16
      maxLength: 256
    - name: endpoint
      format: URI
      pattern: ^https://
    # Not there, and need not be; were it there, it would have to be PEM.
    - name: ca.crt
      required: false
      format: PEM
  policy:
    requirePlausibleValues: true
