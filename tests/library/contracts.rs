//! SecretContract in `api`.

fn api_secret_contract() {
    use covenant::api::conditions::Condition;
    use covenant::api::secret_contract::{
        self, Block, Content, ExternalSecretRef, Injection, KeyChange, ObservedSecret, Owner, Policy,
        RequiredKey, Restart, RestartState, Rotation, SecretContractSpec, SecretContractStatus, SecretRef,
        Violation, WorkloadFinding, WorkloadRef, WorkloadStatus, limits,
    };
    use jiff::Timestamp;

    signatures! { fn(RestartState) -> bool = RestartState::is_unfinished }
    signatures! { fn(RestartState) -> &'static str = RestartState::as_str }
    constants! { usize =>
        secret_contract::limits::KEYS, secret_contract::limits::KEY_NAME_BYTES,
        secret_contract::limits::ENV_NAME_BYTES, secret_contract::limits::PATTERN_BYTES,
        secret_contract::limits::VALUE_BYTES, secret_contract::limits::WORKLOADS,
        secret_contract::limits::CONTAINERS, secret_contract::limits::STATUS_FINDINGS,
        limits::CONTRACTS_PER_POD,
    }
    fields! { SecretContractSpec =>
        secret_ref: SecretRef, required_keys: Vec<RequiredKey>,
        external_secret_ref: Option<ExternalSecretRef>, workload_refs: Vec<WorkloadRef>,
        injection: Option<Injection>, rotation: Option<Rotation>, policy: Option<Policy>,
    }
    fields! { SecretRef => name: String, type_: Option<String> }
    fields! { RequiredKey =>
        name: String, required: Option<bool>, non_empty: Option<bool>, min_length: Option<i64>,
        max_length: Option<i64>, pattern: Option<String>, format: Option<String>, env_name: Option<String>,
        forbidden_pattern: Option<String>, min_validity: Option<String>,
    }
    fields! { ExternalSecretRef => name: String, api_version: String }
    fields! { WorkloadRef =>
        api_version: String, kind: String, name: String, containers: Vec<String>,
        include_init_containers: Option<bool>, consumption: Option<String>,
    }
    fields! { Injection => mode: Option<String> }
    fields! { Rotation =>
        restart_on_change: Option<bool>, max_age: Option<String>, rotated_at_annotation: Option<String>,
        ignore_keys: Vec<String>,
    }
    fields! { Policy =>
        require_external_secret_ready: Option<bool>, require_workload_reference: Option<bool>,
        require_rotation_policy: Option<bool>, require_plausible_values: Option<bool>,
    }
    fields! { Content =>
        keys: Vec<String>, fingerprint: String, known_since: Timestamp, changed_time: Option<Timestamp>,
        restarts: bool, immutable: bool, replaced_immutable: bool, replaced_revoked: bool,
        revoked_time: Option<Timestamp>, empty_keys: Option<Vec<String>>, env_from_keys: Vec<String>,
        faulty_keys: Vec<String>, fault_time: Option<Timestamp>, ignored_keys: Vec<String>,
        ignored_fingerprint: String, ignored_changed_time: Option<Timestamp>,
        replaced_revoked_time: Option<Timestamp>, added_keys: Vec<KeyChange>, faults: Vec<KeyChange>,
    }
    fields! { WorkloadStatus =>
        kind: String, name: String, outdated_pods: Option<i64>, reason: String, message: String,
        restart: Option<Restart>, waiting_since: Option<Timestamp>, block: Option<Block>,
        unblocked_time: Option<Timestamp>, owner: Option<Owner>, argo_rollout: Option<String>,
    }
    fields! { Restart =>
        state: RestartState, for_change: Timestamp, generation: i64, start_time: Timestamp, updated_pods: i64,
        progress_time: Timestamp, superseded_start_time: Option<Timestamp>,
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
    fields! { Block => message: String, prevents_start: bool, end_time: Option<Timestamp> }
    fields! { KeyChange => key: String, time: Option<Timestamp>, fingerprint: String }
    public_fields! { Owner => kind: String, name: String }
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
    signatures! { fn(&EffectiveContract<'a>) -> bool = EffectiveContract::injects }
    signatures! { fn(&EffectiveWorkload<'a>) -> bool = EffectiveWorkload::is_restartable }
    signatures! { fn(WorkloadKind<'a>) -> bool = WorkloadKind::is_batch }
    signatures! { fn(WorkloadKind<'a>) -> &'static str = WorkloadKind::api_version }
    signatures! { fn(WorkloadKind<'a>) -> Option<&'static str> = WorkloadKind::plural }
    constants! { &[&str] => effective::WORKLOAD_API_VERSIONS }
    fields! { EffectiveContract<'a> =>
        secret_name: Option<&'a str>, keys: Vec<EffectiveKey<'a>>,
        external_secret: Option<EffectiveExternalSecret<'a>>, workloads: Vec<EffectiveWorkload<'a>>,
        injection_mode: InjectionMode<'a>, restart_on_change: bool, max_age: Option<&'a str>,
        rotated_at_annotation: Option<&'a str>, policy: EffectivePolicy, name: Option<&'a str>,
        secret_type: Option<&'a str>, ignore_keys: Vec<Indexed<&'a str>>,
    }
    fields! { EffectiveKey<'a> =>
        index: usize, name: Option<&'a str>, required: bool, non_empty: bool, min_length: Option<i64>,
        max_length: Option<i64>, pattern: Option<&'a str>, format: Format<'a>, env_name: Option<&'a str>,
        forbidden_pattern: Option<&'a str>, min_validity: Option<&'a str>,
    }
    fields! { EffectiveExternalSecret<'a> => name: Option<&'a str>, api_version: Option<&'a str> }
    fields! { EffectiveWorkload<'a> =>
        index: usize, api_version: Option<&'a str>, kind: Option<WorkloadKind<'a>>, name: Option<&'a str>,
        containers: Vec<Indexed<&'a str>>, include_init_containers: bool, consumption: Consumption<'a>,
    }
    fields! { EffectivePolicy =>
        require_external_secret_ready: bool, require_workload_reference: bool, require_rotation_policy: bool,
        require_plausible_values: bool,
    }
    variants! { Format<'a> => Unknown(&'a str), None, Json, Uri, Pem }
    variants! { Consumption<'a> => Unknown(&'a str), EnvVars, Volume, Any, ImagePull }
    variants! { WorkloadKind<'a> => Unknown(&'a str), Deployment, StatefulSet, DaemonSet, CronJob, Job }
    variants! { InjectionMode<'a> => Unknown(&'a str), Disabled, EnvVars }
}
