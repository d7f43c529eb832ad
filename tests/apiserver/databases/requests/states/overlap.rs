//! Tests that `maxOverlap` ends the old login in every state.

use harness::lab::{DATABASE, TENANT, uid};
use harness::world::World;
use harness::world::backup::CREDENTIALS;

use super::tenant_in_overlap;

#[test]
#[ignore = "slow"]
fn max_overlap_closes_the_old_login_without_a_tenant_or_a_stored_password() {
    let world = World::new("max-overlap");
    let released = tenant_in_overlap(&world, "released");
    let lost = tenant_in_overlap(&world, "lost");
    world.set_overlap("released", "30s");
    world.set_overlap("lost", "30s");
    // Only the stored limit outlasts its Tenant.
    let name = uid(&world.lab.get(DATABASE, &world.database_of("released")));
    world.lab.cluster().wait_for("secret", CREDENTIALS, &name, |stored| {
        stored["metadata"]["annotations"].to_string().contains("PT30S")
    });
    world.lab.until_quiet();
    world.kill();
    world.lab.delete(TENANT, "released");
    world.kubectl_on_credential("lost", "delete", &[]);
    world.start();

    for (case, [old, new]) in [("released", released), ("lost", lost)] {
        world.until_password_is_refused(&old, case);
        assert!(world.password_works(&new), "{case}");
    }
}
