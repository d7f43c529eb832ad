# Accepted: an existing database with an existing login. Its name and password are in the Secret `ledger` in the namespace
# covenant-credentials. The database is kept when it is released.
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLDatabase
metadata:
  name: ledger
spec:
  instanceRef:
    name: main
  database: ledger
  loginRole: ledger_owner
  source: Import
  credentialRef:
    mount: kubernetes
    path: ledger
