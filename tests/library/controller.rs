//! Checks at compile time that every released path of the database controller still resolves.
#![expect(unused_imports, reason = "the imports are the test")]
#![expect(deprecated, reason = "released items stay")]

mod backend {
    use covenant::controller::database::backend::{
        Backend, Change, ChangeKind, Check, Inspection, Job, PostgresBackend, Report, Unusable,
    };
}

mod binding {
    use covenant::controller::database::binding::{
        Act, Context, Crds, Database, Delivery, Event, EventReason, Graph, Instance, InstanceObservation,
        Lease, LiveReads, Metadata, Object, ObjectKey, Observation, Operation, Outcome, Read, Resource,
        SecretName, SharedDatabase, Status, Step, StepName, Target, Tenant, Tried, Verification,
        WantedSecret, Withdrawal, Write, plan_database, plan_instance, plan_tenant, tenant_key,
    };
}

mod credentials {
    use covenant::controller::database::credentials::{
        CLUSTER_MOUNT, Credential, CredentialStore, Entry, OpenBao, OpenBaoFlags, Owner, Password,
        StoreError, StoreKind, Stored,
    };
}

mod delivery {
    use covenant::controller::database::delivery::{
        Delivery, DeliveryError, ExternalSecret, Withdrawn, check_guard, deliver, withdraw,
    };
}

mod postgres {
    use covenant::controller::database::postgres::{Login, LoginChange, PgError, PgErrorKind, Session};
}

mod provision {
    use covenant::controller::database::provision::{
        Action, Blocker, Consumer, DropAction, DropBlocker, DropBlockers, DropCause, Endpoint, Found,
        FoundDatabase, FoundRole, Locale, MarkedRole, Method, Overlap, OverlapStep, Remains, Reset,
        Retirement, Rotation, RotationPlanner, ServerInfo, StoredState, Waiting, Wanted, drop_name,
        import_faults, import_note, is_still_imported, lost_marker, marked_uid, marker, name_blocker,
        needs_connection_limit, next_drop_action, reassigned, roles_without_admin_option, server_faults,
        server_notes, setup_notes, switch_blockers, twin_name,
    };
}

mod rotation {
    use covenant::controller::database::rotation::{
        Consumer, Logins, Method, Overlap, OverlapStep, Parameter, Reset, ResetPlanner, Retirement,
        RoleSettings, Rotation, RotationPlanner, Waiting, name_blocker, switch_blockers, twin_name,
    };
}

mod binding_at_the_root {
    use covenant::binding::{
        Act, Context, Crds, Database, Delivery, Event, EventReason, Graph, Instance, InstanceObservation,
        Lease, LiveReads, Metadata, NamespacedName, Object, ObjectKey, Observation, Operation, Outcome,
        Proof, Read, Resource, SecretName, SharedDatabase, Status, Step, StepName, Target, Tenant, Tried,
        Verification, WantedSecret, Withdrawal, Write, plan_database, plan_instance, plan_tenant, tenant_key,
    };
}

mod provision_at_the_root {
    use covenant::provision::{
        Action, Blocker, Consumer, DropAction, DropBlocker, DropBlockers, DropCause, Endpoint, Found,
        FoundDatabase, FoundRole, Kept, Leaving, Locale, MarkedRole, Method, Obstacle, Overlap, OverlapStep,
        Remains, Reset, Retirement, Rotation, RotationPlanner, ServerInfo, StoredState, Survey, Waiting,
        Wanted, drop_name, import_faults, import_note, is_still_imported, leave, lost_marker, marked_uid,
        marker, name_blocker, needs_connection_limit, next_drop_action, parked_name, reassigned,
        roles_without_admin_option, server_faults, server_notes, setup_notes, switch_blockers, twin_name,
    };
}

mod postgres_at_the_root {
    use covenant::postgres::{Fault, FaultKind, Login, LoginChange, PgError, PgErrorKind, Session};
}

mod credentials_at_the_root {
    use covenant::credentials::{
        Backend, CLUSTER_MOUNT, Credential, CredentialStore, Delivery, DeliveryError, DeliveryFault, Entry,
        ExternalSecret, OpenBao, OpenBaoFlags, Owner, Password, Store, StoreError, StoreFault, StoreKind,
        Stored, Withdrawn, check_guard, deliver, withdraw,
    };
}

fn former_names_and_planners() {
    use covenant::binding::Observation;
    use covenant::controller::database::DatabaseController;
    use covenant::controller::database::rotation::{ResetPlanner, RotationPlanner};
    use covenant::controller::{BindingProcess, Servers};
    use covenant::credentials::Store;
    use covenant::postgres::Session;
    use covenant::provision::{Action, DropAction, DropCause, Found, Remains, StoredState, Wanted};

    let _ = (Action::StoreNext, Action::Rotate, DropAction::CloseTwin, Observation::LoginOpen);
    let _ =
        (Wanted::next, ResetPlanner::reset, ResetPlanner::begin, DropCause::covers, Remains::of_provisioned);
    let _ = (RotationPlanner::reset, RotationPlanner::begin_reset, RotationPlanner::is_rotating);
    let _ = (RotationPlanner::owner_needs_login, RotationPlanner::overlap_step);
    let _ = (Found::own_twin, Found::is_open, Found::has_connection_limit, Found::identity);
    let _ = (
        Session::remove_twin,
        Session::twin_differences,
        Session::set_marker,
        Store::check_delivery,
        Store::database_with,
    );
    let _ = |stored: StoredState<'_>| (stored.reset, stored.is_rotating);
}
