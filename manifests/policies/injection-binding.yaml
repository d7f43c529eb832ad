apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: covenant-injection-must-be-installed
  labels:
    app.kubernetes.io/name: covenant
spec:
  policyName: covenant-injection-must-be-installed
  paramRef:
    name: covenant
    parameterNotFoundAction: Deny
  validationActions: [Deny]
