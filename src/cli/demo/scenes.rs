//! Prepares the demo's files, and runs the scenes of the tour.

use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use super::text::{self, quote, say};
use super::tour::SCENES;
use crate::api::names;
use crate::cli::layout::{DEMO_COLUMNS, Paint, Style};
use crate::controlplane::postgresql::PostgreSql;
use crate::controlplane::{ControlPlane, Error};

/// How long one command may take. Only a server that has stopped answering reaches this limit.
const COMMAND_LIMIT: Duration = Duration::from_mins(5);

/// Writes the files and program links that the demo's commands need. Returns the `export` lines that a shell must run before
/// those commands.
pub(crate) fn prepare(plane: &ControlPlane, database: &PostgreSql, folder: &Path) -> io::Result<String> {
    let authority = folder.join("postgresql-server.crt");
    let programs = plane.folder().join("bin");
    fs::write(&authority, &database.authority)?;
    fs::write(folder.join("postgresql-server.yaml"), register(database))?;
    fs::write(folder.join("shop.yaml"), include_str!("shop.yaml"))?;
    fs::write(folder.join("payroll.yaml"), include_str!("payroll.yaml"))?;

    fs::create_dir(&programs)?;
    symlink(std::env::current_exe()?, programs.join("covenant"))?;
    symlink(plane.kubectl_binary(), programs.join("kubectl"))?;
    for client in ["psql", "pg_dump", "pg_restore"] {
        symlink(database.programs().join(client), programs.join(client))?;
    }

    Ok(format!(
        "export KUBECONFIG={}\nexport KUBECACHEDIR={} KUBERC=off\nexport PGHOST=localhost PGPORT={}\n\
         export PGSSLROOTCERT={}\nexport PATH={}:\"$PATH\"",
        quote(plane.kubeconfig()),
        quote(&plane.folder().join("shell-cache")),
        database.port,
        quote(&authority),
        quote(&programs)
    ))
}

/// Runs and prints each command of the demo. Returns the number of unexpected results.
pub(crate) fn show(plane: &ControlPlane, folder: &Path, exports: &str) -> Result<usize, Error> {
    let mut count = 0;
    for scene in SCENES {
        if !scene.heading.is_empty() {
            text::heading(scene.heading);
        }
        let command = text::command(scene.line);
        say(Style::of_output().paint(Paint::Cyan, &format!("$ {command}")));

        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", &format!("{exports}\n{command}")]).current_dir(folder);
        // The user's settings for `psql` could lead it to another server, or change what it prints.
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("PG")) {
            shell.env_remove(name);
        }
        shell.env("PSQLRC", "/dev/null").env("LC_ALL", "C");
        // Set a dummy password, so that `psql` fails instead of prompting if a Secret is missing.
        shell.env("PGPASSWORD", "none").env("PAGER", "cat");
        shell.env(DEMO_COLUMNS, text::width().to_string()).env_remove("CLICOLOR_FORCE");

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
    let namespace = names::NAMESPACE;
    let authority = authority.trim_end().replace('\n', "\n    ");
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
