//! Matches the logins of a pull Secret with images, as the kubelet does.

#![expect(
    clippy::zero_sized_map_values,
    reason = "JSON has the logins in a map, and their values must not be copied"
)]

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::rules::facts::SecretFacts;
use crate::rules::scan::makers::matches;

const DOCKER_HUB: &str = "docker.io";

/// A registry with a path in it: where an image is, or what a login is for.
#[derive(Clone, Debug)]
pub(crate) struct Registry {
    /// The host, with the port if one is given.
    pub address: String,
    path: String,
}

/// The content of `.dockerconfigjson`, without the logins themselves.
#[derive(Deserialize)]
struct DockerConfig {
    #[serde(default)]
    auths: BTreeMap<String, IgnoredAny>,
}

impl Registry {
    /// The registries for which a pull Secret has a login. Empty if the kubelet cannot read it.
    pub fn of_secret(secret: &SecretFacts) -> Vec<Self> {
        let value = |key| secret.value(key).unwrap_or_default();
        let logins = match secret.type_.as_str() {
            "kubernetes.io/dockerconfigjson" => serde_json::from_slice(value(".dockerconfigjson"))
                .ok()
                .map(|config: DockerConfig| config.auths),
            "kubernetes.io/dockercfg" => serde_json::from_slice(value(".dockercfg")).ok(),
            _ => None,
        };
        logins.iter().flat_map(BTreeMap::keys).map(|url| Self::of_login(url)).collect()
    }

    /// Parses the key of a login. Like the kubelet, ignores the scheme and the version of the registry's API.
    fn of_login(url: &str) -> Self {
        let location = url.split_once("://").map_or(url, |(_, rest)| rest);
        let (address, path) = location.split_once('/').unwrap_or((location, ""));
        let path = path.strip_prefix("v1/").or(path.strip_prefix("v2/")).unwrap_or(path);
        Self::new(address, path)
    }

    pub fn of_image(image: &str) -> Self {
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
    pub fn serves(&self, image: &Self) -> bool {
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
