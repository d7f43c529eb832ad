//! The CEL rules of a `PostgreSQLDatabase` that involve several fields or the stored object.

use kube::core::{Reason, Rule};

use crate::api::texts;

use super::{frozen_unless, rule};

/// The stored Database is unbound and has not been observed on its Instance.
const NEITHER_OBSERVED_NOR_BOUND: &str =
    "oldSelf.?status.?instanceUID.orValue('') == '' && !oldSelf.?spec.?tenantRef.hasValue()";

/// `spec.instanceRef` never changes.
pub fn instance_is_immutable() -> Rule {
    rule("self == oldSelf", texts::INSTANCE_IS_IMMUTABLE).reason(Reason::FieldValueForbidden)
}

/// An Import names its credential.
pub fn import_needs_a_credential() -> Rule {
    rule(
        "self.?source.orValue('') != 'Import' || has(self.credentialRef) \
         || (oldSelf.hasValue() && oldSelf.value().?source.orValue('') == 'Import' \
         && !has(oldSelf.value().credentialRef))",
        texts::IMPORT_NEEDS_A_CREDENTIAL,
    )
    .optional_old_self(true)
    .field_path(".credentialRef")
    .reason(Reason::FieldValueRequired)
}

/// A database that Covenant makes gets its credential from Covenant.
pub fn provision_forbids_a_credential() -> Rule {
    rule(
        "self.?source.orValue('') != 'Provision' || !has(self.credentialRef) \
         || (oldSelf.hasValue() && oldSelf.value().?source.orValue('') == 'Provision' \
         && has(oldSelf.value().credentialRef))",
        texts::PROVISION_FORBIDS_A_CREDENTIAL,
    )
    .optional_old_self(true)
    .field_path(".credentialRef")
    .reason(Reason::FieldValueForbidden)
}

/// `spec.tenantRef` can be set or removed, but not modified.
pub fn tenant_is_set_or_removed_whole() -> Rule {
    rule(
        "!has(oldSelf.tenantRef) || !has(self.tenantRef) || self.tenantRef == oldSelf.tenantRef",
        texts::TENANT_COMES_AND_GOES_WHOLE,
    )
    .field_path(".tenantRef")
    .reason(Reason::FieldValueForbidden)
}

/// `spec.database` is fixed once the database was observed or bound.
pub fn database_is_frozen() -> Rule {
    frozen_unless(NEITHER_OBSERVED_NOR_BOUND, "database", texts::FROZEN_DATABASE)
}

/// `spec.loginRole` is fixed once the database was observed or bound.
pub fn login_role_is_frozen() -> Rule {
    frozen_unless(NEITHER_OBSERVED_NOR_BOUND, "loginRole", texts::FROZEN_FIELD)
}

/// `spec.source` is fixed once the database was observed or bound.
pub fn source_is_frozen() -> Rule {
    frozen_unless(NEITHER_OBSERVED_NOR_BOUND, "source", texts::FROZEN_FIELD)
}

/// `spec.credentialRef` is fixed once the database was observed or bound.
pub fn credential_is_frozen() -> Rule {
    frozen_unless(NEITHER_OBSERVED_NOR_BOUND, "credentialRef", texts::FROZEN_CREDENTIAL)
}

/// The field `name` of `spec` is fixed once the database was observed or bound.
pub fn setting_is_frozen(name: &str) -> Rule {
    frozen_unless(NEITHER_OBSERVED_NOR_BOUND, name, texts::FROZEN_FIELD)
}

/// An import does not have the field `name`.
pub fn import_forbids(name: &str) -> Rule {
    let breaks = |spec: &str| format!("{spec}.?source.orValue('') == 'Import' && has({spec}.{name})");
    let expression =
        format!("!({}) || (oldSelf.hasValue() && {})", breaks("self"), breaks("oldSelf.value()"));
    rule(expression, texts::IMPORT_FORBIDS_SETTINGS)
        .optional_old_self(true)
        .field_path(format!(".{name}"))
        .reason(Reason::FieldValueForbidden)
}

/// `spec.reclaimPolicy` is immutable once the release begins. CEL cannot see a deletion, so an admission policy
/// enforces the same for a terminating Database.
pub fn policy_is_frozen() -> Rule {
    frozen_unless("!oldSelf.?status.?release.hasValue()", "reclaimPolicy", texts::FROZEN_POLICY)
}

/// A mount or path has no empty, `.` or `..` segment.
pub fn segments_are_plain() -> Rule {
    rule("self.split('/').all(segment, !(segment in ['', '.', '..']))", texts::PLAIN_SEGMENTS)
}

/// A mount or path has no character that needs escaping in a URL.
pub fn characters_are_plain() -> Rule {
    rule(r"!self.matches('[%?#\\\\\\x00-\\x1f\\x7f]')", texts::PLAIN_CHARACTERS)
}

/// `spec.credentialRef.path` does not start with the KV engine's `data/` or `metadata/`.
pub fn path_is_logical() -> Rule {
    rule("!self.matches('^(data|metadata)(/|$)')", texts::LOGICAL_PATH)
}
