//! Tests how the makers of a commit change the facts of a contract.

use serde_json::json;

use super::*;
use crate::cli::check::manifest::Settings;
use crate::cli::check::previous::Previous;
use crate::cli::check::source::Source;
use crate::cli::check::view::View;
use crate::cli::input::object::Item;
use crate::cli::input::yaml;
use crate::scan::topology::Topology;

/// The manifest of an object named `web`.
fn manifest(api_version: &str, kind: &str, spec: Value) -> Object {
    let value = json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": "web"}, "spec": spec});
    let Ok(root) = yaml::documents(&value.to_string()).next().unwrap().root else { panic!("{value}") };
    let place = Place { file: "web.yaml".into(), document: 1, line: 1 };
    Object::at_place(place, value, root.lines)
}

/// Applies `maker` for a contract that names the Secret `web` and the ExternalSecret `external`. Returns the facts of
/// the input.
fn apply(commit: &Commit, maker: &Object, external: &str, stored: &mut ContractFacts) -> ContractFacts {
    let settings = Settings { namespace: "shop".to_owned(), ..Settings::default() };
    let mut files = Source::default();
    files.add_item(Item::Object(maker.clone()), &settings);
    let index =
        Index::new(settings, [files].into_iter().collect(), Topology::default(), Previous::default(), None);
    let given = InputSecret::find(&View::new(&index, None, None), "shop", "web");

    let spec = json!({"secretRef": {"name": "web"}, "externalSecretRef": {"name": external}});
    let contract = EffectiveContract::of_spec(Some(&spec));
    let mut facts = ContractFacts::of_secret(Lookup::NotInInput);
    assert!(matches!(commit.apply(&given, &contract, &mut facts, stored), Origin::Cluster { .. }));
    facts
}

#[test]
fn only_a_tenant_or_a_cluster_external_secret_may_create_the_external_secret() {
    let database_api = format!("{DATABASE_GROUP}/v1alpha1");
    for (api_version, kind, may_create) in [
        (database_api.as_str(), "PostgreSQLTenant", true),
        ("external-secrets.io/v1", "ClusterExternalSecret", true),
        ("cert-manager.io/v1", "Certificate", false),
    ] {
        let maker = manifest(api_version, kind, json!({"secretName": "web"}));
        let mut stored = ContractFacts::of_secret(Lookup::Absent);
        stored.external_secret = Some(Lookup::Absent);
        apply(&Commit::default(), &maker, "web", &mut stored);
        assert!(matches!(stored.secret, Lookup::NotInInput), "{kind}");
        assert_eq!(matches!(stored.external_secret, Some(Lookup::NotInInput)), may_create, "{kind}");

        let mut stored = ContractFacts::of_secret(Lookup::Absent);
        stored.external_secret = Some(Lookup::Forbidden);
        apply(&Commit::default(), &maker, "web", &mut stored);
        assert!(matches!(stored.external_secret, Some(Lookup::Forbidden)), "{kind}");
    }
}

#[test]
fn only_the_contracts_unchanged_external_secret_is_taken_from_the_cluster() {
    let spec = json!({"dataFrom": [{"extract": {"key": "web"}}]});
    let maker = manifest("external-secrets.io/v1", "ExternalSecret", spec);

    for (effect, external, is_taken) in [
        (Effect::Unchanged, "web", true),
        (Effect::Unchanged, "other", false),
        (Effect::Rewrites, "web", false),
    ] {
        let compared = Compared { effect, secret: None, update_policy: None, place: maker.place.clone() };
        let mut commit = Commit::default();
        commit.compared.insert(ObjectRef::new(&maker.value, "shop", 0), compared);
        let mut stored = ContractFacts::of_secret(Lookup::Forbidden);
        stored.external_secret = Some(Lookup::Forbidden);

        let facts = apply(&commit, &maker, external, &mut stored);
        assert_eq!(facts.external_secret.is_some(), is_taken);
        assert_eq!(stored.external_secret.is_none(), is_taken);
    }
}
