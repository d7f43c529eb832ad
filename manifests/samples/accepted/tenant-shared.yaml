# Accepted: `catalog` shares its database. The Secret `main-search-postgresql` gets a login that can only read there.
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata:
  name: catalog
spec:
  provision:
    instanceRef:
      name: main
  grants:
    - tenantRef:
        name: search
      access: ReadOnly
---
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata:
  name: search
spec:
  provision:
    instanceRef:
      name: main
  delivery:
    database: catalog
