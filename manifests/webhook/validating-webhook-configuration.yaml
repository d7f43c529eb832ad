# What the API server asks the webhook about: our own two groups, main resources only. No other object in the cluster can
# be held up by it, so there is no selector to exempt a namespace with, and none that could be used as a way around.
#
# failurePolicy is Ignore as shipped, because at installation this configuration may exist before any Pod answers. The
# controller sends a canary through the API server (a dry run of a faulty PostgreSQLInstance) and, once it comes back
# refused, sets the two CREATE and UPDATE entries to Fail; what slipped in before, it judges itself. The entry for DELETE
# stays Ignore for ever: finalizers are the real guard there, and a deletion must not wait for a webhook.
#
# The controller has this file compiled in, and restores the entries from it when somebody edits them in the cluster.
#
# caBundle is not written here: the certificate variants bring it (docs/operate/certificates.md).
#
# The matchConditions skip an update that leaves the spec alone (labels, finalizers, a migration of stored objects), so
# that those pass with the webhook away. `.?` keeps a stored object without a spec from being an error.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: covenant
  annotations:
    # Otherwise AKS adds a namespaceSelector each time that the controller has removed it.
    admissions.enforcer/disabled: "true"
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: webhook
webhooks:
  - name: contract.secrets.codepop.tech
    admissionReviewVersions: [v1]
    clientConfig:
      service:
        name: covenant-webhook
        namespace: covenant-system
        path: /validate
        port: 443
    rules:
      - apiGroups: [secrets.codepop.tech]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [secretcontracts]
        scope: Namespaced
    matchConditions:
      - name: spec-changes
        expression: request.operation != 'UPDATE' || object.?spec != oldObject.?spec
    matchPolicy: Equivalent
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Ignore

  - name: claim.database.ayatori.ddupan.top
    admissionReviewVersions: [v1]
    clientConfig:
      service:
        name: covenant-webhook
        namespace: covenant-system
        path: /validate
        port: 443
    rules:
      - apiGroups: [database.ayatori.ddupan.top]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [postgresqltenants]
        scope: Namespaced
      - apiGroups: [database.ayatori.ddupan.top]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [postgresqldatabases, postgresqlinstances]
        scope: Cluster
    matchConditions:
      # Nothing narrower: a deleting object whose spec is edited must still be judged.
      - name: spec-changes
        expression: request.operation != 'UPDATE' || object.?spec != oldObject.?spec
    matchPolicy: Equivalent
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Ignore

  - name: protect.database.ayatori.ddupan.top
    admissionReviewVersions: [v1]
    clientConfig:
      service:
        name: covenant-webhook
        namespace: covenant-system
        path: /protect
        port: 443
    rules:
      - apiGroups: [database.ayatori.ddupan.top]
        apiVersions: [v1alpha1]
        operations: [DELETE]
        resources: [postgresqldatabases, postgresqlinstances]
        scope: Cluster
    matchPolicy: Equivalent
    sideEffects: None
    timeoutSeconds: 5
    failurePolicy: Ignore
