# Prepares the situation of each example in the manual, in the demo's folder. manual.rs explains `show` and `skip`.
demo=$PWD
PATH=$PATH:$helm
enter() { mkdir -p "$demo/../manual/$1" && cd "$demo/../manual/$1"; }
await() { kubectl wait --timeout=2m "$@"; }
reason() { echo "--for=jsonpath={.status.conditions[?(@.type==\"$1\")].reason}=$2"; }

# deployment NAME SECRET KEY
deployment() {
    cat <<EOF
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      containers:
        - name: app
          image: app:1
          env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: $2, key: $3}}}]
EOF
}
external_secret() { sed '/^---/,$d' "$demo/shop.yaml"; }

enter files
cp "$demo/shop.yaml" .
show scan.md
show scan.md
show check.md
show check.md

enter repository
git init -q
mkdir base dev prod
deployment web mail token >base/web.yaml
external_secret >dev/mail.yaml
echo 'resources: [web.yaml]' >base/kustomization.yaml
echo 'resources: [../base, mail.yaml]' >dev/kustomization.yaml
echo 'resources: [../base]' >prod/kustomization.yaml
show repository.md

enter chart
git init -q
mkdir -p web/templates
echo '{apiVersion: v2, name: web, version: 1.0.0}' >web/Chart.yaml
echo 'mailKey: token' >web/values.yaml
echo 'mailKey: login' >web/values-prod.yaml
deployment web mail '{{ .Values.mailKey }} ' >web/templates/web.yaml
external_secret >web/templates/mail.yaml
show charts.md

enter cluster
kubectl create namespace shop
kubectl create namespace analytics
kubectl config set-context --current --namespace shop
kubectl apply -k "$demo/manifests/injection"

kubectl create secret generic web --from-literal=password=short
show secret-contract.md
deployment web web pasword | kubectl apply -f -
show troubleshooting.md

# The demo has no kubelet, so report the Pod as running.
kubectl delete deployment/web --cascade=foreground
deployment web web password | kubectl apply -f -
await --for=jsonpath='{.status.replicas}'=1 deployment/web
kubectl patch "$(kubectl get pods -o name)" --subresource=status -p 'status:
  phase: Running
  containerStatuses: [{name: app, ready: true, state: {running: {startedAt: "2020-01-01T00:00:00Z"}}}]'
kubectl patch sctr/web --type=merge -p 'spec:
  requiredKeys: [{name: password}]
  workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]'
await --for=condition=Ready sctr/web
kubectl patch secret web -p 'stringData: {password: made-up-again}'
await "$(reason PodsCurrent PodsOutdated)" sctr/web
show restarts.md

await --for=jsonpath='{.webhooks[0].clientConfig.caBundle}' mutatingwebhookconfiguration/covenant
show injection.md

show postgresql.md
show postgresql-rotation.md
show postgresql-rotation.md
await --for=jsonpath='{.status.login.nextRotationTime}' pgt/orders
show status.md
show postgresql-rotation.md
show postgresql-sharing.md

sed 's/orders/stock/; s/name: main/name: mian/' orders.yaml | kubectl apply -f -
await --for=condition=Ready=False pgt/stock
show troubleshooting.md

database=pgdb/$(kubectl get pgt/orders -o jsonpath='{.status.databaseRef.name}')
kubectl delete pgt --all
await "$(reason Ready Released)" "$database"
show postgresql-lifecycle.md

skip postgresql-repair.md is compared by each_step_of_a_restore in tests/apiserver
skip sync-guard.md needs the External Secrets Operator
