//! A controller that has not listed every kind would take the objects that it lacks for absent, so it waits.

use harness::fault::Gate;
use harness::lab::Lab;

#[test]
#[ignore = "slow"]
fn nothing_is_written_until_every_kind_is_listed() {
    let lab = Lab::new("first-list");
    lab.instance("main");
    lab.tenant("shop");
    let gate = Gate::default();
    lab.proxy.on_reads(usize::MAX, gate.fault(), |read| read.resource() == ["postgresqldatabases"]);

    let writes = std::thread::scope(|scope| {
        // This returns only once the controller is ready.
        scope.spawn(|| lab.start());
        gate.until_holding();
        lab.until_at_rest();
        let writes = lab.proxy.writes();
        gate.open();
        writes
    });

    assert!(writes.is_empty(), "{writes:#?}");
    lab.until_bound("shop");
}
