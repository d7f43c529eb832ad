# An operator makes each of the five Secrets.
# flags: --complete
# findings:
apiVersion: access.strimzi.io/v1alpha1
kind: KafkaAccess
metadata: {name: events, namespace: shop}
spec: {kafka: {name: bus}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: reader, namespace: shop}
spec: {authentication: {type: tls}}
---
apiVersion: postgres-operator.crunchydata.com/v1beta1
kind: PostgresCluster
metadata: {name: db, namespace: shop}
spec: {users: [{name: orders}]}
---
apiVersion: objectbucket.io/v1alpha1
kind: ObjectBucketClaim
metadata: {name: images, namespace: shop}
spec: {generateBucketName: images}
---
apiVersion: documentdb.azure.com/v1api20231115
kind: DatabaseAccount
metadata: {name: docs, namespace: shop}
spec:
  operatorSpec:
    secrets: {primaryMasterKey: {name: docs-login, key: key}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  template:
    spec:
      containers:
        - name: app
          envFrom: [{secretRef: {name: events}}, {secretRef: {name: reader}}, {secretRef: {name: db-pguser-orders}}, {secretRef: {name: images}}, {secretRef: {name: docs-login}}]
