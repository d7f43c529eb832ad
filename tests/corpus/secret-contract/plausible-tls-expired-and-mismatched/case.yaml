# Under the policy an expired certificate and the key of another one are violations.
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
        MIIBBDCBq6ADAgECAgEBMAoGCCqGSM49BAMCMAwxCjAIBgNVBAMMAWEwHhcNMjAw
        MTAxMDAwMDAwWhcNMjEwMTAxMDAwMDAwWjAMMQowCAYDVQQDDAFhMFkwEwYHKoZI
        zj0CAQYIKoZIzj0DAQcDQgAEHJZ9Km0sK/jeZTGSwCC4LN9zV9l7tJwHgOCQEoBv
        S87Hthfcr7n9RKWt3JrVsCxeDyicoqzCMk4nVQxpxI7hOjAKBggqhkjOPQQDAgNI
        ADBFAiA4WCCPrCTaoZ/nX2mNoUB3FuwwV0456ng+N1tlMFZ6fgIhAONlZ68CJAJC
        sFHadlUcJL/EELwQt8VDRPDQ6rke6MT3
        -----END CERTIFICATE-----
      tls.key: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgAqotZ9z5E/7oYVqC
        aB2Umw8mQ2o5SFtMHWW4/1PgBJGhRANCAAR1sSVk1+ZsOGD2w26LKMnBm00WbyDW
        HuBfrdPccqxgpQcEqoognv3Ov4IC7IkZlZ2ggjNE21YrAqP61D+1cDh1
        -----END PRIVATE KEY-----
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [has expired, does not belong]}
    Ready: False KeysInvalid
  violations: [{key: tls.crt, rule: plausibility}, {key: tls.key, rule: plausibility}]
