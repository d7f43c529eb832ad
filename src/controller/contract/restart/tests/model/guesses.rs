//! Tests which likely mistakes block a restart while the contract has no `policy`.

use serde_json::json;

use super::faults::OTHER;
use super::own_faults::restarting;
use super::world::World;

const SOPS_FILE: &str =
    "token: ENC[AES256_GCM,data:bWFkZQ==,iv:dXA=,tag:dGFn,type:str]\nsops:\n  version: 3.9.0\n";

/// The only Pod has started with this `token`.
fn running_with(token: &str) -> World {
    let mut world = restarting(&[json!({"name": "token"})]);
    world.write("token", Some(token));
    world.release();
    world.observe();
    world
}

#[test]
fn a_guess_blocks_only_if_the_running_pods_have_a_value_without_that_kind_of_mistake() {
    let next_sops_file = SOPS_FILE.replace("bWFkZQ", "bmV4dA");
    let cases: &[(&str, &[&str], bool)] = &[
        ("ada\nbob\n", &["ada\n"], true),
        ("old\n", &["new\n"], true),
        ("old\n", &["CHANGE_ME", "new\n"], true),
        ("old\n", &["tidy", "new\n"], true),
        ("{\"a\":1}", &["{\"a\":2}\n"], true),
        (SOPS_FILE, &[&next_sops_file], true),
        ("old", &["new\n"], false),
        ("old", &["new\n", "newer\n"], false),
        ("old", &["two\nlines\n", "new\n"], false),
        ("old\n", &["new\r"], false),
        ("old\n", &["CHANGE_ME\n"], false),
        ("postgres://app:1#a@db/app", &["postgres://app:2#b@db/app\n"], false),
        ("old\n", &["ENC[AES256_GCM,data:bWFkZQ==,iv:dXA=,tag:dGFn,type:str]"], false),
        ("old", &["map[valueFrom:map[secretKeyRef:map[key:token name:mail]]]"], false),
        ("token: old\nuser: ada\n", &[SOPS_FILE], false),
    ];

    for (running, values, restarts) in cases {
        let mut world = running_with(running);
        for value in *values {
            world.write("token", Some(value));
        }
        // The end of a block is followed by a delay of its own.
        world.own_restart_is_due();
        assert_eq!(world.own_restart_is_due(), *restarts, "{running:?}, then {values:?}");
    }
}

#[test]
fn a_mistake_is_new_again_once_a_pod_has_started_without_it() {
    let mut world = running_with("old\n");
    world.write("token", Some("tidy"));
    world.release();
    world.observe();

    world.write("token", Some("new\n"));

    assert!(!world.own_restart_is_due());
}

#[test]
fn a_block_that_was_stored_without_the_kind_of_its_mistake_stays() {
    let mut world = running_with("old");
    world.write("token", Some("new\n"));

    world.secrets[OTHER].contract.status.content.as_mut().unwrap().guesses.clear();
    world.replace_leader();

    assert!(!world.own_restart_is_due());
    assert!(!world.own_restart_is_due());
}
