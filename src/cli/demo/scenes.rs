//! The demo's script. A *scene* is one shell command with its expected result.

use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use super::scene::{Scene, refuses, shows};
use super::text::{self, quote, say};
use super::{injection, rotation, sharing};
use crate::api::names;
use crate::cli::layout::{DEMO_COLUMNS, Paint, Style};
use crate::controlplane::postgresql::PostgreSql;
use crate::controlplane::{ControlPlane, Error};

/// How long one command may take. Only a server that has stopped answering reaches this limit.
const COMMAND_LIMIT: Duration = Duration::from_mins(5);

/// A command that logs in to PostgreSQL as an application would, using only the Secret that Covenant wrote for the Tenant.
const LOG_IN: &str = "psql \"$(kubectl get secret main-checkout-postgresql -o jsonpath='{.data.uri}' | base64 -d)\" \
    -c 'SELECT current_user, current_database()'";

/// A status patch that marks the application's Pod as running. The demo has no kubelet to do that.
const RUNNING_POD: &str = "status:
  phase: Running
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: checkout, ready: true, state: {running: {startedAt: '2020-01-01T00:00:00Z'}}}]
";

const SCENES: &[Scene] = &[
    refuses(
        "kubectl apply --dry-run=server -f samples/refused/contract-five-faults.yaml",
        &[
            "The SecretContract \"five-faults\" is invalid:",
            "\n* spec.requiredKeys[0].envName: Invalid value: \"9-USERNAME\": ",
            "\n* spec.requiredKeys[2].envName: Duplicate value: \"DB_PASSWORD\"",
            "\n* spec.requiredKeys[3].maxLength: Invalid value: 32: ",
            "\n* spec.requiredKeys[4].pattern: Invalid value: \"(https\": ",
            "\n* spec.externalSecretRef: Required value: ",
        ],
    )
    .under(
        "A contract says what a Secret must contain. The webhook refuses this one, and names all five errors",
    ),
    shows(
        "kubectl apply -f samples/accepted/contract.yaml",
        &["secretcontract.secrets.codepop.tech/web created"],
    )
    .under("This one is valid, and the controller finds all that it asks for in its Secret"),
    shows("kubectl wait --for=condition=Ready secretcontract/web --timeout=30s", &["condition met"]),
    shows("kubectl get secretcontracts", &["web", "True"]),
    shows(
        "kubectl patch secret web --type=merge --patch='{\"stringData\":{\"password\":\"short\"}}'",
        &["patched"],
    )
    .under("A change breaks the Secret. The contract says what is wrong, and never shows a value"),
    shows("kubectl wait --for=condition=Ready=False secretcontract/web --timeout=30s", &["condition met"]),
    refuses("covenant status secretcontract/web", &["KeysInvalid", "password"]),
    shows("kubectl apply -f samples/accepted/contract.yaml", &["secret/web configured"])
        .under("The Secret is fixed"),
    shows("kubectl wait --for=condition=Ready secretcontract/web --timeout=30s", &["condition met"]),
    shows(
        "kubectl create rolebinding authors --clusterrole=covenant-contract-editor --user=dev",
        &["created"],
    )
    .under("Only a user who may read a Secret may declare a contract about it"),
    refuses(
        "kubectl apply --as=dev -f samples/accepted/contract-of-existence.yaml",
        &["user \"dev\" must be allowed to get each of: secrets \"registry-login\""],
    ),
    shows(
        "kubectl apply -f postgresql-server.yaml",
        &["postgresqlinstance.database.ayatori.ddupan.top/main created"],
    )
    .under("An administrator registers a PostgreSQL server"),
    shows("kubectl apply -f samples/accepted/tenant-application.yaml", &["checkout created"])
        .under("A team asks for a database, and deploys an application with a contract about its login"),
    shows("kubectl wait --for=condition=Ready postgresqltenant/checkout --timeout=60s", &["condition met"]),
    shows(
        "kubectl wait --for=condition=Ready secretcontract/checkout-database --timeout=30s",
        &["condition met"],
    ),
    shows("kubectl get postgresqltenants", &["Ready", "main-checkout-postgresql"]),
    shows("kubectl get postgresqldatabases", &["Bound"]),
    shows(LOG_IN, &[" checkout ", "(1 row)"]).under("The delivered Secret is all that the application needs"),
    shows("kubectl scale deployment/checkout --replicas=1", &["scaled"])
        .under("The application starts. This demo has no node, so it reports the Pod as running in place of a kubelet"),
    shows("kubectl wait --for=jsonpath='{.status.replicas}'=1 deployment/checkout --timeout=60s", &["met"]),
    shows("kubectl patch $(kubectl get pods -o name) --subresource=status --patch-file=running-pod.yaml", &["patched"]),
    shows("kubectl apply -k restarts", &["covenant-controller-restarts created"])
        .under("The administrator allows restarts, and the team turns them on"),
    shows(
        "kubectl patch sctr/checkout-database --type=merge --patch='{\"spec\":{\"rotation\":{\"restartOnChange\":true}}}'",
        &["patched"],
    ),
    shows("covenant revoke pgt/checkout --yes 2>&1", &["main-checkout-postgresql"])
        .under("The password has leaked, and the team revokes it"),
    shows("kubectl wait --for=jsonpath='{.status.replicas}'=2 deployment/checkout --timeout=60s", &["met"])
        .under("The Pod has the old password, so Covenant restarts the application. On a node, the new Pod would take over"),
    shows("covenant status sctr/checkout-database", &["is Ready", "PodsCurrent is False (RestartRunning)"]),
    shows(LOG_IN, &[" checkout ", "(1 row)"]).under("The Secret has the new password"),
    shows("kubectl delete postgresqltenant/checkout", &["deleted"])
        .under("The team gives the database back. The contract loses its Secret; the data stays until an administrator decides"),
    shows(
        "kubectl wait --for=jsonpath='{.status.phase}'=Released postgresqldatabases --all --timeout=30s",
        &["met"],
    ),
];

const SCAN: &[Scene] =
    &[refuses("covenant scan shop.yaml", &["takes the key \"login\" of Secret \"mail\"", "1 error"]).under(
        "Without a contract or a cluster, the tool finds a key that a Deployment takes and nothing makes",
    )];

/// Writes the files and program links that the demo's commands need. Returns the `export` lines that a shell must run before
/// those commands.
pub fn prepare(plane: &ControlPlane, database: &PostgreSql, manifests: &Path) -> io::Result<String> {
    let (authority, programs) = (manifests.join("postgresql-server.crt"), plane.folder().join("bin"));
    fs::write(&authority, &database.authority)?;
    fs::write(manifests.join("postgresql-server.yaml"), register(database))?;
    fs::write(manifests.join("running-pod.yaml"), RUNNING_POD)?;
    fs::write(manifests.join("shop.yaml"), include_str!("shop.yaml"))?;
    fs::write(manifests.join("payments.yaml"), injection::PAYMENTS)?;
    fs::write(manifests.join("billing.yaml"), rotation::BILLING)?;
    fs::create_dir(&programs)?;
    symlink(std::env::current_exe()?, programs.join("covenant"))?;
    symlink(plane.kubectl_binary(), programs.join("kubectl"))?;
    symlink(database.programs().join("psql"), programs.join("psql"))?;
    Ok(format!(
        "export KUBECONFIG={}\nexport KUBECACHEDIR={}\nexport PGHOST=localhost PGPORT={}\n\
         export PGSSLROOTCERT={}\nexport PATH={}:\"$PATH\"",
        quote(plane.kubeconfig()),
        quote(&plane.folder().join("shell-cache")),
        database.port,
        quote(&authority),
        quote(&programs)
    ))
}

/// Runs and prints each command of the demo. Returns the number of unexpected results.
pub fn show(plane: &ControlPlane, manifests: &Path, exports: &str) -> Result<usize, Error> {
    let mut count = 0;
    for scene in
        SCENES.iter().chain(rotation::SCENES).chain(sharing::SCENES).chain(injection::SCENES).chain(SCAN)
    {
        if !scene.heading.is_empty() {
            text::heading(scene.heading);
        }
        let command = text::command(scene.line);
        say(Style::of_output().paint(Paint::Cyan, &format!("$ {command}")));
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", &format!("{exports}\n{command}")]).current_dir(manifests);
        // Set a dummy password, so that `psql` fails instead of prompting if a Secret is missing.
        shell.env("PGPASSWORD", "none").env("PAGER", "cat");
        shell.env(DEMO_COLUMNS, text::width().to_string());
        let output = plane.processes().output_within("the last command", shell, COMMAND_LIMIT)?;
        text::output(&output.stdout);
        text::output(&output.stderr);
        let differences = scene.differences(&output);
        count += differences.len();
        for difference in differences {
            say(Style::of_output().paint(Paint::Red, &format!("not as expected: {difference}")));
        }
    }
    Ok(count)
}

/// Returns the YAML that registers `server` with Covenant: the administrator's Secret and a PostgreSQLInstance.
fn register(server: &PostgreSql) -> String {
    let PostgreSql { port, authority, administrator, administrator_password, .. } = server;
    let (namespace, authority) = (names::NAMESPACE, authority.trim_end().replace('\n', "\n    "));
    format!(
        "apiVersion: v1
kind: Secret
metadata:
  name: main-admin
  namespace: {namespace}
stringData:
  username: {administrator}
  password: '{administrator_password}'
  ca.crt: |
    {authority}
---
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLInstance
metadata:
  name: main
spec:
  endpoint:
    host: localhost
    hostaddr: 127.0.0.1
    port: {port}
  adminCredentialRef:
    name: main-admin
"
    )
}
