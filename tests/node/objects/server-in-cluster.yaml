# Makes the test's PostgreSQL server the Service main.postgres.svc, and registers it. The test fills in the variables.
apiVersion: v1
kind: Namespace
metadata: {name: postgres}
---
apiVersion: v1
kind: Service
metadata: {name: main, namespace: postgres}
spec:
  clusterIP: $SERVICE_ADDRESS
  ports: [{port: 5432}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: main
  namespace: postgres
  labels: {kubernetes.io/service-name: main}
addressType: IPv4
endpoints: [{addresses: [$SERVER_ADDRESS]}]
ports: [{name: "", port: $SERVER_PORT}]
---
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLInstance
metadata: {name: main}
spec:
  endpoint: {host: main.postgres.svc, hostaddr: $SERVICE_ADDRESS, port: 5432, sslMode: verify-full}
  adminCredentialRef: {name: main-admin}
