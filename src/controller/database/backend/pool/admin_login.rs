//! The settings for connecting to a server: the Instance's endpoint and the contents of the administrator's Secret.

use std::sync::Arc;

use kube::Client;

use crate::api::conditions::InstanceReason;
use crate::api::postgresql_instance::effective::{AddressPolicy, DEFAULT_CA_KEY, SslMode};
use crate::cluster::stored_secret::{self, StoredSecret};
use crate::controller::database::backend::Unusable;
use crate::controller::database::credentials::Password;
use crate::controller::database::postgres::Login;
use crate::controller::database::server::{Endpoint, redact};
use crate::objects::Instance;
use crate::rules::facts::Lookup;

/// The endpoint of a PostgreSQL server, and the administrator's credentials for it.
#[derive(Debug, PartialEq, Eq)]
pub(in super::super) struct Access {
    pub(in super::super) endpoint: Arc<Endpoint>,
    pub(in super::super) user: String,
    pub(in super::super) password: Password,
    /// The database that the administrator connects to.
    pub(in super::super) database: String,
}

impl Access {
    /// Builds the settings from the Instance and its administrator Secret. The Secret is not cached, so a change takes
    /// effect the next time the server is inspected.
    pub(in super::super) async fn read(
        client: &Client,
        namespace: &str,
        instance: &Instance,
    ) -> Result<Self, Unusable> {
        let name = &instance.spec.admin_credential_ref.name;
        let description = format!("Secret {namespace}/{name}, which spec.adminCredentialRef names,");
        match stored_secret::read(client, namespace, name).await {
            Lookup::Found(secret) => Self::of(instance, &secret, &description),
            Lookup::Absent => {
                let keys = &instance.spec.admin_credential_ref;
                let mut text = format!(
                    "{description} does not exist: ask a cluster administrator to create it with the admin role's name in \
                     the key {} and its password in the key {}",
                    keys.username_key, keys.password_key
                );
                if keys.ca_key.is_some() || instance.spec.endpoint.ssl_mode != SslMode::Disable.as_str() {
                    text.extend([", and the server's CA in ", instance.ca_key()]);
                }
                Err(not_found(text))
            }
            Lookup::Forbidden => Err(not_found(format!(
                "{description} cannot be read: under RBAC, the controller may not get it; ask a cluster administrator to \
                 apply manifests/rbac"
            ))),
            Lookup::Failed(failure) => Err(not_found(format!("{description} cannot be read now: {failure}"))),
            Lookup::NotServed | Lookup::NotInInput => {
                Err(not_found(format!("{description} cannot be read now")))
            }
        }
    }

    /// Builds the settings from the Instance's spec and its admin `secret`. `description` names that Secret in errors.
    fn of(instance: &Instance, secret: &StoredSecret, description: &str) -> Result<Self, Unusable> {
        let endpoint = &instance.spec.endpoint;
        let keys = &instance.spec.admin_credential_ref;
        let mut missing = Vec::new();
        let mut text = |key: &str| {
            let value = secret.value(key).and_then(|value| std::str::from_utf8(value).ok());
            let value = value.filter(|value| !value.is_empty());
            if value.is_none() {
                missing.push(key.to_owned());
            }
            value.unwrap_or_default().to_owned()
        };

        let user = text(&keys.username_key);
        let password = Password::new(text(&keys.password_key));
        let authorities = match &keys.ca_key {
            Some(key) => Some(text(key)),
            None => secret.value(DEFAULT_CA_KEY).map(|value| String::from_utf8_lossy(value).into_owned()),
        };
        // Teams get the CA bundle with its comments, so remove the admin password from it. Redacting each line separately
        // keeps the bundle intact if `passwordKey` names the bundle itself by mistake.
        let authorities = authorities
            .map(|ca| ca.split_inclusive('\n').map(|line| redact(line, password.expose())).collect());

        if !missing.is_empty() {
            return Err(not_found(format!(
                "{description} has no text value for {}: ask a cluster administrator to set it",
                missing.join(" and ")
            )));
        }

        let is_pinned = endpoint.address_policy.as_deref() != Some(AddressPolicy::Resolve.as_str());
        let address = if is_pinned {
            let parsed = endpoint.hostaddr.parse().map_err(|_| {
                not_found(format!("spec.endpoint.hostaddr {:?} is not an IP address", endpoint.hostaddr))
            })?;
            Some(parsed)
        } else {
            None
        };

        // Fall back to `verify-full`, the strictest mode, if `sslMode` has an unknown value.
        let mut weaker = [SslMode::Disable, SslMode::Require, SslMode::VerifyCa].into_iter();
        let ssl_mode = weaker.find(|mode| mode.as_str() == endpoint.ssl_mode).unwrap_or(SslMode::VerifyFull);

        Ok(Self {
            endpoint: Arc::new(Endpoint {
                host: endpoint.host.clone(),
                address,
                port: u16::try_from(endpoint.port).unwrap_or_default(),
                ssl_mode,
                authorities,
            }),
            user,
            password,
            database: endpoint.database.clone(),
        })
    }

    /// The parameters for logging in to `database` as the administrator.
    pub(in super::super) fn admin_login<'a>(&'a self, database: &'a str) -> Login<'a> {
        Login { user: &self.user, password: self.password.expose(), database }
    }
}

const fn not_found(message: String) -> Unusable {
    Unusable::new(InstanceReason::CredentialNotFound, message)
}
