# Without the Secret there is nothing to evaluate; files cannot tell that it does not exist.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY}]
expect:
  conditions:
    SecretExists: False SecretNotFound
    KeysValid: Unknown SecretNotFound
    Ready: {is: False SecretNotFound, says: [SecretExists is False (SecretNotFound)]}
  offline:
    SecretExists: Unknown NotInInput
    KeysValid: Unknown NotInInput
    Ready: Unknown NotInInput
