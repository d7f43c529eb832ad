apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: covenant-controller
  namespace: covenant-system
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: controller
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: covenant
      app.kubernetes.io/component: controller
  policyTypes: [Ingress, Egress]
  # Ports are numbers, because OVN-Kubernetes reads a name as all ports.
  ingress:
    # Health and metrics: the monitoring namespace. The kubelet's probes come from the node itself and need no rule.
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - port: 8080
          protocol: TCP
  egress:
    # The API server, on the Service's port or, after translation, on its own.
    - ports:
        - port: 443
          protocol: TCP
        - port: 6443
          protocol: TCP
        # minikube
        - port: 8443
          protocol: TCP
        # MicroK8s
        - port: 16443
          protocol: TCP
    # PostgreSQL. Add the ports of your PostgreSQLInstances that listen on another one.
    - ports:
        - port: 5432
          protocol: TCP
    # DNS.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
        # OpenShift's DNS Pods, after translation.
        - port: 5353
          protocol: UDP
        - port: 5353
          protocol: TCP
        # Gardener's DNS Pods, after translation.
        - port: 8053
          protocol: UDP
        - port: 8053
          protocol: TCP
