//! Validates `spec.delivery` of a PostgreSQLTenant.

use serde_json::Value;

use super::identifier::{self, Purpose};
use super::invalid;
use crate::api::postgresql_tenant::delivery::{
    ENCODED_PASSWORD, ENCODED_USERNAME, STANDARD_KEYS, Segment, placeholders, segments,
};
use crate::api::{Message, names, raw, texts};
use crate::format::name::label_value;
use crate::format::{is_secret_key, qualified_name};
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;
use crate::rules::plausibility::url;
use crate::rules::suggestion;

const RULE: RuleId = RuleId::TenantDelivery;

/// Labels and annotations in these domains and their subdomains have a meaning for Kubernetes or Covenant.
const RESERVED_DOMAINS: [&str; 4] = ["kubernetes.io", "k8s.io", names::DATABASE_GROUP, names::SECRETS_GROUP];

/// Only this many entries of a map are validated, because the schema already rejects a larger map.
const MAX_ENTRIES: usize = 32;

pub(super) fn validate(delivery: Option<&Value>, findings: &mut Findings) {
    identifier::check(
        RULE,
        Purpose::ExistingDatabase,
        raw::text(delivery, "database"),
        "spec.delivery.database",
        findings,
    );
    if let Some(path) = raw::text(delivery, "caPath").filter(|path| !path.is_empty()) {
        findings.extend(check_ca_path(path).into_iter().collect());
    }

    for (field, key, value) in entries(delivery, "keys") {
        if !is_secret_key(key) {
            findings.push(Finding::invalid(RULE, field.clone(), Shown::text(key), texts::SECRET_KEY));
        } else if STANDARD_KEYS.contains(&key) {
            let detail = Message::new("is a standard key of the Secret", "choose another name");
            findings.push(Finding::invalid(RULE, field.clone(), Shown::text(key), detail));
        }

        // Leave the value out of the message, because a team may have put a credential in it.
        if let Some(detail) = segments(value).find_map(placeholder_error) {
            findings.push(Finding::invalid(RULE, field, Shown::omitted(), detail));
        } else if let Some(name) = placeholder_in_other_syntax(value) {
            let detail = format!("has {name} in a syntax that is not substituted; did you mean ${{{name}}}?");
            findings.push(Finding::invalid(RULE, field, Shown::omitted(), detail).into_warning());
        }
    }

    for (field, key, value) in entries(delivery, "labels") {
        check_metadata_key(&field, key, findings);
        for detail in label_value(value) {
            findings.push(Finding::invalid(RULE, field.clone(), Shown::text(value), detail));
        }
    }
    for (field, key, _) in entries(delivery, "annotations") {
        check_metadata_key(&field, key, findings);
    }
}

/// Warns of each URL in `spec.delivery.keys` that blocks a rotation. For a Tenant with `spec.rotation`.
pub(super) fn warn_of_fixed_users(delivery: Option<&Value>, findings: &mut Findings) {
    for (field, _, value) in entries(delivery, "keys") {
        if fixed_user(value).is_some() {
            let detail = format!(
                "has a fixed user name, which blocks the rotation of the password; write ${{{ENCODED_USERNAME}}} \
                 as its user"
            );
            findings.push(Finding::invalid(RULE, field, Shown::omitted(), detail).into_warning());
        }
    }
}

/// The user in `template`, if that is a URL whose `user:password@` takes the password from the Secret, but not the user name.
pub(crate) fn fixed_user(template: &str) -> Option<&str> {
    let (user, password) = user_info(template)?;

    let is_password = |segment| matches!(segment, Segment::Placeholder("password" | ENCODED_PASSWORD));
    let is_fixed = |segment| match segment {
        Segment::Placeholder("username" | ENCODED_USERNAME) | Segment::Unclosed => false,
        Segment::Placeholder(_) => true,
        // The application may fill in a variable of its own, such as `$(DB_USER)`.
        Segment::Text(text) => !text.contains(['$', '{']),
    };
    let has_password = segments(password).any(is_password);
    (has_password && !user.is_empty() && segments(user).all(is_fixed)).then_some(user)
}

/// The user and the password of a template that is a URL. Its scheme may be like `jdbc:postgresql`, or a placeholder.
fn user_info(template: &str) -> Option<(&str, &str)> {
    let first_word = template.trim_start().split([' ', '\n']).next()?;
    let (scheme, _) = first_word.split_once("://")?;
    if scheme.is_empty() || !scheme.chars().all(|it| it.is_ascii_alphanumeric() || "+-._:${}".contains(it)) {
        return None;
    }
    url::user_info(first_word)
}

fn entries<'a>(
    delivery: Option<&'a Value>,
    name: &'static str,
) -> impl Iterator<Item = (FieldPath, &'a str, &'a str)> {
    let map = raw::object(delivery, name).and_then(Value::as_object);
    map.into_iter().flatten().take(MAX_ENTRIES).filter_map(move |(key, value)| {
        Some((FieldPath::dotted("spec.delivery").child(name).entry(key), key.as_str(), value.as_str()?))
    })
}

fn check_ca_path(path: &str) -> Option<Finding> {
    let finding = |detail: &str| invalid(RULE, "spec.delivery.caPath", path, detail);
    let file = path.rsplit('/').next().unwrap_or_default();
    if !path.starts_with('/') || file.is_empty() || path.contains(char::is_control) {
        return Some(finding("must be the absolute path of the file (e.g. '/bindings/db/ca.crt')"));
    }
    if !file.contains('.') {
        return Some(finding("must name the file; if this is a folder, add '/ca.crt'").into_warning());
    }
    None
}

fn placeholder_error(segment: Segment<'_>) -> Option<String> {
    let name = match segment {
        Segment::Text(_) => return None,
        Segment::Unclosed => return Some("has a '${' without a closing '}'".to_owned()),
        Segment::Placeholder(name) if placeholders().any(|known| known == name) => return None,
        Segment::Placeholder(name) => name,
    };
    let fix = match suggestion::nearest(name, placeholders()) {
        Some(nearest) => format!("did you mean ${{{nearest}}}?"),
        None => format!("use one of {}", placeholders().collect::<Vec<_>>().join(", ")),
    };
    let shown: String = name.chars().take(40).flat_map(char::escape_debug).collect();
    Some(format!("has the unknown placeholder ${{{shown}}}; {fix}"))
}

/// Finds a placeholder that is written as for another tool: `{{ .name }}`, `$(name)`, `$name`, or a URL's bare name.
fn placeholder_in_other_syntax(value: &str) -> Option<&'static str> {
    let enclosed = |open: &'static str, close: &'static str| {
        value.split(open).skip(1).filter_map(move |rest| Some(rest.split_once(close)?.0))
    };
    let templates = enclosed("{{", "}}")
        .filter_map(|action| action.trim_start_matches(['-', ' ', '.']).split([' ', '|']).next());
    let ends_variable = |letter: char| !letter.is_ascii_alphanumeric() && !matches!(letter, '_' | '-');
    let variables = value.split('$').skip(1).filter_map(|rest| rest.split(ends_variable).next());
    // Other names are plausible values, as in `SESSION_DRIVER: database`.
    let bare = matches!(value, "uri" | "jdbc-url").then_some(value);
    let mut words = templates.chain(enclosed("$(", ")")).chain(variables).chain(bare);
    words.find_map(|word| placeholders().find(|name| *name == word))
}

fn check_metadata_key(field: &FieldPath, key: &str, findings: &mut Findings) {
    let mut errors = qualified_name(key);
    if is_reserved(key) {
        errors.push("is reserved for Kubernetes or Covenant; use another prefix".to_owned());
    }
    for detail in errors {
        findings.push(Finding::invalid(RULE, field.clone(), Shown::text(key), detail));
    }
}

/// Whether a label or annotation key is reserved. Users may set the `app.kubernetes.io` keys, except `managed-by`.
fn is_reserved(key: &str) -> bool {
    match key.split_once('/') {
        None => false,
        Some(("app.kubernetes.io", _)) => key == names::MANAGED_BY_LABEL,
        Some((prefix, _)) => RESERVED_DOMAINS.iter().any(|domain| {
            prefix.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        }),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn lines(delivery: Value) -> Vec<String> {
        let mut findings = Findings::new();
        validate(Some(&delivery), &mut findings);
        findings.errors().chain(findings.warnings()).map(Finding::line).collect()
    }

    #[test]
    fn typical_delivery_settings_are_accepted() {
        let delivery = json!({
            "database": "orders",
            "caPath": "/bindings/db/ca.crt",
            "keys": {"DATABASE_URL": "${uri}", "db.json": "{\"a\": \"${password-encoded}\"} $HOME {{ x }}", "empty": ""},
            "labels": {"app.kubernetes.io/part-of": "shop", "cluster.x-k8s.io/name": "a", "team": ""},
            "annotations": {"reloader.stakater.com/match": "${anything}"},
        });
        assert_eq!(lines(delivery), [""; 0]);
    }

    #[test]
    fn each_mistake_is_named() {
        for (delivery, expected) in [
            (json!({"database": "Orders-DB"}), "use the database's name in PostgreSQL"),
            (json!({"database": "template1"}), "spec.delivery.database: Invalid value"),
            (json!({"caPath": "ca.crt"}), "absolute path"),
            (json!({"caPath": "/bindings/db/"}), "absolute path of the file"),
            (json!({"caPath": "/bindings/db"}), "add '/ca.crt'"),
            (json!({"keys": {"a b": ""}}), "must be a key of a Secret"),
            (json!({"keys": {"password": "x"}}), "is a standard key"),
            (json!({"keys": {"a": "${pasword}"}}), "did you mean ${password}?"),
            (json!({"keys": {"a": "${}"}}), "use one of type, provider"),
            (json!({"keys": {"a": "${uri"}}), "without a closing"),
            (json!({"labels": {"a": "b c"}}), "spec.delivery.labels[a]"),
            (json!({"labels": {"app.kubernetes.io/managed-by": "me"}}), "is reserved"),
            (json!({"labels": {"database.ayatori.ddupan.top/tenant-uid": "1"}}), "is reserved"),
            (json!({"annotations": {"kubectl.kubernetes.io/x": ""}}), "is reserved"),
            (json!({"annotations": {"secrets.codepop.tech/rotated-at": ""}}), "is reserved"),
        ] {
            let found = lines(delivery);
            assert_eq!(found.len(), 1, "{expected}: {found:?}");
            assert!(found[0].contains(expected), "{expected}: {found:?}");
        }
    }

    #[test]
    fn placeholder_in_another_syntax_is_a_warning() {
        for (value, name) in [
            ("canary {{ .password }}", "password"),
            ("{{- .password | quote }}", "password"),
            ("{{username}}", "username"),
            ("$(host)", "host"),
            ("${host}:$port/a", "port"),
            ("uri", "uri"),
        ] {
            let mut findings = Findings::new();
            validate(Some(&json!({"keys": {"a": value}})), &mut findings);

            let line = findings.warnings().next().expect(value).line();
            assert!(line.ends_with(&format!("did you mean ${{{name}}}?")), "{line}");
            assert!(!line.contains("canary"), "{line}");
            assert_eq!(findings.errors().count(), 0);
        }

        for value in ["database", "$hostname", "$(PORT)", "{{ .other }}", "$"] {
            assert_eq!(lines(json!({"keys": {"a": value}})), [""; 0]);
        }
    }

    #[test]
    fn a_url_with_a_fixed_user_is_a_warning_only_with_rotation() {
        let warnings = |template: &str, rotation: Value| {
            let keys = json!({"URL": template, "DB_USER": "${username}"});
            let spec =
                json!({"databaseRef": {"name": "shop"}, "rotation": rotation, "delivery": {"keys": keys}});
            let findings = super::super::tenant::shape(&json!({"metadata": {"name": "shop"}, "spec": spec}));
            assert!(!findings.has_errors(), "{template}");
            findings.warnings().map(Finding::line).collect::<Vec<_>>()
        };

        for template in [
            "postgres://canary:${password-encoded}@${host}/shop",
            "postgresql+psycopg2://canary:${password}@${host}:${port}",
            "${type}://${owner}:${password-encoded}@db/shop?application_name=${username}",
            "jdbc:postgresql://canary@server:${password}@db/shop\n",
        ] {
            let found = warnings(template, json!({}));
            let [line] = found.as_slice() else { panic!("{template}: {found:?}") };
            assert!(line.contains("keys[URL]"), "{line}");
            assert!(line.ends_with("${username-encoded} as its user"), "{line}");
            assert!(!line.contains("canary"), "{line}");
            assert_eq!(warnings(template, Value::Null), [""; 0]);
        }

        for template in [
            "postgres://${username-encoded}:${password-encoded}@${host}/shop",
            "postgres://${username}%40server:${password}@${host}/shop",
            "postgres://$(DB_USER):${password}@${host}/shop",
            "${password}",
            "${uri}",
            "postgres://${host}:${port}/shop?user=shop&password=${password-encoded}",
            "postgres://shop@${host}:5432?password=${password}&note=a@b",
            "postgres://shop:other@${host}/shop",
            "redis://:${password}@cache",
            "shop:${password}@tcp(db)/shop",
            "user=shop password=${password} note=a://b:${password}@c",
            "://",
            "é://:@",
            "",
        ] {
            assert_eq!(warnings(template, json!({})), [""; 0], "{template}");
        }
    }
}
