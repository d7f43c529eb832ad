# With the policy turned off, ciphertext of SOPS in a cluster gets a note.
except:
  commandLine: In files, a Secret with ciphertext of SOPS is one that is decrypted later.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: A}, {name: B}]
    policy: {requirePlausibleValues: false}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {A: 'ENC[AES256_GCM,data:bWFkZS11cA==,iv:aXY=,tag:dGFn,type:str]', B: plain}
expect:
  conditions:
    KeysValid: {is: True RulesSatisfied, says: ['Note: the value of "A" is still encrypted by SOPS']}
    Ready: True ContractSatisfied
