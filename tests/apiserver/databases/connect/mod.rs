//! Tests `covenant connect` with PostgreSQL's own clients, run by a team that has the role `edit`. All cases share one world,
//! in which the Tenant `orders` has a `caPath` that does not exist on this machine.

mod bad_input;
mod network;
mod sessions;
mod team;
mod tls;
mod variables;

use harness::world::World;
use harness::world::team::rotating_database;
use serde_json::json;

pub(super) use self::team::Team;

const SECRET: &str = "main-orders-postgresql";

#[test]
fn a_team_connects_to_its_database() {
    let world = World::new("connect");
    let mut spec = rotating_database();
    spec["delivery"] = json!({"caPath": "/bindings/db/ca.crt"});
    world.tenant("orders", &spec);
    let team = Team::new(&world);

    sessions::the_owner_creates_a_table(&team);
    sessions::the_tool_becomes_the_program(&team);
    sessions::a_missing_program_is_named(&team);
    sessions::ctrl_c_cancels_only_the_statement(&team);
    sessions::the_manual_copies_and_loads_a_dump(&team);
    sessions::a_guest_is_warned_until_it_has_a_grant(&team);
    variables::the_password_is_only_in_its_variable(&team);
    variables::only_harmless_settings_of_the_user_are_kept(&team);
    variables::gss_encryption_is_disabled_only_where_that_is_safe(&team);
    variables::a_url_of_another_database_starts_no_program(&team);
    variables::the_tenants_url_and_a_second_database_in_a_variable_pass(&team);
    variables::no_error_shows_a_password(&team);
    tls::the_ca_file_is_written_each_time(&team);
    tls::each_mode_of_the_instance_logs_in(&team);
    sessions::a_session_delays_a_rotation_and_the_twin_logs_in(&team);

    // The controller would undo the edits of the Secret.
    world.kill();
    tls::only_certificates_are_written(&team);
    tls::without_a_ca_the_users_cas_are_trusted(&team);
    tls::require_verifies_nothing(&team);
    network::a_tunnel_verifies_the_real_name_and_is_not_probed(&team);
    network::an_unreachable_server_suggests_a_tunnel(&team);
    network::a_pair_of_ports_is_no_address(&team);
    bad_input::an_unfit_key_starts_no_program(&team);
    bad_input::only_the_tenants_own_secret_is_used(&team);
    bad_input::what_is_missing_is_named(&team);
    bad_input::only_a_tenant_that_is_being_created_is_worth_a_wait(&team);
}
