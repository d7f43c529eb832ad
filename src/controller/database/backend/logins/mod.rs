//! Disables login roles, and waits for the login attempts that had already begun.

pub(super) mod await_attempts;
pub(super) mod disable;
