//! A *hold* keeps Tenants from a re-opened Database while its former team may still reach the data. The Database's planner
//! reports it. The Tenant's planner checks it too, because the phase Available can be older than the hold.

use super::observation::{FormerAccess, Verification};
use crate::controller::database::objects::Database;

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
