# Refuses a sync of the External Secrets Operator that spoils a good value. The API server evaluates it once for each labelled
# contract of the Secret's namespace; no webhook is called, and no value leaves the API server.
#
# Do not extend it to other writers. After a refusal, `kubectl apply` prints the manifest's values, and Helm can never rename a
# key. The operator prints no value and retries. Do not extend it to CREATE either: that would leave no Secret at all.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-sync-guard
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
        operations: [UPDATE]
        resources: [secrets]
        scope: Namespaced
  matchConditions:
    # One expression, because the API server evaluates every condition even if an earlier one is false.
    #
    # A refusal must end the contract's Ready, so only the contract's own ExternalSecret is guarded. Its name is in the field
    # manager, where the operator may replace a name of more than 27 characters with a hash.
    # A Tenant's Secret must always get its new password.
    - name: the-external-secret-of-the-contract-syncs
      expression: >-
        params.spec.secretRef.name == object.metadata.name
        && params.spec.?policy.?requireExternalSecretReady.orValue(false) && has(params.spec.externalSecretRef)
        && [request.options.?fieldManager.orValue('')].exists(manager,
        manager == 'externalsecrets.external-secrets.io/' + params.spec.externalSecretRef.name
        || size(params.spec.externalSecretRef.name) > 27 && manager.startsWith('externalsecrets.external-secrets.io/sha3/'))
        && object.type != 'servicebinding.io/postgresql'
  variables:
    - name: keys
      expression: params.spec.?requiredKeys.orValue([])
    # The controller reports an invalid spec that got past the webhook. Its status need not be for the current generation:
    # otherwise a refused sync could get through after each edit of the contract.
    - name: isInvalid
      expression: >-
        params.?status.?conditions.orValue([]).exists(it, it.type == 'Ready' && it.reason in ['InvalidSpec', 'NotSupported'])
        || variables.keys.exists(key, has(key.maxLength)
        && (key.maxLength < key.?minLength.orValue(0) || key.maxLength == 0 && key.?nonEmpty.orValue(true)))
    # The keys with a good value, in the old and in the new Secret. Values are base64 here, and an empty one can be null.
    # The constant is "<no value>", which a Go template prints for a missing field.
    - name: good
      expression: >-
        [oldObject, object].map(secret, variables.keys.filter(key, has(secret.data) && key.name in secret.data
        && [dyn(secret.data[key.name])].map(value, value == null ? '' : string(value)).all(text, text != 'PG5vIHZhbHVlPg=='
        && [size(text) / 4 * 3 - (text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0)].all(length,
        (length > 0 || !key.?nonEmpty.orValue(true))
        && length >= key.?minLength.orValue(0) && length <= key.?maxLength.orValue(length)))).map(key, key.name))
    - name: spoiled
      expression: >-
        variables.keys.filter(key, key.name in variables.good[0] && !(key.name in variables.good[1])
        && (key.?required.orValue(true) || has(object.data) && key.name in object.data))
        .map(key, '"' + key.name + '"').join(', ')
  validations:
    - expression: variables.spoiled == '' || variables.isInvalid
      # `covenant status` finds this message in the ExternalSecret's Events. The API server discards a message above 5 KiB.
      messageExpression: >-
        'the sync would break these keys of SecretContract "' + params.metadata.name + '": '
        + (size(variables.spoiled) > 500 ? variables.spoiled.substring(0, 500) + '...' : variables.spoiled)
      message: the sync would break keys of a SecretContract
      # Some tools answer the default reason, Invalid, by deleting the object.
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: covenant-sync-guard
  labels:
    app.kubernetes.io/name: covenant
spec:
  policyName: covenant-sync-guard
  paramRef:
    selector:
      matchLabels:
        secrets.codepop.tech/guard-syncs: "true"
    parameterNotFoundAction: Allow
  validationActions: [Deny]
