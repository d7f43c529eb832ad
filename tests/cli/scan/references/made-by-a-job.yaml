# A Job names the Secret in its arguments, so it is the presumed maker.
# flags:
# findings:
apiVersion: batch/v1
kind: Job
metadata: {name: make-cert, namespace: shop}
spec:
  template:
    spec:
      containers: [{name: create, args: [create, --secret-name=hook-tls]}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  template:
    spec:
      containers:
        - name: app
          envFrom: [{secretRef: {name: hook-tls}}]
