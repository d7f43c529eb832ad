apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: covenant-tenant-grants
  labels:
    app.kubernetes.io/name: covenant
spec:
  policyName: covenant-tenant-grants
  validationActions: [Deny]
