//! Runs the documented emergency recipe verbatim: an administrator removes the configuration of a dead
//! webhook that blocks writes, and later restores it.

use super::harness::{Lab, emergency};

#[test]
#[ignore = "slow"]
fn emergency_recipe_unblocks_writes_and_can_be_undone() {
    emergency::works(&Lab::new());
}
