# One reference has a typing error, and the other has no maker.
# flags:
# findings: warning SimilarSecret, note MakerUnknown
apiVersion: v1
kind: Secret
metadata: {name: git-logins, namespace: shop}
stringData: {password: placeholder}
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: config, namespace: shop}
spec: {url: "https://git.example/config", secretRef: {name: git-login}}
---
apiVersion: notification.toolkit.fluxcd.io/v1beta3
kind: Provider
metadata: {name: chat, namespace: shop}
spec: {type: slack, secretRef: {name: chat-token}}
