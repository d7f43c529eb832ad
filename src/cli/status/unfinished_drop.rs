//! Says what is true of a Database that a drop has marked, and how to go on. `covenant drop` uses the same words when it stops.

use super::lost_database::{loss, way_out};
use crate::cli::view::DatabaseView;

pub(super) const CAVEAT: &str = "its drop is unfinished";

/// Says who can get the data. `is_reported` says whether the controller has seen the mark; those before 0.1.2 ignore it.
pub(crate) const fn state(is_reported: bool) -> &'static str {
    if is_reported {
        "The drop is unfinished, and no Tenant can bind the Database"
    } else {
        "The drop is unfinished, and the controller has not confirmed that it keeps Tenants away. If it is older than \
         0.1.2, any Tenant can take the data once the Database is Available"
    }
}

/// The sentences that cancel and that finish the drop. Each ends with its command.
pub(crate) fn ways_on(database: &DatabaseView<'_>) -> [String; 2] {
    let target = &database.target;
    let finish = if loss(database).is_some() {
        way_out(database)
    } else {
        format!("If the data is to go, finish the drop: {}", target.command("drop"))
    };
    [format!("To cancel the drop, and offer the data to any Tenant: {}", target.command("reopen")), finish]
}

pub(super) fn notes(database: &DatabaseView<'_>) -> Vec<String> {
    // A hand-back removes `spec.tenantRef` for a moment, and an old mark does not stop it.
    if !database.is_marked_for_drop || database.metadata.is_deleting || database.wants_hand_back {
        return Vec::new();
    }
    let [cancel, finish] = ways_on(database);
    let cause = "a drop was requested, and has stopped or is still running. No Tenant holds the Database. First ask whoever \
                 requested it whether the data is to go. A resource administrator then cancels or finishes it";
    vec![format!("{cause}. {}. {cancel}", state(database.reports_closure())), finish]
}
