# Runs the webhook on its node's network, for an API server that cannot reach Pods: docs/details/clusters.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: deployment.yaml
  # The Pod Security levels restricted and baseline both forbid hostNetwork.
  - target: {kind: Namespace, name: covenant-system}
    patch: |-
      - {op: add, path: /metadata/labels/pod-security.kubernetes.io~1enforce, value: privileged}
      - {op: add, path: /metadata/labels/pod-security.kubernetes.io~1warn, value: privileged}
