# cert-manager issues no certificate for a listener that it is told to ignore.
# flags: --complete
# findings: error SecretNotMade
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: edge
  namespace: shop
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt
    cert-manager.io/ignore-tls-listeners: partner,internal
spec:
  gatewayClassName: x
  listeners:
  - {name: public, hostname: shop.example.com, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: shop-tls}]}}
  - {name: internal, hostname: admin.example.com, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: own-certificate}]}}
