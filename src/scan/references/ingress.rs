//! The annotations with which an Ingress names a Secret for its controller.

use serde_json::Value;

use crate::scan::word;

/// Each annotation, with the key that its Secret must have if there is exactly one.
const ANNOTATIONS: [(&str, Option<&str>); 14] = [
    (NGINX_AUTH, Some("auth")),
    ("nginx.ingress.kubernetes.io/auth-tls-secret", Some("ca.crt")),
    ("nginx.ingress.kubernetes.io/proxy-ssl-secret", None),
    ("nginx.org/basic-auth-secret", Some("htpasswd")),
    ("nginx.com/jwt-key", Some("jwk")),
    ("haproxy.org/auth-secret", None),
    ("haproxy.org/server-ca", None),
    ("haproxy.org/server-crt", None),
    ("haproxy-ingress.github.io/auth-secret", None),
    ("haproxy-ingress.github.io/auth-tls-secret", None),
    ("haproxy-ingress.github.io/secure-crt-secret", None),
    ("haproxy-ingress.github.io/secure-verify-ca-secret", None),
    ("ingress.kubernetes.io/auth-secret", None),
    ("ingress.kubernetes.io/auth-tls-secret", None),
];
const NGINX_AUTH: &str = "nginx.ingress.kubernetes.io/auth-secret";
/// With the value `auth-map`, each key of the Secret is the name of a user.
const NGINX_AUTH_FORMAT: &str = "nginx.ingress.kubernetes.io/auth-secret-type";

/// An annotation that names a Secret, as `NAME` or `NAMESPACE/NAME`.
pub(super) struct Named<'a> {
    pub(super) annotation: &'static str,
    pub(super) namespace: Option<&'a str>,
    pub(super) name: &'a str,
    pub(super) key: Option<&'static str>,
}

pub(super) fn secrets(annotations: &Value) -> impl Iterator<Item = Named<'_>> {
    let is_map_of_users = word(Some(annotations), NGINX_AUTH_FORMAT) == Some("auth-map");
    ANNOTATIONS.into_iter().filter_map(move |(annotation, key)| {
        let text = word(Some(annotations), annotation)?;
        let (namespace, name) = match text.split_once('/') {
            Some((namespace, name)) => (Some(namespace), name),
            None => (None, text),
        };
        let key = if annotation == NGINX_AUTH && is_map_of_users { None } else { key };
        Some(Named { annotation, namespace, name, key })
    })
}
