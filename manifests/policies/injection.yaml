# Refuses a Pod that asks for injected variables while injection is not installed. The binding does that, because it does not find
# the MutatingWebhookConfiguration. Such a refusal shows no message, only the name of this policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-injection-must-be-installed
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingWebhookConfiguration
  # The same Pods as in injection/mutating-webhook-configuration.yaml.
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
        scope: Namespaced
    objectSelector:
      matchExpressions:
        - {key: secrets.codepop.tech/inject, operator: Exists}
        - {key: secrets.codepop.tech/inject, operator: NotIn, values: ["false"]}
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - kube-system
            - covenant-system
  validations:
    - expression: "true"
