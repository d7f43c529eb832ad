//! Runs the documented emergency procedure verbatim. When a dead webhook blocks writes, an administrator deletes the webhook
//! configuration, and restores it later.

use super::harness::{CertificateSetup, emergency};

#[test]
#[ignore = "slow"]
fn emergency_recipe_unblocks_writes_and_can_be_undone() {
    emergency::works(&CertificateSetup::new());
}
