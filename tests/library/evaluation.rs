//! The part of `rules` that evaluates a contract and plans injection, and `status`.

fn rules_facts() {
    use covenant::api::secret_contract::Owner;
    use covenant::api::secret_contract::effective::EffectiveContract;
    use covenant::rules::facts::{
        self, Container, ContractFacts, EnvFrom, EnvFromSource, EnvSource, EnvVar, ExternalSecretFacts,
        InjectLabel, InjectionFacts, InjectionRequest, KeyToPath, Lookup, Obstacle, OwnerReference,
        PodTemplate, ProjectedSource, ReadFailure, ReadyCondition, Reference, Rollout, SecretBytes,
        SecretFacts, SecretSource, Volume, VolumeMount, VolumeSource, WorkloadFacts,
    };
    use covenant::rules::injection::{Contract, Coverage};
    use jiff::Timestamp;
    use serde_json::Value;
    use std::collections::{BTreeMap, BTreeSet};

    let _: fn(&VolumeSource) -> Option<&SecretSource> = |it| it.secrets().next();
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
    signatures! { fn(&InjectionRequest) -> bool = InjectionRequest::is_labelled }
    signatures! { fn(&str) -> &'static [&'static str] = WorkloadFacts::pod_spec_path }
    signatures! { fn(&ContractFacts, &EffectiveContract<'_>) -> bool = ContractFacts::involves_injection }
    signatures! { fn(&ContractFacts, &EffectiveContract<'_>) -> BTreeSet<String> =
        ContractFacts::other_contracts,
    }
    signatures! { fn(Lookup<u8>, fn(u8) -> Lookup<u16>) -> Lookup<u16> = Lookup::and_then }
    constants! { &str => SecretFacts::LAST_APPLIED_ANNOTATION, SecretFacts::DEFAULT_TYPE }
    constants! { InjectionFacts => InjectionFacts::NONE }
    constants! { [&str; 2] => SecretFacts::PULL_TYPES }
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
        made_by: Option<String>, future_type: Option<String>, generated_name: Option<String>,
        injection: InjectionFacts, deleted_by: Option<String>, may_release_sync: bool, may_lack_ca: bool,
        may_keep_old_keys: bool,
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
        non_root: bool, restarts_always: bool,
    }
    fields! { EnvVar => name: String, source: EnvSource, uses: Vec<Reference> }
    fields! { EnvFrom => source: EnvFromSource, prefix: String, optional: bool }
    fields! { VolumeMount =>
        name: String, mount_path: String, sub_path: Option<String>, sub_path_expr: Option<String>,
    }
    fields! { WorkloadFacts => terminating: bool, pod: PodTemplate, rollout: Rollout }
    fields! { PodTemplate =>
        containers: Vec<Container>, init_containers: Vec<Container>, volumes: Vec<Volume>, fs_group: bool,
        image_pull_secrets: Vec<String>, injection: InjectionRequest,
    }
    fields! { Reference => name: String, in_user_info: bool }
    fields! { Rollout =>
        resource_version: String, generation: i64, selector: Value, restarted_for: Option<Timestamp>,
        obstacle: Option<Obstacle>, progress_deadline: Option<i64>, updated: i64, is_running: bool,
        is_complete: bool, wants_no_pods: bool, owner: Option<Owner>,
    }
    fields! { Volume => name: String, source: VolumeSource }
    fields! { SecretSource => name: String, items: Vec<KeyToPath>, optional: bool, mode: Option<i64> }
    fields! { KeyToPath => key: String, path: String, mode: Option<i64> }
    fields! { InjectionFacts => contracts: BTreeMap<String, Lookup<Contract>>, coverage: Lookup<Coverage> }
    fields! { InjectionRequest => label: InjectLabel, contracts: Vec<String> }
    variants! { Lookup<u8> => Found(u8), Absent, Forbidden, Failed(ReadFailure), NotInInput, NotServed }
    variants! { ReadFailure => Connection, Timeout, Status(u16), Malformed, Internal }
    variants! { EnvSource =>
        SecretKey { name: String, key: String, optional: bool }, Other { optional: bool },
    }
    variants! { EnvFromSource => Secret(String), ConfigMap(String) }
    variants! { Obstacle => Owned, Paused, OnDelete, Partition }
    variants! { VolumeSource => Secret(SecretSource), Projected(Vec<ProjectedSource>), Other }
    variants! { ProjectedSource => Secret(SecretSource), Other { paths: Vec<String>, open: bool } }
    variants! { InjectLabel => Off, On, Invalid }
}

fn rules_injection<'a>() {
    use covenant::api::secret_contract::effective::EffectiveContract;
    use covenant::rules::Installation;
    use covenant::rules::facts::{InjectionRequest, PodTemplate};
    use covenant::rules::injection::{self, Contract, Contracts, Coverage, Error, Owner, Plan, Variable};
    use serde_json::Value;
    use std::collections::BTreeMap;

    let _: fn(&Contract) -> Option<(&str, &str)> = |it| it.workloads().next();
    signatures! { fn(&Value, &Installation) -> Option<Contract> = Contract::of_object }
    signatures! { fn(&EffectiveContract<'_>) -> Option<Contract> = Contract::of_valid }
    signatures! { fn(&Error) -> &'static str = Error::remedy }
    signatures! { fn(&Error) -> String = Error::of_workload }
    signatures! { fn(&'a str, &'a str) -> Owner<'a> = Owner::new }
    signatures! { fn(&'a Value) -> Option<Owner<'a>> = Owner::of_pod }
    signatures! { fn(&Plan<'a>, &mut PodTemplate) = Plan::apply }
    signatures! { fn(&str) -> Coverage = Coverage::as_shipped }
    signatures! { fn(Coverage) -> Option<Error> = Coverage::error }
    signatures! { fn(&PodTemplate, Option<Owner<'_>>, &'a Contracts) -> Plan<'a> = injection::plan }
    signatures! { fn(&InjectionRequest, &str) -> Vec<Error> = injection::missing_opt_in }
    fields! { Variable => name: String, secret: String, key: String, optional: bool }
    fields! { Plan<'a> => variables: BTreeMap<&'a str, Vec<&'a Variable>>, errors: Vec<Error> }
    variants! { Error =>
        NotInstalled, NamespaceExcluded, NoLabel(String), LabelValue, NotNamed(String), NoContracts,
        TooManyContracts, UnknownContract(String), InvalidContract { contract: String, error: String },
        NoOwner(String), NotListed { contract: String, kind: String, name: String },
        NoContainer { contract: String, container: String },
        InitContainer { contract: String, container: String },
        Conflict { contracts: [String; 2], container: String, variable: String }, NoAnnotation(String),
    }
    variants! { Coverage => Covered, NotInstalled, Excluded }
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
    signatures! { fn(&EffectiveContract<'_>, &ContractFacts, &Settings, Timestamp) -> Report = Report::judge }
    signatures! { fn(ContractCondition, EffectivePolicy) -> bool = state::counts }
    signatures! { fn(&EffectiveWorkload<'_>, &Lookup<WorkloadFacts>) -> Option<Message> =
        state::workload_doubt,
    }
    signatures! { fn(Vec<String>, usize) -> String = state::message_of_findings }
    signatures! { fn(&str) -> bool = state::has_note, state::is_sops_ciphertext }
    signatures! { fn(&EffectiveWorkload<'_>, &'a PodTemplate) -> Vec<&'a Container> =
        state::selected_containers,
    }
    signatures! { fn(&str, &[u8]) -> Option<&'static str> = state::variable_error }
    signatures! { fn(&EffectiveContract<'_>, &mut ContractFacts) = state::apply_injection }
    signatures! { fn(&EffectiveWorkload<'_>, &Lookup<WorkloadFacts>) -> bool = state::is_deleted_job }
    signatures! { fn(&PodTemplate) -> Vec<(String, &'static str)> = state::mount_errors }
    constants! { u64 => Settings::EVALUATION_STEPS }
    constants! { [&str; 3] => Settings::DENIED_TYPES }
    fields! { Settings => clock_skew: SignedDuration, evaluation_steps: u64, denied_types: Vec<String> }
    fields! { Verdict => status: ConditionStatus, reason: ContractReason, text: Message }
    fields! { Violation => key: String, rule: ViolationRule, text: Message }
    fields! { WorkloadFinding =>
        kind: String, name: String, container: String, key: Option<String>, reason: WorkloadFindingReason,
        fault: String, remedy: &'static str,
    }
    fields! { Report =>
        conditions: Vec<(ContractCondition, Verdict)>, observed_secret: Option<ObservedSecret>,
        missing_keys: Vec<String>, violations: Vec<Violation>, workload_findings: Vec<WorkloadFinding>,
        workload_finding_count: usize, notes: Vec<(ContractCondition, String)>,
        next_change: Option<Timestamp>, type_mismatch: Option<String>,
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
