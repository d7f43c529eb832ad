//! Fails over to a standby that lacks the last change of the roles of [`Name::Shop`].

use super::run::Run;
use super::state::Standby;
use super::steps::Name;

impl Run<'_> {
    pub fn fail_over(&mut self) {
        let name = Name::Shop;
        let (since, standby) = self.standby.take().expect("a standby");
        self.stop_server();
        standby.promote(&self.world.server);
        self.clients.forget_attempts();
        self[name].allow_lock_out();
        self[name].has_old_passwords = true;

        let revived: Vec<_> = self.ended.extract_if(.., |(step, _)| *step > since).collect();
        let was_revoked = matches!(self.state.standby, Some(Standby::LacksRequest(lost)) if lost.revokes());
        let mut leaked = revived.iter().rev().filter(|_| was_revoked);
        let intruder =
            leaked.find_map(|(_, login)| self.clients.connect(&login.username, &login.password, "postgres"));

        if self.state[name].rotation.has_max_overlap() {
            self.until(|run, snapshot| {
                match snapshot.of(name).tenant.pointer("/status/login/previousUsername") {
                    Some(_) => run.only_latest_login_works(name, snapshot),
                    None => Ok(()),
                }
            });
        }
        self.regain_access(name);
        assert!(
            intruder.is_none_or(|session| self.clients.query(&session, "SELECT 1").is_err()),
            "Access ends: the advice after the failover has left {name:?} a session with a revoked password"
        );
        self.ended.extend(revived);
        self.revoke(name);
        self[name].has_hidden_work = true;
    }
}
