apiVersion: v1
kind: Secret
metadata:
    name: mail
stringData:
    login: ENC[AES256_GCM,data:BuBY+SPX,iv:bEd2Z80FNQV2/pok6jOUr32uVJFFot8fNlMP7AOvYpQ=,tag:C1h13oiqu78HmtQfy7Kt9A==,type:str]
sops:
    age:
        - enc: |
            -----BEGIN AGE ENCRYPTED FILE-----
            YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBmNitpSnBjcFF5Qm1vNmlh
            MnpaLzhucWU4RU44Ym5mVUlEZWJ6ZXpJQndjClc1SGorNEp0S0NlcjRBWUVkc2xH
            NG4wWUwzcnZ4NkhQTEwrOEVSMHVIMWMKLS0tIDlrdGgyNFBhbkovVkZpeDg1SHFi
            UzZON2FFNkUvQ1hHV1VBRkZkM2NMTlEKPHJxes/Z90q0GAc7yqBx9i89PGdYrw0Z
            bKFU+IB63yd2fQa2DIQi7YvQ078CHG56YpI5Uwovo5F5NXPkaOjJww==
            -----END AGE ENCRYPTED FILE-----
          recipient: age1n90e9xx0ec9llgvyakkqgadjrykg2z5cphf2lhgvrqav7k7lfvrqhu8sh8
    encrypted_regex: ^(data|stringData)$
    lastmodified: "2027-01-09T19:37:55Z"
    mac: ENC[AES256_GCM,data:rupi3cSGCsvX2AhHaJAamyFHJt/8NRZXOYKXLvJSxW4tikQwfRYWryEsk+L1iwvM06gWAoR9srNM7g+ltn4+BZh0IU427sKYYioe7AkPl37AwFXo42+IF/K2C0t+IompfHeFuE5oyL/vzd7KFnlxCB5PNjIzFIWx3pcbfzPlZWo=,iv:+TILW2ZxLwiKwMgfbC2iXUJbIQetEdRZ9DAjCZiNeBg=,tag:Pj5yTlobhGIGMUXPwCL/Qw==,type:str]
    version: 3.13.1
