# The API server validates the contract's own name, and the CLI uses the same message.
except: {webhook: "The API server judges metadata itself, before it asks a webhook."}
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: Not_Good}
  spec:
    secretRef: {name: web}
expect:
  faults:
  - rule: contract/name
    field: metadata.name
    message: 'Invalid value: "Not_Good": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'
  conditions: InvalidSpec
