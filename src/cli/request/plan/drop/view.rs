//! One version of a Database, as a drop reads it.

use serde_json::Value;

use crate::api::conditions::{Condition, DatabaseCondition};
use crate::api::names::{ABANDON_ANNOTATION, CONFIRMED_INSTANCE_ANNOTATION, DATABASE_FINALIZER};
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::deletion::{Effect, is_marked_for_drop};
use crate::api::postgresql_database::effective::{EffectiveDatabase, ReclaimPolicy, Source};
use crate::api::postgresql_database::{PostgreSQLDatabaseStatus, Release};
use crate::api::{Kind, raw};
use crate::cli::json::{annotation, is_deleting, text_at};
use crate::cli::request::plan::objects::{Objects, Target, current_ready, has_hand_back_request, uid};
use crate::cli::status::unfinished_drop;
use crate::status::stored;

/// The Tenant in `spec.tenantRef`. It may be gone.
pub(crate) struct Holder {
    pub(crate) target: Target,
    pub(super) uid: String,
}

/// Whether a drop has marked the Database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    Absent,
    /// The controller has not seen the mark yet, or is too old to know it.
    Unreported,
    /// The controller reports that it gives the Database to no Tenant.
    Reported,
}

#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct DatabaseView {
    pub(super) target: Target,
    pub(crate) uid: String,
    pub(crate) version: String,
    pub(crate) is_deleting: bool,
    pub(super) has_finalizer: bool,
    pub(super) is_abandoned: bool,
    pub(super) wants_hand_back: bool,
    pub(super) mark: Mark,
    pub(super) confirmed_instance_uid: Option<String>,
    pub(crate) instance: Target,
    /// The database's name on the server.
    pub(super) name: String,
    pub(super) login_role: String,
    pub(super) is_import: bool,
    policy: String,
    pub(crate) holder: Option<Holder>,
    pub(super) status: PostgreSQLDatabaseStatus,
    /// The Ready condition, unless it is about an older spec.
    pub(super) ready: Option<Condition>,
    /// What a deletion would do. `None` if this version cannot read the policy or the status.
    pub(super) effect: Option<Effect>,
    /// The raw object, for the code that a drop shares with the other requests.
    pub(crate) objects: Objects,
}

impl DatabaseView {
    pub(crate) fn of(object: Value) -> Self {
        let spec = EffectiveDatabase::of_object(&object);
        let text = |text: Option<&str>| text.unwrap_or_default().to_owned();
        let holder = spec.tenant.map(|tenant| Holder {
            target: Target::new(Kind::PostgreSQLTenant, &text(tenant.namespace), &text(tenant.name)),
            uid: text(tenant.uid),
        });

        let mark = if !is_marked_for_drop(&object) {
            Mark::Absent
        } else if unfinished_drop::is_reported(&object) {
            Mark::Reported
        } else {
            Mark::Unreported
        };
        let has_finalizer = raw::texts(object.get("metadata"), "finalizers")
            .any(|finalizer| finalizer.value == DATABASE_FINALIZER);
        let confirmed_instance = annotation(&object, CONFIRMED_INSTANCE_ANNOTATION).and_then(Value::as_str);

        Self {
            target: Target::of(Kind::PostgreSQLDatabase, &object),
            uid: uid(&object).to_owned(),
            version: text_at(&object, "/metadata/resourceVersion").to_owned(),
            is_deleting: is_deleting(&object),
            has_finalizer,
            is_abandoned: annotation(&object, ABANDON_ANNOTATION).is_some(),
            wants_hand_back: has_hand_back_request(&object),
            mark,
            confirmed_instance_uid: confirmed_instance.map(str::to_owned),
            instance: Target::new(Kind::PostgreSQLInstance, "", &text(spec.instance)),
            name: text(spec.database),
            login_role: text(spec.login_role),
            is_import: spec.source == Some(Source::Import),
            policy: spec.reclaim_policy.as_str().to_owned(),
            holder,
            status: stored(&object),
            ready: current_ready(&object),
            effect: Effect::of_object(&object),
            objects: Objects::new(Kind::PostgreSQLDatabase, object),
        }
    }

    pub(crate) fn is_marked(&self) -> bool {
        self.mark != Mark::Absent
    }

    pub(super) fn phase(&self) -> DatabasePhase {
        self.status.phase.as_deref().and_then(DatabasePhase::from_word).unwrap_or(DatabasePhase::Pending)
    }

    pub(super) fn condition(&self, wanted: DatabaseCondition) -> Option<&Condition> {
        self.status.conditions.iter().find(|condition| condition.type_ == wanted.as_str())
    }

    /// The record of the holder's deletion.
    pub(super) fn release_of_holder(&self) -> Option<&Release> {
        self.status.release_of(&self.holder.as_ref()?.uid)
    }

    /// The record of the last Tenant's deletion. A re-opening moves it to another field, but does not change it.
    pub(super) fn latest_release(&self) -> Option<&Release> {
        self.status.release.as_ref().or(self.status.last_release.as_ref())
    }

    /// Whether admission refuses a change of the policy, because the controller has not recorded a re-opening.
    pub(crate) const fn is_policy_frozen(&self) -> bool {
        self.status.release.is_some()
    }

    /// The policy that the command has to replace with Delete. `None` if it is Delete already.
    pub(crate) fn policy_to_replace(&self) -> Option<&str> {
        if self.policy == ReclaimPolicy::Delete.as_str() { None } else { Some(&self.policy) }
    }
}
