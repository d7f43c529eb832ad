//! Checks, before anything is created for a new Tenant, that the name of its Secret is free.

use kube::Client;

use super::orphan::Origin;
use crate::cluster::request::RequestError;
use crate::cluster::stored_secret;
use crate::controller::database::binding::WantedSecret;
use crate::rules::facts::Lookup;

/// Whether a Secret of the wanted name exists that will not become the Tenant's.
///
/// A Secret that Covenant once delivered with the same login does not count: it is either garbage collected, or taken back.
/// A missing permission does not count either, because the delivery reports that with its remedy.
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
