//! Tables of objects, and what each plan decides about them.

use serde_json::{Value, json};

use super::hand_back::{self, HandBack, Selection};
use super::objects::{Objects, Peer};
use super::password::NewPassword;
use super::reopen::Reopen;
use super::request::Plan;
use crate::api::Kind::{self, PostgreSQLDatabase as Database, PostgreSQLTenant as Tenant};
use crate::api::postgresql_tenant::requests::Request::{Revoke, Rotate};
use crate::cli::view::Target;

pub(super) const RELEASED: &str = "pgdb.status.phase=Released pgt.metadata.uid=new pgt.status=null";

/// A bound Tenant and Database after `edits`, such as `pgt.status.phase=Lost`. `pgt.@revoke` is an annotation, and
/// `pgt.ready` the reason of a False Ready.
pub(super) fn objects(kind: Kind, edits: &str) -> Objects {
    let conditions = json!([{"type": "Ready", "status": "True"}]);
    let mut both = json!({
        "pgt": {
            "metadata": {"namespace": "team", "name": "shop", "uid": "t"},
            "spec": {"provision": {"instanceRef": {"name": "main"}}, "rotation": {}},
            "status": {"phase": "Ready", "databaseRef": {"name": "tenant-t", "uid": "d"}, "binding": {},
                "conditions": conditions},
        },
        "pgdb": {
            "metadata": {"name": "tenant-t", "uid": "d"},
            "spec": {"instanceRef": {"name": "main"}, "database": "shop", "loginRole": "shop", "source": "Provision",
                "tenantRef": {"namespace": "team", "name": "shop", "uid": "t"}},
            "status": {"phase": "Bound", "conditions": conditions},
        },
    });
    for (path, text) in edits.split_whitespace().map(|edit| edit.split_once('=').unwrap()) {
        let (parents, field) = path.rsplit_once('.').unwrap_or(("", path));
        let parent = parents.split_terminator('.').fold(&mut both, |value, name| &mut value[name]);
        match (field, serde_json::from_str(text).unwrap_or_else(|_| json!(text))) {
            (_, Value::Null) => drop(parent.as_object_mut().unwrap().remove(field)),
            ("ready", _) => {
                parent["status"]["conditions"] =
                    json!([{"type": "Ready", "status": "False", "reason": text}]);
            }
            (_, value) if field.starts_with('@') => {
                parent["metadata"]["annotations"][field.replace('@', "database.ayatori.ddupan.top/")] = value;
            }
            (_, value) => parent[field] = value,
        }
    }
    if both["pgt"].is_object() {
        both["pgt"]["metadata"]["resourceVersion"] = both["pgt"].to_string().into();
    }
    let (own, peer) = if kind == Tenant { ("pgt", "pgdb") } else { ("pgdb", "pgt") };
    let peer = match both[peer].take() {
        Value::Null => Peer::Absent,
        Value::String(_) => Peer::Forbidden,
        found => Peer::Found(found),
    };
    Objects { peer, ..Objects::new(kind, both[own].take()) }
}

/// Shows a plan the `versions`, which are separated by commas, and checks its last decision.
#[track_caller]
pub(super) fn assert_progress(mut plan: impl Plan, kind: Kind, versions: &str, expected: &str) {
    let all: Vec<_> = versions.split(',').map(|edits| plan.observe(&objects(kind, edits))).collect();
    assert!(format!("{:?}", all.last().unwrap()).starts_with(expected), "{versions}: {all:?}");
}

fn verdict<P>(plan: Result<P, String>) -> String {
    plan.err().unwrap_or_else(|| "applies".to_owned())
}

#[test]
fn a_password_request_is_refused_if_it_cannot_apply() {
    for (request, kind, edits, expected) in [
        (Rotate, Tenant, "pgdb=forbidden", "applies"),
        (Rotate, Tenant, "pgt.spec.rotation=null", "covenant revoke pgt/shop --namespace team"),
        (Revoke, Tenant, "pgt.spec.rotation=null", "applies"),
        (Revoke, Tenant, "pgdb.spec.source=Import", "imported"),
        (Revoke, Tenant, "pgdb=forbidden pgt.status.imported=true", "imported"),
        (Rotate, Database, "pgdb.spec.source=Import", "imported"),
        (Revoke, Tenant, "pgt.status=null", "not bound"),
        (Revoke, Tenant, "pgt.status.phase=Lost", "not bound"),
        (Rotate, Database, "pgdb.metadata.deletionTimestamp=now", "being deleted"),
        (Revoke, Database, "pgdb.metadata.deletionTimestamp=now", "applies"),
        (Rotate, Database, RELEASED, "applies"),
    ] {
        let verdict = verdict(NewPassword::plan(request, "own".to_owned(), &objects(kind, edits)));

        assert!(verdict.contains(expected), "{edits}: {verdict}");
    }
}

#[test]
fn a_password_request_is_complete_when_the_secret_works() {
    for (request, kind, versions, expected) in [
        (Revoke, Tenant, "pgt.@revoke=own", "Pending"),
        (Revoke, Tenant, "pgt.status.login.revoked=own pgdb=forbidden", "Complete"),
        (Revoke, Tenant, "pgt.status.login.revoked=own pgt.@revoke=git", "Settling"),
        (Revoke, Tenant, "pgt.status.login.revoked=own pgdb.@rotate=other", "Settling"),
        (Revoke, Tenant, "pgt.status.login.revoked=own pgt.ready=CredentialRefused", "Settling"),
        (Revoke, Tenant, "pgt.status.login.revoked=own pgt.ready=ExtensionPending", "Complete"),
        (Rotate, Tenant, "pgt.status.login.request=own pgt.@rotate=git", "Complete"),
        (Rotate, Tenant, "pgt.@rotate=own pgt.spec.rotation=null", "Failed"),
        (Rotate, Database, "pgdb.status.rotation=own", "Settling"),
        (Rotate, Database, "pgdb.status.rotation=own pgt.status.rotation=own", "Complete"),
        (Revoke, Database, "pgdb.status.revocation=own pgt=forbidden", "Failed"),
        (Revoke, Database, "pgdb.status.revocation=own pgt.metadata.uid=new", "Complete"),
        (
            Revoke,
            Database,
            "pgt.status.revocation=git, pgdb.status.revocation=own, pgdb.status.revocation=git pgt.status.revocation=git",
            "Missing",
        ),
        // Fields that this version cannot read.
        (Revoke, Tenant, "pgt.status.login.revoked=own pgt.status.credentialURL=3", "Complete"),
        (
            Revoke,
            Tenant,
            "pgt.@revoke=own pgt.status.login.revoked=own pgt.status.pendingRequests=3",
            "Pending",
        ),
        (Revoke, Tenant, "pgt.status.login.revoked=own pgdb.status.pendingRequests=3", "Settling"),
        (
            Revoke,
            Database,
            "pgdb.status.revocation=own pgt.status.revocation=own pgt.status.conditions=3",
            "Settling",
        ),
    ] {
        let plan = NewPassword::plan(request, "own".to_owned(), &objects(kind, "")).unwrap();

        assert_progress(plan, kind, versions, expected);
    }
}

#[test]
fn only_a_released_database_is_handed_on() {
    for (edits, reopen, hand_back, with_all) in [
        ("", "applies", "applies", "chosen"),
        ("pgt=null", "applies", "no Tenant waits", "skipped"),
        ("pgt.spec.provision.locale=C", "applies", "another database", "refused"),
        ("pgt.spec.provision.database=b pgt.status.phase=Ready", "applies", "another database", "skipped"),
        (
            "pgt.status.databaseRef.name=b pgt.status.databaseRef.uid=b",
            "applies",
            "bound to the Database b",
            "refused",
        ),
        ("pgdb.status.release.completed=true", "applies", "drops nothing on the server", "refused"),
        ("pgdb.status=null", "Pending, not Released", "Pending, not Released", "refused"),
        ("pgdb.status.phase=Bound pgt.metadata.uid=t", "is Bound", "is Bound", "unconcerned"),
        (
            "pgdb.status.phase=Bound pgt.metadata.uid=t pgdb.status.handBackPending=true",
            "is Bound",
            "applies",
            "chosen",
        ),
        ("pgdb.status.phase=Releasing pgt=null", "is Releasing", "is Releasing", "refused"),
        ("pgdb.@hand-back=now", "being handed back", "applies", "chosen"),
        ("pgdb.@hand-back=", "being handed back", "applies", "chosen"),
        ("pgdb.status.release.completed=true pgdb.status.attempt=3", "applies", "applies", "chosen"),
        ("pgdb.spec.tenantRef=null", "not reserved", "not reserved", "unconcerned"),
        ("pgdb.metadata.deletionTimestamp=now", "undo-a-deletion.md", "annotation abandon", "unconcerned"),
    ] {
        let objects = objects(Database, &format!("{RELEASED} {edits}"));

        assert!(verdict(Reopen::plan(&objects, None, None)).contains(reopen), "{edits}");
        assert!(verdict(HandBack::plan(&objects, &[])).contains(hand_back), "{edits}");

        let selection = match hand_back::select(&objects, &[]) {
            Selection::Chosen(_) => "chosen",
            Selection::Refused(_) => "refused",
            Selection::Skipped(_) => "skipped",
            Selection::Unconcerned => "unconcerned",
        };
        assert_eq!(selection, with_all, "{edits}");
    }
}

#[test]
fn a_reopening_is_complete_when_the_database_is_verified() {
    let (free, recorded) = ("pgdb.spec.tenantRef=null", "pgdb.status.lastRelease.tenantRef.uid=t");
    for (versions, expected) in [
        (free.to_owned(), "Pending"),
        (format!("{free}, {RELEASED}"), "Missing"),
        (format!("{free} {recorded} pgdb.ready=ServerUnreachable"), "Pending"),
        (format!("{free} {recorded} pgdb.metadata.generation=2"), "Pending"),
        (format!("{free} {recorded} pgdb.ready=Conflict"), "Blocked"),
        (format!("{free} pgdb.ready=Conflict pgdb.metadata.generation=2"), "Pending"),
        (format!("{free} {recorded}"), "Pending"),
        (format!("{free} {recorded} pgdb.status.formerPassword=Revoked"), "Complete"),
        (format!("{free}, {recorded} pgdb.spec.tenantRef.uid=new"), "Complete"),
        (format!("{recorded} pgdb.spec.tenantRef.uid=new"), "Failed"),
    ] {
        let plan = Reopen::plan(&objects(Database, RELEASED), None, None).unwrap();

        assert_progress(plan, Database, &versions, expected);
    }
}

/// The Tenant `orders` of `namespace`, whose `databaseRef` names `database`.
fn claimant(namespace: &str, database: &str) -> Value {
    json!({"metadata": {"namespace": namespace, "name": "orders"}, "spec": {"databaseRef": {"name": database}}})
}

fn reopen_for_sales(tenants: &[Value]) -> Result<Reopen, String> {
    Reopen::plan(&objects(Database, RELEASED), Some(Target::new(Tenant, "sales", "orders")), Some(tenants))
}

#[test]
fn a_reopening_for_a_tenant_applies_only_if_that_tenant_waits() {
    let waits = |namespace| claimant(namespace, "tenant-t");
    let leaves = |namespace| {
        let mut tenant = waits(namespace);
        tenant["metadata"]["deletionTimestamp"] = json!("now");
        tenant
    };
    let provisions = json!({"metadata": {"namespace": "sales", "name": "orders"}, "spec": {"provision": {}}});

    for (tenants, parts) in [
        (vec![waits("sales"), claimant("a", "other"), leaves("b")], &["applies"][..]),
        (vec![waits("a"), waits("sales"), waits("b")], &["applies"]),
        (vec![waits("a")], &["there is no PostgreSQLTenant sales/orders"]),
        (vec![claimant("sales", "other")], &["names \"other\""]),
        (vec![provisions], &["no spec.databaseRef"]),
        (vec![leaves("sales")], &["sales/orders is being deleted"]),
    ] {
        let verdict = verdict(reopen_for_sales(&tenants));

        assert!(parts.iter().all(|part| verdict.contains(part)), "{verdict}");
    }
}

#[test]
fn the_question_of_a_reopening_names_the_tenants_that_wait() {
    let released = objects(Database, RELEASED);
    let tenants = [claimant("a", "other"), claimant("b", "tenant-t"), claimant("c", "tenant-t")];
    for (tenants, expected) in [
        (None, "could not be listed"),
        (Some(&tenants[..1]), "No Tenant waits"),
        (Some(&tenants[..2]), "Only PostgreSQLTenant b/orders waits"),
        (Some(&tenants[..]), "it: PostgreSQLTenant b/orders, PostgreSQLTenant c/orders."),
    ] {
        let effect = Reopen::plan(&released, None, tenants).unwrap().effect(&released);
        assert!(effect.contains(expected), "{effect}");
    }
}

#[test]
fn a_reopening_replaces_the_annotations_that_admit_tenants() {
    let closed = "pgdb.spec.tenantRef=null pgdb.status.phase=Available";
    let tenants = [claimant("sales", "tenant-t")];
    for (edits, is_for_sales, is_checked, expected) in [
        (format!("{RELEASED} pgdb.@reserved-for=a/b pgdb.@access-checked=t"), false, false, [None; 3]),
        (RELEASED.to_owned(), true, true, [Some("sales/orders"), Some("t"), None]),
        (format!("{RELEASED} pgdb.@former-uid=old"), false, true, [None, Some("t"), Some("old")]),
        (format!("{closed} pgdb.@former-uid=old"), false, true, [None, Some("old"), Some("old")]),
        (format!("{closed} pgdb.@former-uid=old"), true, false, [Some("sales/orders"), None, None]),
        (format!("{closed} pgdb.@reserved-for=a/b"), false, true, [None; 3]),
    ] {
        let database = objects(Database, &edits);
        let recipient = is_for_sales.then(|| Target::new(Tenant, "sales", "orders"));
        let mut plan =
            Reopen::plan(&database, recipient, Some(&tenants)).unwrap().with_access_checked(is_checked);

        assert_eq!(format!("{:?}", plan.observe(&database)), "Missing", "{edits}");
        let written = ["reserved-for", "access-checked", "reopened"].map(|name| {
            plan.patch()["metadata"]["annotations"]
                .get(format!("database.ayatori.ddupan.top/{name}"))
                .cloned()
        });
        assert_eq!(written, expected.map(|value| Some(json!(value))), "{edits}");
    }
}

#[test]
fn a_reopening_for_a_tenant_is_complete_when_that_tenant_is_bound() {
    let recorded = "pgdb.status.lastRelease.tenantRef.uid=t";
    let free = format!(
        "{recorded} pgdb.spec.tenantRef=null pgdb.status.phase=Available pgdb.@reserved-for=sales/orders"
    );
    let taken = |namespace: &str, name: &str| {
        format!(r#"{recorded} pgdb.spec.tenantRef={{"namespace":"{namespace}","name":"{name}","uid":"new"}}"#)
    };
    let bound = taken("sales", "orders");

    for (edits, expected) in [
        (RELEASED.to_owned(), "Missing"),
        (format!("{free} pgdb.ready=Conflict"), "Blocked"),
        (free, "Pending"),
        (format!("{bound} pgdb.status.phase=Available"), "Pending"),
        (format!("{bound} pgdb.metadata.generation=2"), "Pending"),
        (bound, "Complete"),
        (taken("team", "orders"), "Failed"),
        (taken("sales", "other"), "Failed"),
    ] {
        let mut plan = reopen_for_sales(&[claimant("sales", "tenant-t")]).unwrap();
        let progress = format!("{:?}", plan.observe(&objects(Database, &edits)));

        assert!(progress.starts_with(expected), "{edits}: {progress}");
    }
}

#[test]
fn the_questions_name_the_policy_delete() {
    for (edits, expected) in [
        ("pgdb.spec.reclaimPolicy=Retain", None),
        ("pgdb.spec.reclaimPolicy=Delete", Some("deleting its next Tenant will drop the data")),
        ("pgdb.spec.reclaimPolicy=Delete pgdb.@abandon=yes", Some("only its annotation abandon keeps")),
    ] {
        let released = objects(Database, &format!("{RELEASED} {edits}"));
        let reopen = Reopen::plan(&released, None, None).unwrap().effect(&released);
        let hand_back = HandBack::plan(&released, &[]).unwrap().effect(&released);
        for effect in [reopen, hand_back] {
            assert_eq!(effect.contains("the policy Delete"), expected.is_some(), "{effect}");
            assert!(effect.contains(expected.unwrap_or_default()), "{effect}");
        }
    }
}

#[test]
fn a_reopening_for_the_recreated_tenant_leads_to_a_hand_back() {
    for (name, edits, expected) in [
        ("shop", "", "run: covenant hand-back pgdb/tenant-t"),
        ("shop", "pgt.spec.provision=null pgt.spec.databaseRef.name=tenant-t", "applies"),
        ("shop", "pgt.spec.provision.database=other", "no spec.databaseRef"),
        ("other", "", "there is no"),
    ] {
        let released = objects(Database, &format!("{RELEASED} {edits}"));
        let tenants = [released.found_peer().unwrap().clone()];
        let verdict =
            verdict(Reopen::plan(&released, Some(Target::new(Tenant, "team", name)), Some(&tenants)));
        assert!(verdict.contains(expected), "{edits}: {verdict}");
    }
}

#[test]
fn a_rotation_during_an_overlap_says_at_once_that_it_is_queued() {
    let overlap = "pgt.status.login.previousUsername=shop";
    for (request, edits, is_queued) in [
        (Rotate, format!("{overlap} pgt.@rotate=own"), true),
        (Rotate, format!("{overlap} pgt.status.pendingRequests.rotate=own"), true),
        (Rotate, "pgt.@rotate=own".to_owned(), false),
        (Revoke, format!("{overlap} pgt.@revoke=own"), false),
    ] {
        let mut plan = NewPassword::plan(request, "own".to_owned(), &objects(Tenant, "")).unwrap();
        let progress = format!("{:?}", plan.observe(&objects(Tenant, &edits)));
        assert!(progress.starts_with("Pending"), "{progress}");
        assert_eq!(progress.contains("queued behind the previous one"), is_queued, "{progress}");
    }
}

#[test]
fn a_dry_run_says_that_a_rotation_would_be_queued() {
    let overlap = "pgt.status.login.previousUsername=shop";
    for (request, edits, is_queued) in [
        (Rotate, overlap, true),
        (Rotate, "", false),
        (Rotate, &format!("{overlap} pgt.@revoke=leak"), false),
        (Revoke, overlap, false),
    ] {
        let tenant = objects(Tenant, edits);

        let effect = NewPassword::plan(request, "own".to_owned(), &tenant).unwrap().effect(&tenant);

        assert_eq!(effect.starts_with("this rotation would be queued behind"), is_queued, "{effect}");
    }
}
