//! Tests of rotating a password, with one login or two.

mod blocked;
mod crashes;
mod deadlines;
mod guards;
mod one_login;
mod overlap;
mod retired_owner;
mod tested_secret;
