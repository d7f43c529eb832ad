# cert-manager skips a TLS block without hosts, and a listener without a host name.
# flags: --complete
# findings: error SecretNotMade, error SecretNotMade
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  namespace: shop
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt
spec:
  tls: [{secretName: web-tls}]
  defaultBackend: {service: {name: web, port: {number: 80}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: gw, namespace: shop, annotations: {cert-manager.io/cluster-issuer: letsencrypt}}
spec:
  gatewayClassName: x
  listeners: [{name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: gw-tls}]}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      containers: [{name: api, image: x}]
