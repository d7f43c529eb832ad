//! Reports how far a verified database has come on its way to another team.

use super::Planner;
use crate::api::conditions::{ConditionStatus, DatabaseReason};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::texts;
use crate::objects::{REVOKED, Tenant};

impl Planner<'_> {
    /// Like `with_verification`, and also records that the former team's password has ended.
    pub(super) fn with_hand_over(&self, mut fields: PostgreSQLDatabaseStatus) -> PostgreSQLDatabaseStatus {
        if self.context.observation.verification().is_some_and(|found| found.is_locked_out) {
            fields.former_password = Some(REVOKED.to_owned());
        }
        self.with_verification(fields)
    }

    /// The Ready condition during a hold.
    pub(super) fn hold(&self, tenant: Option<&Tenant>) -> Option<Ready<DatabaseReason>> {
        let message = texts::held(self.database, &self.context.hold(self.database, tenant)?);
        let held = self.verified_condition(DatabaseReason::FormerAccessRemains, &message);
        Some(Ready { status: ConditionStatus::False, ..held })
    }
}
