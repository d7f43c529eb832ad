# Every Tenant that provisions a database on the Instance prod must rotate its password at least every 90 days.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: rotate-on-prod}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [database.ayatori.ddupan.top], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [postgresqltenants]}
  matchConditions:
    - name: on-prod
      expression: object.spec.?provision.instanceRef.name.orValue('') == 'prod'
    # A Tenant from before the policy must still be able to lose a grant, revoke its password and be deleted.
    - name: asks-anew
      expression: oldObject == null || oldObject.spec.?provision != object.spec.?provision || oldObject.spec.?rotation != object.spec.?rotation
  validations:
    - expression: object.spec.?rotation.?every.hasValue() && duration(object.spec.rotation.every) <= duration('2160h')
      message: set spec.rotation.every to 2160h (90 days) or less, as on every Tenant of the Instance prod
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: rotate-on-prod}
spec: {policyName: rotate-on-prod, validationActions: [Deny]}
