//! Removes secrets from the errors of servers, which end up in statuses, logs and Events.

/// A shorter secret may be an ordinary word. Removing it from a well-known message would reveal it.
const SHORTEST: usize = 12;

pub(crate) fn redact(text: &str, secret: &str) -> String {
    if secret.len() < SHORTEST { text.to_owned() } else { text.replace(secret, "[redacted]") }
}
