# A new CloudNativePG Cluster in the namespace db, registered as the Instance `shared`. It needs CloudNativePG and the
# External Secrets Operator. docs/operate/cloudnativepg.md explains it, and says what was tried.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: shared, namespace: db}
spec:
  # The operator's default is newer than Covenant supports. An existing Cluster must keep its own image, because another major
  # version here starts an offline upgrade.
  imageName: ghcr.io/cloudnative-pg/postgresql:18.6-system-trixie
  instances: 2
  storage: {size: 1Gi}
  # Otherwise idle sessions, such as Covenant's, delay a restart of the primary while nobody can log in.
  smartShutdownTimeout: 0
  postgresql:
    # On PostgreSQL 14 and 15, remove this, and grant pg_signal_backend instead of pg_use_reserved_connections.
    parameters: {reserved_connections: "3"}
  bootstrap:
    initdb:
      # This owner is Covenant's admin role. The operator puts its login into the Secret shared-app.
      database: platform
      owner: platform_admin
      postInitSQL:
        - ALTER ROLE platform_admin CREATEDB CREATEROLE
        - GRANT pg_use_reserved_connections TO platform_admin
        - REVOKE CONNECT ON DATABASE template1 FROM PUBLIC
---
# The next five objects copy the login and the CA into Covenant's admin Secret, and follow each renewal of the CA.
apiVersion: v1
kind: ServiceAccount
metadata: {name: shared-reader, namespace: covenant-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: shared-reader, namespace: db}
rules: [{apiGroups: [""], resources: [secrets], resourceNames: [shared-app, shared-ca], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: shared-reader, namespace: db}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: shared-reader}
subjects: [{kind: ServiceAccount, name: shared-reader, namespace: covenant-system}]
---
apiVersion: external-secrets.io/v1
kind: SecretStore
metadata: {name: shared, namespace: covenant-system}
spec:
  provider:
    kubernetes:
      remoteNamespace: db
      server: {caProvider: {type: ConfigMap, name: kube-root-ca.crt, key: ca.crt}}
      auth: {serviceAccount: {name: shared-reader}}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: shared-admin, namespace: covenant-system}
spec:
  refreshInterval: 10m
  secretStoreRef: {kind: SecretStore, name: shared}
  data:
    - {secretKey: username, remoteRef: {key: shared-app, property: username}}
    - {secretKey: password, remoteRef: {key: shared-app, property: password}}
    - {secretKey: ca.crt, remoteRef: {key: shared-ca, property: ca.crt}}
---
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLInstance
metadata: {name: shared}
spec:
  endpoint: {host: shared-rw.db.svc, database: platform, addressPolicy: Resolve}
  adminCredentialRef: {name: shared-admin}
