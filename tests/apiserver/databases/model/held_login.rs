//! Holds a client's password exchange across some of the steps that end access. The login must get no lasting session.

use harness::world::held_login::HeldLogin;
use serde_json::json;

use super::run::Run;
use super::state::{Stage, State};
use super::steps::{Action, Step};
use super::waiting::IDLE_WITH_REQUEST;

/// The kind of ending, if a login is held across the step with this `number`. That costs a second, so the frequent kinds get one
/// only at every second step.
pub fn held_ending(number: usize, step: Step, before: &State) -> Option<&'static str> {
    let Step::On(name, action) = step else { return None };
    if before.outage.is_some() || before.extra_fault.is_some() || before[name].damage.is_some() {
        return None;
    }
    if action == Action::Reopen {
        return Some("a re-opening");
    }
    if !number.is_multiple_of(2) || before[name].stage == Stage::Dropping {
        return None;
    }
    if matches!(action, Action::Request(annotation, _) if annotation.revokes()) {
        return Some("a revocation");
    }
    let mut after = before.clone();
    after.apply(step);
    (after[name].stage == Stage::Dropping).then_some("a drop")
}

impl Run<'_> {
    /// Begins a login with the newest password, if [`held_ending`] chooses the step.
    pub fn hold_login(&self, step: Step) -> Option<HeldLogin> {
        let Step::On(name, _) = step else { return None };
        held_ending(self.step, step, &self.state)?;
        let login = self.clients.delivered(&self[name].tenants).pop()?;
        let secret =
            json!({"username": login.username, "password": login.password, "database": self[name].owner});
        Some(HeldLogin::start(&self.world.server, &secret))
    }

    /// Gives the controller time to report the ending too early, and then lets the login go on.
    pub fn resume_login(&mut self) {
        if self.held_login.is_some() {
            self.until_idle(IDLE_WITH_REQUEST);
        }
        if let Some(login) = &self.held_login {
            login.resume();
        }
    }
}
