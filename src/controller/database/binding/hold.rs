//! A *hold* keeps Tenants from a re-opened Database while its former team may still reach the data. The Database's planner
//! reports it. The Tenant's planner checks it too, because the phase Available can be older than the hold.

use super::observation::{FormerAccess, Verification};
use crate::api::conditions::{Condition, DatabaseCondition};
use crate::objects::{Database, REVOKED};

/// The cause of the hold on a Database without a Tenant, which this `verification` has verified.
pub(super) fn cause(database: &Database, verification: &Verification) -> Option<FormerAccess> {
    let former = database.former_holder()?;
    if database.access_checked.as_deref() == Some(former) {
        return None;
    }
    if database.is_import() {
        return Some(FormerAccess::ImportedPassword);
    }
    verification.former_access.clone()
}

/// Whether the status alone shows that the former team may still reach the data, so that only a verification can tell.
pub(super) fn is_suspected(database: &Database) -> bool {
    let Some(former) = database.former_holder() else { return false };
    let status = &database.status;
    let has_old_password = !database.is_import() && status.former_password.as_deref() != Some(REVOKED);
    let has_other_access = database.is_import()
        || Condition::find(&status.conditions, DatabaseCondition::OtherRolesCanConnect.as_str()).is_some();
    has_old_password || (has_other_access && database.access_checked.as_deref() != Some(former))
}
