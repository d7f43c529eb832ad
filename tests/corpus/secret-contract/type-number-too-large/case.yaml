# A number that no 64 bits hold is not a length.
except:
  controller: "The API server tells the bound of the number too, though its type is wrong."
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 1e+30}]
expect:
  faults:
  - rule: contract/type
    field: "spec.requiredKeys[0].minLength"
    message: 'Invalid value: "float64": spec.requiredKeys[0].minLength in body must be of type int64: "float64"'
  conditions: InvalidSpec
