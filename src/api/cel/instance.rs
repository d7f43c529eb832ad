//! The CEL rules of a `PostgreSQLInstance`.

use kube::core::{Reason, Rule};

use super::rule;
use crate::api::texts;

/// The endpoint has the address policy Resolve.
const RESOLVES: &str = "self.?addressPolicy.orValue('') == 'Resolve'";

/// `spec.endpoint.host` is an address, or a DNS name: lower case, labels of at most 63 characters.
pub fn host_is_a_dns_name() -> Rule {
    const LABEL: &str = "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?";
    rule(format!("self.matches('^{LABEL}([.]{LABEL})*$') || isIP(self)"), texts::HOST_IS_A_DNS_NAME)
}

/// `spec.endpoint.host` may be an IP address only with the policy Resolve. Goes on `spec.endpoint`.
pub fn host_is_not_an_address() -> Rule {
    rule(
        format!("!has(self.host) || (isIP(self.host) ? {RESOLVES} : !self.host.matches('(^|[.])[0-9]+$'))"),
        texts::HOST_IS_NOT_AN_ADDRESS,
    )
    .field_path(".host")
}

/// The policy Pinned needs `hostaddr`. A rule for `spec.endpoint`.
pub fn pinned_needs_hostaddr() -> Rule {
    rule(format!("has(self.hostaddr) || {RESOLVES}"), texts::PINNED_NEEDS_HOSTADDR)
        .field_path(".hostaddr")
        .reason(Reason::FieldValueRequired)
}

/// The policy Resolve has no `hostaddr`. A rule for `spec.endpoint`.
pub fn resolve_forbids_hostaddr() -> Rule {
    rule(format!("!has(self.hostaddr) || !({RESOLVES})"), texts::RESOLVE_FORBIDS_HOSTADDR)
        .field_path(".hostaddr")
        .reason(Reason::FieldValueForbidden)
}

/// `spec.endpoint.hostaddr` is an IP address. `isIP` rejects IPv4-mapped IPv6, which is legal here, so that form is
/// matched loosely and the webhook parses it exactly.
pub fn hostaddr_is_an_address() -> Rule {
    rule("isIP(self) || self.lowerAscii().matches('^[0:]*:ffff:[0-9a-f:.]+$')", texts::HOSTADDR_IS_AN_ADDRESS)
}

/// `spec.endpoint.database` has at most 63 bytes and no NUL. PostgreSQL silently truncates longer names.
pub fn database_fits_the_server() -> Rule {
    rule("size(bytes(self)) <= 63 && !self.contains('\\u0000')", texts::FITS_THE_SERVER)
}
