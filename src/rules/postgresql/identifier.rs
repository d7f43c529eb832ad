//! Validates the names of PostgreSQL databases and roles.

use super::invalid;
use crate::api::{Message, texts};
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings};
use crate::rules::id::RuleId;

/// Whether a name is for a database or for a role. The two have different reserved names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Database,
    /// A database that something else creates. A similar name would not exist, so none is suggested.
    ExistingDatabase,
    Role,
}

impl Purpose {
    /// Whether the name is a built-in database or a reserved role.
    pub(super) fn is_reserved(self, name: &str) -> bool {
        match self {
            Self::Database | Self::ExistingDatabase => texts::RESERVED_DATABASES.contains(&name),
            Self::Role => name.starts_with("pg_") || texts::RESERVED_ROLES.contains(&name),
        }
    }
}

/// Whether `name` matches `^[a-z][a-z0-9_]{0,62}$`.
pub(crate) fn fits(name: &str) -> bool {
    name.len() <= 63
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_')
}

/// Suggests a valid, unreserved replacement for `name`. Adds `prefix` if needed, and returns `None` if that does not help.
/// The CRDs' CEL rules make the same suggestion.
fn proposal(name: &str, is_reserved: impl Fn(&str) -> bool, prefix: &str) -> Option<String> {
    // Truncate the name so that it still fits PostgreSQL's limit of 63 bytes after adding the longest prefix, `role_`.
    const CUT: usize = 58;
    let cut: String = name.to_ascii_lowercase().replace(['-', '.'], "_").chars().take(CUT).collect();
    let prefixed = format!("{prefix}{cut}");
    let can_be_used = |name: &String| fits(name) && !is_reserved(name);
    [cut, prefixed].into_iter().find(can_be_used)
}

/// Validates a database or role name that the spec sets explicitly.
pub(super) fn check(
    reserved_rule: RuleId,
    purpose: Purpose,
    name: Option<&str>,
    field: &'static str,
    findings: &mut Findings,
) {
    let Some(name) = name.filter(|name| !name.is_empty()) else { return };
    if name.chars().count() <= 63 && !fits(name) {
        let advice = match purpose {
            Purpose::ExistingDatabase => {
                "; use the database's name in PostgreSQL, which is under the key 'database' in the owning Tenant's Secret".to_owned()
            }
            Purpose::Database | Purpose::Role => {
                proposal(name, |_| false, "db_").map_or_default(|name| format!(", for example '{name}'"))
            }
        };
        let detail = format!("{}{advice}", texts::identifier());
        findings.push(invalid(RuleId::FieldPattern, field, name, detail));
    }
    if purpose.is_reserved(name) {
        let detail = match purpose {
            Purpose::Database | Purpose::ExistingDatabase => texts::database_not_reserved(),
            Purpose::Role => texts::role_not_reserved(),
        };
        findings.push(invalid(reserved_rule, field, name, detail));
    }
}

/// Checks that the Tenant's own name is a valid database or role name. The Tenant's name is the default when the spec omits
/// `field`.
pub(super) fn check_default(
    purpose: Purpose,
    name: &str,
    field: &'static str,
    has_login_role: bool,
    findings: &mut Findings,
) {
    if fits(name) && !purpose.is_reserved(name) {
        return;
    }

    let (key, prefix) = if purpose == Purpose::Role { ("loginRole", "role_") } else { ("database", "db_") };
    let proposal = proposal(name, |name| purpose.is_reserved(name), prefix);
    let mut remedy =
        format!("{} '{key}: {}'", texts::ADD_TO_PROVISION, proposal.as_deref().unwrap_or("NAME"));
    if name == texts::USUAL_SUPERUSER && !has_login_role {
        remedy = format!("{remedy} and '{}'", texts::OTHER_THAN_SUPERUSER);
    }
    let detail = Message { summary: texts::default_name().into(), remedy: remedy.into() };
    findings.push(Finding::required(RuleId::TenantDefaultName, FieldPath::dotted(field), detail));
}
