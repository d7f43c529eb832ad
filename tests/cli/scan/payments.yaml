apiVersion: v1
kind: Secret
metadata: {name: payments}
stringData: {token: an-example-token}
---
apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata: {name: payments}
spec:
  secretRef: {name: payments}
  injection: {mode: EnvVars}
  requiredKeys: [{name: token, envName: PAYMENTS_TOKEN}]
  workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: payments, containers: [api]}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: payments}
spec:
  selector:
    matchLabels: {app: payments}
  template:
    metadata:
      labels: {app: payments, secrets.codepop.tech/inject: "true"}
      annotations: {secrets.codepop.tech/contracts: payments}
    spec:
      containers:
        - {name: api, image: example.com/payments}
        - {name: proxy, image: example.com/proxy}
