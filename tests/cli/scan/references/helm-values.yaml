# In Helm values, a finding is never an error.
# flags:
# findings: warning KeyNotMade
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: mail, namespace: shop}
spec:
  secretStoreRef: {kind: SecretStore, name: vault}
  data: [{secretKey: token, remoteRef: {key: shop/mail}}]
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: shop}
spec:
  chartRef: {kind: OCIRepository, name: generic-app}
  values:
    controllers:
      web:
        containers:
          app:
            env:
              LOGIN: {valueFrom: {secretKeyRef: {name: mail, key: login}}}
