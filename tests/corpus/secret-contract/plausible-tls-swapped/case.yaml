# Under the policy a swapped certificate and key are violations.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    policy: {requirePlausibleValues: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    type: kubernetes.io/tls
    stringData:
      tls.key: |
        -----BEGIN CERTIFICATE-----
        MIIBBjCBraADAgECAgEBMAoGCCqGSM49BAMCMAwxCjAIBgNVBAMMAWEwIBcNMjAw
        MTAxMDAwMDAwWhgPOTk5OTEyMzEyMzU5NTlaMAwxCjAIBgNVBAMMAWEwWTATBgcq
        hkjOPQIBBggqhkjOPQMBBwNCAAR1sSVk1+ZsOGD2w26LKMnBm00WbyDWHuBfrdPc
        cqxgpQcEqoognv3Ov4IC7IkZlZ2ggjNE21YrAqP61D+1cDh1MAoGCCqGSM49BAMC
        A0gAMEUCIQCR0KiRLNkFkpCyQW/byWSXogvSzg6PI8bFcAl5oBrbqAIgSOlUI2iP
        yG/oejsaqRIQisb5eNVoQewv22ktT6BZy9c=
        -----END CERTIFICATE-----
      tls.crt: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgAqotZ9z5E/7oYVqC
        aB2Umw8mQ2o5SFtMHWW4/1PgBJGhRANCAAR1sSVk1+ZsOGD2w26LKMnBm00WbyDW
        HuBfrdPccqxgpQcEqoognv3Ov4IC7IkZlZ2ggjNE21YrAqP61D+1cDh1
        -----END PRIVATE KEY-----
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [but no certificate, but no private key]}
    Ready: False KeysInvalid
  violations: [{key: tls.crt, rule: plausibility}, {key: tls.key, rule: plausibility}]
