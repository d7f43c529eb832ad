# Accepted: an existing database with an existing login. Its name and password are in the Secret `billing` in the namespace
# covenant-credentials. The database is kept when it is released.
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLDatabase
metadata:
  name: billing
  annotations:
    # The namespace and name of the only Tenant that may bind it. Without the annotation, any Tenant may.
    database.ayatori.ddupan.top/reserved-for: default/billing
spec:
  instanceRef:
    name: main
  database: billing
  loginRole: billing_owner
  source: Import
  credentialRef:
    mount: kubernetes
    path: billing
