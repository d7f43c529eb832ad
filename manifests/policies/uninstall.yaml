# A definition stays until its objects are gone, and only the controller removes their finalizers. If it is deleted together
# with the definitions, kubectl waits for ever and does not say why. This policy says why. It never refuses anything.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: covenant-uninstall
  labels:
    app.kubernetes.io/name: covenant
spec:
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    resourceRules:
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [customresourcedefinitions]
        resourceNames:
          - postgresqldatabases.database.ayatori.ddupan.top
          - postgresqlinstances.database.ayatori.ddupan.top
          - postgresqltenants.database.ayatori.ddupan.top
        scope: Cluster
  validations:
    - expression: "false"
      message: >-
        if this command does not end, Tenants, Databases or Instances are left and the controller is gone. To remove them and
        their Secrets, and leave the databases on their servers, run:
        kubectl get covenant-databases -A -o json | kubectl patch -f - --type merge -p '{"metadata":{"finalizers":null}}'
