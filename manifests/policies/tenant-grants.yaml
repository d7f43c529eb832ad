# A grant lets another Tenant into the database. So a user may add or widen one only if they could read the owner's Secret and
# grant the same by hand. Removing or narrowing a grant needs no further permission.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-tenant-grants
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [database.ayatori.ddupan.top]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [postgresqltenants]
        scope: Namespaced
  matchConditions:
    - name: has-grants
      expression: size(object.?spec.?grants.orValue([])) > 0
    # With another database or Secret, the existing grants count as new.
    - name: gives-more-access
      expression: >-
        request.operation == 'CREATE' || object.?spec.?secretName != oldObject.?spec.?secretName
        || object.?spec.?provision != oldObject.?spec.?provision || object.?spec.?databaseRef != oldObject.?spec.?databaseRef
        || !object.?spec.?grants.orValue([]).all(grant, oldObject.?spec.?grants.orValue([]).exists(old,
        old.tenantRef.name == grant.tenantRef.name
        && old.tenantRef.?namespace.orValue(request.namespace) == grant.tenantRef.?namespace.orValue(request.namespace)
        && (old.access == grant.access || old.access == 'ReadWrite')))
  variables:
    # With databaseRef the default name is not known here. The empty name asks about every Secret of the namespace.
    - name: secret
      expression: >-
        has(object.spec.secretName) ? string(object.spec.secretName)
        : has(object.spec.provision) ? object.spec.provision.instanceRef.name + '-' + object.metadata.name + '-postgresql' : ''
  validations:
    - expression: authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.secret).check('get').allowed()
      messageExpression: >-
        'sharing a database with spec.grants needs the permission get on '
        + (variables.secret == '' ? 'all Secrets of the namespace, because the Tenant has databaseRef and no secretName'
        : 'the Secret "' + variables.secret + '"')
      message: sharing a database with spec.grants needs the permission get on the delivered Secret
      reason: Forbidden
