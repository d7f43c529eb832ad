# Only the creation of a labelled Pod is sent to the webhook, so no other Pod depends on it.
#
# caBundle is not written here: in every certificate variant, the controller gives this configuration the one of the
# ValidatingWebhookConfiguration. It changes nothing else, so you may leave out more namespaces.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: covenant
  annotations:
    # Otherwise AKS adds to the namespaceSelector, which conflicts with the next server-side apply.
    admissions.enforcer/disabled: "true"
  labels:
    app.kubernetes.io/name: covenant
    app.kubernetes.io/component: webhook
webhooks:
  - name: inject.secrets.codepop.tech
    admissionReviewVersions: [v1]
    clientConfig:
      service:
        name: covenant-webhook
        namespace: covenant-system
        path: /inject
        port: 443
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
        scope: Namespaced
    # Every value but "false": a Pod with a mistyped value must be refused, and not run without its variables.
    objectSelector:
      matchExpressions:
        - {key: secrets.codepop.tech/inject, operator: Exists}
        - {key: secrets.codepop.tech/inject, operator: NotIn, values: ["false"]}
    # The webhook must not be needed to start itself, or what it depends on.
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - kube-system
            - covenant-system
    matchPolicy: Equivalent
    sideEffects: None
    timeoutSeconds: 5
    reinvocationPolicy: IfNeeded
    # With Ignore, a Pod would run without its variables, and no Event would say so.
    failurePolicy: Fail
