//! Matches the logins of a pull Secret with images, as the kubelet does.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::rules::facts::SecretFacts;
use crate::rules::plausibility::Implausible;
use crate::scan::makers::matches;

const DOCKER_HUB: &str = "docker.io";

/// A registry with a path in it: where an image is, or what a login is for.
#[derive(Clone, Debug)]
pub(crate) struct Registry {
    /// The host, with the port if one is given.
    pub(crate) address: String,
    path: String,
}

/// The content of `.dockerconfigjson`, without the logins themselves.
#[derive(Deserialize)]
struct DockerConfig {
    #[serde(default)]
    auths: BTreeMap<String, Login>,
}

/// Which credentials a registry's entry has. Their values are not kept. The kubelet ignores the case of these fields.
#[derive(Deserialize)]
struct Login(Option<BTreeMap<String, Field>>);

/// A field of a registry's entry.
#[derive(Deserialize)]
#[serde(from = "Value")]
struct Field {
    is_text_or_null: bool,
}

impl From<Value> for Field {
    fn from(value: Value) -> Self {
        Self { is_text_or_null: value.is_string() || value.is_null() }
    }
}

impl Login {
    fn has_credentials(&self) -> bool {
        let mut fields = self.0.iter().flat_map(BTreeMap::keys);
        fields.any(|field| {
            ["auth", "password", "identitytoken", "registrytoken"].contains(&field.to_lowercase().as_str())
        })
    }

    /// Whether a field that the kubelet decodes as text is something else. It ignores all other fields.
    fn is_malformed(&self) -> bool {
        self.0.iter().flatten().any(|(name, field)| {
            !field.is_text_or_null
                && ["username", "password", "email", "auth"].contains(&name.to_lowercase().as_str())
        })
    }
}

/// The key of a pull Secret that the kubelet reads, and its entries by registry. `None` if it cannot be read.
fn logins(secret: &SecretFacts) -> Option<(&'static str, BTreeMap<String, Login>)> {
    match secret.type_.as_str() {
        "kubernetes.io/dockerconfigjson" => {
            let config: DockerConfig = serde_json::from_slice(secret.value(".dockerconfigjson")?).ok()?;
            Some((".dockerconfigjson", config.auths))
        }
        "kubernetes.io/dockercfg" => {
            Some((".dockercfg", serde_json::from_slice(secret.value(".dockercfg")?).ok()?))
        }
        _ => None,
    }
}

/// The key of a pull Secret whose logins the kubelet cannot use, and why. One without registries is often a stub that an
/// operator fills in.
pub(super) fn defect(secret: &SecretFacts) -> Option<(&'static str, Implausible)> {
    let (key, logins) = logins(secret)?;
    if logins.values().any(Login::is_malformed) {
        return Some((key, Implausible::MalformedLogin));
    }
    (!logins.is_empty() && !logins.values().any(Login::has_credentials))
        .then_some((key, Implausible::NoLogin))
}

impl Registry {
    /// The registries for which a pull Secret has a login. Empty if the kubelet cannot read it.
    pub(crate) fn of_secret(secret: &SecretFacts) -> Vec<Self> {
        let logins = logins(secret).into_iter().flat_map(|(_, logins)| logins);
        logins.filter(|(_, login)| login.has_credentials()).map(|(url, _)| Self::of_login(&url)).collect()
    }

    /// Parses the key of a login. Like the kubelet, ignores the scheme and the version of the registry's API.
    fn of_login(url: &str) -> Self {
        let location = url.split_once("://").map_or(url, |(_, rest)| rest);
        let (address, path) = location.split_once('/').unwrap_or((location, ""));
        let path = path.strip_prefix("v1/").or(path.strip_prefix("v2/")).unwrap_or(path);
        Self::new(address, path)
    }

    pub(crate) fn of_image(image: &str) -> Self {
        match image.split_once('/') {
            Some((first, path)) if first.contains(['.', ':']) || first == "localhost" => {
                Self::new(first, path)
            }
            Some(_) => Self::new(DOCKER_HUB, image),
            None => Self::new(DOCKER_HUB, &format!("library/{image}")),
        }
    }

    fn new(address: &str, path: &str) -> Self {
        let address = if address == "index.docker.io" { DOCKER_HUB } else { address };
        Self { address: address.to_owned(), path: path.to_owned() }
    }

    /// Whether the kubelet uses this login for `image`. A `*` matches within one label of the host, and the ports must be
    /// equal.
    pub(crate) fn serves(&self, image: &Self) -> bool {
        let (host, port) = self.host_and_port();
        let (image_host, image_port) = image.host_and_port();
        port == image_port
            && host.split('.').count() == image_host.split('.').count()
            && host.split('.').zip(image_host.split('.')).all(|(pattern, label)| matches(pattern, label))
            && image.path.starts_with(&self.path)
    }

    fn host_and_port(&self) -> (&str, &str) {
        self.address.rsplit_once(':').unwrap_or((&self.address, ""))
    }
}

#[cfg(test)]
mod tests {
    use super::Registry;

    #[test]
    fn logins_are_matched_as_by_the_kubelet() {
        for (login, image, is_served) in [
            ("registry.example.com", "registry.example.com/web:1", true),
            ("https://registry.example.com/v2/", "registry.example.com/web:1", true),
            ("registry.example.com", "registry.example.com:5000/web:1", false),
            ("*.example.com", "registry.example.com/web", true),
            ("*.example.com", "eu.registry.example.com/web", false),
            ("registry.example.com/shop", "registry.example.com/shop/web", true),
            ("registry.example.com/shop", "registry.example.com/mail/web", false),
            ("https://index.docker.io/v1/", "shop/web:1", true),
            ("docker.io", "web:1.2", true),
            ("docker.io", "localhost/web", false),
        ] {
            assert_eq!(
                Registry::of_login(login).serves(&Registry::of_image(image)),
                is_served,
                "{login} {image}"
            );
        }
    }
}
