apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata: {name: billing}
spec:
  provision: {instanceRef: {name: main}}
  rotation: {minOverlap: 0s}
---
apiVersion: v1
kind: Pod
metadata: {name: billing}
spec:
  containers:
    - name: app
      image: billing:1
      env: [{name: DATABASE_URL, valueFrom: {secretKeyRef: {name: main-billing-postgresql, key: uri}}}]
