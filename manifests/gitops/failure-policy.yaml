# The overlays ship Ignore, and the controller changes it to Fail. A GitOps tool would change it back at every sync, so it gets
# the final value, as in the chart.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: covenant
webhooks:
  - name: contract.secrets.codepop.tech
    failurePolicy: Fail
  - name: claim.database.ayatori.ddupan.top
    failurePolicy: Fail
