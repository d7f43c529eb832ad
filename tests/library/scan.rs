//! `rules::scan`.

fn rules_scan<'a>() {
    use covenant::api::message::Message;
    use covenant::api::secret_contract::SecretContractSpec;
    use covenant::rules::facts::{InjectionRequest, Lookup, SecretFacts, WorkloadFacts};
    use covenant::rules::finding::Severity;
    use covenant::rules::injection::Coverage;
    use covenant::rules::scan::makers::Maker;
    use covenant::rules::scan::{
        Contract, Declaration, Estate, Evaluation, Finding, ObjectRef, Presence, Row, ScanReason, SecretName,
        Settings, Tally, Use, User, Way,
    };
    use jiff::Timestamp;
    use serde_json::Value;
    use std::collections::BTreeSet;

    let _: fn(&Use) -> Option<String> = |it| it.name_path()?.next();
    let _: fn(&Use) -> Option<String> = |it| it.key_path()?.next();
    signatures! { fn(&Estate, &[Row<'_>]) -> Vec<Contract> = Estate::contracts }
    signatures! { fn(Settings) -> Estate = Estate::new }
    signatures! { fn(&mut Estate, &Value, &ObjectRef) -> bool = Estate::add }
    signatures! { fn(&mut Estate, &Value, &ObjectRef) = Estate::add_affected, Estate::add_stored_contract }
    signatures! { fn(&mut Estate, SecretName, SecretFacts) = Estate::add_values }
    signatures! { fn(&mut Estate, SecretName, Lookup<SecretFacts>) = Estate::add_stored }
    signatures! { fn(&mut Estate, SecretName) = Estate::add_listed }
    signatures! { fn(&Estate, &SecretName) -> bool = Estate::is_listed }
    signatures! { fn(&Estate) -> bool = Estate::is_complete }
    signatures! { fn(&Estate) -> usize = Estate::pod_templates }
    signatures! { fn(&Estate) -> BTreeSet<String> =
        Estate::namespaces_of_makers, Estate::namespaces_with_injection,
    }
    signatures! { fn(&Estate) -> BTreeSet<SecretName> = Estate::secrets_to_read }
    signatures! { fn(&Estate) -> Vec<Row<'_>> = Estate::rows }
    signatures! { fn(&Estate, &[Row<'_>]) -> Vec<Finding> = Estate::findings }
    signatures! { fn(&mut Estate, bool) = Estate::finish_contracts }
    signatures! { fn(&mut Estate, String, Coverage) = Estate::set_coverage }
    signatures! { fn(&Row<'a>) -> bool = Row::is_required }
    signatures! { fn(&'a Row<'a>) -> BTreeSet<&'a str> = Row::required_keys }
    signatures! { fn(&'a Row<'a>) -> Vec<&'a ObjectRef> = Row::made_by }
    signatures! { fn(ScanReason) -> &'static str =
        ScanReason::as_str, ScanReason::explain, ScanReason::next_step,
    }
    signatures! { fn(&str) -> Option<ScanReason> = ScanReason::from_word }
    signatures! { fn(&Value, &ObjectRef) -> Option<User> = User::of_object }
    signatures! { fn(&str, &str) -> SecretName = SecretName::new }
    signatures! { fn(&Value, &str, usize) -> ObjectRef = ObjectRef::new }
    signatures! { fn(&ObjectRef) -> &str = ObjectRef::group }
    signatures! { fn(&mut Estate, &SecretName, &[Value]) = Estate::add_managed_fields }
    signatures! { fn(&'a Row<'a>) -> Option<(&'a User, &'a Use)> = Row::neediest, Row::most_affected }
    signatures! { fn(&Row<'a>) -> Evaluation = Row::evaluation }
    signatures! { fn(&[Row<'_>]) -> Tally = Tally::of }
    signatures! { fn(&mut Tally, Tally) = std::ops::AddAssign::add_assign }
    signatures! { fn(&SecretName) -> bool = SecretName::is_anywhere }
    signatures! { fn(&Use) -> Severity = Use::severity }
    constants! { &[ScanReason] => ScanReason::ALL }
    constants! { &str => SecretName::ANY_NAMESPACE }
    fields! { Contract =>
        name: SecretName, user: ObjectRef, spec: SecretContractSpec, implausible_keys: Vec<String>,
        omitted_workloads: Vec<(ObjectRef, String)>,
    }
    fields! { Settings =>
        made_elsewhere: Vec<Declaration>, is_complete: bool, is_cluster: bool,
        contracts_at: Option<Timestamp>, now: Option<Timestamp>, substitutes_variables: bool,
    }
    fields! { Finding =>
        reason: ScanReason, object: ObjectRef, secret: Option<SecretName>, key: Option<String>, text: Message,
        related: Option<ObjectRef>, severity: Severity, field: Option<String>,
    }
    fields! { SecretName => namespace: String, name: String }
    fields! { ObjectRef => namespace: String, kind: String, name: String, api_version: String, id: usize }
    fields! { Tally =>
        evaluated: usize, keys_unknown: usize, maker_presumed: usize, no_maker: usize, optional: usize,
        not_readable: usize,
    }
    public_fields! { Row<'a> =>
        secret: &'a SecretName, users: Vec<(&'a User, Vec<&'a Use>)>, makers: Vec<&'a Maker>,
        is_made_elsewhere: bool, presence: Presence, keys: Option<BTreeSet<String>>,
        presumed: Option<&'a ObjectRef>,
    }
    public_fields! { Use =>
        secret: SecretName, key: Option<String>, way: Way, optional: bool, container: Option<String>,
    }
    public_fields! { User =>
        object: ObjectRef, uses: Vec<Use>, is_running: bool, workload: Option<WorkloadFacts>,
        injection: InjectionRequest,
    }
    variants! { Presence => Made, Stored, Absent, NoMaker, Unread }
    variants! { ScanReason =>
        KeyNotMade, SecretNotMade, SimilarSecret, TemplateFieldMissing, MakerDefinedTwice, PullSecretIgnored,
        ContainerCannotStart, NotInjected, ContractUnknown, MakerUnknown, NotReadable, NoPodTemplate,
        ChartNotRendered, MakerLeftOut, MakerRemoved, MakerConflict, SealedForOtherNamespace,
        ImplausibleValue, FileNotMounted, StalePods, RootBroken, NotFollowed, FileSkipped, UnusedSetting,
        MakerFailing, HostNotCovered, PullLoginMissing, ValueChanges, NotDecrypted, PlaceholderSubstituted,
        AppliedWithForce, InvalidReference, MakerFieldIgnored, SecretAsConfigMap, VariableOverridden,
        FileNotReadable, UsernameNotTaken, VariableNotDefined, MakerTooLate, MakerDeleted, BaseNotAncestor,
    }
    variants! { Way => Variable, Volume, SubPath, ImagePull, Tls, Field }
    variants! { Evaluation => Compared, KeysUnknown, MakerPresumed, NoMaker, Optional, NotReadable }
}

fn rules_scan_makers<'a>() {
    use covenant::rules::scan::makers::{self, Maker, Makers, Reach, Role};
    use covenant::rules::scan::{ObjectRef, SecretName};
    use serde_json::Value;
    use std::collections::BTreeSet;

    let _: fn(&Value) -> Option<(Option<&str>, &str)> = |it| makers::tls_secrets(it).next();
    let _: fn(&Makers) -> Option<&Maker> = |it| it.iter().next();
    signatures! { fn(&Value) -> Option<BTreeSet<String>> = makers::sealed_keys }
    signatures! { fn(&Value, &ObjectRef) -> Vec<Maker> = Maker::of_object }
    signatures! { fn(&mut Makers, &ObjectRef, Vec<Maker>) -> Vec<Maker> = Makers::insert }
    signatures! { fn(&'a Makers, &str, &str) -> Vec<&'a Maker> = Makers::of_secret }
    signatures! { fn(&[&Maker]) -> Option<BTreeSet<String>> = makers::combined_keys }
    signatures! { fn(&str, &str) -> bool = makers::matches }
    signatures! { fn(&Maker) -> SecretName = Maker::target }
    fields! { Maker =>
        object: ObjectRef, secret: String, reach: Reach, keys: Option<BTreeSet<String>>,
        type_: Option<String>, is_byproduct: bool, listed_keys: BTreeSet<String>, namespace: Option<String>,
        role: Role, issuer: Option<SecretName>,
    }
    variants! { Reach => Namespace, Pattern, OtherNamespaces, Cluster }
    variants! { Role => Creates, Owns, Merges, WhileMounted }
}
