//! The example in `tests/README.md`.

use harness::world::{World, majors, new_database};
use serde_json::json;

#[test]
fn a_removed_key_is_delivered_again() {
    // A cluster, the oldest PostgreSQL as the Instance `main`, and the running controllers.
    let world = World::builder("example").major(majors()[0]).start();
    let (cluster, namespace) = (world.lab.cluster(), &world.lab.namespace);
    world.tenant("shop", &new_database());

    let name = "main-shop-postgresql";
    cluster.patch("secret", namespace, name, &json!({"data": {"password": null}}));

    cluster.wait_for("secret", namespace, name, |secret| secret["data"]["password"].is_string());
    assert!(world.logs_in(&world.secret("shop")));
}

#[test]
fn the_readme_shows_this_example() {
    let (_, rest) = include_str!("../../README.md").split_once("```rust\n").unwrap();
    let (example, _) = rest.split_once("```").unwrap();
    assert!(include_str!("example.rs").contains(example), "{example}");
}
