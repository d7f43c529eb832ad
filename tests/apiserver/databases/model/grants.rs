//! Checks the promises about a grant: the guest has its access until a step ends the grant, and has none once Covenant reports
//! the end.

use harness::advice::sql;
use harness::world::team::advice_to_restore_owner;
use serde_json::Value;
use tokio_postgres::Client;

use super::promises::Snapshot;
use super::run::Run;
use super::state::Stage;
use super::steps::{Damage, Level, Name, Outage};
use super::waiting::{Progress, is_ready, require};

/// The owner or the guest.
#[derive(Clone, PartialEq, Eq)]
pub struct Party {
    /// The name of the Tenant and of its Secret.
    pub tenant: String,
    /// The name of the PostgreSQLDatabase.
    pub database: String,
    /// The name of the role and of its database on the server.
    pub role: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The guest need not have its access yet, or damage may have removed it.
    Declared,
    Active,
    Ending {
        since_step: usize,
    },
    Ended,
    Abandoned,
}

/// The most recent grant.
pub struct Grant {
    pub owner: Party,
    pub guest: Party,
    /// A session of the guest that Covenant must end.
    pub session: Option<Client>,
    /// A session of the guest that must outlive the widening of its grant.
    lasting: Option<Client>,
    level: Level,
    phase: Phase,
}

impl Grant {
    pub fn new(owner: Party, guest: Party, level: Level, session: Option<Client>) -> Self {
        Self { owner, guest, session, lasting: None, level, phase: Phase::Declared }
    }

    /// Allows the guest to be without access until the obstacles are gone.
    pub fn allow_interruption(&mut self) {
        if self.phase == Phase::Active {
            self.phase = Phase::Declared;
        }
    }

    fn entry<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a Value> {
        let entries = snapshot.named(&self.owner.tenant)["status"]["grants"].as_array()?;
        entries.iter().find(|entry| entry["tenantRef"]["name"] == self.guest.tenant)
    }

    /// Whether the owner's Tenant, or its Database after the Tenant is gone, says that the guest has no access.
    fn is_reported_as_ended(&self, snapshot: &Snapshot) -> bool {
        let (tenant, database) = (snapshot.named(&self.owner.tenant), snapshot.named(&self.owner.database));
        if tenant["status"]["databaseRef"].is_null() {
            return database["status"]["hasGrants"] != true || database["status"]["phase"] == "Available";
        }
        self.entry(snapshot).is_none_or(|entry| entry["state"] == "Waiting" && entry["role"].is_null())
    }
}

impl Run<'_> {
    /// Call this before a step that ends the grant. The guest's session begins only now, because it would hold up a rotation.
    pub fn expect_ending(&mut self) {
        let is_in_force = |grant: &Grant| matches!(grant.phase, Phase::Declared | Phase::Active);
        let Some(mut grant) = self.grant.take_if(|grant| is_in_force(grant)) else { return };
        grant.session = self.connect_as_guest(&grant);
        grant.phase = Phase::Ending { since_step: self.step };
        self.grant = Some(grant);
    }

    /// Call this before a reader becomes a writer. The grant stays active, so each check requires that the guest may connect.
    pub fn expect_widening(&mut self) {
        let grant = self.grant.take().expect("a grant");
        let lasting = Some(self.connect_as_guest(&grant).expect("the reader connects"));
        self.grant = Some(Grant { lasting, level: Level::ReadWrite, ..grant });
    }

    fn connect_as_guest(&self, grant: &Grant) -> Option<Client> {
        if self.state.outage == Some(Outage::Server) {
            return None;
        }
        let login = self.clients.delivered(std::slice::from_ref(&grant.guest.tenant)).pop()?;
        self.clients.connect(&login.username, &login.password, &grant.owner.role)
    }

    fn has_session(&self, grant: &Grant) -> bool {
        grant.session.as_ref().is_some_and(|session| self.clients.query(session, "SELECT 1").is_ok())
    }

    /// Asserts what must hold for the grant at every moment.
    pub fn check_grant(&mut self, snapshot: &Snapshot) {
        let Some(mut grant) = self.grant.take() else { return };
        let (owner, guest) = (&grant.owner.role, &grant.guest.role);
        let shop = &self.state[Name::Shop];
        if let Phase::Ending { since_step } = grant.phase {
            if shop.is_abandoned
                && *owner == self[Name::Shop].owner
                && snapshot.named(&grant.owner.database).is_null()
            {
                // `abandon` gives up the ending too, and leaves it to the administrator.
                grant.phase = Phase::Abandoned;
            } else if grant.is_reported_as_ended(snapshot) {
                let is_possible =
                    snapshot.catalog.is_some() || since_step < self.outage_step || shop.damage.is_some();
                assert!(
                    is_possible,
                    "The status is accurate: the grant is reported as ended while the server is stopped"
                );
                assert!(
                    !self.has_session(&grant),
                    "An ended grant leaves no access: {guest} has a session in {owner}"
                );
                assert!(
                    self.connect_as_guest(&grant).is_none(),
                    "An ended grant leaves no access: {guest} logs in to {owner}"
                );
                grant.phase = Phase::Ended;
            }
        }
        if snapshot.catalog.is_some() {
            let may_connect = self.clients.may_connect(guest, owner);
            match grant.phase {
                Phase::Active => assert!(may_connect, "No lock-out: {guest} has lost its grant to {owner}"),
                Phase::Ended => {
                    assert!(!may_connect, "An ended grant leaves no access: {guest} may connect to {owner}");
                }
                Phase::Abandoned if may_connect && self.state.outage.is_none() => {
                    self.clients.as_superuser(
                        "postgres",
                        &format!("REVOKE CONNECT ON DATABASE {owner} FROM {guest}"),
                    );
                }
                // The deletion of a reassigned database waits for the administrator, since its grant cannot end.
                Phase::Ending { .. } if shop.stage == Stage::Absent => {
                    if let Some(advice) = advice_to_restore_owner(snapshot.named(&grant.owner.database)) {
                        self.clients.as_superuser("postgres", sql(&advice, "OWNER TO"));
                    }
                }
                Phase::Declared | Phase::Ending { .. } | Phase::Abandoned => {}
            }
        }
        self.grant = Some(grant);
    }

    /// Whether Covenant has admitted or removed the guest, as far as the obstacles allow.
    pub fn grant_progress(&mut self, snapshot: &Snapshot) -> Progress {
        let Some(grant) = &self.grant else { return Ok(()) };
        let shop = &self.state[Name::Shop];
        match grant.phase {
            Phase::Declared | Phase::Active if self.can_settle(Name::Shop) => {
                self.use_grant(grant, snapshot)?;
                let grant = self.grant.as_mut().unwrap();
                grant.phase = Phase::Active;
                if let Some(session) = grant.lasting.take() {
                    let is_open = self.clients.query(&session, "SELECT 1").is_ok();
                    assert!(
                        is_open,
                        "No lock-out: widening the grant has ended a session of {}",
                        grant.guest.role
                    );
                }
                Ok(())
            }
            // Like a revocation, an ending needs only the server. But Covenant leaves somebody else's database alone.
            Phase::Ending { since_step } => require(
                !self.state.can_close_logins()
                    || shop.damage == Some(Damage::OwnerChanged)
                    || shop.stage == Stage::Releasing,
                &format!("the grant is reported as ended, after step {since_step}"),
            ),
            _ => Ok(()),
        }
    }

    fn use_grant(&self, grant: &Grant, snapshot: &Snapshot) -> Progress {
        let (guest, level) = (snapshot.named(&grant.guest.tenant), format!("{:?}", grant.level));
        let is_active =
            grant.entry(snapshot).is_some_and(|entry| entry["state"] == "Active" && entry["access"] == level);
        require(is_active, "the grant is Active")?;
        assert!(
            !self.has_session(grant),
            "An ended grant leaves no access: a session has outlived the change to {level}"
        );
        require(
            is_ready(guest) && guest["status"]["grantedAccess"] == level,
            "the guest is Ready with its access",
        )?;
        let session = self.connect_as_guest(grant).ok_or("the guest connects")?;
        let can = |statement| self.clients.query(&session, statement).is_ok();
        let abilities =
            ["TABLE marker", "DELETE FROM marker WHERE false", "ALTER TABLE marker ADD note text"].map(can);
        require(
            abilities == [true, grant.level == Level::ReadWrite, false],
            &format!("the guest is {level}, but whether it reads, writes and alters is {abilities:?}"),
        )
    }
}
