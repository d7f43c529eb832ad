# Who may decide what becomes of a database that nobody uses: the virtual verb `reopen` on postgresqldatabases. It is asked for
#
#   - to remove spec.tenantRef, which gives a released database back for use by another Tenant. Not while the Database is being
#     deleted, and not while it is still being released. That no Tenant of the old UID is alive is the webhook's question and the
#     controller's. PUT and PATCH look the same from here: a `kubectl replace` with a file that leaves spec.tenantRef out is a
#     re-open too;
#   - to set the annotation `…/abandon`, which leaves a database on a server that will not come back;
#   - to set the annotation `…/former-uid`, which takes a database and its login over;
#   - to set the annotation `…/hand-back`, which gives a released database to a new Tenant with the name of its former one;
#   - to set the annotation `…/confirm-database`, which accepts another database under the name of an imported one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-database-reopen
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
    - name: removesTenantRef
      expression: >-
        request.operation == 'UPDATE' && oldObject.?spec.?tenantRef.hasValue() && !object.?spec.?tenantRef.hasValue()
    - name: setsAnnotations
      expression: >-
        ['database.ayatori.ddupan.top/abandon', 'database.ayatori.ddupan.top/former-uid',
        'database.ayatori.ddupan.top/hand-back', 'database.ayatori.ddupan.top/confirm-database'].filter(name,
        object.metadata.?annotations[?name].hasValue()
        && (request.operation == 'CREATE'
        || object.metadata.?annotations[?name] != oldObject.metadata.?annotations[?name]))
  validations:
    - expression: >-
        !(variables.removesTenantRef || size(variables.setsAnnotations) > 0)
        || authorizer.group('database.ayatori.ddupan.top').resource('postgresqldatabases').name(object.metadata.name).check('reopen').allowed()
      messageExpression: >-
        'user "' + request.userInfo.username + '" must be allowed to reopen postgresqldatabases.database.ayatori.ddupan.top "'
        + object.metadata.name + '": '
        + (variables.removesTenantRef
        ? 'removing spec.tenantRef makes the database available to another tenant'
        : 'the annotation ' + variables.setsAnnotations.join(', ') + ' decides who gets the data on the server, or whether it is kept')
      message: removing spec.tenantRef from a database, or taking over or abandoning one, needs the verb reopen on it
      reason: Forbidden
    - expression: "!variables.removesTenantRef || !oldObject.metadata.?deletionTimestamp.hasValue()"
      message: >-
        spec.tenantRef cannot be removed from a database that is being deleted; to stop a drop, set the annotation abandon,
        which keeps everything if set before the condition DropStarted is True; see docs/postgresql-change.md#undo-a-deletion
      reason: Forbidden
    - expression: "!variables.removesTenantRef || oldObject.?status.?phase.orValue('') != 'Releasing'"
      message: spec.tenantRef cannot be removed while the database is being released, wait until its phase is Released
      reason: Forbidden
