//! Items of `rules::scan`.

fn rules_scan<'a>() {
    use covenant::api::Message;
    use covenant::api::secret_contract::SecretContractSpec;
    use covenant::rules::facts::{InjectionRequest, Lookup, SecretFacts, WorkloadFacts};
    use covenant::rules::injection::Coverage;
    use covenant::rules::scan::makers::Maker;
    use covenant::rules::scan::{
        Contract, Declaration, Estate, Finding, ObjectRef, Presence, Row, ScanReason, SecretName, Settings,
        Use, User, Way,
    };
    use jiff::Timestamp;
    use serde_json::Value;
    use std::collections::BTreeSet;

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
    constants! { &[ScanReason] => ScanReason::ALL }
    fields! { Contract => name: SecretName, user: ObjectRef, spec: SecretContractSpec }
    fields! { Settings =>
        made_elsewhere: Vec<Declaration>, is_complete: bool, is_cluster: bool,
        contracts_at: Option<Timestamp>,
    }
    fields! { Row<'a> =>
        secret: &'a SecretName, users: Vec<(&'a User, Vec<&'a Use>)>, makers: Vec<&'a Maker>,
        is_made_elsewhere: bool, presence: Presence, keys: Option<BTreeSet<String>>,
    }
    fields! { Finding =>
        reason: ScanReason, object: ObjectRef, secret: Option<SecretName>, key: Option<String>,
        text: Message, related: Option<ObjectRef>,
    }
    fields! { Use =>
        secret: SecretName, key: Option<String>, way: Way, optional: bool, container: Option<String>,
    }
    fields! { User =>
        object: ObjectRef, uses: Vec<Use>, is_running: bool, workload: Option<WorkloadFacts>,
        injection: InjectionRequest,
    }
    fields! { SecretName => namespace: String, name: String }
    fields! { ObjectRef => namespace: String, kind: String, name: String, api_version: String, id: usize }
    variants! { Presence => Made, Stored, Absent, NoMaker, Unread }
    variants! { ScanReason =>
        KeyNotMade, SecretNotMade, SimilarSecret, TemplateFieldMissing, MakerDefinedTwice, PullSecretIgnored,
        ContainerCannotStart, NotInjected, ContractUnknown, MakerUnknown, NotReadable, NoPodTemplate,
        ChartNotRendered,
    }
    variants! { Way => Variable, Volume, SubPath, ImagePull, Tls }
}

fn rules_scan_makers<'a>() {
    use covenant::rules::scan::ObjectRef;
    use covenant::rules::scan::makers::{self, Maker, Makers, Reach};
    use serde_json::Value;
    use std::collections::BTreeSet;

    signatures! { fn(&Value) -> Option<BTreeSet<String>> = makers::sealed_keys }
    signatures! { fn(&Value, &ObjectRef) -> Vec<Maker> = Maker::of_object }
    signatures! { fn(&mut Makers, &ObjectRef, Vec<Maker>) -> Vec<Maker> = Makers::insert }
    signatures! { fn(&'a Makers, &str, &str) -> Vec<&'a Maker> = Makers::of_secret }
    signatures! { fn(&[&Maker]) -> Option<BTreeSet<String>> = makers::combined_keys }
    signatures! { fn(&str, &str) -> bool = makers::matches }
    fields! { Maker =>
        object: ObjectRef, secret: String, reach: Reach, keys: Option<BTreeSet<String>>,
        type_: Option<String>, is_byproduct: bool,
    }
    variants! { Reach => Namespace, Pattern, OtherNamespaces, Cluster }
}
