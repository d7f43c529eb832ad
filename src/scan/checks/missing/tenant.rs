//! Gives advice for a reference that has the name of a Tenant in the cluster, instead of the name of its Secret.

use super::{Case, Explanation};

pub(super) fn named_instead(&Case { scope, row, .. }: &Case<'_>) -> Option<Explanation> {
    let tenant = scope.facts.tenants.stored.get(row.secret)?;
    if !row.makers.is_empty() || row.presumed.is_some() || tenant.secret == row.secret.name {
        return None;
    }

    // An application often gives its own Secret the name that its Tenant has too. Then none of the keys fits.
    let keys = tenant.keys.as_ref()?;
    let wanted = row.required_keys();
    let fits = if wanted.is_empty() {
        row.is_served_by(Some(keys), Some("Opaque"))
    } else {
        wanted.iter().any(|key| keys.contains(*key))
    };
    if !fits {
        return None;
    }

    Some(Explanation::advice(format!("{} makes {}: did you mean that?", tenant.object, tenant.target())))
}
