//! Delivers a Tenant's Secret. It needs no server: what was proved is what is delivered.

use super::Servers;
use super::access::Access;
use super::memory::DeliveredSecret;
use crate::api::conditions::TenantReason;
use crate::api::postgresql_tenant::effective::delivery_name;
use crate::cluster::stored_secret;
use crate::controller::database::binding::{Database, Delivery, Instance, Observation, Tenant};
use crate::controller::database::credentials::{StoreError, Stored};
use crate::controller::database::delivery::{self, DeliveryError, ExternalSecret};
use crate::rules::facts::Lookup;

impl Servers {
    /// Brings the Secret of a Tenant in line.
    pub(crate) async fn deliver(
        &self,
        tenant: &Tenant,
        database: &Database,
        instance: &Instance,
    ) -> Delivery {
        let is_proven = matches!(self.last_seen(database), Observation::Verified { .. });
        if !is_proven && tenant.status.binding.is_none() {
            return Delivery::NotYet;
        }
        let doubts = self.memory().database(database).doubts;
        let stored = match self.proven(database).await {
            Ok(Some(stored)) => stored,
            Err(fault) if self.lacks_secret(tenant).await => {
                return Delivery::Failed { reason: TenantReason::DeliveryFailed, message: fault.to_string() };
            }
            // The Database has not met this fault, so it will not tell when it is over.
            Err(_) if is_proven => return Delivery::Unknown,
            // The application's copy still works when ours is gone, or cannot be read now.
            Ok(None) | Err(_) => return stands(tenant),
        };
        let known = self.memory().server(&instance.metadata.name).access.clone();
        let access = match known {
            Some(access) => access,
            None => match Access::read(&self.client, &self.namespace, instance).await {
                Ok(access) => access.into(),
                Err(_) => return stands(tenant),
            },
        };
        let place = &tenant.metadata;
        let name = delivery_name(&instance.metadata.name, &place.name);
        let secret = tenant.secret_name.clone().unwrap_or_else(|| name.clone());
        let delivery = delivery::Delivery {
            namespace: &place.namespace,
            tenant: &place.name,
            tenant_uid: &place.uid,
            former_tenant_uid: database.former_tenant_uid(),
            secret: &secret,
            database_uid: &database.metadata.uid,
            endpoint: &access.endpoint,
            database: &database.database,
            credential: &stored.credential,
        };
        match self.hand_over(tenant, &ExternalSecret { name: &name, delivery: &delivery }, &stored).await {
            Ok(()) => {
                // While there is a next password, the delivered one answers the request before.
                let answered =
                    stored.credential.rotation.clone().filter(|_| stored.credential.next.is_none());
                let rotation = answered.or_else(|| database.status.rotation.clone());
                let outcome = Delivery::Delivered { secret, credential_url: stored.url(), rotation };
                let tenant_uid = place.uid.clone();
                let secret_name = tenant.secret_name.clone();
                let delivered = DeliveredSecret { tenant_uid, secret_name, access, outcome: outcome.clone() };
                // Else it may have been changed meanwhile, and is compared once more.
                if let Some(seen) = self.memory().databases.get_mut(&database.metadata.uid)
                    && seen.doubts == doubts
                {
                    seen.delivered = Some(delivered);
                }
                outcome
            }
            Err(DeliveryError::NameTaken(why)) => {
                Delivery::Failed { reason: TenantReason::SecretNameTaken, message: why }
            }
            Err(DeliveryError::Pending(message)) => {
                Delivery::Failed { reason: TenantReason::DeliveryPending, message }
            }
            Err(DeliveryError::Refused(message)) => {
                Delivery::Failed { reason: TenantReason::DeliveryFailed, message }
            }
            Err(DeliveryError::Unavailable(_)) => Delivery::Unknown,
        }
    }

    /// Delivers in the way that goes with the place of the credential.
    async fn hand_over(
        &self,
        tenant: &Tenant,
        external: &ExternalSecret<'_>,
        stored: &Stored,
    ) -> Result<(), DeliveryError> {
        if let Some(entry) = stored.entry() {
            return external.deliver(&self.client, entry).await;
        }
        self.guarded.get_or_try_init(|| delivery::check_guard(&self.client)).await?;
        delivery::deliver(&self.client, external.delivery).await?;
        if self.store.has_openbao() || tenant.status.credential_url.is_some() {
            external.withdraw(&self.client).await?;
        }
        Ok(())
    }

    /// Whether the Tenant never had a Secret, or has lost it.
    async fn lacks_secret(&self, tenant: &Tenant) -> bool {
        let Some(delivered) = &tenant.status.binding else { return true };
        let namespace = &tenant.metadata.namespace;
        matches!(stored_secret::read(&self.client, namespace, &delivered.name).await, Lookup::Absent)
    }

    /// The credential of a database that was seen whole.
    async fn proven(&self, database: &Database) -> Result<Option<Stored>, StoreError> {
        if database.is_import() {
            return match (&database.credential, &database.status.identity) {
                (Some(place), Some(_)) => self.store.imported(&place.mount, &place.path).await.map(Some),
                _ => Ok(None),
            };
        }
        let stored = self.store.read(&database.metadata.uid).await?;
        Ok(stored.filter(|stored| stored.credential.evidence.is_some()))
    }
}

/// What was delivered before stands; else it is still to come.
fn stands(tenant: &Tenant) -> Delivery {
    let mut conditions = tenant.status.conditions.iter();
    // A Secret that was last seen out of date is not known to be right now.
    if conditions.any(|condition| {
        let reason = TenantReason::from_word(&condition.reason);
        matches!(reason, Some(TenantReason::DeliveryPending | TenantReason::DeliveryFailed))
    }) {
        return Delivery::Unknown;
    }
    match &tenant.status.binding {
        Some(delivered) => Delivery::Delivered {
            secret: delivered.name.clone(),
            credential_url: tenant.status.credential_url.clone(),
            rotation: tenant.status.rotation.clone(),
        },
        None => Delivery::NotYet,
    }
}
