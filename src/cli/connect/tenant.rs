//! Reads a Tenant and its Secret from the cluster.

use super::login::{BadKey, Login};
use crate::api::Kind;
use crate::api::conditions::{Condition, ConditionStatus, READY, TenantReason};
use crate::cli::exit::{Failure, tell};
use crate::cli::read_errors::{not_found, unreadable};
use crate::cli::server::{Server, failed_read};
use crate::cli::view::TenantView;
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::cluster::tenant_secret;
use crate::rules::facts::Lookup;

const KIND: Kind = Kind::PostgreSQLTenant;
const NO_STATUS: &str = "it has no status";

/// Reads the login from the Tenant's Secret. A Tenant that is not Ready only gets a warning, because its login may work, and
/// may be needed for the repair.
pub(super) fn read_login(server: &Server, namespace: &str, name: &str) -> Result<Login, Failure> {
    let tenant = server
        .get(KIND, Some(namespace), name)
        .map_err(|failure| unreadable(KIND, "get", Some(namespace), failure))?
        .ok_or_else(|| not_found(KIND, Some(namespace), name))?;
    let TenantView { target, parsed, .. } = TenantView::of(&tenant);
    let (uid, stored) = (&parsed.metadata.uid, parsed.status);
    let status = target.command("status");
    let not_ready = why_not_ready(&stored.conditions);

    let Some(secret_name) = stored.secret_name else {
        let reason = not_ready.map_or_default(|reason| format!(" ({reason})"));
        let remedy = if not_ready.is_some_and(is_being_created) {
            format!("it is being created. To wait for it, run: {status} --wait 2m")
        } else {
            format!("to see what it waits for, run: {status}")
        };
        return Err(Failure::new(format!("{target} has no Secret yet{reason}"), remedy));
    };
    if let Some(reason) = not_ready {
        tell(format!(
            "{target} is not Ready ({reason}), so the login may fail; for the cause, run: {status}"
        ));
    }

    let remedy = format!("if the controller does not repair that in a moment, run: {status}");
    let secret_title = format!("Secret {namespace}/{secret_name}");
    let Some(secret) = read_secret(server, namespace, &secret_name)? else {
        return Err(Failure::new(format!("{secret_title} of {target} does not exist"), remedy));
    };
    if !tenant_secret::belongs_to(&secret, uid, None) {
        return Err(Failure::new(
            format!("{secret_title} does not belong to {target}, so its login is not used"),
            format!("to see what to do, run: {status}"),
        ));
    }

    Login::of(&secret).map_err(|bad_keys| {
        let describe = |BadKey { key, expected }| format!("the key {key:?} does not hold {expected}");
        let errors: Vec<String> = bad_keys.into_iter().map(describe).collect();
        Failure::new(format!("in {secret_title}, {}", errors.join(", and ")), remedy)
    })
}

/// The reason of the condition Ready, unless that is True.
fn why_not_ready(conditions: &[Condition]) -> Option<&str> {
    let Some(ready) = Condition::find(conditions, READY) else { return Some(NO_STATUS) };
    (ready.status != ConditionStatus::True).then_some(&ready.reason)
}

/// Whether every new Tenant passes through this reason.
fn is_being_created(reason: &str) -> bool {
    [NO_STATUS, TenantReason::Binding.as_str(), TenantReason::BindingComplete.as_str()].contains(&reason)
}

/// Returns `None` if the Secret does not exist.
fn read_secret(server: &Server, namespace: &str, name: &str) -> Result<Option<StoredSecret>, Failure> {
    match server.wait(stored_secret::read(server.client(), namespace, name)) {
        Lookup::Found(secret) => Ok(Some(secret)),
        Lookup::Absent | Lookup::NotInInput | Lookup::NotServed => Ok(None),
        Lookup::Forbidden => Err(Failure::new(
            format!("you may not get Secret {namespace}/{name}, which has the login"),
            "ask a cluster administrator for the role edit in that namespace, or for the permission to get this Secret",
        )),
        Lookup::Failed(failure) => {
            Err(failed_read(&format!("Secret {namespace}/{name} cannot be read"), failure))
        }
    }
}
