# Which Secrets the controller may write. To deliver the login of a database it needs the right to write Secrets in the teams'
# namespaces, and RBAC cannot say which ones. This policy can: those that were delivered to a PostgreSQLTenant, the logins in
# the namespace covenant-credentials, the key of the fingerprints, and the webhook's certificate with its authority. It is
# about the controller's service account alone, in whichever namespace Covenant is installed.
#
# Before its first delivery the controller tries to create another namespace, in a dry run. If that is accepted, it delivers
# nothing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-secrets
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [secrets]
        scope: Namespaced
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [namespaces]
        scope: Cluster
  matchConditions:
    - name: is-the-controller
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:covenant-controller$')
  variables:
    - name: isInstalled
      expression: >-
        request.operation == 'UPDATE'
        && request.namespace == request.userInfo.username.split(':')[2]
        && request.name in ['covenant-fingerprint', 'covenant-webhook-ca', 'covenant-webhook-tls']
    - name: isTyped
      expression: "[object, oldObject].all(secret, secret == null || dyn(secret).type == 'servicebinding.io/postgresql')"
    - name: isOwned
      expression: >-
        [object, oldObject].map(secret, secret != null && secret.metadata.?ownerReferences.orValue([]).exists(owner,
        owner.kind == 'PostgreSQLTenant' && owner.apiVersion.startsWith('database.ayatori.ddupan.top/')))
    # Somebody may have edited the owner away.
    - name: wasOurs
      expression: >-
        variables.isOwned[1]
        || oldObject.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'covenant'
  validations:
    - expression: request.resource.resource != 'namespaces' || object.metadata.name == 'covenant-credentials'
      message: the controller may create the namespace covenant-credentials and no other
      reason: Forbidden
    - expression: >-
        request.resource.resource != 'secrets' || request.namespace == 'covenant-credentials'
        || variables.isInstalled
        || (variables.isTyped && (object == null || variables.isOwned[0]) && (oldObject == null || variables.wasOurs))
      message: the controller may write no Secret but those that it delivers to a PostgreSQLTenant
      reason: Forbidden
