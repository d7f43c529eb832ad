# Accepted. It is Ready once the controller has reached the server and may create databases there.
# The admin Secret stands in the controller's namespace; use a real password there.
# In the demo, apply it only with --dry-run=server: it would replace the demo's own server `main`.
apiVersion: v1
kind: Secret
metadata:
  name: main-admin
  namespace: covenant-system
type: Opaque
stringData:
  username: platform_admin
  password: replace-this-password
---
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLInstance
metadata:
  name: main
spec:
  endpoint:
    host: main.db.example.com
    hostaddr: 192.0.2.40
  adminCredentialRef:
    name: main-admin
