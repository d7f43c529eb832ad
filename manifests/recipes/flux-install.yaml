# Installs Covenant's chart with Flux. Set the repository's URL, the commit, and the image that you built from that commit.
# docs/install.md says how to build the image.
apiVersion: v1
kind: Namespace
metadata:
  name: covenant-system
  annotations:
    # This namespace holds the admin Secrets of the PostgreSQL servers.
    kustomize.toolkit.fluxcd.io/prune: disabled
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: covenant, namespace: covenant-system}
spec:
  interval: 1h
  url: https://git.example.com/covenant.git
  ref: {commit: FULL-COMMIT}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: covenant, namespace: covenant-system}
spec:
  interval: 10m
  chart:
    spec:
      chart: ./manifests/chart
      sourceRef: {kind: GitRepository, name: covenant}
      # Many commits share one version of the chart. By default, Flux would keep the old chart until that version changes.
      reconcileStrategy: Revision
  values:
    image: {repository: registry.example.com/covenant, tag: VERSION-COMMIT}
