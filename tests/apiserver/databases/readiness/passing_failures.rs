//! A read that fails once changes no status, unless its answer is final.

use harness::fault::{Fault, Gate, Request};
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::wait_until;
use harness::world::wired::is_credential;
use harness::world::{World, new_database};

fn is_admin_secret(read: &Request) -> bool {
    read.resource() == ["secrets", "main"]
}

/// Whether the controller has ever tried to write this reason into a status.
fn has_reported(world: &World, reason: &str) -> bool {
    world.lab.proxy.requests().iter().any(|write| write.body["status"].to_string().contains(reason))
}

#[test]
#[ignore = "slow"]
fn a_read_that_fails_in_passing_is_repeated_but_a_403_or_404_is_reported() {
    let world = World::builder("passing-read").inspected_often().start();
    let lab = &world.lab;
    world.tenant("shop", &new_database());
    // Inspections follow one another, so after two further reads the failed one has had all its effects.
    let fail_one_read = |fault: Fault| {
        let rule = lab.proxy.on_reads(1, fault, is_admin_secret);
        let later = lab.proxy.on_reads(2, Fault::Delay(std::time::Duration::ZERO), is_admin_secret);
        wait_until("the Secret is read again", || lab.proxy.hits(rule) + lab.proxy.hits(later) == 3);
    };

    let timeout = Gate::default();
    for fault in [timeout.fault(), Fault::FailBefore, Fault::Answer(429), Fault::Answer(503)] {
        fail_one_read(fault);
    }
    assert!(!has_reported(&world, "CredentialNotFound"));

    // The read of the stored password, at the start of a check.
    let rule = lab.proxy.on_reads(1, Fault::Answer(503), is_credential);
    world.restart_controllers();
    wait_until("the read has failed", || lab.proxy.hits(rule) == 1);
    world.annotate(DATABASE, &world.database_of("shop"), "rotate", "1");
    world.until_answered(TENANT, "shop", "rotation", "1");
    assert!(!has_reported(&world, "CredentialStoreFailed"));

    for (code, words) in [(403, "may not get it"), (404, "does not exist")] {
        fail_one_read(Fault::Answer(code));
        wait_until("the answer is reported", || has_reported(&world, words));
    }
    lab.proxy.on_reads(usize::MAX, Fault::Answer(503), is_admin_secret);
    world.until_message(INSTANCE, "main", "cannot be read now");
}
