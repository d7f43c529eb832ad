# Half a byte is not a length.
except:
  controller: "Kubernetes 1.34 says it in other words than 1.37, whose words these are."
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 1.5}]
expect:
  faults:
  - rule: contract/type
    field: "spec.requiredKeys[0].minLength"
    message: 'Invalid value: "float64": spec.requiredKeys[0].minLength in body must be of type int64: "float64"'
  conditions: InvalidSpec
