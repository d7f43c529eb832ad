//! Lets a client act as another user, as kubectl's `--as` and `--as-group` do.

use http::{HeaderName, HeaderValue};
use kube::Config;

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
    pub(super) fn apply(self, config: &mut Config) -> Result<(), StartError> {
        let own_user = config.auth_info.impersonate.take();
        let own_groups = config.auth_info.impersonate_groups.take().unwrap_or_default();
        let user = self.user.or(own_user.as_deref());
        if user.is_none() && !self.groups.is_empty() {
            return Err(StartError::configuration("--as-group needs a user to act as", "add --as"));
        }
        let groups = if self.groups.is_empty() { &own_groups } else { self.groups };

        // `kube` would refuse a name outside ASCII.
        let groups = groups.iter().map(|group| ("impersonate-group", group.as_str()));
        for (header, name) in user.map(|user| ("impersonate-user", user)).into_iter().chain(groups) {
            let name = HeaderValue::from_bytes(name.as_bytes()).map_err(|_| {
                StartError::configuration("a name to act as has a control character", "remove it")
            })?;
            config.headers.push((HeaderName::from_static(header), name));
        }
        Ok(())
    }
}
