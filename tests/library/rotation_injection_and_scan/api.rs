//! Items of `api` and `format`, among them those for rotation and delivery.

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

    signatures! { fn() -> Rule = cel::locale }
}

fn api_cel_database() {
    use covenant::api::cel::database;
    use kube::core::Rule;

    signatures! { fn(&str) -> Rule = database::setting_is_frozen, database::import_forbids }
}

fn api_cel_instance() {
    use covenant::api::cel::instance;
    use kube::core::Rule;

    signatures! { fn() -> Rule = instance::pinned_needs_hostaddr, instance::resolve_forbids_hostaddr }
}

fn api_conditions() {
    use covenant::api::conditions::{
        ContractReason, DatabaseCondition, RotationReason, TenantReason, ViolationReason, ViolationRule,
        WorkloadFindingReason,
    };

    signatures! { fn(RotationReason) -> &'static str =
        RotationReason::as_str, RotationReason::explain, RotationReason::next_step,
    }
    signatures! { fn(&str) -> Option<RotationReason> = RotationReason::from_word }
    constants! { &[RotationReason] => RotationReason::ALL }
    variants! { ContractReason => TypeMismatch }
    variants! { ViolationReason => PatternForbidden, ValidityTooShort, Implausible }
    variants! { ViolationRule => ForbiddenPattern, MinValidity, Plausibility }
    variants! { WorkloadFindingReason => NotAPullSecret, NotInjected }
    variants! { DatabaseCondition => RotationComplete }
    variants! { RotationReason =>
        Complete, RotationBlocked, DeliveryPending, PodsOutdated, OverlapRunning, SessionsOpen,
    }
    variants! { TenantReason => ConnectionNotSecure }
}

fn api_names() {
    use covenant::api::names;

    constants! { &str =>
        names::REVOKE_ANNOTATION, names::HAND_BACK_ANNOTATION, names::CONFIRMED_DATABASE_ANNOTATION,
        names::DELIVERED_METADATA_ANNOTATION, names::REVOKED_AT_ANNOTATION, names::INJECT_LABEL,
        names::CONTRACTS_ANNOTATION, names::ROTATION_STATE_ANNOTATION, names::INJECT_ENTRY,
    }
}

fn api_postgresql_database<'a>() {
    use covenant::api::postgresql_database::{
        self, EffectiveDatabase, PostgreSQLDatabaseSpec, PostgreSQLDatabaseStatus,
    };
    use covenant::api::postgresql_tenant::rotation::Requests;

    signatures! { fn(&PostgreSQLDatabaseStatus) -> Requests = PostgreSQLDatabaseStatus::answered }
    constants! { &[&str] => postgresql_database::ENCODINGS }
    fields! { EffectiveDatabase<'a> =>
        locale: Option<&'a str>, encoding: Option<&'a str>, connection_limit: Option<i64>,
    }
    fields! { PostgreSQLDatabaseSpec =>
        locale: Option<String>, encoding: Option<String>, connection_limit: Option<i32>,
    }
    fields! { PostgreSQLDatabaseStatus =>
        revocation: Option<String>, connection_limit: Option<i32>, hand_back_pending: Option<bool>,
    }
}

fn api_postgresql_instance<'a>() {
    use covenant::api::postgresql_instance::effective::AddressPolicy;
    use covenant::api::postgresql_instance::{
        DatabaseDefaults, EffectiveInstance, Endpoint, PostgreSQLInstanceSpec,
    };

    fields! { EffectiveInstance<'a> => address_policy: AddressPolicy<'a> }
    fields! { PostgreSQLInstanceSpec => defaults: Option<DatabaseDefaults> }
    fields! { DatabaseDefaults => reclaim_policy: Option<String>, connection_limit: Option<i32> }
    fields! { Endpoint => address_policy: Option<String> }
}

fn api_postgresql_instance_effective<'a>() {
    use covenant::api::postgresql_instance::effective::AddressPolicy;

    signatures! { fn(&'a str) -> AddressPolicy<'a> = AddressPolicy::from_word }
    signatures! { fn(AddressPolicy<'a>) -> &'a str = AddressPolicy::as_str }
    signatures! { fn(AddressPolicy<'a>) -> bool = AddressPolicy::is_known }
    constants! { &[&str] => AddressPolicy::VALUES }
    variants! { AddressPolicy<'a> => Pinned, Resolve, Unknown(&'a str) }
}

fn api_postgresql_tenant<'a>() {
    use covenant::api::postgresql_tenant::delivery::DeliverySpec;
    use covenant::api::postgresql_tenant::rotation::{LoginStatus, Requests, RotationSpec};
    use covenant::api::postgresql_tenant::{
        EffectiveTenant, PostgreSQLTenantSpec, PostgreSQLTenantStatus, Provision,
    };
    use serde_json::Value;

    signatures! { fn(&PostgreSQLTenantStatus) -> Requests =
        PostgreSQLTenantStatus::answered, PostgreSQLTenantStatus::answered_of_database,
    }
    fields! { EffectiveTenant<'a> => delivery: Option<&'a Value> }
    fields! { PostgreSQLTenantSpec => delivery: Option<DeliverySpec>, rotation: Option<RotationSpec> }
    fields! { Provision => locale: Option<String>, encoding: Option<String> }
    fields! { PostgreSQLTenantStatus => revocation: Option<String>, login: Option<LoginStatus> }
}

fn api_postgresql_tenant_delivery<'a>() {
    use covenant::api::postgresql_tenant::delivery::{self, DeliverySpec, Segment};
    use std::collections::BTreeMap;

    signatures! { fn(&str) -> Vec<Segment<'_>> = delivery::segments }
    constants! { [&str; 14] => delivery::STANDARD_KEYS }
    constants! { &str => delivery::ENCODED_USERNAME, delivery::ENCODED_PASSWORD }
    fields! { DeliverySpec =>
        ca_path: Option<String>, keys: BTreeMap<String, String>, labels: BTreeMap<String, String>,
        annotations: BTreeMap<String, String>,
    }
    variants! { Segment<'a> => Text(&'a str), Placeholder(&'a str), Unclosed }
}

fn api_postgresql_tenant_effective<'a>() {
    use covenant::api::postgresql_tenant::effective::EffectiveProvision;

    fields! { EffectiveProvision<'a> => locale: Option<&'a str>, encoding: Option<&'a str> }
}

fn api_postgresql_tenant_rotation() {
    use covenant::api::postgresql_tenant::rotation::{
        self, LoginStatus, OverlapLimits, Requests, RotationPolicy, RotationSpec,
    };
    use jiff::{SignedDuration, Timestamp};
    use serde_json::Value;

    signatures! { fn(&Value) -> Option<RotationPolicy> = RotationPolicy::of_object }
    signatures! { fn(RotationPolicy, Timestamp) -> Option<Timestamp> = RotationPolicy::due_time }
    signatures! { fn(&Value, &str) -> Option<SignedDuration> = rotation::duration_in }
    signatures! { fn(&Value) -> Requests = Requests::of_object }
    signatures! { fn(&Requests, &Requests) -> bool =
        Requests::wants_rotation, Requests::wants_revocation, Requests::is_pending,
    }
    signatures! { fn(&Requests, &Requests) -> Requests = Requests::or }
    constants! { SignedDuration => rotation::SHORTEST_PERIOD, rotation::DEFAULT_MIN_OVERLAP }
    fields! { RotationSpec =>
        every: Option<String>, min_overlap: Option<String>, max_overlap: Option<String>,
    }
    fields! { LoginStatus =>
        username: String, previous_username: Option<String>, delivered_time: Option<String>,
        next_rotation_time: Option<String>, request: Option<String>, revoked: Option<String>,
    }
    fields! { OverlapLimits => min: SignedDuration, max: Option<SignedDuration> }
    fields! { RotationPolicy => every: Option<SignedDuration>, overlap: OverlapLimits }
    fields! { Requests => rotate: Option<String>, revoke: Option<String> }
}

fn api_secret_contract<'a>() {
    use covenant::api::secret_contract::{Content, EffectiveContract, Policy, RequiredKey, SecretRef};
    use jiff::Timestamp;

    signatures! { fn(&EffectiveContract<'a>) -> bool = EffectiveContract::injects }
    fields! { EffectiveContract<'a> => name: Option<&'a str>, secret_type: Option<&'a str> }
    fields! { Content => replaced_revoked: bool, revoked_time: Option<Timestamp> }
    fields! { SecretRef => type_: Option<String> }
    fields! { RequiredKey => forbidden_pattern: Option<String>, min_validity: Option<String> }
    fields! { Policy => require_plausible_values: Option<bool> }
}

fn api_secret_contract_effective<'a>() {
    use covenant::api::secret_contract::effective::{
        Consumption, EffectiveKey, EffectivePolicy, EffectiveWorkload, InjectionMode, WorkloadKind,
    };

    signatures! { fn(&EffectiveWorkload<'a>) -> bool = EffectiveWorkload::is_restartable }
    signatures! { fn(WorkloadKind<'a>) -> bool = WorkloadKind::is_batch }
    signatures! { fn(WorkloadKind<'a>) -> &'static str = WorkloadKind::api_version }
    signatures! { fn(WorkloadKind<'a>) -> Option<&'static str> = WorkloadKind::plural }
    fields! { EffectiveKey<'a> => forbidden_pattern: Option<&'a str>, min_validity: Option<&'a str> }
    fields! { EffectivePolicy => require_plausible_values: bool }
    variants! { Consumption<'a> => ImagePull }
    variants! { WorkloadKind<'a> => CronJob, Job }
    variants! { InjectionMode<'a> => EnvVars }
}

fn api_secret_contract_limits() {
    use covenant::api::secret_contract::limits;

    constants! { usize => limits::CONTRACTS_PER_POD }
}

fn api_texts() {
    use covenant::api::{Message, texts};

    constants! { &str => texts::LOCALE_NAME, texts::PINNED_NEEDS_HOSTADDR }
    constants! { Message =>
        texts::IMPORT_FORBIDS_SETTINGS, texts::RESOLVE_FORBIDS_HOSTADDR, texts::KEPT_FROM_FORMER_TENANT,
    }
}
