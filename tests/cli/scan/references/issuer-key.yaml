# The Issuer takes a key in lower case, and the Secret has it in capitals.
# flags:
# findings: error KeyNotMade
apiVersion: v1
kind: Secret
metadata: {name: dns, namespace: shop}
stringData: {SECRET_KEY: placeholder}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: acme, namespace: shop}
spec:
  acme:
    server: https://acme.example/directory
    privateKeySecretRef: {name: acme-account}
    solvers:
      - dns01: {route53: {region: r1, secretAccessKeySecretRef: {name: dns, key: secret_key}}}
