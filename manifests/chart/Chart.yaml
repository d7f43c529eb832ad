apiVersion: v2
name: covenant
description: Checks Secrets against contracts, and gives teams PostgreSQL databases
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.34.0-0"
keywords: [secrets, postgresql, admission-webhook, operator]
