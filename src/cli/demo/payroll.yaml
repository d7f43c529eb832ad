apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata: {name: payroll}
spec:
  provision: {instanceRef: {name: main}}
  rotation: {minOverlap: 0s}
---
apiVersion: v1
kind: Pod
metadata: {name: payroll}
spec:
  containers:
    - name: app
      image: payroll:1
      env: [{name: DATABASE_URL, valueFrom: {secretKeyRef: {name: main-payroll-postgresql, key: uri}}}]
