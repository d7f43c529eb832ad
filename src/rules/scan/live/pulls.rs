//! Warns if a Pod cannot pull an image, and none of its pull Secrets has a login for that image.
//!
//! Without a failed pull there is no warning: the image may be public, or the node may have a login of its own.

#![expect(
    clippy::zero_sized_map_values,
    reason = "JSON has the logins in a map, and their values must not be copied"
)]

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::go::quote::quote_bounded;
use crate::rules::facts::SecretFacts;
use crate::rules::finding::Severity;
use crate::rules::scan::makers::matches;
use crate::rules::scan::users::controller;
use crate::rules::scan::{Estate, Finding, ObjectRef, ScanReason, SecretName, items_at, word_at};

const DOCKER_HUB: &str = "docker.io";

/// The failed pulls, by the UID of the Pod's controller and the image. Replicas therefore count once.
#[derive(Debug, Default)]
pub(super) struct FailedPulls(BTreeMap<(String, String), FailedPull>);

#[derive(Debug)]
struct FailedPull {
    pod: ObjectRef,
    secrets: Vec<SecretName>,
}

impl FailedPulls {
    pub(super) fn add(&mut self, pod: &Value, reference: &ObjectRef) {
        if (reference.group(), reference.kind.as_str()) != ("", "Pod") {
            return;
        }
        let owner = controller(pod).or(word_at(pod, "/metadata/uid")).unwrap_or_default();
        let statuses =
            items_at(pod, "/status/initContainerStatuses").chain(items_at(pod, "/status/containerStatuses"));
        for status in statuses {
            if !matches!(word_at(status, "/state/waiting/reason"), Some("ImagePullBackOff" | "ErrImagePull"))
            {
                continue;
            }
            // After an edit of the Pod, the status still has the image that ran before.
            let mut containers =
                items_at(pod, "/spec/initContainers").chain(items_at(pod, "/spec/containers"));
            let container = containers.find(|container| container.get("name") == status.get("name"));
            let Some(image) = container.and_then(|container| word_at(container, "/image")) else { continue };
            let names = items_at(pod, "/spec/imagePullSecrets").filter_map(|secret| word_at(secret, "/name"));
            let secrets = names.map(|name| SecretName::new(&reference.namespace, name)).collect();
            let pull = FailedPull { pod: reference.clone(), secrets };
            self.0.entry((owner.to_owned(), image.to_owned())).or_insert(pull);
        }
    }
}

/// A registry with a path in it: where an image is, or what a login is for.
#[derive(Clone, Debug)]
pub(in crate::rules::scan) struct Registry {
    /// The host, with the port if one is given.
    address: String,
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
    pub(in crate::rules::scan) fn of_secret(secret: &SecretFacts) -> Vec<Self> {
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

    fn of_image(image: &str) -> Self {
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
    fn serves(&self, image: &Self) -> bool {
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

impl Estate {
    pub(super) fn pulls_without_login(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        for ((_, image), FailedPull { pod, secrets }) in &self.live.pulls.0 {
            let location = Registry::of_image(image);
            // A Secret that is missing or cannot be read has a finding of its own.
            let may_have_login = |secret: &SecretName| {
                let content = self.stored_content(secret);
                content.is_none_or(|content| content.registries.iter().any(|login| login.serves(&location)))
            };
            if secrets.iter().any(may_have_login) {
                continue;
            }
            let cause = match secrets.as_slice() {
                [] => "it has no pull Secret".to_owned(),
                [secret] => format!("{secret} has no login for that image"),
                _ => "none of its pull Secrets has a login for that image".to_owned(),
            };
            let summary =
                format!("{pod} cannot pull {}. One possible cause is that {cause}", quote_bounded(image));
            let remedy = format!(
                "if the image is private, give the Pod a pull Secret with a login for exactly {}",
                quote_bounded(&location.address)
            );
            let finding = Finding::error(ScanReason::PullLoginMissing, pod, summary, &remedy);
            findings.push(Finding {
                secret: secrets.first().cloned(),
                ..finding.with_severity(Severity::Warning)
            });
        }
        findings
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
