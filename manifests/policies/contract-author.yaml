# Who may declare a contract: only a person who may `get` what it names.
#
# A contract is an oracle. Whoever can write one without being able to read the Secret could find a value out with
# `pattern`, bit by bit. So the author is asked for `get` on the Secret whenever a contract is made, or secretRef, a key
# rule, the rotation part or policy.requirePlausibleValues changes; and on the ExternalSecret and the workloads that an edit brings in. Held by the API
# server itself with the author's own rights, so it cannot be down; and it says the same whether or not the Secret exists.
#
# A contract with rotation.restartOnChange makes the controller patch workloads. So whoever creates or changes one is asked for
# `patch` on all of them. That includes reading: the answer to a patch is the object. CronJobs and Jobs are never restarted, so
# `get` is enough for them.
#
# A contract with injection.mode EnvVars decides the variables of Pods, and without it they are refused. So the author of any change
# of such a contract, also of one that turns it on or off, is asked for `patch` on all workloads, CronJobs and Jobs included.
#
# A contract with the label guard-syncs can hold back a rotation. So adding the label, or changing the spec of a labelled contract,
# needs `update` on the Secret. This applies without manifests/sync-guard too, because that may be installed later.
#
# The form follows from measured limits of the API server: an expression may hold one or two calls of the authorizer before
# its cost limit ends it, so there is one validation, with one call, for each object that a contract can name; a
# messageExpression cannot use the authorizer, so all share one text, which lists what was asked; and only the first
# validation that fails is shown, so that text is complete.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-contract-author
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [secrets.codepop.tech]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [secretcontracts]
        scope: Namespaced
  # `.?` throughout: an object stored without an optional part, or under an older schema, is never an error.
  matchConditions:
    - name: spec-changes-or-guard-is-turned-on
      expression: >-
        request.operation != 'UPDATE' || object.?spec != oldObject.?spec
        || object.metadata.?labels[?'secrets.codepop.tech/guard-syncs'].orValue('') == 'true'
        && oldObject.metadata.?labels[?'secrets.codepop.tech/guard-syncs'].orValue('') != 'true'
  variables:
    # Everything on CREATE, what the edit touches on UPDATE.
    - name: secretsAsked
      expression: >-
        object.?spec.?secretRef.?name.hasValue()
        && (request.operation == 'CREATE'
        || object.?spec.?secretRef != oldObject.?spec.?secretRef
        || object.?spec.?requiredKeys != oldObject.?spec.?requiredKeys
        || object.?spec.?rotation != oldObject.?spec.?rotation
        || object.?spec.?injection != oldObject.?spec.?injection
        || object.?spec.?policy.?requirePlausibleValues != oldObject.?spec.?policy.?requirePlausibleValues)
        ? [object.spec.secretRef.name] : []
    - name: externalSecretsAsked
      expression: >-
        object.?spec.?externalSecretRef.?name.hasValue()
        && (request.operation == 'CREATE' || object.?spec.?externalSecretRef != oldObject.?spec.?externalSecretRef)
        ? [object.spec.externalSecretRef.name] : []
    - name: restarts
      expression: object.?spec.?rotation.?restartOnChange.orValue(false)
    - name: injects
      expression: >-
        object.?spec.?injection.?mode.orValue('') == 'EnvVars'
        || request.operation == 'UPDATE' && oldObject.?spec.?injection.?mode.orValue('') == 'EnvVars'
    # Without restarts and injection, an entry that the old contract held in the same words is not asked about again.
    - name: workloadsAsked
      expression: >-
        (request.operation == 'CREATE' || variables.restarts || variables.injects
        ? object.?spec.?workloadRefs.orValue([])
        : object.?spec.?workloadRefs.orValue([]).filter(w, !(w in oldObject.?spec.?workloadRefs.orValue([]))))
        .map(w, {
        'group': w.kind in ['CronJob', 'Job'] ? 'batch' : 'apps',
        'resource': string(w.kind).lowerAscii() + 's',
        'name': string(w.name),
        'verb': variables.injects || variables.restarts && !(w.kind in ['CronJob', 'Job']) ? 'patch' : 'get'})
    - name: refusal
      expression: >-
        'user "' + request.userInfo.username + '" must be allowed to get each of: '
        + (variables.secretsAsked.map(name, 'secrets "' + name + '"')
        + variables.externalSecretsAsked.map(name, 'externalsecrets.external-secrets.io "' + name + '"')
        + variables.workloadsAsked.map(w, w.resource + '.' + w.group + ' "' + w.name + '"')).join(', ')
        + (variables.injects ? '; and to patch each workload, because injection.mode is or was EnvVars'
        : variables.workloadsAsked.exists(w, w.verb == 'patch') ? '; and to patch each workload of the group apps, because rotation.restartOnChange is true' : '')
  validations:
    - expression: >-
        size(variables.secretsAsked) == 0
        || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.secretsAsked[0]).check('get').allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.externalSecretsAsked) == 0
        || authorizer.group('external-secrets.io').resource('externalsecrets').namespace(request.namespace).name(variables.externalSecretsAsked[0]).check('get').allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 0
        || authorizer.group(variables.workloadsAsked[0].group).resource(variables.workloadsAsked[0].resource).namespace(request.namespace).name(variables.workloadsAsked[0].name).check(variables.workloadsAsked[0].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 1
        || authorizer.group(variables.workloadsAsked[1].group).resource(variables.workloadsAsked[1].resource).namespace(request.namespace).name(variables.workloadsAsked[1].name).check(variables.workloadsAsked[1].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 2
        || authorizer.group(variables.workloadsAsked[2].group).resource(variables.workloadsAsked[2].resource).namespace(request.namespace).name(variables.workloadsAsked[2].name).check(variables.workloadsAsked[2].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 3
        || authorizer.group(variables.workloadsAsked[3].group).resource(variables.workloadsAsked[3].resource).namespace(request.namespace).name(variables.workloadsAsked[3].name).check(variables.workloadsAsked[3].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 4
        || authorizer.group(variables.workloadsAsked[4].group).resource(variables.workloadsAsked[4].resource).namespace(request.namespace).name(variables.workloadsAsked[4].name).check(variables.workloadsAsked[4].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 5
        || authorizer.group(variables.workloadsAsked[5].group).resource(variables.workloadsAsked[5].resource).namespace(request.namespace).name(variables.workloadsAsked[5].name).check(variables.workloadsAsked[5].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 6
        || authorizer.group(variables.workloadsAsked[6].group).resource(variables.workloadsAsked[6].resource).namespace(request.namespace).name(variables.workloadsAsked[6].name).check(variables.workloadsAsked[6].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 7
        || authorizer.group(variables.workloadsAsked[7].group).resource(variables.workloadsAsked[7].resource).namespace(request.namespace).name(variables.workloadsAsked[7].name).check(variables.workloadsAsked[7].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 8
        || authorizer.group(variables.workloadsAsked[8].group).resource(variables.workloadsAsked[8].resource).namespace(request.namespace).name(variables.workloadsAsked[8].name).check(variables.workloadsAsked[8].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 9
        || authorizer.group(variables.workloadsAsked[9].group).resource(variables.workloadsAsked[9].resource).namespace(request.namespace).name(variables.workloadsAsked[9].name).check(variables.workloadsAsked[9].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 10
        || authorizer.group(variables.workloadsAsked[10].group).resource(variables.workloadsAsked[10].resource).namespace(request.namespace).name(variables.workloadsAsked[10].name).check(variables.workloadsAsked[10].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 11
        || authorizer.group(variables.workloadsAsked[11].group).resource(variables.workloadsAsked[11].resource).namespace(request.namespace).name(variables.workloadsAsked[11].name).check(variables.workloadsAsked[11].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 12
        || authorizer.group(variables.workloadsAsked[12].group).resource(variables.workloadsAsked[12].resource).namespace(request.namespace).name(variables.workloadsAsked[12].name).check(variables.workloadsAsked[12].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 13
        || authorizer.group(variables.workloadsAsked[13].group).resource(variables.workloadsAsked[13].resource).namespace(request.namespace).name(variables.workloadsAsked[13].name).check(variables.workloadsAsked[13].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 14
        || authorizer.group(variables.workloadsAsked[14].group).resource(variables.workloadsAsked[14].resource).namespace(request.namespace).name(variables.workloadsAsked[14].name).check(variables.workloadsAsked[14].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        size(variables.workloadsAsked) <= 15
        || authorizer.group(variables.workloadsAsked[15].group).resource(variables.workloadsAsked[15].resource).namespace(request.namespace).name(variables.workloadsAsked[15].name).check(variables.workloadsAsked[15].verb).allowed()
      messageExpression: variables.refusal
      message: the author of a contract must be allowed to get the Secret, the ExternalSecret and each workload that it names
      reason: Forbidden
    - expression: >-
        object.metadata.?labels[?'secrets.codepop.tech/guard-syncs'].orValue('') != 'true'
        || authorizer.group('').resource('secrets').namespace(request.namespace).name(object.spec.secretRef.name).check('update').allowed()
      messageExpression: >-
        'user "' + request.userInfo.username + '" must be allowed to update secrets "' + object.spec.secretRef.name
        + '", because a contract with the label secrets.codepop.tech/guard-syncs can block syncs to that Secret'
      message: the author of a contract with the label secrets.codepop.tech/guard-syncs must be allowed to update the Secret
      reason: Forbidden
