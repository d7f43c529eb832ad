# A relay in your own namespace, through which kubectl port-forward reaches a PostgreSQL server. It needs only the role edit,
# and holds no login. docs/databases/connect.md#open-a-tunnel has the commands.
#
# A Pod's command cannot be changed. To correct it, and when you are done, run: kubectl delete pod/tunnel
apiVersion: v1
kind: Pod
metadata: {name: tunnel}
spec:
  automountServiceAccountToken: false
  containers:
    - name: socat
      # Any image with socat will do. This one is widely used, but was not tested: the test builds one from Debian's socat.
      image: alpine/socat:1.8.0.3
      command:
        - socat
        # Only kubectl port-forward reaches this address, so other Pods cannot use the relay to pass a NetworkPolicy.
        - TCP-LISTEN:5432,bind=127.0.0.1,fork
        # Write the host and port of your Tenant's Secret here. covenant connect names them if it cannot reach the server.
        - TCP:main.postgres.svc:5432
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
