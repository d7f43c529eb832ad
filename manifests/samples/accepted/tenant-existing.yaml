# Accepted: a team asks for a database that the platform has registered (database-import.yaml).
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata:
  name: billing
spec:
  databaseRef:
    name: billing
