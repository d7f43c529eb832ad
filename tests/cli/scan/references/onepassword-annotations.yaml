# The operator makes the Secret from the annotations of the Deployment.
# flags: --complete
# findings:
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop, annotations: {operator.1password.io/item-path: vaults/a/items/b, operator.1password.io/item-name: app}}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      containers:
      - name: api
        image: example.com/api
        env:
        - {name: V0, valueFrom: {secretKeyRef: {name: app, key: password}}}
