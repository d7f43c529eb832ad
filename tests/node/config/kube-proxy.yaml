apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: admin.kubeconfig}
clusterCIDR: "@PODS@"
hostnameOverride: node-1
# The connection table belongs to the machine: leave its sizes and times alone.
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
