# A final line break is plausible with a format, in a configuration file, and where the pattern demands it.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: A, format: JSON}, {name: B, pattern: '\n$'}, {name: app.ini}]
    policy: {requirePlausibleValues: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {A: "{}\n", B: "line\n", app.ini: "debug=1\n"}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
keeps: [plausibility]
