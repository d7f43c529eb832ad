apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  x509: {clientCAFile: ca.crt}
cgroupRoot: /@CGROUP@
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
maxPods: 240
resolvConf: ""
# Nothing answers there, unless a test starts a name server.
clusterDNS: ["@DNS@"]
volumePluginDir: "@FOLDER@/volume-plugins"
# A full disk must cost neither Pods nor images, which cannot be pulled again.
localStorageCapacityIsolation: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
