//! Tests that a revoked password stops working. Where a drop or a rotation ends access in the same situation, its test is
//! here too.

mod absent_standby;
mod afterwards;
mod any_state;
mod disputed_twin;
mod held_logins;
mod locked_out;
mod logins_and_sessions;
mod obstacles;
mod open_transactions;
mod troubled_server;
mod unfinished_logins;
