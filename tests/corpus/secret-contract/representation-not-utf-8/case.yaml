# Some releases of Kubernetes cannot pass on a variable that is not UTF-8 text.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]
    policy: {requireWorkloadReference: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    data: {USER: Y2Fm6Q==}
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      template:
        spec:
          containers: [{name: app, envFrom: [{secretRef: {name: web}}]}]
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: {is: True WorkloadsReferenceSecret, says: ["139132"]}
    Ready: True ContractSatisfied
