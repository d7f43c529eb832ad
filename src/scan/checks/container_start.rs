//! `ContainerCannotStart`: the Secret and its keys exist, but the container runtime refuses a mount or a variable.

use super::wording::consequence;
use super::{Manifest, Scope};
use crate::go::quote::quote_bounded;
use crate::rules::secret_contract::state::mount_errors;
use crate::scan::{Finding, Row, ScanReason, Use, User, Way};

pub(super) fn mounts(&Manifest { reference, collected, .. }: &Manifest<'_>) -> Vec<Finding> {
    let finding = |(error, remedy)| {
        Finding::error(ScanReason::ContainerCannotStart, reference, format!("{reference} {error}"), remedy)
    };
    collected.pod.iter().flat_map(mount_errors).map(finding).collect()
}

pub(super) fn variables(_: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    row.users.iter().flat_map(|(user, references)| unfit_variables(row, user, references)).collect()
}

fn unfit_variables(row: &Row<'_>, user: &User, references: &[&Use]) -> Vec<Finding> {
    let finding = |(key, error): (&String, &&str)| {
        let mut all = references.iter().filter(|variable| variable.way == Way::Variable);
        let variable = all.find(|variable| variable.key.as_ref().is_none_or(|taken| taken == key))?;
        let quoted = quote_bounded(key);
        let consequence = consequence(user, variable, true);
        let summary =
            format!("{} takes the key {quoted} of {}, which {error}{consequence}", user.object, row.secret);
        let remedy = "mount it as a file, or correct the value";
        let finding = Finding::error(ScanReason::ContainerCannotStart, &user.object, summary, remedy);
        Some(finding.about(row.secret, Some(key)))
    };
    row.content.into_iter().flat_map(|content| &content.unfit).filter_map(finding).collect()
}
