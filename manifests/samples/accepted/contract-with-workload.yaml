# Accepted, and Ready=True: the keys are right, the declared rotation is young enough, and the workload consumes every key,
# one of them under the name that the contract gives it.
apiVersion: v1
kind: Secret
metadata:
  name: payments-api
  annotations:
    secrets.codepop.tech/rotated-at: "2026-01-15T08:30:00Z"
type: Opaque
stringData:
  DB_USERNAME: payments
  DB_PASSWORD: correct-horse-battery
  provider.json: '{"endpoint": "https://provider.example.com", "retries": 3}'
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: payments-api
spec:
  replicas: 0
  selector:
    matchLabels:
      app: payments-api
  template:
    metadata:
      labels:
        app: payments-api
    spec:
      containers:
        - name: api
          image: payments-api:1
          envFrom:
            - secretRef:
                name: payments-api
          env:
            - name: PROVIDER_CONFIG
              valueFrom:
                secretKeyRef:
                  name: payments-api
                  key: provider.json
---
apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata:
  name: payments-api
spec:
  secretRef:
    name: payments-api
  requiredKeys:
    - name: DB_USERNAME
    - name: DB_PASSWORD
      minLength: 16
      maxLength: 256
    - name: provider.json
      envName: PROVIDER_CONFIG
      format: JSON
  workloadRefs:
    - apiVersion: apps/v1
      kind: Deployment
      name: payments-api
      containers: [api]
      consumption: EnvVars
  rotation:
    # Ten years, so that this sample does not grow old; 720h is a usual value.
    maxAge: 87600h
  policy:
    requireWorkloadReference: true
    requireRotationPolicy: true
    requirePlausibleValues: true
