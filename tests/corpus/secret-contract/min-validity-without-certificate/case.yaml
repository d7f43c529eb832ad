# A value without a certificate cannot satisfy minValidity.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: ca.crt, format: PEM, minValidity: 720h}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData:
      ca.crt: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgAqotZ9z5E/7oYVqC
        aB2Umw8mQ2o5SFtMHWW4/1PgBJGhRANCAAR1sSVk1+ZsOGD2w26LKMnBm00WbyDW
        HuBfrdPccqxgpQcEqoognv3Ov4IC7IkZlZ2ggjNE21YrAqP61D+1cDh1
        -----END PRIVATE KEY-----
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [has no PEM certificate]}
    Ready: False KeysInvalid
  violations: [{key: ca.crt, rule: minValidity}]
