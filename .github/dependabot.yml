version: 2
updates:
  - package-ecosystem: cargo
    directory: /
    schedule: {interval: weekly}
    # Most of the lock file is indirect dependencies.
    allow: [{dependency-type: all}]
    groups:
      # These only compile in matching versions.
      kubernetes:
        patterns: [kube, "kube-*", k8s-openapi]
      compatible:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    groups:
      actions:
        patterns: ["*"]
  - package-ecosystem: docker
    directory: /
    schedule: {interval: weekly}
