//! The items of `api` that all four kinds share.

fn api() {
    use covenant::api::postgresql_database::{PostgreSQLDatabaseSpec, PostgreSQLDatabaseStatus};
    use covenant::api::postgresql_instance::{PostgreSQLInstanceSpec, PostgreSQLInstanceStatus};
    use covenant::api::postgresql_tenant::{PostgreSQLTenantSpec, PostgreSQLTenantStatus};
    use covenant::api::secret_contract::{SecretContractSpec, SecretContractStatus};
    use covenant::api::{PostgreSQLDatabase, PostgreSQLInstance, PostgreSQLTenant, SecretContract};
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

    signatures! { fn(&str, PostgreSQLDatabaseSpec) -> PostgreSQLDatabase = PostgreSQLDatabase::new }
    signatures! { fn(&str, PostgreSQLInstanceSpec) -> PostgreSQLInstance = PostgreSQLInstance::new }
    signatures! { fn(&str, PostgreSQLTenantSpec) -> PostgreSQLTenant = PostgreSQLTenant::new }
    signatures! { fn(&str, SecretContractSpec) -> SecretContract = SecretContract::new }
    fields! { PostgreSQLDatabase =>
        metadata: ObjectMeta, spec: PostgreSQLDatabaseSpec, status: Option<PostgreSQLDatabaseStatus>,
    }
    fields! { PostgreSQLInstance =>
        metadata: ObjectMeta, spec: PostgreSQLInstanceSpec, status: Option<PostgreSQLInstanceStatus>,
    }
    fields! { PostgreSQLTenant =>
        metadata: ObjectMeta, spec: PostgreSQLTenantSpec, status: Option<PostgreSQLTenantStatus>,
    }
    fields! { SecretContract =>
        metadata: ObjectMeta, spec: SecretContractSpec, status: Option<SecretContractStatus>,
    }
}

fn api_cel() {
    use covenant::api::cel;
    use kube::core::Rule;

    signatures! { fn(&str) -> Rule = cel::dns_subdomain }
    signatures! { fn() -> Rule =
        cel::namespace_name, cel::secret_key, cel::identifier, cel::database_not_reserved,
        cel::role_not_reserved, cel::locale,
    }
}

fn api_cel_database() {
    use covenant::api::cel::database;
    use kube::core::Rule;

    signatures! { fn() -> Rule =
        database::instance_is_immutable, database::import_needs_a_credential,
        database::provision_forbids_a_credential, database::tenant_is_set_or_removed_whole,
        database::database_is_frozen, database::login_role_is_frozen, database::source_is_frozen,
        database::credential_is_frozen, database::policy_is_frozen, database::segments_are_plain,
        database::characters_are_plain, database::path_is_logical,
    }
    signatures! { fn(&str) -> Rule = database::setting_is_frozen, database::import_forbids }
}

fn api_cel_instance() {
    use covenant::api::cel::instance;
    use kube::core::Rule;

    signatures! { fn() -> Rule =
        instance::host_is_a_dns_name, instance::host_is_not_an_address, instance::hostaddr_is_an_address,
        instance::database_fits_the_server, instance::pinned_needs_hostaddr,
        instance::resolve_forbids_hostaddr,
    }
}

fn api_cel_tenant() {
    use covenant::api::cel::tenant;
    use kube::core::Rule;
    use schemars::Schema;

    signatures! { fn() -> Rule =
        tenant::not_both_sources, tenant::one_source, tenant::default_database_fits,
        tenant::default_login_role_fits, tenant::delivery_name_fits, tenant::provision_is_frozen,
        tenant::database_ref_is_frozen, tenant::secret_name_is_frozen, tenant::installed_extensions_stay,
    }
    signatures! { fn(&mut Schema) = tenant::extensions_are_names }
}

fn api_crd() {
    use covenant::api::crd;
    use covenant::api::kind::Kind;
    use serde_json::Value;

    signatures! { fn(Kind) -> Result<Value, serde_json::Error> = crd::to_value }
}

fn api_kind() {
    use covenant::api::kind::Kind;
    use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
        CustomResourceDefinition, JSONSchemaProps,
    };

    signatures! { fn(Kind) -> &'static str =
        Kind::as_str, Kind::group, Kind::version, Kind::plural, Kind::singular, Kind::rule_prefix,
    }
    signatures! { fn(Kind) -> String = Kind::api_version, Kind::resource }
    signatures! { fn(Kind) -> bool = Kind::namespaced }
    signatures! { fn(&str, &str) -> Option<Kind> = Kind::find, Kind::of }
    signatures! { fn(Kind) -> CustomResourceDefinition = Kind::crd }
    signatures! { fn(Kind) -> &'static JSONSchemaProps = Kind::schema }
    constants! { [Kind; 4] => Kind::ALL }
    constants! { [Kind; 3] => Kind::POSTGRESQL }
    variants! { Kind => SecretContract, PostgreSQLInstance, PostgreSQLDatabase, PostgreSQLTenant }
}

fn api_message() {
    use covenant::api::message::Message;
    use std::borrow::Cow;

    signatures! { fn(&'static str, &'static str) -> Message = Message::new }
    signatures! { fn(&Message) -> bool = Message::is_empty }
    signatures! { fn(&Message) -> String = Message::sentence }
    fields! { Message => summary: Cow<'static, str>, remedy: Cow<'static, str> }
}

fn api_names() {
    use covenant::api::names;

    signatures! { fn(&str) -> String = names::webhook_host }
    constants! { &str =>
        names::SECRETS_GROUP, names::DATABASE_GROUP, names::VERSION, names::CONTROLLER, names::WEBHOOK,
        names::NAMESPACE, names::TENANT_FINALIZER, names::DATABASE_FINALIZER, names::INSTANCE_FINALIZER,
        names::ELECTION_LEASE, names::CLAIM_LEASE_PREFIX, names::CLAIM_LABEL, names::CLAIM_DATABASE,
        names::CLAIM_ROLE, names::DATABASE_NAME_ANNOTATION, names::CONFIRMED_SERVER_ANNOTATION,
        names::CONFIRMED_INSTANCE_ANNOTATION, names::ROTATE_ANNOTATION, names::FORMER_UID_ANNOTATION,
        names::ABANDON_ANNOTATION, names::CREDENTIALS_NAMESPACE, names::MANAGED_BY_LABEL, names::MANAGED_BY,
        names::TENANT_UID_LABEL, names::DATABASE_UID_LABEL, names::TENANT_DATABASE_PREFIX,
        names::DELIVERY_SUFFIX, names::ROTATED_AT_ANNOTATION, names::SECRET_CHANGED_ANNOTATION,
        names::FINGERPRINT_SECRET, names::SYSTEM_IDENTIFIER_ANNOTATION, names::DATABASE_OID_ANNOTATION,
        names::ROLE_OID_ANNOTATION, names::ROTATION_REQUEST_ANNOTATION, names::AUTHORITY_SECRET,
        names::WEBHOOK_SECRET, names::WEBHOOK_CONFIGURATION, names::CONTRACT_ENTRY, names::CLAIM_ENTRY,
        names::PROTECT_ENTRY, names::REVOKE_ANNOTATION, names::HAND_BACK_ANNOTATION,
        names::CONFIRMED_DATABASE_ANNOTATION, names::DELIVERED_METADATA_ANNOTATION,
        names::REVOKED_AT_ANNOTATION, names::INJECT_LABEL, names::CONTRACTS_ANNOTATION,
        names::ROTATION_STATE_ANNOTATION, names::INJECT_ENTRY, names::CREDENTIAL_UID_ANNOTATION,
    }
    constants! { [&str; 3] => names::WEBHOOK_ENTRIES }
}

fn api_raw<'a>() {
    use covenant::api::raw::{self, Indexed};
    use serde_json::Value;

    let _: fn(Option<&'a Value>, &str) -> Option<Indexed<&'a Value>> =
        |parent, name| raw::items(parent, name).next();
    let _: fn(Option<&'a Value>, &str) -> Option<Indexed<&'a str>> =
        |parent, name| raw::texts(parent, name).next();
    signatures! { fn(Option<&'a Value>, &str) -> Option<&'a Value> = raw::field, raw::object }
    signatures! { fn(Option<&'a Value>, &str) -> Option<&'a str> = raw::text }
    signatures! { fn(Option<&Value>, &str) -> Option<bool> = raw::flag }
    signatures! { fn(Option<&Value>, &str) -> Option<i64> = raw::integer }
    fields! { Indexed<u8> => index: usize, value: u8 }
}

fn api_texts() {
    use covenant::api::message::Message;
    use covenant::api::texts;

    signatures! { fn() -> String =
        texts::identifier, texts::default_name, texts::database_not_reserved, texts::role_not_reserved,
    }
    signatures! { fn(&str) -> String = texts::dns_subdomain }
    constants! { &str =>
        texts::IDENTIFIER, texts::ONE_SOURCE, texts::DELIVERED_NAME, texts::EXTENSION_NAME,
        texts::IMPORT_NEEDS_A_CREDENTIAL, texts::PLAIN_SEGMENTS, texts::PLAIN_CHARACTERS, texts::LOGICAL_PATH,
        texts::HOST_IS_A_DNS_NAME, texts::HOST_IS_NOT_AN_ADDRESS, texts::HOSTADDR_IS_AN_ADDRESS,
        texts::FITS_THE_SERVER, texts::NAMESPACE_NAME, texts::SECRET_KEY, texts::EXTENSIONS_STAY,
        texts::TENANT_COMES_AND_GOES_WHOLE, texts::INSTANCE_OWN_DATABASE, texts::LOCALE_NAME,
        texts::PINNED_NEEDS_HOSTADDR,
    }
    constants! { &[&str] => texts::RESERVED_DATABASES, texts::RESERVED_ROLES }
    constants! { Message =>
        texts::NOT_BOTH_SOURCES, texts::PROVISION_FORBIDS_A_CREDENTIAL, texts::FROZEN_TARGET,
        texts::FROZEN_SECRET_NAME, texts::INSTANCE_IS_IMMUTABLE, texts::FROZEN_DATABASE, texts::FROZEN_FIELD,
        texts::FROZEN_CREDENTIAL, texts::FROZEN_POLICY, texts::DATABASE_IS_TAKEN, texts::ROLE_IS_TAKEN,
        texts::DATABASE_IS_STILL_HELD, texts::ROLE_IS_STILL_HELD, texts::CREDENTIAL_IS_TAKEN,
        texts::SECRET_IS_TAKEN, texts::DELIVERY_IS_TAKEN, texts::OWN_DATABASE_IS_TAKEN,
        texts::CANNOT_BE_BOUND, texts::IMPORT_FORBIDS_SETTINGS, texts::RESOLVE_FORBIDS_HOSTADDR,
        texts::KEPT_FROM_FORMER_TENANT,
    }
}
