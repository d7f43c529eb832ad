# Moves the webhook to the ports in deployment.yaml: docs/details/clusters.md. The Service, the probes and the PodMonitor find them by name.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: deployment.yaml
replacements:
  - source:
      kind: Deployment
      name: covenant-webhook
      fieldPath: spec.template.spec.containers.0.ports.[name=https].containerPort
    targets:
      - select: {kind: Deployment, name: covenant-webhook}
        fieldPaths: ["spec.template.spec.containers.0.env.[name=COVENANT_LISTEN].value"]
        options: {delimiter: ":", index: 1}
      - select: {kind: NetworkPolicy, name: covenant-webhook}
        fieldPaths: [spec.ingress.0.ports.0.port]
  - source:
      kind: Deployment
      name: covenant-webhook
      fieldPath: spec.template.spec.containers.0.ports.[name=health].containerPort
    targets:
      - select: {kind: Deployment, name: covenant-webhook}
        fieldPaths: ["spec.template.spec.containers.0.env.[name=COVENANT_METRICS_LISTEN].value"]
        options: {delimiter: ":", index: 1}
      - select: {kind: NetworkPolicy, name: covenant-webhook}
        fieldPaths: [spec.ingress.1.ports.0.port]
