//! Tests that the commands in Covenant's messages work when they are run unchanged.

mod coverage;
mod repairs;
mod ways_out;
