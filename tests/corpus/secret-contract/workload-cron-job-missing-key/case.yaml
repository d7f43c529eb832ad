# A CronJob that does not take a required key fails like any workload.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: batch/v1, kind: CronJob, name: web}]
    policy: {requireWorkloadReference: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app}
  workloads:
  - apiVersion: batch/v1
    kind: CronJob
    metadata: {name: web}
    spec:
      jobTemplate:
        spec:
          template: {spec: {containers: [{name: app}]}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: {is: False ReferenceMissing, says: ['CronJob "web", container "app"']}
    Ready: False ReferenceMissing
  workloadFindings:
  - {kind: CronJob, name: web, container: app, key: USER, reason: ReferenceMissing}
