# A valid certificate with its own key is plausible.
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
      tls.crt: |
        -----BEGIN CERTIFICATE-----
        MIIBBjCBraADAgECAgEBMAoGCCqGSM49BAMCMAwxCjAIBgNVBAMMAWEwIBcNMjAw
        MTAxMDAwMDAwWhgPOTk5OTEyMzEyMzU5NTlaMAwxCjAIBgNVBAMMAWEwWTATBgcq
        hkjOPQIBBggqhkjOPQMBBwNCAAR1sSVk1+ZsOGD2w26LKMnBm00WbyDWHuBfrdPc
        cqxgpQcEqoognv3Ov4IC7IkZlZ2ggjNE21YrAqP61D+1cDh1MAoGCCqGSM49BAMC
        A0gAMEUCIQCR0KiRLNkFkpCyQW/byWSXogvSzg6PI8bFcAl5oBrbqAIgSOlUI2iP
        yG/oejsaqRIQisb5eNVoQewv22ktT6BZy9c=
        -----END CERTIFICATE-----
      tls.key: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgAqotZ9z5E/7oYVqC
        aB2Umw8mQ2o5SFtMHWW4/1PgBJGhRANCAAR1sSVk1+ZsOGD2w26LKMnBm00WbyDW
        HuBfrdPccqxgpQcEqoognv3Ov4IC7IkZlZ2ggjNE21YrAqP61D+1cDh1
        -----END PRIVATE KEY-----
expect:
  conditions:
    KeysValid: True NoRules
    Ready: True ContractSatisfied
