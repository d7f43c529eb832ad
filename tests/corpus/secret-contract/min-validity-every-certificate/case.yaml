# Every certificate of a bundle counts, also with comments between them.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: ca.crt, minValidity: 0s}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData:
      ca.crt: |
        # first
        -----BEGIN CERTIFICATE-----
        MIIBBjCBraADAgECAgEBMAoGCCqGSM49BAMCMAwxCjAIBgNVBAMMAWEwIBcNMjAw
        MTAxMDAwMDAwWhgPOTk5OTEyMzEyMzU5NTlaMAwxCjAIBgNVBAMMAWEwWTATBgcq
        hkjOPQIBBggqhkjOPQMBBwNCAAR1sSVk1+ZsOGD2w26LKMnBm00WbyDWHuBfrdPc
        cqxgpQcEqoognv3Ov4IC7IkZlZ2ggjNE21YrAqP61D+1cDh1MAoGCCqGSM49BAMC
        A0gAMEUCIQCR0KiRLNkFkpCyQW/byWSXogvSzg6PI8bFcAl5oBrbqAIgSOlUI2iP
        yG/oejsaqRIQisb5eNVoQewv22ktT6BZy9c=
        -----END CERTIFICATE-----
        # second
        -----BEGIN CERTIFICATE-----
        MIIBBDCBq6ADAgECAgEBMAoGCCqGSM49BAMCMAwxCjAIBgNVBAMMAWEwHhcNMjAw
        MTAxMDAwMDAwWhcNMjEwMTAxMDAwMDAwWjAMMQowCAYDVQQDDAFhMFkwEwYHKoZI
        zj0CAQYIKoZIzj0DAQcDQgAEHJZ9Km0sK/jeZTGSwCC4LN9zV9l7tJwHgOCQEoBv
        S87Hthfcr7n9RKWt3JrVsCxeDyicoqzCMk4nVQxpxI7hOjAKBggqhkjOPQQDAgNI
        ADBFAiA4WCCPrCTaoZ/nX2mNoUB3FuwwV0456ng+N1tlMFZ6fgIhAONlZ68CJAJC
        sFHadlUcJL/EELwQt8VDRPDQ6rke6MT3
        -----END CERTIFICATE-----
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [not valid for another 0s]}
    Ready: False KeysInvalid
  violations: [{key: ca.crt, rule: minValidity}]
