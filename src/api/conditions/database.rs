//! The condition types and reasons of the three PostgreSQL kinds.

use super::health::ready_reasons;
use crate::api::words::closed_words;

closed_words! {
    /// The conditions of `PostgreSQLInstance`, `PostgreSQLDatabase` and `PostgreSQLTenant`.
    pub enum DatabaseCondition {
        /// Instance: True when the server was reached, identified, and grants the required privileges. Database: True when
        /// the database was verified and is free to be bound, or is bound and verified. Tenant: True when the credential
        /// was verified and delivered. False: the reason names the blocker. Unknown: it could not be determined.
        Ready,
        /// Tenant: False while the server of the database is unreachable. Ready then keeps its last verified value.
        ServerReachable,
        /// Tenant with `spec.rotation`: True when only the delivered login is enabled and no rotation is due. False: the
        /// reason says what the rotation is waiting for. Does not affect Ready.
        RotationComplete,
    }
}

closed_words! {
    /// The reasons of a Tenant's RotationComplete: a closed list.
    pub enum RotationReason {
        /// True: only the delivered login is enabled, and no rotation is due.
        Complete,
        /// False: the rotation cannot start or continue. The delivered login is not affected.
        RotationBlocked => "do what the message says; the controller tries again by itself",
        /// False: the new login is not in the Secret yet. The old login keeps working, even past `maxOverlap`.
        DeliveryPending => "wait a moment; if this stays, the Tenant's Ready says why",
        /// False: Pods that use the Secret were created before the new login was delivered. The old login keeps
        /// working.
        PodsOutdated => "restart the Pods that the message names, or set spec.rotation.maxOverlap",
        /// False: the new login is delivered, and the old login keeps working at least until `minOverlap` has passed.
        OverlapRunning => "wait for the end of minOverlap",
        /// False: the old login still has sessions on the server, so it keeps working.
        SessionsOpen
            => "give the new login to the clients at the addresses in the message, or set spec.rotation.maxOverlap",
    }
}

ready_reasons! {
    /// The reasons of an Instance's Ready: a closed list.
    pub enum InstanceReason {
        /// False: the controller has not inspected the server yet.
        ServerNotObserved: Progressing => "wait a moment; if this stays, check that the controller is running",
        /// True: the server was reached, identified, and grants the required privileges.
        Ready: Healthy,
        /// False: the Secret with the administrator's credential does not exist, or lacks a key that the Instance names.
        CredentialNotFound: Progressing
            => "create the Secret, or correct spec.adminCredentialRef, as the message says",
        /// False: the server does not accept the administrator's name and password.
        CredentialRefused: Degraded
            => "correct the administrator's name and password in the Secret; the controller retries at once",
        /// False: no usable server answers at the endpoint: the address or port is wrong, or the server is down, starting,
        /// full, or too slow.
        ServerUnreachable: Progressing
            => "check that the server runs at spec.endpoint and the controller may reach it; the controller retries automatically",
        /// False: the server offers no TLS, its certificate cannot be verified, or it asks for the password in clear text.
        ConnectionNotSecure: Degraded
            => "correct the server's certificate or the CA in the Secret, as the message says",
        /// False: the administrator lacks required privileges; the message prints the statement that grants them.
        RightsMissing: Degraded => "run the statement in the message as the server's superuser",
        /// False: the server accepts no writes: it is a standby, or was made read-only.
        ServerReadOnly: Degraded => "point spec.endpoint at the primary server",
        /// False: the server is older than PostgreSQL 14.
        VersionNotSupported: Degraded => "use a server of PostgreSQL 14 or newer",
        /// False: a different server than the recorded one answers at the endpoint. Nothing on it is trusted until an
        /// administrator confirms it; the message prints the command.
        InstanceIdentityChanged: Degraded
            => "find out which server answers at the endpoint; if it is the right one, run the command in the message",
        /// False: the Instance is being deleted but is still in use; the message lists what uses it.
        DeletionBlocked: Degraded => "delete what the message lists first",
        /// False: the stored spec breaks a rule that admission would refuse today. The object is not reconciled until it is
        /// fixed.
        InvalidSpec: Degraded
            => "correct the fields that are named; covenant check finds all errors before they are applied",
    }
}

ready_reasons! {
    /// The reasons of a Database's Ready: a closed list.
    pub enum DatabaseReason {
        /// False: the controller has not verified the database on the server yet.
        ServerNotObserved: Progressing => "wait a moment; if this stays, check its Instance",
        /// True: the database was verified and is free to be bound by a tenant.
        Available: Healthy,
        /// True: the database is bound to the tenant in `spec.tenantRef` and was verified.
        Bound: Healthy,
        /// False: the database, its role and its credential are being created or verified.
        Provisioning: Progressing => "wait a moment; provisioning continues automatically",
        /// False: the server cannot be used now; the Instance says why. The controller retries automatically.
        ServerUnreachable: Progressing => "check its Instance, which says what is wrong with the server",
        /// False: the database or its role has disappeared from the server, or the database has a different owner now.
        /// Covenant does not recreate it or change the owner back.
        DatabaseLost: Degraded => "restore the database on the server, or give it up as the message says",
        /// False: the stored credential of the role is gone. It is never replaced automatically; the message prints the
        /// command.
        CredentialLost: Degraded
            => "restore the credential, or ask for a new password with the command in the message",
        /// False: the role does not accept the stored password: it was changed on the server, or the role may not log in.
        /// The password is never reset automatically; the message prints the command.
        CredentialRefused: Degraded
            => "restore the credential, or ask for a new password with the command in the message",
        /// False: the credential cannot be read or written in its store: OpenBao is sealed or down, or a permission is
        /// missing. A Secret that was delivered keeps working.
        CredentialStoreFailed: Degraded => "correct what the message names; the controller retries automatically",
        /// False: the database, role or credential to import does not meet the requirements; the message lists every
        /// problem.
        ImportRefused: Degraded => "correct what the message lists; the controller checks again automatically",
        /// False: its tenant is being deleted; the release is recorded but not complete.
        Releasing: Progressing => "wait until its Tenant is gone",
        /// False: the tenant is gone and the database was retained. It is not bound again until an administrator hands it
        /// back to a new tenant of the same name, or re-opens it; the message prints the command.
        Released: Degraded
            => "hand it back or re-open it with the command in the message (needs the verb reopen), or delete it; with \
                reclaimPolicy Retain, its data and names stay on the server",
        /// False: another owner has the same database or role, or the binding was changed while admission checks were
        /// bypassed. An administrator must resolve this; the message has the details.
        Conflict: Degraded
            => "decide who the database belongs to; the message says what is known and what to check",
        /// False: the Database is being deleted, but the server does not match the recorded identity. Nothing more is dropped.
        ConflictOnDelete: Degraded
            => "compare what the message says with the server; nothing more is dropped until they match",
        /// False: the drop has begun, and the server refuses its next step, for example because the role has privileges in another
        /// database. The message says what is done and what is left.
        DropBlocked: Degraded => "run the statement in the message; the drop then continues automatically",
        /// False: the drop waits for sessions of other roles in the database, which Covenant may not end.
        DropBlockedBySessions: Degraded
            => "disconnect the sessions that the message names, or run its statement; the drop then continues automatically",
        /// False: the Database is being deleted but is still in use; the message says what uses it.
        DeletionBlocked: Degraded => "delete what the message names first",
        /// False: the Instance that `spec.instanceRef` names does not exist.
        InstanceNotFound: Progressing => "create the Instance that spec.instanceRef names, or correct the name",
        /// False: the Instance was recreated, or points to a different server than before. Covenant does not use it
        /// until an administrator confirms it.
        InstanceIdentityChanged: Degraded
            => "find out which server this is; the message, or that of the Instance, says how to confirm it",
        /// False: the stored spec breaks a rule that admission would refuse today. The object is not reconciled until it is
        /// fixed.
        InvalidSpec: Degraded
            => "correct the fields that are named; covenant check finds all errors before they are applied",
    }
}

ready_reasons! {
    /// The reasons of a Tenant's Ready: a closed list.
    pub enum TenantReason {
        /// True: the credential was verified and is delivered in the Secret that `status.secretName` names.
        Ready: Healthy,
        /// False: the Tenant and its Database are bound. The database is being created or verified, and the Secret is not
        /// delivered yet.
        BindingComplete: Progressing
            => "wait a moment; if this stays, ask the platform team to check the Database",
        /// False: binding has started, but the Tenant and the Database have not both recorded it yet.
        Binding: Progressing => "wait a moment; binding continues automatically",
        /// False: the Instance that the tenant asks for does not exist.
        InstanceNotFound: Progressing
            => "correct the name of the Instance in spec, or ask the platform team to create it",
        /// False: the Instance that the tenant asks for is being deleted.
        InstanceDeleting: Degraded => "choose another Instance, or ask the platform team",
        /// False: the requested Database is bound to another Tenant, or the requested database or role name is taken
        /// (possibly by a Database retained from a deleted Tenant), or the Tenant and the Database disagree about their
        /// binding.
        Conflict: Degraded
            => "choose another database, or ask the platform team to settle it; the message says what is known",
        /// False: the Database that the tenant asks for cannot be bound now: it does not exist, is not verified, or is
        /// not free.
        NotAvailable: Progressing => "choose another Database, or ask the platform team to make this one available",
        /// False: the Database that the tenant is bound to is being deleted.
        DatabaseDeleting: Degraded
            => "save what you need: the Database is being deleted; then delete this Tenant",
        /// False: the database that the tenant was bound to is gone, or has another owner now. A new one of the same name is not
        /// adopted.
        DatabaseLost: Degraded
            => "ask the platform team to restore the database, or give it up as the message says",
        /// False: the database could not be created or verified; the message says why.
        ProvisioningFailed: Degraded
            => "do what the message says, or ask the platform team to check the Database",
        /// False: the database no longer accepts the delivered login: its password was changed or the login was
        /// disabled on the server.
        CredentialRefused: Degraded
            => "do what the message says; a new value of the annotation database.ayatori.ddupan.top/revoke on the Tenant sets a \
                new password",
        /// False: the server's certificate cannot be verified with the delivered host and CA, for example because one of them
        /// has expired.
        ConnectionNotSecure: Degraded => "ask the platform team to correct the certificate or the CA of the Instance",
        /// False: the Secret is delivered, and the controller has yet to install an extension of `spec.extensions`.
        ExtensionPending: Progressing => "wait a moment; if this stays, ask the platform team to check the Database",
        /// False: an extension of `spec.extensions` is not installed on the server, or may not be used.
        ExtensionNotAvailable: Degraded
            => "take the extension out of spec.extensions, or ask the platform team to install it on the server",
        /// False: a Secret with the target name already exists and was not created for this Tenant. Covenant does not
        /// modify it.
        SecretNameTaken: Degraded => "delete or rename the Secret that is in the way, if nobody needs it",
        /// False: the External Secrets Operator has not written the current credential into the Secret yet.
        DeliveryPending: Progressing => "wait a moment; if this stays, ask the platform team whether the operator runs",
        /// False: the Secret cannot be written, by the controller or by the External Secrets Operator; the message says why.
        DeliveryFailed: Degraded
            => "correct what the message names, such as a quota; the controller retries automatically",
        /// False: the Instance of the bound Database was recreated, or points to a different server than before.
        InstanceIdentityChanged: Degraded => "ask the platform team to confirm the Instance",
        /// False: a quota, a policy or the webhook denied the binding. The Tenant's spec can be edited again.
        AdmissionDenied: Degraded => "change what the message names; the spec can be edited again",
        /// False: binding is delayed because an admission webhook did not respond. The controller retries.
        AdmissionUnavailable: Progressing
            => "the controller retries automatically; if this stays, ask the platform team to check the webhook",
        /// False: the stored spec breaks a rule that admission would refuse today. The object is not reconciled until it is
        /// fixed.
        InvalidSpec: Degraded
            => "correct the fields that are named; covenant check finds all errors before they are applied",
        /// False: the Tenant is being deleted. Covenant first removes its Secret and releases its database.
        Releasing: Progressing => "wait until its database is released; then it is gone",
    }
}
