//! Tests that a new import waits until the Instances of its namesakes have been inspected.

use super::*;
use crate::api::names;
use crate::cluster::fake_api::merged;
use crate::controller::database::binding::Crds;
use crate::objects::Database;

fn import_key() -> ObjectKey {
    Resource::Database.key("import")
}

/// Makes an Instance whose spec counts as valid.
fn instance(name: &str) -> Instance {
    let Object::Instance(instance) = object(Resource::Instance, name, json!({})) else {
        panic!("no Instance")
    };
    Instance { spec_errors: None, ..*instance }
}

/// A store in which `alias` has been inspected and `main` has not. `import` on `alias` is a namesake of `orders` on `main`.
struct Start {
    store: Store,
    now: Instant,
}

impl Start {
    /// `change` is a merge patch for the import.
    fn new(change: &Value) -> Self {
        let mut start = Self { store: Store::new(MINUTE), now: Instant::now() };
        for name in ["main", "alias"] {
            start.store.apply(Object::Instance(Box::new(instance(name))));
        }
        let spec = json!({"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders",
            "source": "Provision"});
        start.add_database("orders", &json!({"spec": spec}));
        let spec = merged(&spec, &json!({"instanceRef": {"name": "alias"}, "source": "Import"}));
        start.add_database("import", &merged(&json!({"spec": spec}), change));
        start.inspect(&instance("alias"), Ok(server_with(1)));
        start
    }

    fn add_database(&mut self, name: &str, fields: &Value) {
        let metadata = json!({"name": name, "uid": name, "resourceVersion": "1", "generation": 1,
            "finalizers": [names::DATABASE_FINALIZER]});
        let stored = merged(&json!({"metadata": metadata}), fields);
        let parsed = Object::of_stored(Resource::Database, &stored, &Installation::default());
        let Some(Object::Database(database)) = parsed else { panic!("no Database") };
        self.store.apply(Object::Database(Box::new(Database { spec_errors: None, ..*database })));
    }

    fn inspect(&mut self, instance: &Instance, result: Result<ServerInfo, Unusable>) -> Affected {
        self.store.record_inspection(
            instance,
            Inspection { endpoint: None, result, is_full: false },
            self.now,
        )
    }

    /// Stores a later version of the Instance `main`.
    fn edit_main(&mut self, edit: impl FnOnce(&mut Instance)) -> Instance {
        let mut main = instance("main");
        main.metadata.resource_version = "2".into();
        edit(&mut main);
        self.store.apply(Object::Instance(Box::new(main.clone())));
        main
    }

    fn plan(&self, key: &ObjectKey) -> Decision {
        let mut context = Context { crds: Crds::Installed, ..Context::default() };
        self.store.plan(key, &mut context, &Attempts::default(), self.now)
    }

    fn checks_import(&self) -> bool {
        matches!(self.plan(&import_key()), Decision::Call(call) if matches!(*call, Call::Fulfil(_)))
    }

    fn is_waiting(&self, name: &str) -> bool {
        let mut databases = self.store.graph.databases();
        self.store.awaits_inspection(databases.find(|database| database.metadata.name == name).unwrap())
    }
}

#[test]
fn an_import_waits_outside_the_backend_until_any_inspection_wakes_it() {
    for result in [Ok(server_with(1)), Err(down())] {
        let mut start = Start::new(&json!({}));
        let waiting = start.plan(&import_key());
        assert!(matches!(waiting, Decision::Write(_)), "{waiting:?}");
        assert!(format!("{waiting:?}").contains(r#"PostgreSQLInstance \"main\""#));

        assert!(start.inspect(&instance("main"), result.clone()).contains(&import_key()));
        assert!(start.checks_import());
        assert!(!start.inspect(&instance("main"), result).contains(&import_key()), "only the first wakes it");
    }
}

#[test]
fn the_inspection_of_a_former_spec_or_a_former_instance_does_not_count() {
    let edits: [fn(&mut Instance); 2] =
        [|main| main.metadata.generation = 2, |main| main.metadata.uid = "recreated".into()];
    for edit in edits {
        let mut start = Start::new(&json!({}));
        start.inspect(&instance("main"), Err(down()));
        let main = start.edit_main(edit);
        assert!(!start.checks_import());
        assert!(start.inspect(&main, Ok(server_with(1))).contains(&import_key()));
        assert!(start.checks_import());
    }
}

#[test]
fn an_import_does_not_wait_for_an_inspection_that_will_not_come() {
    for (resource, name) in [(Resource::Instance, "main"), (Resource::Database, "orders")] {
        let mut start = Start::new(&json!({}));
        let import = start.store.graph.get(&import_key()).unwrap();
        let (_, next_check) =
            start.store.plan_object(import, &mut Context::default(), &Attempts::default(), start.now);
        assert_eq!(next_check, Some(start.now + RETRY), "nothing else wakes it");
        start.store.remove(&resource.key(name), name);
        assert!(start.checks_import(), "{name}");
    }
    let mut start = Start::new(&json!({}));
    start.edit_main(|main| main.spec_errors = Some("invalid".into()));
    assert!(start.checks_import());
}

#[test]
fn only_a_new_import_with_a_namesake_waits() {
    let identity = json!({"systemIdentifier": "7", "databaseOID": 1, "roleOID": 2});
    for change in [
        json!({"spec": {"database": "other", "loginRole": "other"}}),
        json!({"spec": {"tenantRef": {"namespace": "team", "name": "shop", "uid": "shop"}}}),
        json!({"status": {"identity": identity}}),
        json!({"metadata": {"deletionTimestamp": "2026-12-24T18:00:00Z"}}),
    ] {
        assert!(!Start::new(&change).is_waiting("import"), "{change}");
    }
}

#[test]
fn a_revocation_waits_for_no_other_instance_and_starts_no_early_check() {
    let revoke = json!({"metadata": {"annotations": {names::REVOKE_ANNOTATION: "1"}},
        "status": {"pendingRequests": {"revoke": "1"}}});
    let start = Start::new(&revoke);
    assert!(start.is_waiting("import"));
    assert!(!start.checks_import());

    // With the sources swapped, the Database on `alias` has a password that Covenant can revoke.
    let mut start = Start::new(&merged(&revoke, &json!({"spec": {"source": "Provision"}})));
    let spec = json!({"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders", "source": "Import"});
    start.add_database("namesake", &json!({"spec": spec}));
    assert!(start.checks_import());
}
