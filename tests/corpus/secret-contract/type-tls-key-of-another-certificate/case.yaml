# A key that does not match the certificate is a violation, even without the policy.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: tls.crt, format: PEM}, {name: tls.key, format: PEM}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    type: kubernetes.io/tls
    stringData:
      tls.crt: |
        -----BEGIN CERTIFICATE-----
        MIIBbzCCARWgAwIBAgIUFMmqE//PBvwib6IzJY5c97ye9e0wCgYIKoZIzj0EAwIw
        DDEKMAgGA1UEAwwBYTAgFw0yNjEyMjQyMjI1NTZaGA8yMTI2MTEzMDIyMjU1Nlow
        DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABCoy5sNeCHzL
        Lr4GoraBFM6py6ytwqBu1jMT6iUerBNeV8cmfqQQmyRG3349MxOFOQtJ6YUAM9Z9
        oQGmrDPsqPajUzBRMB0GA1UdDgQWBBR2Ux+PK6chk6rbeTSOAY700a6ASjAfBgNV
        HSMEGDAWgBR2Ux+PK6chk6rbeTSOAY700a6ASjAPBgNVHRMBAf8EBTADAQH/MAoG
        CCqGSM49BAMCA0gAMEUCIQCfEtnqq86PLdQXVPkpFN4jQrH1DNUlRIJp6II+Jgmk
        wwIgZf7Ae5NaMe793QjA2mWTF9+fMdkMZgb/1oQrDcwlzZE=
        -----END CERTIFICATE-----
      tls.key: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgJBt1Z4XIroTXQyz7
        FxMIYJQmsOk2htVWNNBPYQVA3pihRANCAAQBQQf18vrv2VPWSUqMfhtU+bgj2OQc
        3pbAlx96mmyEfT348Mo3XWyzCWEWdU94cZc5Kcvf+lk+HHKitW0Gsm+T
        -----END PRIVATE KEY-----
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [does not belong]}
    Ready: False KeysInvalid
  violations: [{key: tls.key, rule: plausibility}]
