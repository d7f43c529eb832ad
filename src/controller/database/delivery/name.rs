//! Checks, before anything is created for a new Tenant, that the name of its Secret is free.

use kube::Client;

use super::orphan::Origin;
use crate::cluster::request::RequestError;
use crate::cluster::stored_secret;
use crate::controller::database::binding::WantedSecret;
use crate::rules::facts::Lookup;

/// Whether the name for a new Tenant's Secret is taken by an unrelated Secret.
///
/// A Secret that Covenant once delivered for the same role and server does not count: it will be garbage collected or
/// adopted. If the controller may not read the Secret, this returns false, and the delivery reports the missing permission
/// later.
pub(crate) async fn is_name_taken(client: &Client, wanted: &WantedSecret) -> Result<bool, RequestError> {
    let WantedSecret { namespace, name, host, login_role } = wanted;
    match stored_secret::read(client, namespace, name).await {
        Lookup::Found(secret) => {
            Ok(!Origin::of_secret(&secret).is_some_and(|origin| origin.is_login_of(host, login_role)))
        }
        Lookup::Failed(failure) => {
            Err(RequestError::new(failure, format!("Secret {namespace}/{name} cannot be read: {failure}")))
        }
        Lookup::Absent | Lookup::Forbidden | Lookup::NotInInput | Lookup::NotServed => Ok(false),
    }
}
