# ingress-nginx reads the key "auth" unless the Secret is a map of users. A name may have a namespace.
# flags: --complete
# findings: warning KeyNotMade, warning SecretNotMade
apiVersion: v1
kind: Secret
metadata: {name: users, namespace: shop}
stringData: {admin: made-up}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: file
  namespace: shop
  annotations: {nginx.ingress.kubernetes.io/auth-secret: users}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: map
  namespace: mail
  annotations:
    nginx.ingress.kubernetes.io/auth-secret: shop/users
    nginx.ingress.kubernetes.io/auth-secret-type: auth-map
    haproxy.org/server-ca: missing
