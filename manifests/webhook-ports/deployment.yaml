apiVersion: apps/v1
kind: Deployment
metadata:
  name: covenant-webhook
  namespace: covenant-system
spec:
  template:
    spec:
      containers:
        - name: webhook
          # Choose two different ports here, from 1024 up.
          ports:
            - {name: https, containerPort: 9443, protocol: TCP}
            - {name: health, containerPort: 9080, protocol: TCP}
            - $patch: replace
          # kustomization.yaml fills these in.
          env:
            - {name: COVENANT_LISTEN, value: ":PORT"}
            - {name: COVENANT_METRICS_LISTEN, value: ":PORT"}
