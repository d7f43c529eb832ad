//! Tenants with real databases: the controllers under test between a real API server and real PostgreSQL servers.
//!
//! `world` starts them, `rules` has a test for each of the rules that must always hold, `crashes` the one on
//! crashes, with `wire` in front of the server, and `user_errors` what people get wrong.

mod accidents;
pub mod crashes;
mod observability;
mod rotation;
mod rules;
mod scale;
mod settings;
mod upgrade;
mod user_errors;
pub mod wire;
pub mod world;
