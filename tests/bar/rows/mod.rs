//! The checks ("rows") of `cargo bar`, grouped into modules by topic.

mod alerting;
mod at_rest;
mod binding;
mod broken_contracts;
mod contract_delay;
mod contracts;
mod envelopes;
mod faults;
pub(crate) mod fuzz;
mod hostile;
mod injection;
mod json_texts;
mod life;
mod lifecycle;
mod load;
mod panics;
mod provisioning;
mod registered;
pub(crate) mod renewal;
mod restore;
mod retried;
mod revocation;
mod rights;
mod rotation;
mod security;
mod shapes;
mod sharing;
mod silence;
mod size;
mod supply;
mod texts;
mod traces;

use crate::row::Row;

/// Returns all checks, sorted by id.
pub(crate) fn all() -> Vec<Row> {
    let parts = [
        load::rows(),
        size::rows(),
        shapes::rows(),
        faults::rows(),
        life::rows(),
        panics::rows(),
        alerting::rows(),
        at_rest::rows(),
        binding::rows(),
        broken_contracts::rows(),
        contract_delay::rows(),
        contracts::rows(),
        provisioning::rows(),
        fuzz::rows(),
        hostile::rows(),
        injection::rows(),
        json_texts::rows(),
        lifecycle::rows(),
        texts::rows(),
        registered::rows(),
        renewal::rows(),
        restore::rows(),
        retried::rows(),
        revocation::rows(),
        rights::rows(),
        rotation::rows(),
        security::rows(),
        sharing::rows(),
        silence::rows(),
        supply::rows(),
        traces::rows(),
    ];
    let mut rows: Vec<Row> = parts.into_iter().flatten().collect();
    rows.sort_by_key(|row| {
        let (letter, number) = row.id.split_at(1);
        (letter, number.parse::<u32>().unwrap_or_default())
    });
    rows
}
