# .covenant.yaml, at the top of the repository: the second step, once the scan runs in CI.
# With --base, a change then fails if it uses a Secret that nothing makes. Older findings fail nothing.
scan:
  # The same as --complete --strict.
  complete: true
  strict: true
  # Secrets that an operator, a Job or a person creates. The change that starts to use one adds it here.
  made-elsewhere:
    - flux-system/sops-age
    - "kafka/*"
  # Folders that are never applied.
  exclude:
    - examples/
