# The self-managed installation with passwords in OpenBao or Vault. Prepare the server as docs/operate/openbao.md says, fill in
# server.yaml, then: kubectl apply -k manifests/overlays/openbao
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../self-managed
  - server.yaml
components:
  - ../../openbao
