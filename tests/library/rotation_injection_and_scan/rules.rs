//! Items of `rules`, mostly for injection. `scan.rs` has those of `rules::scan`.

fn rules_facts() {
    use covenant::api::secret_contract::EffectiveContract;
    use covenant::rules::facts::{
        ContractFacts, InjectLabel, InjectionFacts, InjectionRequest, Lookup, PodTemplate, SecretFacts,
        WorkloadFacts,
    };
    use covenant::rules::injection::{Contract, Coverage};
    use std::collections::{BTreeMap, BTreeSet};

    signatures! { fn(&InjectionRequest) -> bool = InjectionRequest::is_labelled }
    signatures! { fn(&str) -> &'static [&'static str] = WorkloadFacts::pod_spec_path }
    signatures! { fn(&ContractFacts, &EffectiveContract<'_>) -> bool = ContractFacts::involves_injection }
    signatures! { fn(&ContractFacts, &EffectiveContract<'_>) -> BTreeSet<String> =
        ContractFacts::other_contracts,
    }
    constants! { InjectionFacts => InjectionFacts::NONE }
    constants! { [&str; 2] => SecretFacts::PULL_TYPES }
    fields! { InjectionFacts => contracts: BTreeMap<String, Lookup<Contract>>, coverage: Lookup<Coverage> }
    fields! { InjectionRequest => label: InjectLabel, contracts: Vec<String> }
    fields! { PodTemplate => image_pull_secrets: Vec<String>, injection: InjectionRequest }
    fields! { ContractFacts =>
        made_by: Option<String>, future_type: Option<String>, generated_name: Option<String>,
        injection: InjectionFacts,
    }
    variants! { InjectLabel => Off, On, Invalid }
}

fn rules_id() {
    use covenant::rules::id::RuleId;

    variants! { RuleId =>
        ContractMinValidity, ContractWorkloadVersion, ContractInjection, TenantLocale, TenantDelivery,
        TenantRotation, DatabaseSettings, PodInjection,
    }
}

fn rules_injection<'a>() {
    use covenant::api::secret_contract::EffectiveContract;
    use covenant::rules::Installation;
    use covenant::rules::facts::{InjectionRequest, PodTemplate};
    use covenant::rules::injection::{self, Contract, Contracts, Coverage, Error, Owner, Plan, Variable};
    use serde_json::Value;
    use std::collections::BTreeMap;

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
        Conflict { contracts: [String; 2], container: String, variable: String },
    }
    variants! { Coverage => Covered, NotInstalled, Excluded }
}

fn rules_secret_contract_state() {
    use covenant::api::secret_contract::EffectiveContract;
    use covenant::api::secret_contract::effective::EffectiveWorkload;
    use covenant::rules::facts::{ContractFacts, Lookup, PodTemplate, WorkloadFacts};
    use covenant::rules::secret_contract::state::{self, Report, WorkloadFinding};

    signatures! { fn(&str, &[u8]) -> Option<&'static str> = state::variable_error }
    signatures! { fn(&str) -> bool = state::is_sops_ciphertext }
    signatures! { fn(&EffectiveContract<'_>, &mut ContractFacts) = state::apply_injection }
    signatures! { fn(&EffectiveWorkload<'_>, &Lookup<WorkloadFacts>) -> bool = state::is_deleted_job }
    signatures! { fn(&PodTemplate) -> Vec<(String, &'static str)> = state::mount_errors }
    fields! { WorkloadFinding => remedy: &'static str }
    fields! { Report => type_mismatch: Option<String> }
}

fn rules_world<'a>() {
    use covenant::api::Kind;
    use covenant::rules::world::{Key, Objects, World};
    use serde_json::Value;

    signatures! { fn(&'a Objects, Kind, &str, &str) -> Option<&'a Value> = World::find }
    signatures! { fn(&'a Objects, Kind, &Key) -> Box<dyn Iterator<Item = &'a Value> + 'a> = World::having }
    signatures! { fn(&Objects) -> bool = World::knows_absence }
}
