# Accepted: a team's database, the application that uses it, and the contract between them. Covenant makes the database and
# delivers the Secret `main-checkout-postgresql`; the contract proves that it is whole and that the application takes it.
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata:
  name: checkout
spec:
  provision:
    instanceRef:
      name: main
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: checkout
spec:
  replicas: 0
  selector:
    matchLabels:
      app: checkout
  template:
    metadata:
      labels:
        app: checkout
    spec:
      containers:
        - name: checkout
          image: checkout:1
          env:
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef:
                  name: main-checkout-postgresql
                  key: uri
            # The URI asks for verify-full, and libpq looks for the authority here.
            - name: PGSSLROOTCERT
              value: /etc/postgresql/ca.crt
          volumeMounts:
            - name: postgresql
              mountPath: /etc/postgresql
              readOnly: true
      volumes:
        - name: postgresql
          secret:
            secretName: main-checkout-postgresql
            items:
              - key: ca.crt
                path: ca.crt
---
apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata:
  name: checkout-database
spec:
  secretRef:
    name: main-checkout-postgresql
  requiredKeys:
    - name: uri
      envName: DATABASE_URL
      format: URI
      pattern: ^postgresql://
  workloadRefs:
    - apiVersion: apps/v1
      kind: Deployment
      name: checkout
      containers: [checkout]
      consumption: EnvVars
  policy:
    requirePlausibleValues: true
