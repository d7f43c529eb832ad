//! Checks at compile time that the public types in `api` are unchanged since earlier Covenant versions: the four custom
//! resources, their conditions and their phases.

fn api_conditions() {
    use covenant::api::conditions::{
        self, Condition, ConditionStatus, ContractCondition, ContractReason, DatabaseCondition,
        DatabaseReason, InstanceReason, PodsCondition, PodsReason, TenantReason, ViolationReason,
        ViolationRule, WorkloadFindingReason,
    };

    closed_words!(ContractCondition);
    closed_words!(ContractReason);
    closed_words!(ViolationRule);
    closed_words!(ViolationReason);
    closed_words!(WorkloadFindingReason);
    closed_words!(DatabaseCondition);
    closed_words!(InstanceReason);
    closed_words!(DatabaseReason);
    closed_words!(TenantReason);
    closed_words!(PodsCondition);
    closed_words!(PodsReason);
    signatures! { fn(ViolationRule) -> ViolationReason = ViolationRule::reason }
    signatures! { fn(ConditionStatus) -> &'static str = ConditionStatus::as_str }
    signatures! { fn(PodsReason) -> ConditionStatus = PodsReason::status }
    constants! { &[ContractCondition] => ContractCondition::CHECKS }
    constants! { &str => conditions::READY }
    constants! { usize => conditions::MAX_MESSAGE_BYTES, conditions::MAX_CONDITIONS }
    fields! { Condition =>
        type_: String, status: ConditionStatus, observed_generation: Option<i64>,
        last_transition_time: String, reason: String, message: String,
    }
    variants! { ContractCondition =>
        SecretExists, KeysValid, ExternalSecretReady, WorkloadsConfigured, RotationPolicySatisfied, Ready,
    }
    variants! { ContractReason =>
        Pending, NotConfigured, InvalidSpec, NotSupported, AccessDenied, APIError, NotInInput, SecretFound,
        SecretTerminating, SecretNotFound, RulesSatisfied, NoRules, KeysInvalid, EvaluationLimitExceeded,
        TypeNotPermitted, ExternalSecretReady, ExternalSecretNotReady, ExternalSecretNotFound,
        ExternalSecretTerminating, ExternalSecretStale, TargetMismatch, TargetMissing, NotOwned,
        APINotServed, WorkloadsReferenceSecret, WorkloadNotFound, WorkloadTerminating, ReferenceMissing,
        WithinMaxAge, MaxAgeExceeded, RotationTimeMissing, RotationTimeInvalid, RotationTimeInFuture,
        ContractSatisfied,
    }
    variants! { ViolationRule => Format, MaxLength, MinLength, NonEmpty, Pattern, Representation }
    variants! { ViolationReason =>
        FormatInvalid, TooLong, TooShort, Empty, PatternMismatch, NotRepresentable,
    }
    variants! { WorkloadFindingReason =>
        ContainerNotFound, InitContainerNotIncluded, KeyNotInSecret, MandatoryReference, MountFails,
        OptionalReference, ReferenceMissing, Shadowed,
    }
    variants! { DatabaseCondition => Ready, ServerReachable }
    variants! { InstanceReason =>
        ServerNotObserved, Ready, CredentialNotFound, CredentialRefused, ServerUnreachable,
        ConnectionNotSecure, RightsMissing, ServerReadOnly, VersionNotSupported, InstanceIdentityChanged,
        DeletionBlocked, InvalidSpec,
    }
    variants! { DatabaseReason =>
        ServerNotObserved, Available, Bound, Provisioning, ServerUnreachable, DatabaseLost, CredentialLost,
        CredentialRefused, CredentialStoreFailed, ImportRefused, Releasing, Released, Conflict,
        ConflictOnDelete, DeletionBlocked, InstanceNotFound, InstanceIdentityChanged, InvalidSpec,
    }
    variants! { TenantReason =>
        Ready, BindingComplete, Binding, InstanceNotFound, InstanceDeleting, Conflict, NotAvailable,
        DatabaseDeleting, DatabaseLost, ProvisioningFailed, CredentialRefused, ExtensionNotAvailable,
        SecretNameTaken, DeliveryPending, DeliveryFailed, InstanceIdentityChanged, AdmissionDenied,
        AdmissionUnavailable, InvalidSpec, Releasing,
    }
    variants! { ConditionStatus => True, False, Unknown }
    variants! { PodsCondition => PodsCurrent }
    variants! { PodsReason =>
        RolloutStuck, RestartReverted, RestartBlocked, PodsOutdated, RestartRunning, RestartPending,
        ImmutableSecretReplaced, PodsUnreadable, FingerprintKeyUnavailable, NoRecord, NotEvaluated,
        AllPodsCurrent,
    }
}

fn api_phases() {
    use covenant::api::phases::{DatabasePhase, InstancePhase, TenantPhase};

    closed_words!(InstancePhase);
    closed_words!(DatabasePhase);
    closed_words!(TenantPhase);
    variants! { InstancePhase => Pending, Validating, Ready, Deleting }
    variants! { DatabasePhase => Pending, Validating, Available, Bound, Releasing, Released, Deleting }
    variants! { TenantPhase => Pending, Binding, Bound, Provisioning, Ready, Releasing, Lost }
}

fn api_postgresql_database() {
    use covenant::api::conditions::Condition;
    use covenant::api::postgresql_database::{
        Attempt, CredentialRef, PostgreSQLDatabaseSpec, PostgreSQLDatabaseStatus, Release, ServerIdentity,
    };
    use covenant::api::refs::{InstanceRef, TenantIdentity, TenantRef};

    fields! { PostgreSQLDatabaseSpec =>
        instance_ref: InstanceRef, database: String, login_role: String, source: String,
        credential_ref: Option<CredentialRef>, reclaim_policy: String, tenant_ref: Option<TenantRef>,
    }
    fields! { CredentialRef => mount: String, path: String }
    fields! { PostgreSQLDatabaseStatus =>
        observed_generation: Option<i64>, phase: Option<String>, instance_uid: Option<String>,
        tenant_ref: Option<TenantIdentity>, tenant: Option<String>, attempt: Option<Attempt>,
        identity: Option<ServerIdentity>, rotation: Option<String>, credential_url: Option<String>,
        release: Option<Release>, last_release: Option<Release>, conditions: Vec<Condition>,
    }
    fields! { Attempt => started_at: Option<String> }
    fields! { ServerIdentity => system_identifier: String, database_oid: i64, role_oid: i64 }
    fields! { Release =>
        policy: Option<String>, tenant_ref: Option<TenantIdentity>, released_at: Option<String>,
        completed: Option<bool>,
    }
}

fn api_postgresql_database_effective<'a>() {
    use covenant::api::postgresql_database::effective::{
        self, EffectiveCredential, EffectiveDatabase, EffectiveTenantRef, ReclaimPolicy, Source,
    };
    use serde_json::Value;

    open_words!(Source);
    open_words!(ReclaimPolicy);
    signatures! { fn(&EffectiveTenantRef<'a>) -> bool = EffectiveTenantRef::is_full }
    signatures! { fn(&'a Value) -> EffectiveDatabase<'a> = EffectiveDatabase::of_object }
    signatures! { fn(Option<&'a str>, Option<&'a Value>) -> EffectiveDatabase<'a> =
        EffectiveDatabase::of_spec,
    }
    signatures! { fn(Option<&str>, Option<&str>) -> bool = effective::is_rotation_pending }
    fields! { EffectiveDatabase<'a> =>
        name: Option<&'a str>, instance: Option<&'a str>, database: Option<&'a str>,
        login_role: Option<&'a str>, source: Option<Source<'a>>, credential: Option<EffectiveCredential<'a>>,
        reclaim_policy: ReclaimPolicy<'a>, tenant: Option<EffectiveTenantRef<'a>>,
    }
    fields! { EffectiveCredential<'a> => mount: Option<&'a str>, path: Option<&'a str> }
    fields! { EffectiveTenantRef<'a> =>
        namespace: Option<&'a str>, name: Option<&'a str>, uid: Option<&'a str>,
    }
    variants! { Source<'a> => Unknown(&'a str), Provision, Import }
    variants! { ReclaimPolicy<'a> => Unknown(&'a str), Retain, Delete }
}

fn api_postgresql_instance() {
    use covenant::api::conditions::Condition;
    use covenant::api::postgresql_instance::{
        AdminCredentialRef, AvailableExtension, Endpoint, PostgreSQLInstanceSpec, PostgreSQLInstanceStatus,
    };

    fields! { PostgreSQLInstanceSpec => endpoint: Endpoint, admin_credential_ref: AdminCredentialRef }
    fields! { Endpoint => host: String, hostaddr: String, port: i32, database: String, ssl_mode: String }
    fields! { AdminCredentialRef =>
        name: String, username_key: String, password_key: String, ca_key: Option<String>,
    }
    fields! { PostgreSQLInstanceStatus =>
        observed_generation: Option<i64>, phase: Option<String>, postgresql_version: Option<String>,
        system_identifier: Option<String>, available_extensions: Vec<AvailableExtension>,
        conditions: Vec<Condition>,
    }
    fields! { AvailableExtension => name: String, version: Option<String>, trusted: bool }
}

fn api_postgresql_instance_effective<'a>() {
    use covenant::api::postgresql_instance::effective::{self, EffectiveInstance, SslMode};
    use serde_json::Value;

    open_words!(SslMode);
    signatures! { fn(&'a Value) -> EffectiveInstance<'a> = EffectiveInstance::of_object }
    signatures! { fn(Option<&'a str>, Option<&'a Value>) -> EffectiveInstance<'a> =
        EffectiveInstance::of_spec,
    }
    signatures! { fn(&EffectiveInstance<'a>) -> &'a str = EffectiveInstance::ca_key }
    constants! { i32 => effective::DEFAULT_PORT }
    constants! { &str =>
        effective::DEFAULT_DATABASE, effective::DEFAULT_USERNAME_KEY, effective::DEFAULT_PASSWORD_KEY,
        effective::DEFAULT_CA_KEY,
    }
    fields! { EffectiveInstance<'a> =>
        name: Option<&'a str>, host: Option<&'a str>, hostaddr: Option<&'a str>, port: i64,
        database: &'a str, ssl_mode: SslMode<'a>, credential_name: Option<&'a str>, username_key: &'a str,
        password_key: &'a str, declared_ca_key: Option<&'a str>,
    }
    variants! { SslMode<'a> => Unknown(&'a str), Disable, Require, VerifyCa, VerifyFull }
}

fn api_postgresql_tenant() {
    use covenant::api::conditions::Condition;
    use covenant::api::postgresql_tenant::{
        DeliveredSecret, PostgreSQLTenantSpec, PostgreSQLTenantStatus, Provision,
    };
    use covenant::api::refs::{DatabaseIdentity, DatabaseRef, InstanceRef};

    fields! { PostgreSQLTenantSpec =>
        provision: Option<Provision>, database_ref: Option<DatabaseRef>, extensions: Vec<String>,
        secret_name: Option<String>,
    }
    fields! { Provision => instance_ref: InstanceRef, database: Option<String>, login_role: Option<String> }
    fields! { PostgreSQLTenantStatus =>
        observed_generation: Option<i64>, phase: Option<String>, database: Option<String>,
        login_role: Option<String>, database_ref: Option<DatabaseIdentity>, secret_name: Option<String>,
        binding: Option<DeliveredSecret>, credential_url: Option<String>, rotation: Option<String>,
        installed_extensions: Vec<String>, conditions: Vec<Condition>,
    }
    fields! { DeliveredSecret => name: String }
}

fn api_postgresql_tenant_effective<'a>() {
    use covenant::api::postgresql_tenant::effective::{
        self, EffectiveProvision, EffectiveTenant, TenantSource,
    };
    use covenant::api::raw::Indexed;
    use serde_json::Value;

    signatures! { fn(&TenantSource<'a>) -> Option<EffectiveProvision<'a>> = TenantSource::provision }
    signatures! { fn(&TenantSource<'a>) -> Option<&'a str> = TenantSource::database_ref }
    signatures! { fn(&str, &str) -> String = effective::delivery_name }
    signatures! { fn(&'a Value) -> EffectiveTenant<'a> = EffectiveTenant::of_object }
    signatures! { fn(Option<&'a str>, Option<&'a Value>) -> EffectiveTenant<'a> = EffectiveTenant::of_spec }
    signatures! { fn(&EffectiveTenant<'a>) -> Option<&'a str> =
        EffectiveTenant::database, EffectiveTenant::login_role, EffectiveTenant::instance,
    }
    signatures! { fn(&EffectiveTenant<'a>, &str) -> Option<String> =
        EffectiveTenant::delivery_name, EffectiveTenant::secret_name,
    }
    fields! { EffectiveTenant<'a> =>
        name: Option<&'a str>, namespace: Option<&'a str>, source: TenantSource<'a>,
        extensions: Vec<Indexed<&'a str>>, declared_secret_name: Option<&'a str>,
    }
    fields! { EffectiveProvision<'a> =>
        instance: Option<&'a str>, database: Option<&'a str>, login_role: Option<&'a str>,
    }
    variants! { TenantSource<'a> =>
        Provision(EffectiveProvision<'a>), DatabaseRef(Option<&'a str>),
        Both { provision: EffectiveProvision<'a>, database_ref: Option<&'a str> }, Neither,
    }
}

fn api_refs() {
    use covenant::api::refs::{DatabaseIdentity, DatabaseRef, InstanceRef, TenantIdentity, TenantRef};

    fields! { InstanceRef => name: String }
    fields! { DatabaseRef => name: String }
    fields! { TenantRef => namespace: String, name: String, uid: String }
    fields! { TenantIdentity => namespace: String, name: String, uid: String }
    fields! { DatabaseIdentity => name: String, uid: String }
}

fn api_secret_contract() {
    use covenant::api::conditions::Condition;
    use covenant::api::secret_contract::{
        self, Content, ExternalSecretRef, Injection, ObservedSecret, Policy, RequiredKey, Restart,
        RestartState, Rotation, SecretContractSpec, SecretContractStatus, SecretRef, Violation,
        WorkloadFinding, WorkloadRef, WorkloadStatus,
    };
    use jiff::Timestamp;

    signatures! { fn(RestartState) -> bool = RestartState::is_unfinished }
    signatures! { fn(RestartState) -> &'static str = RestartState::as_str }
    constants! { usize =>
        secret_contract::limits::KEYS, secret_contract::limits::KEY_NAME_BYTES,
        secret_contract::limits::ENV_NAME_BYTES, secret_contract::limits::PATTERN_BYTES,
        secret_contract::limits::VALUE_BYTES, secret_contract::limits::WORKLOADS,
        secret_contract::limits::CONTAINERS, secret_contract::limits::STATUS_FINDINGS,
    }
    fields! { SecretContractSpec =>
        secret_ref: SecretRef, required_keys: Vec<RequiredKey>,
        external_secret_ref: Option<ExternalSecretRef>, workload_refs: Vec<WorkloadRef>,
        injection: Option<Injection>, rotation: Option<Rotation>, policy: Option<Policy>,
    }
    fields! { SecretRef => name: String }
    fields! { RequiredKey =>
        name: String, required: Option<bool>, non_empty: Option<bool>, min_length: Option<i64>,
        max_length: Option<i64>, pattern: Option<String>, format: Option<String>, env_name: Option<String>,
    }
    fields! { ExternalSecretRef => name: String, api_version: String }
    fields! { WorkloadRef =>
        api_version: String, kind: String, name: String, containers: Vec<String>,
        include_init_containers: Option<bool>, consumption: Option<String>,
    }
    fields! { Injection => mode: Option<String> }
    fields! { Rotation =>
        restart_on_change: Option<bool>, max_age: Option<String>, rotated_at_annotation: Option<String>,
    }
    fields! { Policy =>
        require_external_secret_ready: Option<bool>, require_workload_reference: Option<bool>,
        require_rotation_policy: Option<bool>,
    }
    fields! { Content =>
        keys: Vec<String>, fingerprint: String, known_since: Timestamp, changed_time: Option<Timestamp>,
        restarts: bool, immutable: bool, replaced_immutable: bool,
    }
    fields! { WorkloadStatus =>
        kind: String, name: String, outdated_pods: Option<i64>, reason: String, message: String,
        restart: Option<Restart>,
    }
    fields! { Restart =>
        state: RestartState, for_change: Timestamp, generation: i64, start_time: Timestamp,
        updated_pods: i64, progress_time: Timestamp,
    }
    fields! { SecretContractStatus =>
        observed_generation: Option<i64>, observed_secret: Option<ObservedSecret>,
        last_checked_time: Option<String>, missing_keys: Vec<String>, missing_key_count: i64,
        violations: Vec<Violation>, violation_count: i64, workload_findings: Vec<WorkloadFinding>,
        workload_finding_count: i64, truncated: bool, content: Option<Content>,
        workloads: Vec<WorkloadStatus>, conditions: Vec<Condition>,
    }
    fields! { ObservedSecret => name: String, uid: String, resource_version: String }
    fields! { Violation => key: String, rule: String, reason: String, message: String }
    fields! { WorkloadFinding =>
        kind: String, name: String, container: String, key: Option<String>, reason: String, message: String,
    }
    variants! { RestartState => Running, Stuck, Reverted, Done }
}

fn api_secret_contract_effective<'a>() {
    use covenant::api::raw::Indexed;
    use covenant::api::secret_contract::effective::{
        self, Consumption, EffectiveContract, EffectiveExternalSecret, EffectiveKey, EffectivePolicy,
        EffectiveWorkload, Format, InjectionMode, WorkloadKind,
    };
    use serde_json::Value;

    open_words!(Format);
    open_words!(Consumption);
    open_words!(WorkloadKind);
    open_words!(InjectionMode);
    signatures! { fn(&'a Value) -> EffectiveContract<'a> = EffectiveContract::of_object }
    signatures! { fn(Option<&'a Value>) -> EffectiveContract<'a> = EffectiveContract::of_spec }
    signatures! { fn(&EffectiveContract<'a>) -> &'a str = EffectiveContract::rotated_at }
    constants! { &[&str] => effective::WORKLOAD_API_VERSIONS }
    fields! { EffectiveContract<'a> =>
        secret_name: Option<&'a str>, keys: Vec<EffectiveKey<'a>>,
        external_secret: Option<EffectiveExternalSecret<'a>>, workloads: Vec<EffectiveWorkload<'a>>,
        injection_mode: InjectionMode<'a>, restart_on_change: bool, max_age: Option<&'a str>,
        rotated_at_annotation: Option<&'a str>, policy: EffectivePolicy,
    }
    fields! { EffectiveKey<'a> =>
        index: usize, name: Option<&'a str>, required: bool, non_empty: bool, min_length: Option<i64>,
        max_length: Option<i64>, pattern: Option<&'a str>, format: Format<'a>, env_name: Option<&'a str>,
    }
    fields! { EffectiveExternalSecret<'a> => name: Option<&'a str>, api_version: Option<&'a str> }
    fields! { EffectiveWorkload<'a> =>
        index: usize, api_version: Option<&'a str>, kind: Option<WorkloadKind<'a>>, name: Option<&'a str>,
        containers: Vec<Indexed<&'a str>>, include_init_containers: bool, consumption: Consumption<'a>,
    }
    fields! { EffectivePolicy =>
        require_external_secret_ready: bool, require_workload_reference: bool, require_rotation_policy: bool,
    }
    variants! { Format<'a> => Unknown(&'a str), None, Json, Uri, Pem }
    variants! { Consumption<'a> => Unknown(&'a str), EnvVars, Volume, Any }
    variants! { WorkloadKind<'a> => Unknown(&'a str), Deployment, StatefulSet, DaemonSet }
    variants! { InjectionMode<'a> => Unknown(&'a str), Disabled }
}
