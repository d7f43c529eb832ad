//! Grants between Tenants, and a few other fields and names, as released at `ad47f05`.

fn api() {
    use covenant::api::events::Reason;
    use covenant::api::names;
    use covenant::api::postgresql_database::PostgreSQLDatabaseStatus;
    use covenant::api::postgresql_instance::PostgreSQLInstanceSpec;
    use covenant::api::postgresql_tenant::delivery::DeliverySpec;
    use covenant::api::secret_contract::Content;

    signatures! { fn(Reason) -> &'static str = Reason::as_str }
    constants! { &str => names::CREDENTIAL_UID_ANNOTATION, covenant::api::texts::HOST_IS_A_DNS_NAME }
    fields! { PostgreSQLDatabaseStatus => has_grants: bool, guest_roles: Vec<String>, former_password: Option<String> }
    fields! { PostgreSQLInstanceSpec => connect_role: Option<String> }
    fields! { DeliverySpec => database: Option<String> }
    fields! { Content => empty_keys: Option<Vec<String>> }
}

fn api_grants() {
    use covenant::api::postgresql_tenant::grants::{
        Access, Grant, GrantReason, GrantState, GrantStatus, GuestName, GuestRef, MAX_GRANTS,
    };
    use covenant::api::postgresql_tenant::{PostgreSQLTenantSpec, PostgreSQLTenantStatus};

    closed_words!(Access);
    closed_words!(GrantReason);
    closed_words!(GrantState);
    constants! { usize => MAX_GRANTS }
    fields! { Grant => tenant_ref: GuestRef, access: String }
    fields! { GuestRef => namespace: Option<String>, name: String }
    fields! { GuestName => namespace: String, name: String }
    fields! { GrantStatus =>
        tenant_ref: GuestName, access: String, state: String, reason: String, message: String, role: Option<String>,
    }
    fields! { PostgreSQLTenantSpec => grants: Vec<Grant> }
    fields! { PostgreSQLTenantStatus =>
        reclaim_policy: Option<String>, imported: bool, grants: Vec<GrantStatus>, granted_access: Option<String>,
    }
    variants! { Access => ReadOnly, ReadWrite }
    variants! { GrantState => Active, Waiting, Ending }
}

fn rules_scan<'a>() {
    use covenant::rules::scan::{Row, Use, User};

    signatures! { fn(&'a Row<'a>) -> Option<(&'a User, &'a Use)> = Row::most_affected }
}
