# Who may decide what becomes of a database that nobody uses: the virtual verb `reopen` on postgresqldatabases. It is asked for
#
#   - to remove spec.tenantRef, which gives a released database back for use by another Tenant. Not while the Database is being
#     deleted, and not while it is still being released. That no Tenant of the old UID is alive is the webhook's question and the
#     controller's;
#   - to remove an annotation that keeps Tenants away: `…/reserved-for` or `…/last-tenant`, and without a Tenant
#     `…/drop-requested` or `…/former-uid`;
#   - to add or change `…/reserved-for` or `…/last-tenant` on an existing Database;
#   - to set the annotations `…/access-checked` and `…/reopened`, which let Tenants have a former team's data;
#   - to set the annotation `…/abandon`, which leaves a database on a server that will not come back;
#   - to set the annotation `…/former-uid`, which takes a database and its login over;
#   - to set the annotation `…/hand-back`, which gives a released database to a new Tenant with the name of its former one;
#   - to set the annotation `…/confirm-database`, which accepts another database under the name of an imported one.
#
# Nobody may remove spec.tenantRef or one of those annotations by `kubectl replace`, where that is an accident.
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
    - name: removesAnnotations
      expression: >-
        request.operation != 'UPDATE' ? [] : (['database.ayatori.ddupan.top/reserved-for',
        'database.ayatori.ddupan.top/last-tenant']
        + (oldObject.?spec.?tenantRef.hasValue() ? []
        : ['database.ayatori.ddupan.top/drop-requested', 'database.ayatori.ddupan.top/former-uid'])).filter(name,
        oldObject.metadata.?annotations[?name].hasValue() && !object.metadata.?annotations[?name].hasValue())
    - name: setsAnnotations
      expression: >-
        (['database.ayatori.ddupan.top/abandon', 'database.ayatori.ddupan.top/former-uid',
        'database.ayatori.ddupan.top/hand-back', 'database.ayatori.ddupan.top/confirm-database',
        'database.ayatori.ddupan.top/access-checked', 'database.ayatori.ddupan.top/reopened']
        + (request.operation == 'CREATE' ? [] : ['database.ayatori.ddupan.top/reserved-for',
        'database.ayatori.ddupan.top/last-tenant'])).filter(name,
        object.metadata.?annotations[?name].hasValue()
        && (request.operation == 'CREATE'
        || object.metadata.?annotations[?name] != oldObject.metadata.?annotations[?name]))
    # A replace from a file leaves out everything that Covenant has written, including its finalizer. A patch does not.
    - name: isReplace
      expression: >-
        request.operation == 'UPDATE'
        && 'database.ayatori.ddupan.top/database-protection' in oldObject.metadata.?finalizers.orValue([])
        && !('database.ayatori.ddupan.top/database-protection' in object.metadata.?finalizers.orValue([]))
  validations:
    - expression: "!variables.isReplace || !(variables.removesTenantRef || size(variables.removesAnnotations) > 0)"
      message: >-
        replacing this object would offer its data to any Tenant; apply the manifest instead (Argo CD: remove Replace=true),
        or use covenant reopen if that is intended
      reason: Forbidden
    - expression: >-
        !(variables.removesTenantRef || size(variables.setsAnnotations) > 0 || size(variables.removesAnnotations) > 0)
        || authorizer.group('database.ayatori.ddupan.top').resource('postgresqldatabases').name(object.metadata.name).check('reopen').allowed()
      messageExpression: >-
        'user "' + request.userInfo.username + '" must be allowed to reopen postgresqldatabases.database.ayatori.ddupan.top "'
        + object.metadata.name + '": '
        + (variables.removesTenantRef
        ? 'removing spec.tenantRef makes the database available to another tenant'
        : 'the annotation ' + (variables.setsAnnotations + variables.removesAnnotations).join(', ')
        + ' decides who gets the data on the server, or whether it is kept')
      message: removing spec.tenantRef from a database, or taking over or abandoning one, needs the verb reopen on it
      reason: Forbidden
    - expression: "!variables.removesTenantRef || !oldObject.metadata.?deletionTimestamp.hasValue()"
      message: >-
        spec.tenantRef cannot be removed from a database that is being deleted; to stop a drop, set the annotation abandon,
        which keeps everything if set before the condition DropStarted is True; see docs/databases/undo-a-deletion.md
      reason: Forbidden
    - expression: "!variables.removesTenantRef || oldObject.?status.?phase.orValue('') != 'Releasing'"
      message: spec.tenantRef cannot be removed while the database is being released, wait until its phase is Released
      reason: Forbidden
