apiVersion: apps/v1
kind: Deployment
metadata:
  name: covenant-webhook
  namespace: covenant-system
spec:
  # A new Pod cannot start beside the old one, which has the node's ports. Without a spare node, a surge would wait for ever.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
      maxSurge: 0
  template:
    spec:
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
