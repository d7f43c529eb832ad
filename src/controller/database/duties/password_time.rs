//! Decides what a check has shown about the time of a Database's password, for `status.passwordTime`.

use jiff::Timestamp;

use super::{Cause, ClusterView, Duties, Duty, ServerView};
use crate::api::conditions::DatabaseReason;

/// What a check knows about when the password on the server was set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum PasswordTime {
    /// The check has not looked at the stored credential.
    #[default]
    NotRead,
    /// No password is stored, or the server does not have the stored one.
    Unknown,
    /// The time of the stored password, which the check has not tried.
    Untested(Timestamp),
    /// The time of the stored password, which the server has accepted.
    Tested(Timestamp),
}

impl PasswordTime {
    pub(super) fn of(cluster: &ClusterView<'_>, server: &ServerView<'_>, duties: &Duties) -> Self {
        use DatabaseReason::{CredentialLost, CredentialRefused, DatabaseLost};
        // A drop removes the credential, and the object follows. Recording that would only cost a write.
        if server.stored.is_err() || cluster.database.metadata.is_deleting {
            return Self::NotRead;
        }

        let is_refused = matches!(
            duties.cause(Duty::Provision),
            Some(Cause::Failed(CredentialLost | CredentialRefused | DatabaseLost, _))
        );
        // An edited time before the year 0 would make the API server refuse the whole status.
        match server.login().map(|login| login.changed_at).filter(|time| *time >= Timestamp::UNIX_EPOCH) {
            Some(time) if server.results.has_logged_in => Self::Tested(time),
            Some(time) if !is_refused => Self::Untested(time),
            _ => Self::Unknown,
        }
    }

    /// The value for the status, which has `recorded` now. That may be the time of an earlier password, because a controller
    /// that does not know the field can change a password without writing the status.
    pub(crate) fn for_status(self, recorded: Option<&str>) -> Option<String> {
        match self {
            Self::NotRead => recorded.map(str::to_owned),
            Self::Unknown => None,
            Self::Untested(time) => Some(time.to_string()).filter(|time| Some(time.as_str()) == recorded),
            Self::Tested(time) => Some(time.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_untested_password_only_confirms_or_removes_the_recorded_time() {
        let (earlier, current) = ("2026-01-01T00:00:00Z", "2026-02-01T00:00:00.5Z");
        let untested = PasswordTime::Untested(current.parse().unwrap());

        assert_eq!(untested.for_status(Some(current)).as_deref(), Some(current));
        assert_eq!(untested.for_status(Some(earlier)), None);
        assert_eq!(untested.for_status(None), None);
    }
}
