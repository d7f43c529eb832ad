//! Executes the steps of a grant between [`Name::Shop`] and the *partner*, a third Tenant that makes no requests of its own.

use harness::lab::{DATABASE, TENANT, message, uid};
use serde_json::{Value, json};

use super::grants::{Grant, Party};
use super::run::Run;
use super::steps::{Level, Name, Sharing, Side};
use super::waiting::{is_ready, require};

/// The start of the partner's name.
const PARTNER: &str = "partner";

/// Whether this is the Tenant, the Secret or the Database of a partner.
pub fn belongs_to_partner(object: &Value) -> bool {
    let names = [&object["metadata"]["name"], &object["spec"]["database"]];
    names.iter().any(|name| name.as_str().is_some_and(|name| name.starts_with(PARTNER)))
}

impl Run<'_> {
    pub fn share(&mut self, sharing: Sharing) {
        match sharing {
            Sharing::Grant(side, level) => self.declare_grant(side, level),
            Sharing::RemoveGrant => {
                self.expect_ending();
                self.edit(&self.grant.as_ref().unwrap().owner, &json!({"grants": null}));
            }
            Sharing::WithdrawConsent => {
                self.expect_ending();
                self.edit(&self.grant.as_ref().unwrap().guest, &json!({"delivery": null}));
            }
            Sharing::DeletePartner => self.delete_partner(),
        }
    }

    fn edit(&self, party: &Party, spec: &Value) {
        self.world.lab.patch(TENANT, &party.tenant, &json!({"spec": spec})).unwrap();
    }

    fn declare_grant(&mut self, side: Side, level: Level) {
        let partner = self.partner.clone().unwrap_or_else(|| self.create_partner());
        let shop = &self[Name::Shop];
        let shop = Party {
            tenant: shop.tenant().to_owned(),
            database: shop.database.clone(),
            role: shop.owner.clone(),
        };
        let (owner, guest) = if side == Side::Owner { (shop, partner) } else { (partner, shop) };
        let grants =
            json!({"grants": [{"tenantRef": {"name": guest.tenant}, "access": format!("{level:?}")}]});
        if self.state.grant == Some(Level::ReadOnly) && level == Level::ReadWrite {
            self.expect_widening();
            return self.edit(&owner, &grants);
        }
        // Narrowing ends the former grant's sessions.
        self.expect_ending();
        let session =
            self.grant.take().filter(|_| self.state.grant.is_some()).and_then(|former| former.session);
        self.edit(&owner, &grants);
        self.edit(&guest, &json!({"delivery": {"database": owner.role}}));
        self.grant = Some(Grant::new(owner, guest, level, session));
    }

    fn create_partner(&mut self) -> Party {
        let (lab, name) = (&self.world.lab, format!("{PARTNER}{}", self.step));
        let spec = json!({"provision": {"instanceRef": {"name": "main"}}, "secretName": name});
        let database = format!("tenant-{}", uid(&lab.create(TENANT, &name, &spec)));
        self.until(|_, snapshot| require(is_ready(snapshot.named(&name)), "the partner is Ready"));
        self.clients.as_superuser(&name, &format!("SET ROLE {name}; CREATE TABLE marker AS SELECT '{name}'"));
        self.partner.insert(Party { tenant: name.clone(), database, role: name }).clone()
    }

    fn delete_partner(&mut self) {
        let partner = self.partner.take().expect("a partner");
        self.expect_ending();
        self.world.drop_tenant(&partner.tenant);
        self.until(|_, snapshot| {
            require(snapshot.named(&partner.database).is_null(), "the partner is dropped")
        });
        let groups = format!("{}-", partner.role);
        assert!(
            !self
                .last_catalog
                .roles
                .iter()
                .any(|role| role.name == partner.role || role.name.starts_with(&groups)),
            "The status is accurate: the partner's Database is gone, but one of its roles is not"
        );
        if let Some(grant) = self.grant.as_ref().filter(|grant| grant.owner == partner) {
            self.world.lab.patch_if_there(TENANT, &grant.guest.tenant, &json!({"spec": {"delivery": null}}));
        }
    }

    pub fn annotate_partner(&self, annotation: &str, value: &str) {
        if let Some(partner) = &self.partner {
            self.world.annotate(DATABASE, &partner.database, annotation, value);
        }
    }

    pub fn hand_back_partner(&mut self) {
        let Some(Party { database, .. }) = self.partner.clone() else { return };
        self.until(|_, snapshot| {
            require(
                message(snapshot.named(&database)).contains("hand-back"),
                "the partner is offered its Database",
            )
        });
        self.annotate_partner("hand-back", "now");
        self.until(|_, snapshot| {
            require(is_ready(snapshot.named(&database)), "the partner has its Database back")
        });
    }

    /// Drops the database of a partner whose objects are lost for good. Its privileges would block the drop of a guest.
    pub fn forget_partner(&mut self) {
        self.grant = None;
        if let Some(partner) = self.partner.take() {
            self.clients.as_superuser("postgres", &format!("DROP DATABASE {} WITH (FORCE)", partner.role));
        }
    }
}
