//! The three PostgreSQL kinds in `api`.

fn api_postgresql_database() {
    use covenant::api::conditions::Condition;
    use covenant::api::postgresql_database::{
        self, Attempt, CredentialRef, PostgreSQLDatabaseSpec, PostgreSQLDatabaseStatus, Release,
        ServerIdentity,
    };
    use covenant::api::postgresql_tenant::rotation::Requests;
    use covenant::api::refs::{InstanceRef, TenantIdentity, TenantRef};

    signatures! { fn(&PostgreSQLDatabaseStatus) -> Requests = PostgreSQLDatabaseStatus::answered }
    constants! { &[&str] => postgresql_database::ENCODINGS }
    fields! { PostgreSQLDatabaseSpec =>
        instance_ref: InstanceRef, database: String, login_role: String, source: String,
        credential_ref: Option<CredentialRef>, reclaim_policy: String, tenant_ref: Option<TenantRef>,
        locale: Option<String>, encoding: Option<String>, connection_limit: Option<i32>,
    }
    fields! { CredentialRef => mount: String, path: String }
    fields! { PostgreSQLDatabaseStatus =>
        observed_generation: Option<i64>, phase: Option<String>, instance_uid: Option<String>,
        tenant_ref: Option<TenantIdentity>, tenant: Option<String>, attempt: Option<Attempt>,
        identity: Option<ServerIdentity>, rotation: Option<String>, credential_url: Option<String>,
        release: Option<Release>, last_release: Option<Release>, conditions: Vec<Condition>,
        revocation: Option<String>, connection_limit: Option<i32>, hand_back_pending: Option<bool>,
        pending_requests: Requests, login_was_open: bool, twin_role: Option<String>, has_grants: bool,
        guest_roles: Vec<String>, former_password: Option<String>,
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
        reclaim_policy: ReclaimPolicy<'a>, tenant: Option<EffectiveTenantRef<'a>>, locale: Option<&'a str>,
        encoding: Option<&'a str>, connection_limit: Option<i64>,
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
        AdminCredentialRef, AvailableExtension, DatabaseDefaults, Endpoint, PostgreSQLInstanceSpec,
        PostgreSQLInstanceStatus,
    };

    fields! { PostgreSQLInstanceSpec =>
        endpoint: Endpoint, admin_credential_ref: AdminCredentialRef, defaults: Option<DatabaseDefaults>,
        connect_role: Option<String>,
    }
    fields! { Endpoint =>
        host: String, hostaddr: String, port: i32, database: String, ssl_mode: String,
        address_policy: Option<String>,
    }
    fields! { AdminCredentialRef =>
        name: String, username_key: String, password_key: String, ca_key: Option<String>,
    }
    fields! { PostgreSQLInstanceStatus =>
        observed_generation: Option<i64>, phase: Option<String>, postgresql_version: Option<String>,
        system_identifier: Option<String>, available_extensions: Vec<AvailableExtension>,
        conditions: Vec<Condition>,
    }
    fields! { AvailableExtension => name: String, version: Option<String>, trusted: bool }
    fields! { DatabaseDefaults => reclaim_policy: Option<String>, connection_limit: Option<i32> }
}

fn api_postgresql_instance_effective<'a>() {
    use covenant::api::postgresql_instance::effective::{self, AddressPolicy, EffectiveInstance, SslMode};
    use serde_json::Value;

    open_words!(SslMode);
    signatures! { fn(&'a Value) -> EffectiveInstance<'a> = EffectiveInstance::of_object }
    signatures! { fn(Option<&'a str>, Option<&'a Value>) -> EffectiveInstance<'a> =
        EffectiveInstance::of_spec,
    }
    signatures! { fn(&EffectiveInstance<'a>) -> &'a str = EffectiveInstance::ca_key }
    signatures! { fn(&'a str) -> AddressPolicy<'a> = AddressPolicy::from_word }
    signatures! { fn(AddressPolicy<'a>) -> &'a str = AddressPolicy::as_str }
    signatures! { fn(AddressPolicy<'a>) -> bool = AddressPolicy::is_known }
    constants! { i32 => effective::DEFAULT_PORT }
    constants! { &str =>
        effective::DEFAULT_DATABASE, effective::DEFAULT_USERNAME_KEY, effective::DEFAULT_PASSWORD_KEY,
        effective::DEFAULT_CA_KEY,
    }
    constants! { &[&str] => AddressPolicy::VALUES }
    fields! { EffectiveInstance<'a> =>
        name: Option<&'a str>, host: Option<&'a str>, hostaddr: Option<&'a str>, port: i64, database: &'a str,
        ssl_mode: SslMode<'a>, credential_name: Option<&'a str>, username_key: &'a str, password_key: &'a str,
        declared_ca_key: Option<&'a str>, address_policy: AddressPolicy<'a>,
    }
    variants! { SslMode<'a> => Unknown(&'a str), Disable, Require, VerifyCa, VerifyFull }
    variants! { AddressPolicy<'a> => Pinned, Resolve, Unknown(&'a str) }
}

fn api_postgresql_tenant() {
    use covenant::api::conditions::Condition;
    use covenant::api::postgresql_tenant::delivery::DeliverySpec;
    use covenant::api::postgresql_tenant::grants::{Grant, GrantStatus};
    use covenant::api::postgresql_tenant::rotation::{LoginStatus, Requests, RotationSpec};
    use covenant::api::postgresql_tenant::{
        DeliveredSecret, PostgreSQLTenantSpec, PostgreSQLTenantStatus, Provision,
    };
    use covenant::api::refs::{DatabaseIdentity, DatabaseRef, InstanceRef};

    signatures! { fn(&PostgreSQLTenantStatus) -> Requests =
        PostgreSQLTenantStatus::answered, PostgreSQLTenantStatus::answered_of_database,
    }
    fields! { PostgreSQLTenantSpec =>
        provision: Option<Provision>, database_ref: Option<DatabaseRef>, extensions: Vec<String>,
        secret_name: Option<String>, delivery: Option<DeliverySpec>, rotation: Option<RotationSpec>,
        grants: Vec<Grant>,
    }
    fields! { Provision =>
        instance_ref: InstanceRef, database: Option<String>, login_role: Option<String>,
        locale: Option<String>, encoding: Option<String>,
    }
    fields! { PostgreSQLTenantStatus =>
        observed_generation: Option<i64>, phase: Option<String>, database: Option<String>,
        login_role: Option<String>, database_ref: Option<DatabaseIdentity>, secret_name: Option<String>,
        binding: Option<DeliveredSecret>, credential_url: Option<String>, rotation: Option<String>,
        installed_extensions: Vec<String>, conditions: Vec<Condition>, revocation: Option<String>,
        login: Option<LoginStatus>, pending_requests: Requests, reclaim_policy: Option<String>,
        imported: bool, grants: Vec<GrantStatus>, granted_access: Option<String>,
    }
    fields! { DeliveredSecret => name: String }
}

fn api_postgresql_tenant_delivery<'a>() {
    use covenant::api::postgresql_tenant::delivery::{self, DeliverySpec, Segment};
    use std::collections::BTreeMap;

    let _: fn() -> Option<&'static str> = || delivery::placeholders().next();
    signatures! { fn(&str) -> Vec<Segment<'_>> = delivery::segments }
    constants! { [&str; 14] => delivery::STANDARD_KEYS }
    constants! { &str => delivery::ENCODED_USERNAME, delivery::ENCODED_PASSWORD, delivery::OWNER }
    fields! { DeliverySpec =>
        ca_path: Option<String>, keys: BTreeMap<String, String>, labels: BTreeMap<String, String>,
        annotations: BTreeMap<String, String>, database: Option<String>,
    }
    variants! { Segment<'a> => Text(&'a str), Placeholder(&'a str), Unclosed }
}

fn api_postgresql_tenant_effective<'a>() {
    use covenant::api::postgresql_tenant::effective::{
        self, EffectiveProvision, EffectiveTenant, TenantSource,
    };
    use covenant::api::raw::Indexed;
    use serde_json::Value;

    let _: fn(&EffectiveTenant<'a>) -> Option<&'a str> = |it| it.secret_keys().next();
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
        extensions: Vec<Indexed<&'a str>>, declared_secret_name: Option<&'a str>, delivery: Option<&'a Value>,
    }
    fields! { EffectiveProvision<'a> =>
        instance: Option<&'a str>, database: Option<&'a str>, login_role: Option<&'a str>,
        locale: Option<&'a str>, encoding: Option<&'a str>,
    }
    variants! { TenantSource<'a> =>
        Provision(EffectiveProvision<'a>), DatabaseRef(Option<&'a str>),
        Both { provision: EffectiveProvision<'a>, database_ref: Option<&'a str> }, Neither,
    }
}

fn api_postgresql_tenant_grants() {
    use covenant::api::postgresql_tenant::grants::{
        Access, Grant, GrantReason, GrantState, GrantStatus, GuestName, GuestRef, MAX_GRANTS,
    };

    closed_words!(Access);
    closed_words!(GrantReason);
    closed_words!(GrantState);
    constants! { usize => MAX_GRANTS }
    fields! { Grant => tenant_ref: GuestRef, access: String }
    fields! { GuestRef => namespace: Option<String>, name: String }
    fields! { GuestName => namespace: String, name: String }
    fields! { GrantStatus =>
        tenant_ref: GuestName, access: String, state: String, reason: String, message: String,
        role: Option<String>,
    }
    variants! { Access => ReadOnly, ReadWrite }
    variants! { GrantState => Active, Waiting, Ending }
    variants! { GrantReason =>
        Granted, GrantPending, NoConsent, GuestNotReady, OwnerNotReady, OtherInstance, ImportNotSupported,
        RevocationRequired, AwaitingHandBack, PublicCanCreate, Preparing, GroupConflict, MembershipRemains,
        GrantFailed, AccessRemains,
    }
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

fn api_refs() {
    use covenant::api::refs::{DatabaseIdentity, DatabaseRef, InstanceRef, TenantIdentity, TenantRef};

    fields! { InstanceRef => name: String }
    fields! { DatabaseRef => name: String }
    fields! { TenantRef => namespace: String, name: String, uid: String }
    fields! { TenantIdentity => namespace: String, name: String, uid: String }
    fields! { DatabaseIdentity => name: String, uid: String }
}
