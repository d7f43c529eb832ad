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
show scan/scan.md
show scan/scan.md
show scan/check.md

enter repository
git init -q
mkdir base dev prod
deployment web mail token >base/web.yaml
external_secret >dev/mail.yaml
echo 'resources: [web.yaml]' >base/kustomization.yaml
echo 'resources: [../base, mail.yaml]' >dev/kustomization.yaml
echo 'resources: [../base]' >prod/kustomization.yaml
show scan/repositories.md

enter chart
git init -q
mkdir -p web/templates
echo '{apiVersion: v2, name: web, version: 1.0.0}' >web/Chart.yaml
echo 'mailKey: token' >web/values.yaml
echo 'mailKey: login' >web/values-prod.yaml
deployment web mail '{{ .Values.mailKey }} ' >web/templates/web.yaml
external_secret >web/templates/mail.yaml
show scan/charts.md

enter generated
git init -q
mkdir -p db/templates
echo '{apiVersion: v2, name: db, version: 1.0.0}' >db/Chart.yaml
cat >db/templates/secret.yaml <<EOF
apiVersion: v1
kind: Secret
metadata: {name: db}
stringData:
  password: {{ randAlphaNum 16 | quote }}
EOF
deployment db db password >db/templates/db.yaml
echo '{apiVersion: argoproj.io/v1alpha1, kind: Application, metadata: {name: db}, spec: {source: {path: db}}}' >db.yaml
show scan/charts.md

enter cluster
kubectl create namespace shop
kubectl config set-context --current --namespace shop
kubectl apply -k "$demo/manifests/injection"

kubectl create secret generic web --from-literal=password=short
show secrets/contracts.md
deployment web web pasword | kubectl apply -f -
show troubleshoot/README.md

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
show secrets/restarts.md

await --for=jsonpath='{.webhooks[0].clientConfig.caBundle}' mutatingwebhookconfiguration/covenant
show secrets/injection.md

show databases/request.md
show databases/connect.md
show databases/rotate.md
show databases/rotate.md
await --for=jsonpath='{.status.login.nextRotationTime}' pgt/orders
show reference/status.md
show databases/revoke.md
show databases/share.md

sed 's/orders/stock/; s/name: main/name: mian/; /^  delivery:/,$d' orders.yaml | kubectl apply -f -
await --for=condition=Ready=False pgt/stock
show troubleshoot/tenants.md

database=pgdb/$(kubectl get pgt/orders -o jsonpath='{.status.databaseRef.name}')
kubectl delete pgt --all
await "$(reason Ready Released)" "$database"
show databases/delete.md

skip operate/backup-and-restore.md is compared by each_step_of_a_restore in tests/apiserver
skip secrets/sync-guard.md needs the External Secrets Operator
