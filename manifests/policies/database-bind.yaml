# Who may bind a database to a tenant: the virtual verb `bind` on postgresqldatabases. Asked for whenever spec.tenantRef is
# set or changed, and for a new Database under a name that the controller gives (`tenant-…`), so that nobody can take such
# a name before it. The verb decides, never the name of an account. Whether the binding is true (a live Tenant that asks
# for this Database) is the webhook's question and the controller's, for everybody alike.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-database-bind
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
        resources: [postgresqldatabases]
        scope: Cluster
  variables:
    - name: setsTenantRef
      expression: >-
        object.?spec.?tenantRef.hasValue()
        && (request.operation == 'CREATE' || object.?spec.?tenantRef != oldObject.?spec.?tenantRef)
    # generateName has become a name by now.
    - name: takesReservedName
      expression: request.operation == 'CREATE' && object.metadata.name.startsWith('tenant-')
  validations:
    - expression: >-
        !(variables.setsTenantRef || variables.takesReservedName)
        || authorizer.group('database.ayatori.ddupan.top').resource('postgresqldatabases').name(object.metadata.name).check('bind').allowed()
      messageExpression: >-
        'user "' + request.userInfo.username + '" must be allowed to bind postgresqldatabases.database.ayatori.ddupan.top "'
        + object.metadata.name + '": '
        + (variables.setsTenantRef
        ? 'spec.tenantRef is set by the controller; to request a database, create a PostgreSQLTenant'
        : 'names that start with "tenant-" are reserved for the controller; choose another name')
      message: binding a database, or taking a name that starts with "tenant-", needs the verb bind on it
      reason: Forbidden
