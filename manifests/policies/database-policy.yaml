# When the reclaim policy is frozen: from the release record, or from the deletion of the Database, whichever comes first,
# until a re-open has moved the record to status.lastRelease. What happens to the data was decided at that moment; a later
# edit must not seem to change it. (The webhook adds the case of a Tenant that is gone before the record is written.)
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-database-policy
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [database.ayatori.ddupan.top]
        apiVersions: [v1alpha1]
        operations: [UPDATE]
        resources: [postgresqldatabases]
        scope: Cluster
  matchConditions:
    # Omitted means Retain.
    - name: changes-reclaim-policy
      expression: object.?spec.?reclaimPolicy.orValue('Retain') != oldObject.?spec.?reclaimPolicy.orValue('Retain')
  validations:
    - expression: "!oldObject.metadata.?deletionTimestamp.hasValue()"
      message: >-
        spec.reclaimPolicy is frozen, the database is being deleted; to stop a drop, set the annotation abandon, which keeps
        everything if set before the condition DropStarted is True; see docs/databases/undo-a-deletion.md
      reason: Forbidden
    - expression: "!oldObject.?status.?release.hasValue()"
      message: >-
        spec.reclaimPolicy cannot be changed once the Tenant is deleted, until the database is re-opened; to drop the data of
        a Released database, use covenant drop pgdb/NAME. To stop a drop, set the annotation abandon, which keeps
        everything if set before the condition DropStarted is True; see docs/databases/undo-a-deletion.md
      reason: Forbidden
