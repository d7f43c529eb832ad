//! Tests that a new Tenant costs the API server and PostgreSQL only what its guards need.
//! The *echo* is the watch event for the controller's own write of a Secret. It must ignore that, but nobody else's edit.

use std::sync::Arc;

use harness::fault::{Fault, Gate, Request};
use harness::wait_until;
use harness::world::{World, majors, new_database};
use serde_json::json;

const SECRET: &str = "main-shop-postgresql";

#[test]
#[ignore = "slow"]
fn the_echo_of_a_delivery_causes_no_read() {
    let world = World::new("echo");
    let lab = &world.lab;
    // This fault does nothing. Its rule only counts the reads.
    let reads_of_secret = |name: &'static str| {
        lab.proxy.on_reads(usize::MAX, Fault::First(Arc::new(|| ())), move |read| {
            read.resource() == ["secrets", name]
        })
    };
    // Without its watch, the controller gets the echo only after the delivery.
    lab.proxy.pause_watch("secrets");
    let reads = reads_of_secret(SECRET);
    world.tenant("shop", &new_database());
    lab.until_quiet();
    let without_echo = lab.proxy.hits(reads);
    lab.proxy.resume_watch("secrets");
    lab.until_quiet();
    assert_eq!(lab.proxy.hits(reads), without_echo);

    let reads = reads_of_secret("main-next-postgresql");
    world.tenant("next", &new_database());
    lab.until_quiet();
    assert_eq!(lab.proxy.hits(reads), without_echo);
}

#[test]
#[ignore = "slow"]
fn an_edit_that_is_reported_before_the_delivery_ends_is_undone() {
    let world = World::new("early-edit");
    let (lab, cluster) = (&world.lab, world.lab.cluster());
    let delivered = world.tenant("shop", &new_database());
    lab.until_quiet();
    // This delivery has read the Secret and found it in order by the time that the gate is opened.
    let gate = Gate::default();
    let is_read = |read: &Request| read.resource() == ["secrets", SECRET];
    lab.proxy.on_reads(1, gate.fault_after_the_answer(), is_read);
    let harmless_edit = json!({"metadata": {"annotations": {"note": "harmless"}}});
    cluster.patch("secret", &lab.namespace, SECRET, &harmless_edit);
    gate.until_holding();

    cluster.patch("secret", &lab.namespace, SECRET, &json!({"stringData": {"password": "edited"}}));
    wait_until("the edit is seen", || lab.has_seen_every_change());
    gate.open();

    lab.until_quiet();
    assert!(world.secret("shop") == delivered);
}

#[test]
#[ignore = "slow"]
fn an_edit_that_is_reported_together_with_the_echo_is_undone() {
    let world = World::new("edit-and-echo");
    let lab = &world.lab;
    let delivered = world.tenant("shop", &new_database());
    lab.until_quiet();
    let edit = || {
        lab.cluster().patch("secret", &lab.namespace, SECRET, &json!({"stringData": {"password": "edited"}}))
    };
    // The repair of the first edit is stored, but its delivery has not ended when the second edit arrives.
    let gate = Gate::default();
    lab.proxy.on_writes(1, gate.fault_after_the_answer(), |write| write.resource() == ["secrets", SECRET]);
    edit();
    gate.until_holding();

    edit();
    wait_until("the edit is seen", || lab.has_seen_every_change());
    gate.open();

    lab.until_quiet();
    assert!(world.secret("shop") == delivered, "the edit was taken for an echo");
}

mod nightly {
    use std::collections::BTreeMap;
    use std::path::Path;
    use std::time::Duration;

    use harness::controller::Controller;
    use harness::lab::{DATABASE, Lab, TENANT, uid};
    use harness::world::restores::claim;
    use harness::{binary, released};

    use super::*;

    /// Periodic checks and races add to some rounds, so each figure is the least of these.
    const ROUNDS: usize = 5;

    #[derive(Clone, Copy, Debug)]
    struct Cost {
        /// All but those of a status.
        writes: usize,
        logins: usize,
        /// These two depend on how the reconciles interleave, so they are only shown.
        statuses: usize,
        reads: usize,
    }

    impl Cost {
        fn so_far(world: &World) -> Self {
            let proxy = &world.lab.proxy;
            world.lab.until_silent_for(Duration::from_secs(1));

            let writes = proxy.requests();
            let statuses = writes.iter().filter(|write| write.resource().last() == Some(&"status")).count();
            let is_login =
                |line: &&str| line.contains("authorized") && line.contains("application_name=covenant");
            let logins = world.server.log().lines().filter(is_login).count();
            Self { writes: writes.len() - statuses, logins, statuses, reads: proxy.reads() }
        }

        const fn since(self, before: Self) -> Self {
            Self {
                writes: self.writes - before.writes,
                logins: self.logins - before.logins,
                statuses: self.statuses - before.statuses,
                reads: self.reads - before.reads,
            }
        }

        fn least(rounds: &[Self]) -> Self {
            let of = |figure: fn(&Self) -> usize| rounds.iter().map(figure).min().unwrap();
            Self {
                writes: of(|cost| cost.writes),
                logins: of(|cost| cost.logins),
                statuses: of(|cost| cost.statuses),
                reads: of(|cost| cost.reads),
            }
        }
    }

    /// What each kind of Tenant costs with this controller, from the first edit until its Secret is delivered.
    #[expect(clippy::print_stdout, reason = "it shows the figures")]
    fn costs(program: &Path, name: &str) -> BTreeMap<&'static str, Cost> {
        let world = &World::new(name);
        let lab = &world.lab;
        lab.proxy.exempt_from_lag();
        world.kill();
        let flags = ["--leader-elect=false", "--certificates=external"];
        let _controller =
            Controller::start_program(program, lab.cluster(), &lab.proxy.kubeconfig, name, &flags);
        world.tenant("first", &new_database());

        let mut rounds = BTreeMap::<_, Vec<Cost>>::new();
        let mut measure = |kind, work: &dyn Fn()| {
            let (before, written) = (Cost::so_far(world), lab.proxy.requests().len());
            work();
            let cost = Cost::so_far(world).since(before);

            let writes: Vec<String> = lab.proxy.requests()[written..].iter().map(describe).collect();
            println!("{name}, {kind}: {cost:?}: {}", writes.join(", "));
            rounds.entry(kind).or_default().push(cost);
        };
        let bind = |tenant: &str, database: &str| {
            lab.until_reason(DATABASE, database, "Available");
            world.tenant(tenant, &claim(database));
        };
        for round in 0..ROUNDS {
            let [new, fresh, old, next] =
                ["new", "fresh", "old", "next"].map(|name| format!("{name}{round}"));
            measure("provision", &|| drop(world.tenant(&new, &new_database())));

            measure("databaseRef", &|| {
                lab.database(&fresh);
                bind(&fresh, &fresh);
            });

            let import = prepare_import(world, &old);
            measure("import", &|| {
                lab.create(DATABASE, &old, &import);
                bind(&old, &old);
            });

            let former = uid(&lab.get(TENANT, &new));
            let database = world.release(&new);
            measure("re-opened", &|| {
                lab.reopen(&database, &former).unwrap();
                bind(&next, &database);
            });
        }
        rounds.into_iter().map(|(kind, rounds)| (kind, Cost::least(&rounds))).collect()
    }

    fn describe(write: &Request) -> String {
        let resource = write.resource();
        let part = write.body["reason"].as_str().or(resource.get(2).copied()).unwrap_or_default();
        format!("{} {} {part}", write.method, resource[0]).trim_end().to_owned()
    }

    /// Creates a database with its role and credential, and returns the spec that imports it.
    fn prepare_import(world: &World, name: &str) -> serde_json::Value {
        world.sql("postgres", &format!("CREATE ROLE {name} LOGIN PASSWORD 'long ago'"));
        world.sql("postgres", &format!("CREATE DATABASE {name} OWNER {name}"));
        world.store_credential(name, &json!({"username": name, "password": "long ago"}));

        let mut spec = Lab::database_spec(name);
        spec["source"] = json!("Import");
        spec["credentialRef"] = json!({"mount": "kubernetes", "path": name});
        spec
    }

    #[test]
    #[ignore = "slow"]
    #[expect(clippy::print_stdout, reason = "it shows the figures")]
    fn a_new_tenant_costs_no_more_than_on_0_2_0_and_any_other_one_more_write() {
        let released = costs(released::controller(), "released");

        let current = costs(&binary("covenant-controller"), "current");

        println!("0.2.0: {released:?}\nnow: {current:?}");
        for (kind, cost) in current {
            let (limit, record) = (released[kind], usize::from(kind != "provision"));
            assert!(cost.writes <= limit.writes + record, "{kind}: {cost:?}, and {limit:?} on 0.2.0");
            assert!(cost.logins <= limit.logins, "{kind}: {cost:?}, and {limit:?} on 0.2.0");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn the_lookup_of_a_database_scans_neither_roles_nor_memberships() {
        for major in majors() {
            let settings = "session_preload_libraries = auto_explain\nauto_explain.log_min_duration = 0";
            let world = World::builder("lookup").major(major).settings(settings).start();
            let roles = format!(
                "DO $$BEGIN FOR n IN 1..3000 LOOP EXECUTE format('CREATE ROLE r%s ROLE {}', n); END LOOP; END$$; ANALYZE",
                world.server.administrator
            );
            world.sql("postgres", &roles);

            world.tenant("shop", &new_database());

            let log = world.server.log();
            // `auto_explain` has logged the plans of the lookup, and of the query for the roles that can connect.
            for statement in ["AS wanted (place", "WITH RECURSIVE reached"] {
                let plans: Vec<&str> = log.split("LOG:").filter(|entry| entry.contains(statement)).collect();
                assert!(!plans.is_empty());
                for plan in plans {
                    assert!(!plan.contains("Seq Scan on pg_auth"), "PostgreSQL {major}: {plan}");
                }
            }
        }
    }
}
