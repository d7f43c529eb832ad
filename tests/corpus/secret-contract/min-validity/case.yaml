# A certificate that never expires has enough time left; a private key beside it is skipped.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: ca.crt, format: PEM, minValidity: 87600h}]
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
        -----BEGIN CERTIFICATE-----
        MIIBBjCBraADAgECAgEBMAoGCCqGSM49BAMCMAwxCjAIBgNVBAMMAWEwIBcNMjAw
        MTAxMDAwMDAwWhgPOTk5OTEyMzEyMzU5NTlaMAwxCjAIBgNVBAMMAWEwWTATBgcq
        hkjOPQIBBggqhkjOPQMBBwNCAAR1sSVk1+ZsOGD2w26LKMnBm00WbyDWHuBfrdPc
        cqxgpQcEqoognv3Ov4IC7IkZlZ2ggjNE21YrAqP61D+1cDh1MAoGCCqGSM49BAMC
        A0gAMEUCIQCR0KiRLNkFkpCyQW/byWSXogvSzg6PI8bFcAl5oBrbqAIgSOlUI2iP
        yG/oejsaqRIQisb5eNVoQewv22ktT6BZy9c=
        -----END CERTIFICATE-----
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
keeps: [minValidity, contract/min-validity]
