//! Messages for a Tenant whose fault was found before a check that has failed.
//!
//! The fault may have been repaired since, and its remedy could then do harm: to start empty would drop a restored database.
//! So these messages say what was seen, and give only the advice of the failed check.

use super::super::notes::Summary;
use super::from_server;
use crate::api::conditions::{DatabaseCondition, TenantReason};
use crate::api::stored_phrases::LAST_SEEN;

/// The message for a Tenant that had the problem `reason`, and could not be checked since. `cause` is the error of the
/// failed check.
pub(in super::super) fn last_seen(reason: TenantReason, cause: &str) -> Summary {
    let fault = match reason {
        TenantReason::DatabaseLost => "the database or its role was missing, renamed, or had another owner",
        TenantReason::CredentialRefused => "the server refused the login",
        TenantReason::ExtensionPending | TenantReason::ExtensionNotAvailable => {
            "an extension of spec.extensions was not installed"
        }
        TenantReason::DatabaseNotAccessible => {
            "the role had no verified access to the database in spec.delivery.database"
        }
        TenantReason::ConnectionNotSecure => "the server's certificate could not be verified",
        TenantReason::SecretNameTaken => "an unrelated Secret had the requested name",
        _ => "the Secret was not up to date",
    };
    let text = format!("{LAST_SEEN} {fault}. Covenant could not check whether that is still true: {cause}");
    Summary { text: from_server(&text), qualifier: Some(DatabaseCondition::LastCheckFailed) }
}
