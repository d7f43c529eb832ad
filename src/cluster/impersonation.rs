//! Lets a client act as another user, as kubectl's `--as` and `--as-group` do.

use kube::config::AuthInfo;

use crate::process::exit::StartError;

/// The user and the groups to act as. The default changes nothing.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Impersonation<'a> {
    pub(crate) user: Option<&'a str>,
    pub(crate) groups: &'a [String],
}

impl Impersonation<'_> {
    #[cfg(feature = "cli")]
    pub(crate) const fn is_requested(self) -> bool {
        self.user.is_some() || !self.groups.is_empty()
    }

    /// As in kubectl, each flag replaces only its own field of the kubeconfig's user.
    pub(super) fn apply(self, credentials: &mut AuthInfo) -> Result<(), StartError> {
        if let Some(user) = self.user {
            credentials.impersonate = Some(user.to_owned());
        }
        if self.groups.is_empty() {
            return Ok(());
        }

        if credentials.impersonate.is_none() {
            return Err(StartError::configuration("--as-group needs a user to act as", "add --as"));
        }
        credentials.impersonate_groups = Some(self.groups.to_vec());
        Ok(())
    }
}
