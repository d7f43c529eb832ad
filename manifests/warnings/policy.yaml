# Warns when a Secret is written without a key that a contract requires. The API server evaluates it once for each contract
# of the Secret's namespace; no webhook is called, and no value leaves the API server.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-required-keys
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: secrets.codepop.tech/v1alpha1
    kind: SecretContract
  matchConstraints:
    matchPolicy: Equivalent
    # Helm writes its large release records several times in each upgrade.
    objectSelector:
      matchExpressions:
        - {key: owner, operator: NotIn, values: [helm]}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [secrets]
        scope: Namespaced
  matchConditions:
    # One expression, because the API server evaluates every condition even if an earlier one is false.
    - name: data-of-the-named-secret-changes
      expression: >-
        params.spec.secretRef.name == object.metadata.name
        && (oldObject == null || object.?data != oldObject.?data)
  variables:
    - name: missing
      expression: >-
        params.spec.?requiredKeys.orValue([])
        .filter(key, key.?required.orValue(true) && !(has(object.data) && key.name in object.data))
        .map(key, '"' + key.name + '"')
  validations:
    - expression: size(variables.missing) == 0
      messageExpression: >-
        'Secret "' + object.metadata.name + '" lacks keys that SecretContract "' + params.metadata.name + '" requires: '
        + variables.missing.join(', ')
      message: the Secret lacks keys that a SecretContract requires
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: covenant-required-keys
  labels:
    app.kubernetes.io/name: covenant
spec:
  policyName: covenant-required-keys
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  # Do not change this to Deny. Helm writes the Secret before the contract, so an upgrade that renames a key would always fail.
  validationActions: [Warn]
