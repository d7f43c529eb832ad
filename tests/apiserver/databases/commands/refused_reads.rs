//! Refuses each read of `covenant reopen --for` in turn.

use harness::fault::{Proxy, names_a_refusal, refuse_each_read};
use harness::lab::{DATABASE, TENANT};
use harness::program::covenant;
use harness::world::World;

#[test]
#[ignore = "slow"]
fn only_the_named_tenant_gets_a_reopened_database_when_each_read_is_refused() {
    let world = World::new("refused-reopen");
    let lab = &world.lab;
    let proxy = Proxy::for_user(lab.cluster(), "covenant-resource-admin");
    let mut owner = "shop".to_owned();
    let database = world.provision_database(&owner);
    let holder = || lab.get(DATABASE, &database)["spec"]["tenantRef"]["name"].clone();
    lab.tenant_for("rival", &database);
    refuse_each_read(&proxy, |round| {
        world.release(&owner);
        let wanted = format!("wanted-{}", round.number);
        let (target, recipient) = (format!("pgdb/{database}"), format!("{}/{wanted}", lab.namespace));
        let reopen = || covenant(&proxy.kubeconfig, &["reopen", &target, "--for", &recipient, "--yes"], "");
        lab.tenant_for(&wanted, &database);

        round.begin();
        let mut run = reopen();
        round.allow();
        if run.code != 0 {
            assert!(!round.is_recorded(), "{round}: {}{}", run.out, run.err);
            assert!(names_a_refusal(&run.err), "{round}: {}{}", run.out, run.err);
            assert_eq!(holder(), owner, "{round}");
            run = reopen();
        }
        assert_eq!(run.code, 0, "{round}: {}{}", run.out, run.err);
        assert!(run.out.contains("it is bound to"), "{round}: {}{}", run.out, run.err);
        assert_eq!(holder(), wanted, "{round}");
        lab.until_reason(TENANT, &wanted, "Ready");
        owner = wanted;
    });
}
