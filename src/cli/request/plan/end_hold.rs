//! Plans `covenant reopen --access-checked` for a Database whose Tenant is bound, but gets no Secret during a hold.

use serde_json::{Value, json};

use super::objects::{Objects, current_ready, with_cause};
use super::request::{Plan, Progress};
use crate::api::conditions::DatabaseReason;
use crate::api::names::ACCESS_CHECKED_ANNOTATION;
use crate::api::refs::TenantRef;
use crate::cli::view::{DatabaseView, Target};
use crate::objects::ACCEPTS_RIGHTS;

/// A request to let the bound Tenant have its first Secret. The binding stays.
pub(crate) struct EndHold {
    tenant: Option<TenantRef>,
    confirmation: String,
}

impl EndHold {
    /// Plans the request, or says why it cannot apply.
    pub(crate) fn plan(
        objects: &Objects,
        recipient: Option<&Target>,
        is_checked: bool,
    ) -> Result<Self, String> {
        let database = DatabaseView::of(&objects.object);
        if recipient.is_some_and(|recipient| database.holder().as_ref() != Some(recipient)) {
            return Err(format!(
                "it is bound to {}. Correct --for, or have that Tenant deleted",
                objects.peer_title()
            ));
        }
        if !is_checked {
            return Err(with_cause("it is bound already, and held", current_ready(database.object)));
        }
        Ok(Self {
            tenant: database.tenant_ref.clone(),
            confirmation: [database.hold_id(), ACCEPTS_RIGHTS].concat(),
        })
    }
}

impl Plan for EndHold {
    fn effect(&self, objects: &Objects) -> String {
        format!(
            "this gives {} its Secret. You accept the access that the hold names, and confirm that any imported password is \
             changed.",
            objects.peer_title()
        )
    }

    fn patch(&self) -> Value {
        json!({"metadata": {"annotations": {ACCESS_CHECKED_ANNOTATION: self.confirmation}}})
    }

    fn observe(&mut self, objects: &Objects) -> Progress {
        let database = DatabaseView::of(&objects.object);
        if database.tenant_ref != self.tenant {
            return Progress::Failed("its Tenant was deleted in the meantime".to_owned());
        }
        if database.access_checked.as_ref() != Some(&self.confirmation) {
            return Progress::Missing;
        }

        let awaited = "the controller to end the hold";
        match database.reason() {
            Some(DatabaseReason::Bound) => Progress::Complete {
                result: format!("it is bound to {}.", objects.peer_title()),
                notes: Vec::new(),
            },
            Some(DatabaseReason::FormerAccessRemains) => Progress::Pending(awaited.to_owned()),
            _ => Progress::Pending(with_cause(awaited, current_ready(database.object)))
                .unless_blocked(database.object),
        }
    }
}
