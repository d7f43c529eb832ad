//! Validation test cases for the `locale`, `encoding`, `connectionLimit` and `connectRole` fields.

use covenant::api::Kind;
use serde_json::json;

use super::{Case, case, database, edit, instance, tenant};

const LOCALE: &str = "must be the name of a locale";
const IMPORT: &str = "may not be set with source Import";
const FROZEN: &str = "cannot be changed once Covenant has seen the database";

/// Returns the create and update test cases for `locale`, `encoding`, `connectionLimit` and `connectRole`.
pub fn cases() -> Vec<Case> {
    let kind = Kind::PostgreSQLDatabase;
    let settings = json!({"locale": "de_DE.UTF-8@euro", "encoding": "UTF8", "connectionLimit": 5});
    let mut import = database(settings.clone());
    import["source"] = json!("Import");
    import["credentialRef"] = json!({"mount": "kubernetes", "path": "orders"});
    let observed = json!({"instanceUID": "1"});
    vec![
        case("all settings", kind, database(settings.clone()), &[]),
        case("SQL as a locale", kind, database(json!({"locale": "C'; --"})), &[("spec.locale", LOCALE)]),
        case(
            "SQL as a Tenant's locale",
            Kind::PostgreSQLTenant,
            tenant(json!({"provision": {"locale": "C'; --"}})),
            &[("spec.provision.locale", LOCALE)],
        ),
        case(
            "settings of an import",
            kind,
            import,
            &[("spec.connectionLimit", IMPORT), ("spec.encoding", IMPORT), ("spec.locale", IMPORT)],
        ),
        edit(
            "settings of an observed database",
            kind,
            database(json!({})),
            settings,
            &[("spec.encoding", FROZEN), ("spec.locale", FROZEN)],
        )
        .with_status(observed),
        case(
            "a group as connectRole",
            Kind::PostgreSQLInstance,
            instance(json!({"connectRole": "Platform logins"})),
            &[],
        ),
        case(
            "public as connectRole",
            Kind::PostgreSQLInstance,
            instance(json!({"connectRole": "public"})),
            &[("spec.connectRole", "must name one role")],
        ),
    ]
}
