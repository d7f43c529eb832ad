# The flags that each program accepts, so that the chart can refuse a value with which it would exit at once.
# `cargo test --test manifests flags` compares this with the programs.
shared:
  credential-path: {repeatable: true, pattern: '\.*[^/%.][^/%]*(/\.*[^/%.][^/%]*)+', example: secret/teams}
  external-secret-api-version: {repeatable: true, pattern: 'external-secrets\.io/v[a-z0-9]{0,31}', example: external-secrets.io/v1}
  kubeconfig: &file {pattern: .+, example: /etc/covenant/file}
  log-format: {oneOf: [json, text]}
  log-level: {oneOf: [error, warn, info, debug, trace]}
  # _ports.tpl checks the addresses.
  metrics-listen: {}
  namespace: {pattern: &label '[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?', example: platform}
webhook:
  client-ca-file: *file
  drain-delay: {duration: [0s, 10m]}
  drain-timeout: {duration: [1s, 10m]}
  listen: {}
  max-body-bytes: {number: [65536, 67108864]}
  max-concurrent-reviews: {number: [1, 1024]}
  max-connections: {number: [1, 100000]}
  max-queued-bytes: {number: [65536, 4294967296]}
  max-queued-reviews: {number: [0, 100000]}
  otlp-endpoint: {pattern: 'http://[^/@?\s]+:[0-9]{1,5}(/[^@?\s]*)?', example: "http://collector:4318"}
  tls-cert-file: *file
  tls-key-file: *file
  tls-secret: {}
controller:
  certificates: {oneOf: [external, self-managed]}
  clock-skew: {duration: [0s, 1h]}
  credential-store: {oneOf: [cluster, openbao, vault]}
  denied-secret-type: {repeatable: true}
  evaluation-steps: {number: [1, 100000000]}
  leader-elect: {pattern: '(?i)true|false|yes|no|on|off|[tfyn01]', example: "true"}
  openbao-address: {pattern: '(https://[^/@?#\s]+|http://(localhost|127(\.[0-9]+){3}|\[::1\])(:[0-9]+)?)/?', example: "https://openbao.example.com:8200"}
  openbao-auth-mount: &path {pattern: '/*\.*[-\w][-.\w]*(/\.*[-\w][-.\w]*)*/*', example: teams/covenant}
  openbao-ca-file: *file
  openbao-mount: *path
  openbao-prefix: *path
  openbao-role: {}
  openbao-token-file: *file
  recheck-interval: {duration: [10s, 24h]}
  restart-delay: {duration: [1s, 1h]}
  restart-interval: {duration: [0s, 24h]}
  restarts-at-once: {number: [0, 65535]}
  watch-namespace: {repeatable: true, pattern: *label, example: shop}
