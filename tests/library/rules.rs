//! `rules` and `status`.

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

fn rules_facts() {
    use covenant::rules::facts::{
        self, Container, ContractFacts, EnvFrom, EnvFromSource, EnvSource, EnvVar, ExternalSecretFacts,
        KeyToPath, Lookup, Obstacle, OwnerReference, PodTemplate, ProjectedSource, ReadFailure,
        ReadyCondition, Reference, Rollout, SecretBytes, SecretFacts, SecretSource, Volume, VolumeMount,
        VolumeSource, WorkloadFacts,
    };
    use jiff::Timestamp;
    use serde_json::Value;
    use std::collections::{BTreeMap, BTreeSet};

    signatures! { fn(Lookup<u8>, fn(u8) -> u16) -> Lookup<u16> = Lookup::map }
    signatures! { fn(&Value) -> ExternalSecretFacts = ExternalSecretFacts::of_object }
    signatures! { fn(&Value, &str) -> Option<BTreeSet<String>> = facts::produced_keys }
    signatures! { fn(Lookup<SecretFacts>) -> ContractFacts = ContractFacts::of_secret }
    signatures! { for<'s> fn(&'s SecretFacts, &str) -> Option<&'s [u8]> = SecretFacts::value }
    signatures! { fn(Vec<u8>) -> SecretBytes = SecretBytes::new }
    signatures! { fn(&SecretBytes) -> &[u8] = SecretBytes::expose }
    signatures! { fn(&Value) -> WorkloadFacts = WorkloadFacts::of_object }
    signatures! { for<'s> fn(&'s PodTemplate, &str) -> Option<&'s Volume> = PodTemplate::volume }
    signatures! { fn(&str) -> Vec<Reference> = facts::references }
    constants! { &str => SecretFacts::LAST_APPLIED_ANNOTATION, SecretFacts::DEFAULT_TYPE }
    fields! { ExternalSecretFacts =>
        uid: Option<String>, generation: Option<i64>, terminating: bool, target_name: Option<String>,
        creation_policy: Option<String>, target_manifest: bool, refresh_policy: Option<String>,
        refresh_interval: Option<String>, sync_windows: bool, bound_name: Option<String>,
        ready: Option<ReadyCondition>, refresh_time: Option<String>, synced_resource_version: Option<String>,
    }
    fields! { ReadyCondition => status: Option<String>, reason: Option<String> }
    fields! { ContractFacts =>
        secret: Lookup<SecretFacts>, secret_written: Option<jiff::Timestamp>,
        external_secret: Option<Lookup<ExternalSecretFacts>>, workloads: Vec<Lookup<WorkloadFacts>>,
        sealed_keys: Option<BTreeSet<String>>, produced_keys: Option<BTreeSet<String>>,
    }
    fields! { SecretFacts =>
        name: String, uid: String, resource_version: String, type_: String,
        annotations: BTreeMap<String, SecretBytes>, terminating: bool, immutable: bool,
        owner_references: Vec<OwnerReference>, data: BTreeMap<String, SecretBytes>,
    }
    fields! { OwnerReference =>
        api_version: String, kind: String, name: String, uid: String, controller: bool,
    }
    fields! { Container =>
        name: String, env: Vec<EnvVar>, env_from: Vec<EnvFrom>, volume_mounts: Vec<VolumeMount>,
        non_root: bool,
    }
    fields! { EnvVar => name: String, source: EnvSource, uses: Vec<Reference> }
    fields! { EnvFrom => source: EnvFromSource, prefix: String, optional: bool }
    fields! { VolumeMount =>
        name: String, mount_path: String, sub_path: Option<String>, sub_path_expr: Option<String>,
    }
    fields! { WorkloadFacts => terminating: bool, pod: PodTemplate, rollout: Rollout }
    fields! { PodTemplate =>
        containers: Vec<Container>, init_containers: Vec<Container>, volumes: Vec<Volume>, fs_group: bool,
    }
    fields! { Reference => name: String, in_user_info: bool }
    fields! { Rollout =>
        resource_version: String, generation: i64, selector: Value, restarted_for: Option<Timestamp>,
        obstacle: Option<Obstacle>, progress_deadline: Option<i64>, updated: i64, is_running: bool,
        is_complete: bool,
    }
    fields! { Volume => name: String, source: VolumeSource }
    fields! { SecretSource => name: String, items: Vec<KeyToPath>, optional: bool, mode: Option<i64> }
    fields! { KeyToPath => key: String, path: String, mode: Option<i64> }
    variants! { Lookup<u8> => Found(u8), Absent, Forbidden, Failed(ReadFailure), NotInInput, NotServed }
    variants! { ReadFailure => Connection, Timeout, Status(u16), Malformed, Internal }
    variants! { EnvSource =>
        SecretKey { name: String, key: String, optional: bool }, Other { optional: bool },
    }
    variants! { EnvFromSource => Secret(String), ConfigMap(String) }
    variants! { Obstacle => Owned, Paused, OnDelete, Partition }
    variants! { VolumeSource => Secret(SecretSource), Projected(Vec<ProjectedSource>), Other }
    variants! { ProjectedSource => Secret(SecretSource), Other { paths: Vec<String>, open: bool } }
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
        InstanceAdminCredential, InstanceInsecureTransport,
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
    use covenant::rules::Installation;
    use covenant::rules::finding::Findings;
    use covenant::rules::secret_contract;
    use serde_json::Value;

    signatures! { fn(&Value, &Installation) -> Findings = secret_contract::shape }
    constants! { &[&str] => secret_contract::ORDER }
}

fn rules_secret_contract_state<'a>() {
    use covenant::api::conditions::{
        ConditionStatus, ContractCondition, ContractReason, ViolationRule, WorkloadFindingReason,
    };
    use covenant::api::message::Message;
    use covenant::api::secret_contract::ObservedSecret;
    use covenant::api::secret_contract::effective::{EffectiveContract, EffectivePolicy, EffectiveWorkload};
    use covenant::rules::facts::{Container, ContractFacts, Lookup, PodTemplate, SecretFacts, WorkloadFacts};
    use covenant::rules::finding::Findings;
    use covenant::rules::secret_contract::state::{
        self, Evaluator, Report, Settings, Verdict, Violation, WorkloadFinding,
    };
    use jiff::{SignedDuration, Timestamp};

    signatures! { fn(Settings) -> Evaluator = Evaluator::new }
    signatures! { fn(&Evaluator, &SecretFacts) -> bool = Evaluator::is_denied }
    signatures! { fn(&Evaluator, &EffectiveContract<'_>, &ContractFacts, Timestamp) -> Report =
        Evaluator::judge,
    }
    signatures! { fn(&Verdict) -> String = Verdict::message }
    signatures! { fn(&WorkloadFinding, &[&str]) -> String = WorkloadFinding::summary }
    signatures! { fn(&WorkloadFinding) -> String = WorkloadFinding::message }
    signatures! { fn(&Report, ContractCondition) -> Option<&Verdict> = Report::verdict }
    signatures! { fn(&Report) -> Option<ContractReason> = Report::unreadable }
    signatures! { fn(&Findings) -> Option<Report> = Report::of_invalid_spec }
    signatures! { fn(&EffectiveContract<'_>, &ContractFacts, &Settings, Timestamp) -> Report =
        Report::judge,
    }
    signatures! { fn(ContractCondition, EffectivePolicy) -> bool = state::counts }
    signatures! { fn(&EffectiveWorkload<'_>, &Lookup<WorkloadFacts>) -> Option<Message> =
        state::workload_doubt,
    }
    signatures! { fn(Vec<String>, usize) -> String = state::message_of_findings }
    signatures! { fn(&str) -> bool = state::has_note }
    signatures! { fn(&EffectiveWorkload<'_>, &'a PodTemplate) -> Vec<&'a Container> =
        state::selected_containers,
    }
    constants! { u64 => Settings::EVALUATION_STEPS }
    constants! { [&str; 3] => Settings::DENIED_TYPES }
    fields! { Settings => clock_skew: SignedDuration, evaluation_steps: u64, denied_types: Vec<String> }
    fields! { Verdict => status: ConditionStatus, reason: ContractReason, text: Message }
    fields! { Violation => key: String, rule: ViolationRule, text: Message }
    fields! { WorkloadFinding =>
        kind: String, name: String, container: String, key: Option<String>, reason: WorkloadFindingReason,
        fault: String,
    }
    fields! { Report =>
        conditions: Vec<(ContractCondition, Verdict)>, observed_secret: Option<ObservedSecret>,
        missing_keys: Vec<String>, violations: Vec<Violation>, workload_findings: Vec<WorkloadFinding>,
        workload_finding_count: usize, notes: Vec<(ContractCondition, String)>,
        next_change: Option<Timestamp>,
    }
}

fn rules_suggestion<'a>() {
    use covenant::rules::suggestion;

    signatures! { fn(&str, std::vec::IntoIter<&'a str>) -> Option<&'a str> = suggestion::nearest }
}

fn rules_text<'a>() {
    use covenant::rules::text;

    signatures! { fn(String, usize) -> String = text::cut }
    signatures! { fn(&str, u64) -> bool = text::is_longer }
    signatures! { fn(usize, &str) -> String = text::counted }
    signatures! { fn(std::vec::IntoIter<&'a str>, usize) -> String = text::listed }
}

fn rules_world() {
    use covenant::api::kind::Kind;
    use covenant::rules::world::{Key, Objects};
    use serde_json::Value;

    signatures! { fn() -> Objects = Objects::new }
    signatures! { fn(&mut Objects, bool) = Objects::set_complete }
    signatures! { fn(&mut Objects, Kind, Value) = Objects::insert }
    signatures! { fn(&mut Objects, Kind, &Value) = Objects::remove }
    signatures! { fn(&mut Objects, Kind, Vec<Value>) = Objects::replace }
    variants! { Key =>
        Uid(String), Instance(String), Database(String, String), LoginRole(String, String),
        Credential(String, String), BoundTenant(String), RecordedDatabase(String), Secret(String, String),
    }
}

fn status() {
    use covenant::status;
    use serde_json::Value;

    signatures! { fn(&Value) -> Value = status::stored }
}

fn status_contract() {
    use covenant::api::conditions::ConditionStatus;
    use covenant::api::secret_contract::SecretContractStatus;
    use covenant::rules::conditions::Wanted;
    use covenant::rules::secret_contract::state::Report;
    use covenant::status::contract;
    use jiff::{SignedDuration, Timestamp};

    signatures! { fn(&Report, &SecretContractStatus, i64, Timestamp) -> SecretContractStatus =
        contract::of_report,
    }
    signatures! { fn(&mut SecretContractStatus, Option<Wanted<'_>>, Timestamp) = contract::set_pods_current }
    signatures! { fn(&SecretContractStatus, &SecretContractStatus) -> bool = contract::same }
    signatures! { fn(&SecretContractStatus, SignedDuration, Timestamp) -> Timestamp = contract::next_check }
    signatures! { fn(&SecretContractStatus) -> ConditionStatus = contract::ready }
}
