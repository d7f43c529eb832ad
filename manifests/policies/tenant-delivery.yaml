# Other tools select and copy Secrets by their labels and annotations. So spec.delivery may carry labels or annotations only
# if its author could read the Secret and set them by hand.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-tenant-delivery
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
    - name: has-metadata
      expression: size(object.?spec.?delivery.?labels.orValue({})) + size(object.?spec.?delivery.?annotations.orValue({})) > 0
    - name: changes-the-secret
      expression: >-
        request.operation == 'CREATE' || object.?spec.?delivery != oldObject.?spec.?delivery
        || object.?spec.?secretName != oldObject.?spec.?secretName || object.?spec.?provision != oldObject.?spec.?provision
        || object.?spec.?databaseRef != oldObject.?spec.?databaseRef
  variables:
    # With databaseRef the default name is not known here. The empty name asks about every Secret of the namespace.
    - name: secret
      expression: >-
        has(object.spec.secretName) ? string(object.spec.secretName)
        : has(object.spec.provision) ? object.spec.provision.instanceRef.name + '-' + object.metadata.name + '-postgresql' : ''
  validations:
    - expression: >-
        ['get', 'patch'].all(verb,
        authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.secret).check(verb).allowed())
      message: >-
        spec.delivery with labels or annotations needs the permissions get and patch on the delivered Secret (or on all
        Secrets of the namespace, if the Tenant has databaseRef and no secretName)
      reason: Forbidden
