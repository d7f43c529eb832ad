# Keeps the passwords of databases in OpenBao or Vault, and has the External Secrets Operator deliver them: docs/operate/openbao.md.
# The kustomization that uses this component brings the ConfigMap covenant-openbao, as overlays/openbao does.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policy.yaml
  - policy.yaml
  - rbac.yaml
  - store.yaml
patches:
  - path: controller.yaml
replacements:
  - source: {kind: ConfigMap, name: covenant-openbao, fieldPath: data.address}
    targets:
      - select: {kind: ClusterSecretStore, name: covenant}
        fieldPaths:
          - spec.provider.vault.server
      - select: {kind: Deployment, name: covenant-controller}
        fieldPaths:
          - spec.template.spec.containers.[name=controller].env.[name=COVENANT_OPENBAO_ADDRESS].value
