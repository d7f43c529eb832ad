# Refused by the schema, with these:
#   spec.provision.database
#   spec.provision.loginRole
# Names that PostgreSQL reserves.
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata:
  name: reserved
spec:
  provision:
    instanceRef:
      name: main
    database: template0
    loginRole: public
