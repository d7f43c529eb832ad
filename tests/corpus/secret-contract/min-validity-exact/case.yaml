# Exactly minValidity is enough.
except:
  controller: A certificate has a fixed date, and the controller reads the real clock.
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
        -----BEGIN CERTIFICATE-----
        MIIBBTCBq6ADAgECAgEBMAoGCCqGSM49BAMCMAwxCjAIBgNVBAMMAWEwHhcNMjAw
        MTAxMDAwMDAwWhcNMjYxMTA5MDgzMDAwWjAMMQowCAYDVQQDDAFhMFkwEwYHKoZI
        zj0CAQYIKoZIzj0DAQcDQgAEvZzuAjSaRaj5S9xPD8VnrgL17ZXol+To/89cQTI3
        UhtCfuxRjrdzpvYymKSgn0dt1k3bgqZujYUEen+SCwirhjAKBggqhkjOPQQDAgNJ
        ADBGAiEAs28WKnBDxygTrscyNdbozJyLgMCtHXUdUkTE8EMXTKsCIQCJB+30fEhL
        xOEKHLxe+gsqTkO8pC7D6AqOxOSXX9H0pg==
        -----END CERTIFICATE-----
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
