//! The part of `rules` that validates objects.

fn rules() {
    use covenant::api::kind::Kind;
    use covenant::rules::finding::{Finding, Findings};
    use covenant::rules::id::RuleId;
    use covenant::rules::world::World;
    use covenant::rules::{self, Installation};
    use serde_json::Value;

    signatures! { fn(&str) -> Result<String, String> = Installation::credential_path }
    signatures! { fn(Kind, &Value, &Installation) -> Findings = rules::shape }
    signatures! { fn(&Value) -> Value = rules::spec_of }
    signatures! { fn(Kind) -> bool = rules::stands_beside_others }
    signatures! { fn(Kind, &Value, Option<&Value>, &dyn World) -> Findings = rules::beside }
    signatures! { fn(Kind) -> &'static [&'static str] = rules::order }
    signatures! { fn(&str, &str, RuleId, &'static str) -> Option<Finding> = rules::reserved_by }
    constants! { usize => Installation::FINDINGS }
    fields! { Installation =>
        external_secret_api_versions: Vec<String>, credential_paths: Vec<String>, findings: usize,
    }
}

fn rules_conditions<'a>() {
    use covenant::api::conditions::{Condition, ConditionStatus};
    use covenant::rules::conditions::{self, Wanted};
    use jiff::Timestamp;

    signatures! { fn(Timestamp) -> String = conditions::time }
    signatures! { fn(&[Condition], Vec<Wanted<'a>>, i64, Timestamp) -> Vec<Condition> = conditions::merged }
    signatures! { fn(&[Condition], &[Condition]) -> bool = conditions::same_ignoring_time }
    fields! { Wanted<'a> => type_: &'a str, status: ConditionStatus, reason: &'a str, message: String }
}

fn rules_field<'a>() {
    use covenant::rules::field::{DocumentOrder, FieldPath, FieldStep};

    let _: fn(&'a FieldPath) -> Option<FieldStep<'a>> = |it| it.steps().next();
    signatures! { fn(&'static str) -> FieldPath = FieldPath::root, FieldPath::dotted }
    signatures! { fn(&FieldPath, &'static str) -> FieldPath = FieldPath::child }
    signatures! { fn(&FieldPath, usize) -> FieldPath = FieldPath::item }
    signatures! { fn(&FieldPath, usize, &str) -> FieldPath = FieldPath::keyed_item }
    signatures! { fn(&FieldPath, String) -> FieldPath = FieldPath::entry, FieldPath::unsaid_entry }
    signatures! { fn(&FieldPath) -> String = FieldPath::identity }
    signatures! { fn(&FieldPath, &DocumentOrder<'_>) -> Vec<(usize, usize, String)> =
        FieldPath::document_position,
    }
    signatures! { fn(&[&'a str]) -> DocumentOrder<'a> = DocumentOrder::of }
    variants! { FieldStep<'a> => Name(&'a str), Index(usize) }
}

fn rules_finding<'a>() {
    use covenant::api::message::Message;
    use covenant::rules::field::FieldPath;
    use covenant::rules::finding::{self, Fault, Finding, Findings, Holder, Severity, Shown};
    use covenant::rules::id::RuleId;
    use serde_json::Value;

    let _: fn(&'a Findings) -> Option<&'a Finding> = |it| it.errors().next();
    let _: fn(&'a Findings) -> Option<&'a Finding> = |it| it.warnings().next();
    closed_words!(Fault);
    signatures! { fn() -> Findings = Findings::new }
    signatures! { fn(usize) -> Findings = Findings::at_most }
    signatures! { fn(&mut Findings, Finding) = Findings::push }
    signatures! { fn(&mut Findings, Findings) = Findings::extend }
    signatures! { fn(Findings, &[&str]) -> Findings = Findings::in_document_order }
    signatures! { fn(Findings, &Findings) -> Findings = Findings::ratcheted }
    signatures! { fn(&Findings) -> std::slice::Iter<'_, Finding> = Findings::iter }
    signatures! { fn(&Findings) -> usize = Findings::error_count, Findings::len }
    signatures! { fn(&Findings) -> bool = Findings::has_errors, Findings::is_empty }
    signatures! { fn(Severity) -> &'static str = Severity::as_str }
    signatures! { fn(Fault) -> &'static str = Fault::cause }
    signatures! { fn(RuleId, FieldPath, String) -> Finding = Finding::required, Finding::forbidden }
    signatures! { fn(RuleId, FieldPath, Shown, String) -> Finding = Finding::invalid, Finding::type_invalid }
    signatures! { fn(RuleId, FieldPath, Shown) -> Finding = Finding::duplicate, Finding::not_found }
    signatures! { fn(RuleId, FieldPath, Shown, &[String]) -> Finding = Finding::not_supported }
    signatures! { fn(RuleId, FieldPath, usize, u64, &str) -> Finding = Finding::too_long }
    signatures! { fn(RuleId, FieldPath, u64, &str) -> Finding = Finding::too_short }
    signatures! { fn(RuleId, FieldPath, usize, u64) -> Finding = Finding::too_many, Finding::too_few }
    signatures! { fn(FieldPath, &str, &str) -> Finding = Finding::wrong_type }
    signatures! { fn(Finding, &Value) -> Finding = Finding::about }
    signatures! { fn(Finding) -> Finding = Finding::as_warning }
    signatures! { fn(&Finding) -> String = Finding::body, Finding::problem, Finding::line }
    signatures! { fn(&str) -> Message = finding::of_type }
    signatures! { fn() -> Shown = Shown::omitted }
    signatures! { fn(&str) -> Shown = Shown::text }
    signatures! { fn(u64) -> Shown = Shown::plain }
    signatures! { fn(&Value) -> Shown = Shown::json }
    fields! { Finding =>
        rule: RuleId, severity: Severity, fault: Fault, field: FieldPath, shown: Shown, detail: Message,
        found: String, in_body: bool, excess: Option<u64>, value: Option<u64>, holder: Option<Holder>,
    }
    fields! { Holder => kind: String, namespace: String, name: String }
    variants! { Severity => Error, Warning, Note }
    variants! { Fault =>
        Required, Invalid, TypeInvalid, Forbidden, Duplicate, NotSupported, NotFound, TooLong, TooShort,
        TooMany, TooFew,
    }
    variants! { Shown => Omitted, Text(String), Plain(String) }
}

fn rules_id() {
    use covenant::api::kind::Kind;
    use covenant::rules::id::{Layer, RuleId};

    signatures! { fn(RuleId) -> &'static str = RuleId::as_str, RuleId::sentence }
    signatures! { fn(RuleId, Kind) -> String = RuleId::identifier }
    signatures! { fn(RuleId) -> &'static [Layer] = RuleId::layers }
    signatures! { fn(RuleId) -> bool = RuleId::is_duplicate }
    constants! { &[RuleId] => RuleId::ALL }
    variants! { Layer => FieldValidation, Schema, Cel, Policy, Webhook, Controller }
    variants! { RuleId =>
        ObjectName, FieldType, FieldRequired, FieldUnknown, FieldEnum, FieldBounds, FieldPattern,
        ListItemUnique, ContractSecretName, ContractKeyName, ContractNonEmptyMaxLength, ContractLengthBounds,
        ContractPattern, ContractEnvNameGrammar, ContractEnvNameUnique, ContractNonPortableKey,
        ContractExternalSecretName, ContractExternalSecretVersion, ContractWorkloadName,
        ContractContainerName, ContractInjectionMode, ContractRestartOnChange, ContractMaxAge,
        ContractRotatedAtAnnotation, ContractPolicyConfig, TenantSource, TenantReservedName,
        TenantDefaultName, TenantDeliveredName, TenantReferenceName, TenantExtensionName, TenantTarget,
        TenantInstalledExtensions, TenantDuplicate, TenantDuplicateDelivery, TenantReferenceExists,
        DatabaseReservedName, DatabaseCredential, DatabaseCredentialPath, DatabaseReferenceName,
        DatabaseTenantRef, DatabaseInstanceImmutable, DatabaseFrozen, DatabasePolicyFrozen, DatabaseBinding,
        DatabaseDuplicate, DatabaseDuplicateCredential, DatabaseInstanceExists, DatabaseDeletion,
        InstanceOwnDatabase, InstanceDeletion, InstanceHost, InstanceHostAddress, InstanceDatabase,
        InstanceAdminCredential, InstanceInsecureTransport, ContractMinValidity, ContractWorkloadVersion,
        ContractInjection, TenantLocale, TenantDelivery, TenantRotation, DatabaseSettings, PodInjection,
        DatabasePolicyDelete, TenantGrants, TenantHook, DatabaseHook, InstanceConnectRole,
    }
}

fn rules_limits() {
    use covenant::rules::limits;

    constants! { i64 => limits::MAX_AGE_NANOSECONDS }
    constants! { usize =>
        limits::NAME_CHARACTERS, limits::MAX_AGE_CHARACTERS, limits::ANNOTATION_CHARACTERS,
        limits::LABEL_CHARACTERS, limits::DELIVERED_NAMES_CHARACTERS,
    }
}

fn rules_metadata() {
    use covenant::api::kind::Kind;
    use covenant::rules::finding::Findings;
    use covenant::rules::metadata;
    use serde_json::Value;

    signatures! { fn(Kind, &Value) -> Findings = metadata::check }
}

fn rules_protection() {
    use covenant::api::kind::Kind;
    use covenant::rules::id::RuleId;
    use covenant::rules::protection::{self, Refusal};
    use covenant::rules::world::World;
    use serde_json::Value;

    signatures! { fn(Kind, &Value, &dyn World) -> Option<Refusal> = protection::protect }
    fields! { Refusal => rule: RuleId, message: String }
}

fn rules_schema() {
    use covenant::api::kind::Kind;
    use covenant::rules::finding::Findings;
    use covenant::rules::schema;
    use serde_json::Value;

    signatures! { fn(Kind, &Value, usize) -> Findings = schema::check }
}

fn rules_secret_contract() {
    use covenant::rules::finding::Findings;
    use covenant::rules::{Installation, secret_contract};
    use serde_json::Value;

    signatures! { fn(&Value, &Installation) -> Findings = secret_contract::shape }
    constants! { &[&str] => secret_contract::ORDER }
}

fn rules_suggestion<'a>() {
    use covenant::rules::suggestion;

    signatures! { fn(&str, std::vec::IntoIter<&'a str>) -> Option<&'a str> = suggestion::nearest }
}

fn rules_text<'a>() {
    use covenant::rules::text;

    let _: fn(Vec<String>, usize) -> String = |items, most| text::first_of(items.into_iter(), most);
    signatures! { fn(String, usize) -> String = text::cut }
    signatures! { fn(&str, u64) -> bool = text::is_longer }
    signatures! { fn(usize, &str) -> String = text::counted }
    signatures! { fn(std::vec::IntoIter<&'a str>, usize) -> String = text::listed }
}

fn rules_world<'a>() {
    use covenant::api::kind::Kind;
    use covenant::rules::world::{Key, Objects, World};
    use serde_json::Value;

    signatures! { fn() -> Objects = Objects::new }
    signatures! { fn(&mut Objects, bool) = Objects::set_complete }
    signatures! { fn(&mut Objects, Kind, Value) = Objects::insert }
    signatures! { fn(&mut Objects, Kind, &Value) = Objects::remove }
    signatures! { fn(&mut Objects, Kind, Vec<Value>) = Objects::replace }
    signatures! { fn(&'a Objects, Kind, &str, &str) -> Option<&'a Value> = World::find }
    signatures! { fn(&'a Objects, Kind, &Key) -> Box<dyn Iterator<Item = &'a Value> + 'a> = World::having }
    signatures! { fn(&Objects) -> bool = World::knows_absence }
    variants! { Key =>
        Uid(String), Instance(String), Database(String, String), LoginRole(String, String),
        Credential(String, String), BoundTenant(String), RecordedDatabase(String), Secret(String, String),
    }
}
