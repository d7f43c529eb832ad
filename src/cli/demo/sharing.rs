//! The part of the demo's script in which a team shares its database with a reader.

use super::scene::{Scene, refuses, shows};

const READ: &str = "psql \"$(cat reader-uri)\" -Atc 'SELECT current_user, name FROM products'";

pub(super) const SCENES: &[Scene] = &[
    shows("kubectl apply -f samples/accepted/tenant-shared.yaml", &["catalog created", "search created"])
        .under("With spec.grants, a team lets another Tenant read its database"),
    shows("kubectl wait --for=condition=Ready pgt/catalog pgt/search --timeout=60s", &["condition met"]),
    shows(
        "psql \"$(kubectl get secret main-catalog-postgresql -o jsonpath='{.data.uri}' | base64 -d)\" \
         -c \"CREATE TABLE products AS SELECT 'tea' AS name\"",
        &["SELECT 1"],
    ),
    shows("kubectl get secret main-search-postgresql -o jsonpath='{.data.uri}' | base64 -d >reader-uri", &[])
        .under("The reader has its own login. It sees the new table, and cannot change it"),
    shows(READ, &["search|tea"]),
    refuses(
        "psql \"$(cat reader-uri)\" -c 'DELETE FROM products'",
        &["permission denied for table products"],
    ),
];
