# The controller may change one annotation of a workload's pod template, set or remove a minReadySeconds of 1 to 20, and change
# nothing else of the workload.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-restarts
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [deployments, statefulsets, daemonsets]
        scope: Namespaced
  matchConditions:
    - name: is-the-controller
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:covenant-controller$')
  variables:
    # Of the new and of the old object, all that must stay. The API server itself changes generation, managedFields and the
    # annotation of a DaemonSet.
    - name: rest
      expression: >-
        [dyn(object), dyn(oldObject)].map(w, [
        dyn(w.metadata.transformMap(k, v, !(k in ['annotations', 'generation', 'managedFields']), v)),
        dyn(w.metadata.?annotations.orValue({}).transformMap(k, v, k != 'deprecated.daemonset.template.generation', v)),
        dyn(w.spec.transformMap(k, v, k != 'template' && !(k == 'minReadySeconds' && v >= 1 && v <= 20), v)),
        dyn(w.spec.template.metadata.transformMap(k, v, k != 'annotations', v)),
        dyn(w.spec.template.metadata.?annotations.orValue({}).transformMap(k, v, k != 'secrets.codepop.tech/secret-changed-at', v)),
        dyn(w.spec.template.spec)])
  validations:
    - expression: variables.rest[0] == variables.rest[1]
      message: the controller may change only the annotation secrets.codepop.tech/secret-changed-at of the pod template, and a minReadySeconds of 1 to 20
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: covenant-restarts
  labels:
    app.kubernetes.io/name: covenant
spec:
  policyName: covenant-restarts
  validationActions: [Deny]
