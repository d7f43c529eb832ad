//! Plans `covenant hand-back`. The controller has the last word on whether a Tenant gets the Database.

use serde_json::{Value, json};

use super::objects::{
    Objects, Peer, Target, delete_policy_warning, has_hand_back_request, phase, readiness_note,
    require_released, tenant_uid, uid, unmet, with_cause,
};
use super::request::{Plan, Progress};
use super::waiting::{titles, waiting_for};
use crate::api::conditions::DatabaseCondition::Ready;
use crate::api::names::{HAND_BACK_ANNOTATION, TENANT_DATABASE_PREFIX};
use crate::api::phases::TenantPhase;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_tenant::effective::EffectiveTenant;
use crate::cli::json::{is_deleting, text_at};
use crate::status::stored;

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
    let database = &objects.object;
    let why = match HandBack::plan(objects, tenants) {
        Ok(plan) => return Selection::Chosen(plan),
        Err(why) => why,
    };

    if tenant_uid(database).is_empty() || is_deleting(database) {
        return Selection::Unconcerned;
    }
    if let Some(tenant) = objects.found_peer() {
        if uid(tenant) == tenant_uid(database) {
            return Selection::Unconcerned;
        }
        if !has_secret(tenant) || asks_for(tenant, database) {
            return Selection::Refused(why);
        }
    }
    if require_released(database).is_err() { Selection::Refused(why) } else { Selection::Skipped(why) }
}

impl HandBack {
    /// Plans the request, or says why it cannot apply. A hand-back that has begun is waited for again. `tenants` are
    /// all Tenants of the cluster, or none if they could not be listed.
    pub(crate) fn plan(objects: &Objects, tenants: &[Value]) -> Result<Self, String> {
        let database = &objects.object;
        let title = objects.peer_title();
        let status: PostgreSQLDatabaseStatus = stored(database);
        let plan = |tenant| {
            let recipient = objects.peer_target();
            let mut passed_over = waiting_for(&objects.target, tenants);
            passed_over.retain(|other| Some(other) != recipient.as_ref());
            Self { tenant_uid: uid(tenant).to_owned(), is_annotated: false, removals: 0, passed_over }
        };

        if status.hand_back_pending == Some(true)
            && let Some(tenant) = objects.served_tenant()
        {
            return Ok(plan(tenant));
        }

        require_released(database)?;
        if objects.target.name.starts_with(TENANT_DATABASE_PREFIX) && status.was_released_unprovisioned() {
            return Err("it was never provisioned by Covenant, so it cannot be handed back. To make its database and role \
                names available again, delete this Database object; that drops nothing on the server".to_owned());
        }

        let tenant = match &objects.peer {
            Peer::Found(tenant) if uid(tenant) != tenant_uid(database) && !is_deleting(tenant) => tenant,
            Peer::Forbidden => {
                return Err(format!(
                    "you may not get {title} to see whether it waits for this Database. Ask a \
                     cluster administrator for permission to read that Tenant"
                ));
            }
            _ => return Err(format!("no Tenant waits for it. Create {title} again first")),
        };

        if !asks_for(tenant, database) {
            return Err(format!(
                "{title} asks for another database. The Tenant's Instance, database, role, locale and encoding must \
                 match this Database"
            ));
        }
        let bound_to = text_at(tenant, "/status/databaseRef/name");
        if !bound_to.is_empty() && bound_to != objects.target.name {
            return Err(format!("{title} is bound to the Database {bound_to}"));
        }

        Ok(plan(tenant))
    }

    /// The progress while the Database does not name the new Tenant.
    fn before_binding(&mut self, objects: &Objects) -> Progress {
        let is_annotated = has_hand_back_request(&objects.object);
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
                objects.target.command("status")
            ))
        }
    }
}

impl Plan for HandBack {
    fn effect(&self, objects: &Objects) -> String {
        let name = text_at(&objects.object, "/spec/database");
        let effect = format!(
            "this gives the database {name:?}, with its data and password, to the new {}.{}",
            objects.peer_title(),
            delete_policy_warning(&objects.object)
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
        let database = &objects.object;
        let Some(tenant) = objects.found_peer().filter(|tenant| uid(tenant) == self.tenant_uid) else {
            return Progress::Failed(
                "its new Tenant was deleted, or someone made the Database available to other Tenants, while this \
                 command was waiting"
                    .to_owned(),
            );
        };

        if tenant_uid(database) != self.tenant_uid {
            let progress = self.before_binding(objects);
            let was_written = self.is_annotated || self.removals > 0;
            return if was_written { progress.unless_blocked(database) } else { progress };
        }

        if stored::<PostgreSQLDatabaseStatus>(database).hand_back_pending == Some(true) {
            return Progress::Pending(with_cause(
                "the controller to verify the database",
                unmet(database, Ready),
            ))
            .unless_blocked(database);
        }
        if text_at(tenant, "/status/databaseRef/uid") != uid(database) || !has_secret(tenant) {
            return Progress::Pending(with_cause("the Tenant's Secret", unmet(tenant, Ready)))
                .unless_blocked(database);
        }

        let secret = text_at(tenant, "/status/secretName");
        let not_ready = readiness_note(tenant);
        let delivery = if not_ready.is_some() { "That Tenant has" } else { "Pods can log in with" };
        Progress::Complete {
            result: format!("it belongs to {} again. {delivery} the Secret {secret}.", objects.peer_title()),
            notes: not_ready.into_iter().collect(),
        }
    }
}

fn has_secret(tenant: &Value) -> bool {
    matches!(TenantPhase::from_word(phase(tenant)), Some(TenantPhase::Ready | TenantPhase::Provisioning))
}

/// Whether the Tenant's spec describes this Database.
pub(super) fn asks_for(tenant: &Value, database: &Value) -> bool {
    let tenant = EffectiveTenant::of_object(tenant);
    let at = |pointer| database.pointer(pointer).and_then(Value::as_str);
    let Some(new) = tenant.source.provision() else {
        return tenant.source.database_ref() == at("/metadata/name");
    };
    let names = ["/spec/instanceRef/name", "/spec/database", "/spec/loginRole"].map(at);
    let locale = [new.locale, new.encoding];
    names == [new.instance, tenant.database(), tenant.login_role()]
        && (locale == [None, None] || locale == ["/spec/locale", "/spec/encoding"].map(at))
}
