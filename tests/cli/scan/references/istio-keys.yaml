# Istio also reads the keys cert and key.
# flags:
# findings:
apiVersion: v1
kind: Secret
metadata: {name: gw-tls, namespace: shop}
stringData: {cert: x, key: z}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: gw, namespace: shop}
spec:
  gatewayClassName: istio
  listeners: [{name: https, hostname: a.example.com, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: gw-tls}]}}]
