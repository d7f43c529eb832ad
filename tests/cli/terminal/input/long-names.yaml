apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: payment-provider-credentials, namespace: checkout-production}
spec:
  secretStoreRef: {kind: ClusterSecretStore, name: vault}
  data: [{secretKey: api-key, remoteRef: {key: checkout/provider}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: checkout-settlement-worker, namespace: checkout-production}
spec:
  template:
    spec:
      containers:
        - name: worker
          env:
            - {name: SIGNING_KEY, valueFrom: {secretKeyRef: {name: payment-provider-credentials, key: signing-key}}}
            - {name: QUEUE_URL, valueFrom: {secretKeyRef: {name: settlement-queue, key: url}}}
