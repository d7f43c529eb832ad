# Accepted: a database whose password rotates every 30 days, an application, and the contract that restarts its Pods.
# Restarts must be enabled in the cluster. For a Tenant that exists already, the order matters: follow
# docs/databases/rotate.md#rotate-without-failed-logins.
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata:
  name: bookings
spec:
  provision:
    instanceRef: {name: main}
  rotation:
    every: 720h
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bookings}
spec:
  # Set your own image, probe and number of replicas.
  replicas: 0
  selector: {matchLabels: {app: bookings}}
  template:
    metadata: {labels: {app: bookings}}
    spec:
      containers:
        - name: app
          image: bookings:1
          env:
            # The URI has both the user name and the password. A rotation changes both.
            - {name: DATABASE_URL, valueFrom: {secretKeyRef: {name: main-bookings-postgresql, key: uri}}}
            - {name: PGSSLROOTCERT, value: /etc/postgresql/ca.crt}
          # The old Pods stay until the new ones pass this probe.
          readinessProbe: {httpGet: {path: /ready, port: 8080}}
          volumeMounts: [{name: postgresql, mountPath: /etc/postgresql, readOnly: true}]
      volumes:
        - name: postgresql
          secret: {secretName: main-bookings-postgresql, items: [{key: ca.crt, path: ca.crt}]}
---
apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata: {name: bookings}
spec:
  secretRef: {name: main-bookings-postgresql}
  workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: bookings}]
  rotation: {restartOnChange: true}
