//! Tests of creating a database and its role, with the settings that were asked for.

mod abandoned_logins;
mod configuration;
mod connections;
mod cost;
mod crashes;
mod foreign_tables;
mod guards;
mod invariants;
mod late_writes;
mod names;
mod neighbours;
mod races;
mod scale;
mod settings;
mod tenant_mistakes;
