//! What a server must be and grant, so that databases can be given out on it.

use std::collections::BTreeSet;

use super::{ServerInfo, marked_uid};
use crate::api::conditions::InstanceReason;

/// The oldest and the newest major version that is tested.
const OLDEST: i32 = 14;
const NEWEST: i32 = 18;
/// How many names a note lists.
const NAMES: usize = 5;

/// Everything that keeps a server from being used, each with a text for a person.
pub fn server_faults(survey: &ServerInfo) -> Vec<(InstanceReason, String)> {
    let mut faults = Vec::new();
    if survey.version_number < OLDEST * 10_000 {
        let text = format!("PostgreSQL {} is too old: {OLDEST} to {NEWEST} are supported", survey.version);
        faults.push((InstanceReason::VersionNotSupported, text));
    }
    if survey.is_standby {
        let text = "the server is a standby: spec.endpoint must name the primary".to_owned();
        faults.push((InstanceReason::ServerReadOnly, text));
    } else if survey.is_read_only {
        let text = "the server takes no changes (default_transaction_read_only is on)".to_owned();
        faults.push((InstanceReason::ServerReadOnly, text));
    }
    let rights = [
        (survey.may_create_databases, "CREATEDB"),
        (survey.may_create_roles, "CREATEROLE"),
        (survey.inherits, "INHERIT"),
    ];
    let missing: Vec<&str> =
        rights.iter().filter(|(has, _)| !has && !survey.is_superuser).map(|(_, right)| *right).collect();
    if !missing.is_empty() {
        let (user, missing) = (&survey.user, missing.join(" "));
        let text = format!("the role {user:?} lacks rights: ALTER ROLE {user:?} {missing}");
        faults.push((InstanceReason::RightsMissing, text));
    }
    faults
}

/// What an administrator should know of a server that can be used. `known` are the UIDs of the PostgreSQLDatabases, `before` the
/// markers of the look before: what was made just now may not be known yet.
pub fn server_notes(survey: &ServerInfo, known: &BTreeSet<String>, before: &BTreeSet<String>) -> Vec<String> {
    let mut notes = Vec::new();
    if survey.version_number >= (NEWEST + 1) * 10_000 {
        notes.push(format!("PostgreSQL {} is newer than what Covenant was tested with", survey.version));
    }
    let is_known = |comment: &str| marked_uid(comment).is_some_and(|uid| known.contains(uid));
    let mut unmanaged: Vec<&str> = Vec::new();
    let mut left: Vec<&str> = Vec::new();
    for role in &survey.roles {
        if !is_known(&role.comment) {
            left.extend(before.contains(&role.comment).then_some(role.name.as_str()));
        } else if !role.is_manageable && !survey.is_superuser {
            unmanaged.push(&role.name);
        }
    }
    if !unmanaged.is_empty() {
        notes.push(format!(
            "the role {:?} may not manage {}: the former administrator runs, for each, GRANT … TO {:?} WITH ADMIN OPTION",
            survey.user,
            listed(&mut unmanaged),
            survey.user
        ));
    }
    if !left.is_empty() {
        notes.push(format!("kept on the server without a PostgreSQLDatabase: {}", listed(&mut left)));
    }
    notes
}

fn listed(names: &mut [&str]) -> String {
    names.sort_unstable();
    let shown: Vec<String> = names.iter().take(NAMES).map(|name| format!("{name:?}")).collect();
    match names.len().saturating_sub(NAMES) {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}
