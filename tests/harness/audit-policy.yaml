# For every request its metadata, for writes to Covenant's kinds the bodies too. Never the body of a Secret or of a token.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: None
  nonResourceURLs: ['/livez*', '/readyz*', '/healthz*']
- level: RequestResponse
  verbs: [create, update, patch, delete, deletecollection]
  resources:
  - group: secrets.codepop.tech
  - group: database.ayatori.ddupan.top
- level: Metadata
