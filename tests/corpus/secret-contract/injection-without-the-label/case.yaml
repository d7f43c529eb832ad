# Without the label, the webhook is not asked about the Pods.
except:
  controller: the result depends on whether the cluster has the component for injection; tests/apiserver/injection.rs shows both
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: user, envName: USER}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, containers: [app]}]
    injection: {mode: EnvVars}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {user: app}
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      template:
        metadata:
          annotations: {secrets.codepop.tech/contracts: web}
        spec:
          containers: [{name: app}, {name: sidecar}]
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: False ReferenceMissing
    Ready: True ContractSatisfied
  workloadFindings:
  - {kind: Deployment, name: web, container: '', reason: NotInjected}
