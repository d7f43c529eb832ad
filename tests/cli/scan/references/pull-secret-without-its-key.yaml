# The API server refuses this type without the key .dockerconfigjson. That is one error, at the maker.
# flags: --complete
# findings: error SecretRefused
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: pull, namespace: shop}
spec:
  secretStoreRef: {name: store, kind: ClusterSecretStore}
  target: {name: pull, template: {type: kubernetes.io/dockerconfigjson}}
  data: [{secretKey: dockerconfigjson, remoteRef: {key: dockerconfigjson}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      imagePullSecrets: [{name: pull}]
      containers: [{name: api, image: x}]
