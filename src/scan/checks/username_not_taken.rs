//! `UsernameNotTaken`: a rotation changes a Tenant's user name and password, and a container takes only the password.

use std::collections::BTreeSet;

use super::Scope;
use crate::go::quote::quote_bounded;
use crate::scan::{Finding, Row, ScanReason, Use, User};

pub(super) fn check(scope: &Scope<'_>, row: &Row<'_>) -> Vec<Finding> {
    let Some(tenant) = row.makers.iter().map(|maker| &maker.object).find(|it| it.is_tenant()) else {
        return Vec::new();
    };
    let facts = scope
        .roots
        .foreign_maker(scope.root, row.secret)
        .map_or(scope.facts, |(_, supplier)| supplier.facts());
    let Some(delivery) = facts.tenants.rotating.get(&tenant.id) else { return Vec::new() };

    let finding = |(user, uses): &(&User, Vec<&Use>)| {
        let keys_of = |container| {
            uses.iter().filter(move |it| it.container.as_ref() == Some(container)).map(|it| it.key.as_deref())
        };
        let containers: BTreeSet<_> = uses.iter().filter_map(|used| used.container.as_ref()).collect();
        let container =
            containers.into_iter().find(|container| delivery.gives_only_password(keys_of(*container)))?;

        let summary = format!(
            "container {} of {} takes the password from {} without the user name, and each password rotation of \
             {tenant} changes both the password and the user name",
            quote_bounded(container),
            user.object,
            row.secret
        );
        let remedy =
            "also read the key username or uri from the Secret, or use ${username} in spec.delivery.keys";
        let finding = Finding::warning(ScanReason::UsernameNotTaken, &user.object, summary, remedy);
        Some(finding.about(row.secret, None).related_to(Some(tenant)))
    };

    row.users.iter().filter_map(finding).collect()
}
