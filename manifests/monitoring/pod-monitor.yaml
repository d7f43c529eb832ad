# Both processes on their port for health and metrics. The shipped NetworkPolicies let the namespace `monitoring` reach it.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: covenant
  namespace: covenant-system
  labels:
    app.kubernetes.io/name: covenant
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: covenant
  podMetricsEndpoints:
    - port: health
      path: /metrics
      # Keeps the namespace of an object with a problem, which the Pod's namespace would replace.
      honorLabels: true
