//! Builds the keys and values of the Secret that a Tenant receives. The values are the same for both credential stores. With
//! Kubernetes Secrets the controller fills in the password; with OpenBao the External Secrets Operator does, from a
//! template.

use zeroize::Zeroizing;

use super::{Delivery, DeliveryError};
use crate::api::postgresql_instance::effective::SslMode;
use crate::api::postgresql_tenant::delivery::{ENCODED_PASSWORD, ENCODED_USERNAME, OWNER, Segment, segments};
use crate::controller::database::server::Endpoint;
use crate::format::uri::escape;

/// The API server's limit for the data of a Secret.
const MAX_BYTES: usize = 1 << 20;

/// A part of a Secret's value: literal text, or a placeholder for the password.
#[derive(Clone, Debug)]
pub(super) enum Piece {
    Text(String),
    Password,
    /// The password, percent-encoded.
    EncodedPassword,
}

/// The Secret's keys and values, with placeholders for the password.
pub(super) type Content<'a> = Vec<(&'a str, Vec<Piece>)>;

/// The Secret's keys and final values, including the password.
pub(super) type Data<'a> = Vec<(&'a str, Zeroizing<Vec<u8>>)>;

fn text(text: &str) -> Vec<Piece> {
    vec![Piece::Text(text.to_owned())]
}

fn text_bytes(pieces: &[Piece]) -> usize {
    pieces.iter().map(|piece| if let Piece::Text(text) = piece { text.len() } else { 0 }).sum()
}

impl<'a> Delivery<'a> {
    /// The Secret's content: the standard keys, followed by the custom keys from `spec.delivery.keys`.
    pub(super) fn content(&self) -> Result<Content<'a>, DeliveryError> {
        let mut content = self.standard_content();
        let mut placeholders = content.clone();
        placeholders.push((ENCODED_USERNAME, text(&escape(&self.credential.username))));
        placeholders.push((ENCODED_PASSWORD, vec![Piece::EncodedPassword]));
        placeholders.push((OWNER, text(self.login_role)));

        let mut bytes: usize = content.iter().map(|(_, pieces)| text_bytes(pieces)).sum();
        for (key, value) in &self.spec.keys {
            let refused = |why: &str| DeliveryError::Refused(format!("spec.delivery.keys[{key}] {why}"));
            let mut pieces = Vec::new();
            for segment in segments(value) {
                let more = match segment {
                    Segment::Text(literal) => text(literal),
                    Segment::Unclosed => return Err(refused("has a '${' without a closing '}'")),
                    Segment::Placeholder(name) => match placeholders.iter().find(|(known, _)| *known == name)
                    {
                        Some((_, pieces)) => pieces.clone(),
                        None => {
                            return Err(refused(&format!(
                                "uses ${{{name}}}, but the PostgreSQLInstance provides no value for that placeholder: \
                                 remove the placeholder"
                            )));
                        }
                    },
                };

                bytes += text_bytes(&more);
                if bytes > MAX_BYTES {
                    return Err(refused("makes the Secret larger than 1 MiB: use ${ca.crt} less often"));
                }
                pieces.extend(more);
            }
            content.push((key, pieces));
        }
        Ok(content)
    }

    /// Fails if `spec.delivery.keys` cannot be rendered.
    pub(crate) fn check(&self) -> Result<(), DeliveryError> {
        self.content().map(drop)
    }

    /// The Secret's keys and values, with the password filled in.
    pub(super) fn data(&self) -> Result<Data<'a>, DeliveryError> {
        let password = self.credential.password.expose();
        let encoded = escape(password);
        let render = |pieces: &[Piece]| {
            let parts = pieces.iter().map(|piece| match piece {
                Piece::Text(text) => text.as_bytes(),
                Piece::Password => password.as_bytes(),
                Piece::EncodedPassword => encoded.as_bytes(),
            });
            Zeroizing::new(parts.collect::<Vec<_>>().concat())
        };
        Ok(self.content()?.iter().map(|(key, pieces)| (*key, render(pieces))).collect())
    }

    /// The keys that every Tenant's Secret has: those of the Service Binding specification (servicebinding.io), and those
    /// that libpq and common service binding libraries read.
    fn standard_content(&self) -> Content<'static> {
        let username = &self.credential.username;
        let Endpoint { host, address, port, ssl_mode, authorities: _ } = self.endpoint;
        let authorities = self.endpoint.public_ca();
        let ca_in_use = if *ssl_mode == SslMode::Disable { None } else { authorities.as_ref() };

        let uri_host = if host.contains(':') { format!("[{host}]") } else { host.clone() };
        let database = self.spec.database.as_deref().unwrap_or(self.database);
        let mut server =
            format!("{uri_host}:{port}/{}?sslmode={}", escape(database).as_str(), ssl_mode.as_str());
        if ca_in_use.is_some()
            && let Some(path) = &self.spec.ca_path
        {
            server = format!("{server}&sslrootcert={}", escape(path).replace("%2F", "/"));
        }
        let uri = vec![
            Piece::Text(format!("postgresql://{}:", escape(username).as_str())),
            Piece::EncodedPassword,
            Piece::Text(format!("@{server}")),
        ];

        let mut content = vec![
            ("type", text("postgresql")),
            ("provider", text("covenant")),
            ("host", text(host)),
            ("port", text(&port.to_string())),
            ("database", text(database)),
            ("username", text(username)),
            ("password", vec![Piece::Password]),
            ("uri", uri),
            ("jdbc-url", text(&format!("jdbc:postgresql://{server}"))),
            ("sslmode", text(ssl_mode.as_str())),
        ];

        content.extend(address.map(|address| ("hostaddr", text(&address.to_string()))));
        content.extend(authorities.as_ref().map(|ca| ("ca.crt", text(ca))));
        if let Some(ca) = ca_in_use {
            // The kube-service-bindings library enables TLS only if the key `root.crt` exists. Spring and Quarkus expect the
            // name of the CA file in `sslrootcert`.
            content.extend([("root.crt", text(ca)), ("sslrootcert", text("ca.crt"))]);
        }
        content
    }
}
