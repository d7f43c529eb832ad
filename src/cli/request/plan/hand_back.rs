//! Plans `covenant hand-back`. The controller has the last word on whether a Tenant gets the Database.

use serde_json::{Value, json};

use super::objects::{
    Objects, Peer, delete_policy_warning, readiness_note, require_released, unmet, with_cause,
};
use super::request::{Plan, Progress};
use super::waiting::{titles, waiting_for};
use crate::api::conditions::DatabaseCondition::Ready;
use crate::api::names::HAND_BACK_ANNOTATION;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::cli::json::{is_deleting, uid};
use crate::cli::view::{DatabaseView, Target, TenantView};
use crate::objects::stored;

/// How often the annotation may vanish. The controller removes a request that it declines, which looks the same as a
/// GitOps tool removing it.
const ATTEMPTS: u32 = 3;

/// A request to give a Released Database to the recreated Tenant.
pub(crate) struct HandBack {
    tenant_uid: String,
    is_annotated: bool,
    removals: u32,
    /// The other Tenants that wait for the Database, as during a move.
    passed_over: Vec<Target>,
}

/// What `--all` does with one Database.
pub(crate) enum Selection {
    Chosen(HandBack),
    /// A Tenant waits for it and cannot get it, or it is too early to tell.
    Refused(String),
    /// Its Tenant is gone, and no other waits for it.
    Skipped(String),
    /// It is in use, or free.
    Unconcerned,
}

pub(crate) fn select(objects: &Objects, tenants: &[Value]) -> Selection {
    let database = DatabaseView::of(&objects.object);
    let why = match HandBack::plan(objects, tenants) {
        Ok(plan) => return Selection::Chosen(plan),
        Err(why) => why,
    };

    if database.tenant_ref.is_none() || database.metadata.is_deleting {
        return Selection::Unconcerned;
    }
    if let Some(tenant) = objects.found_peer().map(TenantView::of) {
        if database.is_assigned_to(&tenant.metadata.uid) {
            return Selection::Unconcerned;
        }
        if !has_secret(&tenant) || database.is_asked_for_by(&tenant) {
            return Selection::Refused(why);
        }
    }
    if require_released(&database).is_err() { Selection::Refused(why) } else { Selection::Skipped(why) }
}

impl HandBack {
    /// Plans the request, or says why it cannot apply. A hand-back that has begun is waited for again. `tenants` are
    /// all Tenants of the cluster, or none if they could not be listed.
    pub(crate) fn plan(objects: &Objects, tenants: &[Value]) -> Result<Self, String> {
        let database = DatabaseView::of(&objects.object);
        let title = objects.peer_title();
        let plan = |tenant| {
            let recipient = objects.peer_target();
            let mut passed_over = waiting_for(&objects.target, tenants);
            passed_over.retain(|other| Some(other) != recipient.as_ref());
            Self { tenant_uid: uid(tenant).to_owned(), is_annotated: false, removals: 0, passed_over }
        };

        if database.is_being_handed_back()
            && let Some(tenant) = objects.served_tenant()
        {
            return Ok(plan(tenant.object));
        }

        require_released(&database)?;
        // An unreadable field may be the record of the provisioning, so only the whole status proves that there is none.
        let status: PostgreSQLDatabaseStatus = stored(database.object);
        if database.is_dynamic() && status.was_released_unprovisioned() {
            return Err("it was never provisioned by Covenant, so it cannot be handed back. To make its database and role \
                names available again, delete this Database object; that drops nothing on the server".to_owned());
        }

        let is_recreated = |tenant| !database.is_assigned_to(uid(tenant));
        let tenant = match &objects.peer {
            Peer::Found(tenant) if is_recreated(tenant) && !is_deleting(tenant) => TenantView::of(tenant),
            Peer::Forbidden => {
                return Err(format!(
                    "you may not get {title} to see whether it waits for this Database. Ask a \
                     cluster administrator for permission to read that Tenant"
                ));
            }
            _ => return Err(format!("no Tenant waits for it. Create {title} again first")),
        };

        if !database.is_asked_for_by(&tenant) {
            return Err(format!(
                "{title} asks for another database. The Tenant's Instance, database, role, locale and encoding must \
                 match this Database"
            ));
        }
        if let Some(other) = tenant.recorded_database().filter(|name| *name != objects.target.name) {
            return Err(format!("{title} is bound to the Database {other}"));
        }

        Ok(plan(tenant.object))
    }

    /// The progress while the Database does not name the new Tenant.
    fn before_binding(&mut self, database: &DatabaseView<'_>) -> Progress {
        let is_annotated = database.wants_hand_back;
        self.removals += u32::from(self.is_annotated && !is_annotated);
        self.is_annotated = is_annotated;

        if is_annotated {
            Progress::Pending("the controller to accept the request".to_owned())
        } else if self.removals < ATTEMPTS {
            Progress::Missing
        } else {
            Progress::Failed(format!(
                "the hand-back annotation was removed {ATTEMPTS} times without taking effect. If Covenant declined the \
                 request, an Event says why. To see the Events, run: {}",
                database.target.command("status")
            ))
        }
    }
}

impl Plan for HandBack {
    fn effect(&self, objects: &Objects) -> String {
        let database = DatabaseView::of(&objects.object);
        let name = database.database.as_str();
        let effect = format!(
            "this gives the database {name:?}, with its data and password, to the new {}.{}",
            objects.peer_title(),
            delete_policy_warning(&database)
        );
        if self.passed_over.is_empty() {
            return effect;
        }

        format!(
            "{effect} These Tenants are also waiting for the database, and will not get it: {}. If the database is being \
             moved, do not hand it back; see docs/databases/move.md#move-it-to-another-namespace",
            titles(&self.passed_over)
        )
    }

    fn patch(&self) -> Value {
        json!({"metadata": {"annotations": {HAND_BACK_ANNOTATION: "now"}}})
    }

    fn observe(&mut self, objects: &Objects) -> Progress {
        let database = DatabaseView::of(&objects.object);
        let Some(tenant) =
            objects.found_peer().map(TenantView::of).filter(|it| it.metadata.uid == self.tenant_uid)
        else {
            return Progress::Failed(
                "its new Tenant was deleted, or someone made the Database available to other Tenants, while this \
                 command was waiting"
                    .to_owned(),
            );
        };

        if !database.is_assigned_to(&tenant.metadata.uid) {
            let progress = self.before_binding(&database);
            let was_written = self.is_annotated || self.removals > 0;
            return if was_written { progress.unless_blocked(database.object) } else { progress };
        }

        if database.may_hide_work || tenant.may_hide_work {
            return Progress::Pending("a status that this version of covenant can read".to_owned());
        }
        if database.is_being_handed_back() {
            let awaited = with_cause("the controller to verify the database", unmet(database.object, Ready));
            return Progress::Pending(awaited).unless_blocked(database.object);
        }
        if !database.is_bound_to(&tenant) || !has_secret(&tenant) {
            return Progress::Pending(with_cause("the Tenant's Secret", unmet(tenant.object, Ready)))
                .unless_blocked(database.object);
        }

        let secret = tenant.status.secret_name.as_deref().unwrap_or_default();
        let not_ready = readiness_note(tenant.object);
        let delivery = if not_ready.is_some() { "That Tenant has" } else { "Pods can log in with" };
        Progress::Complete {
            result: format!("it belongs to {} again. {delivery} the Secret {secret}.", objects.peer_title()),
            notes: not_ready.into_iter().collect(),
        }
    }
}

fn has_secret(tenant: &TenantView<'_>) -> bool {
    matches!(tenant.phase(), Some(TenantPhase::Ready | TenantPhase::Provisioning))
}
