//! Says what is true of a Database that a drop has marked, and how to go on. `covenant drop` uses the same words when it stops.

use serde_json::Value;

use super::lost_database::{loss, way_out};
use super::report::Report;
use crate::api::stored_phrases::DROP_UNFINISHED;
use crate::cli::json::conditions;
use crate::cli::view::DatabaseView;
use crate::format::shell::quote;

pub(super) const CAVEAT: &str = "its drop is unfinished";

/// Whether the controller reports that it gives the Database to no Tenant. Older controllers ignore the mark.
pub(crate) fn is_reported(database: &Value) -> bool {
    conditions(database).iter().any(|condition| condition.message.contains(DROP_UNFINISHED))
}

/// Says who can get the data.
pub(crate) const fn state(is_reported: bool) -> &'static str {
    if is_reported {
        "The drop is unfinished, and no Tenant can bind the Database"
    } else {
        "The drop is unfinished, and the controller has not confirmed that it keeps Tenants away. If it is older than \
         0.1.2, any Tenant can take the data once the Database is Available"
    }
}

/// The sentences that cancel and that finish the drop of the Database `name`. Each ends with its command.
pub(crate) fn ways_on(name: &str, database: &Value) -> [String; 2] {
    let quoted = quote(name);
    let finish = if loss(database).is_some() {
        way_out(name, database)
    } else {
        format!("If the data is to go, finish the drop: covenant drop pgdb/{quoted}")
    };
    [format!("To cancel the drop, and offer the data to any Tenant: covenant reopen pgdb/{quoted}"), finish]
}

pub(super) fn add_to(report: &mut Report, database: &Value) {
    let view = DatabaseView::of(database);
    // A hand-back removes `spec.tenantRef` for a moment, and an old mark does not stop it.
    if !view.is_marked_for_drop || view.metadata.is_deleting || view.wants_hand_back {
        return;
    }

    let [cancel, finish] = ways_on(&report.name, database);
    report.notes.push(format!("Note: {}. {cancel}.", state(is_reported(database))));
    report.notes.push(format!("Note: {finish}."));
    report.caveat = Some(CAVEAT);
}
