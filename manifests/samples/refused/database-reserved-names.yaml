# Refused by the schema, with these:
#   spec.database
#   spec.loginRole
# Names that PostgreSQL reserves.
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLDatabase
metadata:
  name: reserved-names
spec:
  instanceRef:
    name: main
  database: template1
  loginRole: pg_monitor
  source: Provision
