# Lets the controller restart the workloads of contracts with rotation.restartOnChange:
#   manifests/check-version.sh && kubectl apply -k manifests/restarts
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - policy.yaml
  - role.yaml
  # Leave this one out to bind the role per namespace: role.yaml says how.
  - role-binding.yaml
