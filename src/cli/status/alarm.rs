//! The *alarms*: the dangers to access or data that matter more than whether an object is Ready.

use serde_json::Value;

use crate::api::Kind;
use crate::api::conditions::{Condition, DatabaseCondition};
use crate::api::postgresql_tenant::grants::GrantState;
use crate::cli::json::conditions;
use crate::cli::view::TenantView;

/// The alarms, most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Alarm {
    NotRevoked,
    Drop,
    PossibleDrop,
    SurvivingLogin,
    RemainingAccess,
    LoginsClosed,
    Undelivered,
}

impl Alarm {
    /// The alarms about access that an object's own status raises, except those of a revocation.
    pub(super) fn of_status(kind: Kind, object: &Value) -> Vec<Self> {
        let mut alarms = Vec::new();
        let conditions = conditions(object);
        for (type_, alarm) in [
            (DatabaseCondition::GrantsEnding, Self::RemainingAccess),
            (DatabaseCondition::LoginMaySurvive, Self::SurvivingLogin),
        ] {
            alarms.extend(Condition::find_true(&conditions, type_).map(|_| alarm));
        }

        if kind == Kind::PostgreSQLTenant {
            let status = TenantView::of(object).parsed.status;
            if status.grants.iter().any(|grant| grant.state == GrantState::Ending.as_str()) {
                alarms.push(Self::RemainingAccess);
            }
        }
        alarms
    }

    /// What follows the object's name in its first line.
    pub(super) const fn text(self) -> &'static str {
        match self {
            Self::NotRevoked => "its revocation is not done, and the old password may still work",
            Self::Drop => "its data will be dropped",
            Self::PossibleDrop => "its data may be dropped",
            Self::SurvivingLogin => "a login attempt with an old password may have survived",
            Self::RemainingAccess => "a grant has not ended yet, so its access may remain",
            Self::LoginsClosed => "its revocation has disabled login, but has set no new password yet",
            Self::Undelivered => "its password is revoked, but the new one is not in the Secret yet",
        }
    }
}
