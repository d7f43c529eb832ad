# Under the policy ciphertext of SOPS is a violation.
except:
  commandLine: In files, a Secret with ciphertext of SOPS is one that is decrypted later.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: A}, {name: B}]
    policy: {requirePlausibleValues: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {A: 'ENC[AES256_GCM,data:bWFkZS11cA==,iv:aXY=,tag:dGFn,type:str]', B: plain}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [still encrypted by SOPS]}
    Ready: False KeysInvalid
  violations: [{key: A, rule: plausibility}]
