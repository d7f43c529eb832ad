//! The health of reasons, pending requests, and the scan's tallies and makers, as released at `75db775`.

fn api() {
    use covenant::api::conditions::{ContractReason, DatabaseReason, Health, InstanceReason, TenantReason};
    use covenant::api::postgresql_database::PostgreSQLDatabaseStatus;
    use covenant::api::postgresql_tenant::rotation::Requests;
    use covenant::api::postgresql_tenant::{PostgreSQLTenantStatus, delivery};

    signatures! { fn(ContractReason) -> Health = ContractReason::health }
    signatures! { fn(DatabaseReason) -> Health = DatabaseReason::health }
    signatures! { fn(InstanceReason) -> Health = InstanceReason::health }
    signatures! { fn(TenantReason) -> Health = TenantReason::health }
    constants! { &str => delivery::OWNER }
    fields! { PostgreSQLDatabaseStatus =>
        pending_requests: Requests, login_was_open: bool, twin_role: Option<String>,
    }
    fields! { PostgreSQLTenantStatus => pending_requests: Requests }
    variants! { Health => Healthy, Progressing, Degraded }
}

fn rules_scan<'a>() {
    use covenant::rules::finding::Severity;
    use covenant::rules::scan::{
        Contract, Estate, Evaluation, ObjectRef, Row, ScanReason, SecretName, Settings, Tally, Use, User,
    };
    use jiff::Timestamp;
    use serde_json::Value;

    signatures! { fn(&mut Estate, &SecretName, &[Value]) = Estate::add_managed_fields }
    signatures! { fn(&'a Row<'a>) -> Option<(&'a User, &'a Use)> = Row::neediest }
    signatures! { fn(&Row<'a>) -> Evaluation = Row::evaluation }
    signatures! { fn(&[Row<'_>]) -> Tally = Tally::of }
    signatures! { fn(&mut Tally, Tally) = std::ops::AddAssign::add_assign }
    signatures! { fn(&SecretName) -> bool = SecretName::is_anywhere }
    signatures! { fn(&Use) -> Severity = Use::severity }
    let _: fn(&Use) -> Option<String> = |it| it.name_path()?.next();
    let _: fn(&Use) -> Option<String> = |it| it.key_path()?.next();
    constants! { &str => SecretName::ANY_NAMESPACE }
    fields! { Contract => implausible_keys: Vec<String> }
    fields! { Settings => now: Option<Timestamp>, substitutes_variables: bool }
    fields! { Row<'a> => presumed: Option<&'a ObjectRef> }
    fields! { Tally =>
        evaluated: usize, keys_unknown: usize, maker_presumed: usize, no_maker: usize, optional: usize,
        not_readable: usize,
    }
    variants! { Evaluation => Compared, KeysUnknown, MakerPresumed, NoMaker, Optional, NotReadable }
    variants! { ScanReason =>
        MakerLeftOut, MakerRemoved, MakerConflict, SealedForOtherNamespace, ImplausibleValue, FileNotMounted,
        StalePods, RootBroken, NotFollowed, FileSkipped, UnusedSetting,
    }
    variants! { covenant::rules::scan::Way => Field }
}

fn rules_scan_makers() {
    use covenant::rules::scan::SecretName;
    use covenant::rules::scan::makers::{Maker, Role};
    use std::collections::BTreeSet;

    signatures! { fn(&Maker) -> SecretName = Maker::target }
    fields! { Maker =>
        listed_keys: BTreeSet<String>, namespace: Option<String>, role: Role, issuer: Option<SecretName>,
    }
    variants! { Role => Creates, Owns, Merges, WhileMounted }
}
