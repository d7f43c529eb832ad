//! Tests that `--client-ca-file` restricts which clients can connect to the webhook.

use crate::support::certificates::clients;

#[test]
#[ignore = "slow"]
fn client_ca_is_enforced_except_on_the_health_port() {
    clients::only_those_of_the_authority_get_in();
}
