# A Tenant may name only an Instance or Database on which its namespace has the virtual verb `use`. The policy checks the
# namespace's service account `default` and not the requesting user, because a GitOps tool writes for all teams.
# Existing Tenants are not affected until they name another target.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-use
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
  variables:
    # The resource and name that the new and the old object ask for.
    - name: targets
      expression: >-
        [object, oldObject].map(tenant, tenant == null ? ['', '']
        : has(tenant.spec.provision) ? ['postgresqlinstances', string(tenant.spec.provision.instanceRef.name)]
        : ['postgresqldatabases', string(tenant.spec.databaseRef.name)])
  validations:
    - expression: >-
        variables.targets[0] == variables.targets[1]
        || authorizer.serviceAccount(request.namespace, 'default').group('database.ayatori.ddupan.top')
        .resource(variables.targets[0][0]).name(variables.targets[0][1]).check('use').allowed()
      messageExpression: >-
        'namespace "' + request.namespace + '" may not use ' + variables.targets[0][0] + ' "' + variables.targets[0][1]
        + '": ask a cluster administrator to grant the verb use on it to the group system:serviceaccounts:' + request.namespace
      message: the namespace needs the verb use on the Instance or Database that the Tenant names
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: covenant-use
  labels:
    app.kubernetes.io/name: covenant
spec:
  policyName: covenant-use
  validationActions: [Deny]
