# The ClusterSecretStore covenant can read every team's password. So only holders of the virtual verb `deliver` on it may
# name it in an ExternalSecret. The controller holds that verb, and in turn may write no other ExternalSecret.
#
# Before it writes one, the controller tries a forbidden one in a dry run. If that is accepted, it delivers nothing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-deliver
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [external-secrets.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [externalsecrets]
        scope: Namespaced
  variables:
    # Each item can name a store of its own.
    - name: items
      expression: object.?spec.?data.orValue([]) + object.?spec.?dataFrom.orValue([])
    - name: namesStore
      expression: >-
        ([object.?spec.?secretStoreRef] + variables.items.map(item, item.?sourceRef.?storeRef)).exists(store,
        store.?kind.orValue('') == 'ClusterSecretStore' && store.?name.orValue('') == 'covenant')
    # By these labels the controller finds the ExternalSecret when its PostgreSQLTenant is deleted.
    - name: isUnchanged
      expression: >-
        request.operation == 'UPDATE' && object.?spec == oldObject.?spec
        && ['app.kubernetes.io/managed-by', 'database.ayatori.ddupan.top/tenant-uid'].all(label,
        object.metadata.?labels[?label] == oldObject.metadata.?labels[?label])
  validations:
    - expression: >-
        variables.isUnchanged || !variables.namesStore
        || authorizer.group('external-secrets.io').resource('clustersecretstores').name('covenant').check('deliver').allowed()
      message: >-
        using the ClusterSecretStore covenant needs the verb deliver on it; to get the credentials of a database, create a
        PostgreSQLTenant
      reason: Forbidden
    - expression: >-
        !request.userInfo.username.matches('^system:serviceaccount:[^:]+:covenant-controller$')
        || (variables.namesStore && size(variables.items) == 1 && !has(variables.items[0].sourceRef)
        && object.spec.?target.?template.?type.orValue('') == 'servicebinding.io/postgresql')
      message: the controller may write no ExternalSecret but those that deliver the credentials of a database
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: covenant-deliver
  labels:
    app.kubernetes.io/name: covenant
spec:
  policyName: covenant-deliver
  validationActions: [Deny]
