//! Tests `covenant status`, `rotate`, `revoke`, `reopen`, `hand-back` and `drop`, run by users who have one of the shipped roles.
//! What a command promises is checked right after its exit, without waiting.

mod advice;
mod audit;
mod cautions;
mod drop;
mod drop_races;
mod impersonation;
mod nightly;
mod password_age;
mod passwords;
mod refused_reads;
mod released;
mod status;
mod team_leaves;
mod unfinished_drop;
mod user;
