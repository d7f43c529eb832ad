//! The CEL rules of the database kinds, as they appear in the CRDs.
//!
//! The API server runs these rules on every write, including writes to labels, status and finalizers, and on objects
//! that were stored before the rule existed. So every rule must meet three requirements.
//!
//! It never raises an evaluation error. Ratcheting does not cover those, so an error would block removing the last
//! finalizer. Fields are read with `.?`, and nothing is converted, indexed or parsed.
//!
//! It is attached to the field that it validates, or compares old and new, or exempts stored values
//! (`optionalOldSelf`).
//!
//! Its message says what to write instead, and never formats a number, which exceeds the cost limit.
//!
//! `SecretContract` has no CEL rules: the webhook reports everything beyond its schema in one response.

pub mod database;
pub mod instance;
pub mod tenant;

use kube::core::{Message, Reason, Rule};

use super::texts::{self, IDENTIFIER, RESERVED_DATABASES, RESERVED_ROLES};

/// A rule with a fixed message.
fn rule(expression: impl Into<String>, message: impl Into<String>) -> Rule {
    Rule::new(expression).message(Message::Message(message.into()))
}

/// A rule whose message is the result of an expression.
fn rule_saying(expression: impl Into<String>, message: impl Into<String>) -> Rule {
    Rule::new(expression).message(Message::Expression(message.into()))
}

/// The words as a CEL list of strings.
fn list(words: &[&str]) -> String {
    format!("['{}']", words.join("', '"))
}

/// CEL that truncates `name` and replaces `-` and `.` with `_`.
///
/// The suggestions are spelled out case by case and kept short, because the API server's cost estimate rejects any list of
/// computed strings, and in Kubernetes 1.34 even one redundant string operation.
fn cut(name: &str, fold: &str) -> String {
    format!(
        "(size({name}) > 58 ? {name}.substring(0, 58) : {name}){fold}.replace('-', '_').replace('.', '_')"
    )
}

/// CEL for a message suffix such as `, for example 'orders_db'`: the value rewritten to match [`IDENTIFIER`], with
/// `prefix` if needed. Empty if no such rewrite matches.
fn proposal(prefix: &str) -> String {
    let cut = cut("self", ".lowerAscii()");
    let prefixed = format!("'{prefix}' + {cut}");
    let fits = |candidate: &str| format!("({candidate}).matches('{IDENTIFIER}')");
    let say = |candidate: &str| format!("', for example \\'' + {candidate} + '\\''");
    format!("({} ? {} : {} ? {} : '')", fits(&cut), say(&cut), fits(&prefixed), say(&prefixed))
}

/// Like [`proposal`], for an object's name. That is a DNS subdomain, so only a leading digit or a reserved word can
/// make the result invalid, and `prefix` fixes both.
fn proposal_from_object_name(name: &str, prefix: &str, reserved: impl Fn(&str) -> String) -> String {
    let cut = cut(name, "");
    format!(
        "', for example \\'' + ({name}.matches('^[a-z]') && !({}) ? '' : '{prefix}') + {cut} + '\\''",
        reserved(&cut)
    )
}

/// Whether `name` is reserved for databases.
fn reserved_database(name: &str) -> String {
    format!("{name} in {}", list(RESERVED_DATABASES))
}

/// Whether `name` is reserved for roles.
fn reserved_role(name: &str) -> String {
    format!("{name}.startsWith('pg_') || {name} in {}", list(RESERVED_ROLES))
}

/// The field holds the name of an object of `kind`: a DNS subdomain.
pub fn dns_subdomain(kind: &str) -> Rule {
    rule("!format.dns1123Subdomain().validate(self).hasValue()", texts::dns_subdomain(kind))
}

/// The field holds the name of a namespace: a DNS label.
pub fn namespace_name() -> Rule {
    rule("!format.dns1123Label().validate(self).hasValue()", texts::NAMESPACE_NAME)
}

/// The field holds a key of a Secret.
pub fn secret_key() -> Rule {
    rule("self.matches('^[-._a-zA-Z0-9]+$') && self != '.' && !self.startsWith('..')", texts::SECRET_KEY)
}

/// The field holds the name of a locale. Only the server knows whether it has that locale.
pub fn locale() -> Rule {
    rule("self.matches('^[-._@a-zA-Z0-9]+$')", texts::LOCALE_NAME)
}

/// The field holds a name on the server that fits [`IDENTIFIER`]; the message proposes one.
pub fn identifier() -> Rule {
    rule_saying(
        format!("self.matches('{IDENTIFIER}')"),
        format!("'{}' + {}", texts::identifier(), proposal("db_")),
    )
}

/// The field does not hold one of [`RESERVED_DATABASES`].
pub fn database_not_reserved() -> Rule {
    rule(format!("!({})", reserved_database("self")), texts::database_not_reserved())
}

/// The field does not hold a role name that PostgreSQL reserves.
pub fn role_not_reserved() -> Rule {
    rule(format!("!({})", reserved_role("self")), texts::role_not_reserved())
}

/// A root-level rule: `spec.<name>` may change only while the CEL expression `free` is true of the stored object.
///
/// It tests for absent fields with `has`, because the result of `.?` has no known size and comparing it exceeds the
/// cost limit.
fn frozen_unless(free: &str, name: &str, message: impl Into<String>) -> Rule {
    let (new, old) = (format!("self.spec.{name}"), format!("oldSelf.spec.{name}"));
    rule(
        format!(
            "({free}) || !has(self.spec) || !has(oldSelf.spec) \
             || (has({new}) == has({old}) && (!has({new}) || {new} == {old}))"
        ),
        message,
    )
    .field_path(format!(".spec.{name}"))
    .reason(Reason::FieldValueForbidden)
}
