apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata: {name: storefront}
spec:
  secretRef: {name: storefront}
  requiredKeys:
    - {name: username}
    - {name: password, minLength: 16}
---
apiVersion: v1
kind: Secret
metadata: {name: storefront}
stringData: {usrname: shop, password: short}
---
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata: {name: orders}
spec:
  provision: {instanceRef: {name: main}}
  reclaimPolicy: Delete
