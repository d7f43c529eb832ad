//! The condition types and reasons of the three PostgreSQL kinds.

use super::health::ready_reasons;
use crate::api::words::closed_words;

closed_words! {
    /// The conditions of `PostgreSQLInstance`, `PostgreSQLDatabase` and `PostgreSQLTenant`.
    pub enum DatabaseCondition {
        /// On an Instance: True when Covenant has reached and identified the server, and has the required privileges there.
        /// On a Database: True when the database was verified, and is either available or bound to a Tenant. On a Tenant:
        /// True when the credential was verified and delivered in a Secret. False: the reason names the problem. Unknown:
        /// the state could not be determined.
        Ready,
        /// On a Tenant: False while the PostgreSQL server is unreachable. A Tenant that was Ready stays Ready,
        /// until the server has given no answer for five minutes.
        ServerReachable,
        /// On a Tenant with `spec.rotation`: True when no rotation is due, and only the credentials in the Tenant's Secret
        /// work. False: the reason says what the rotation is waiting for. Does not affect Ready.
        RotationComplete,
        /// On a Tenant or Database: True while a deletion will drop the data, and that may still exist. Otherwise absent. It
        /// has the reason of Ready.
        DropPending,
        /// On a Tenant: True if Ready reports an earlier problem that the last check could not test again. Otherwise absent.
        /// It has the reason of Ready.
        LastCheckFailed,
        /// On a Database that is being deleted: True from just before the drop's first change on the server. If the
        /// annotation `abandon` is set before then, nothing is dropped. If it is set later, Covenant only skips the
        /// remaining steps.
        DropStarted,
        /// On a Tenant or Database: True while a change of its password is unfinished, and otherwise absent. The Ready
        /// message repeats the cause as a note.
        PasswordChangePending,
        /// On a Released Database: False if the last check ended in `CredentialRefused` or `DatabaseLost`, and otherwise
        /// absent.
        LoginVerified,
        /// On a Database: True while Covenant must revoke a grant but cannot do so yet, and otherwise absent. The grant is
        /// either another Tenant's access to this database, or this Database's access to another one.
        GrantsEnding,
        /// On a Tenant or Database: True while a revocation is unfinished, but the server already refuses the old password.
        /// Absent before that, and once the revocation is complete.
        OldPasswordEnded,
        /// On a Tenant or Database: True while a revocation, a re-opening or a drop waits for the login attempts that were
        /// in progress, and otherwise absent. The wait ends by itself.
        AwaitingLogins,
        /// On a Tenant or Database: True if the last revocation may have missed a login attempt with the old password, and
        /// otherwise absent. It stays until a revocation misses none.
        LoginMaySurvive,
        /// On a Database: True if the last check found that PUBLIC, or a role that Covenant has not let in, can connect.
        /// Unknown if Covenant could not check that, and otherwise absent. A Tenant reports PUBLIC too, but single roles
        /// only for an hour after a revocation.
        OtherRolesCanConnect,
    }
}

closed_words! {
    /// All reasons that a Tenant's ServerReachable condition can have.
    pub enum ReachabilityReason {
        /// True: the PostgreSQL server answered the last check.
        ServerReached,
        /// False: the PostgreSQL server could not be used at the last check. The controller retries automatically.
        ServerUnreachable => "give the message to the platform team",
    }
}

closed_words! {
    /// All reasons that the PasswordChangePending condition can have.
    pub enum PasswordChangeReason {
        /// True: a requested revocation is not complete, so the old password may still work.
        RevocationPending,
        /// True: the requested password is not set, verified or delivered yet.
        NewPasswordPending,
        /// True: a rotation has switched to the other role, but Covenant cannot disable login for the old role yet.
        RetirementPending,
    }
}

closed_words! {
    /// All reasons that a Tenant's RotationComplete condition can have.
    pub enum RotationReason {
        /// True: no rotation is due, and only the credentials in the Tenant's Secret work.
        Complete,
        /// False: the rotation cannot start or continue. The credentials in the Tenant's Secret are not affected.
        RotationBlocked => "do what the message says; the controller tries again by itself",
        /// False: the new credentials are not in the Secret yet. The old credentials keep working, even past `maxOverlap`,
        /// unless they are revoked.
        DeliveryPending => "wait a moment; if this persists, check the Tenant's Ready condition",
        /// False: some Pods that use the Secret were created before it had the new credentials. The old credentials keep
        /// working.
        PodsOutdated => "restart the Pods that the message names, or set spec.rotation.maxOverlap to limit how long \
            the old credentials work, even if they are still in use",
        /// False: the new credentials are in the Secret, and the old ones keep working at least until `minOverlap` has
        /// passed. Or login is already disabled for the old role, and Covenant is waiting for login attempts that began
        /// earlier to finish.
        OverlapRunning => "wait; the message says what the rotation is waiting for",
        /// False: clients are still connected as the old role, so Covenant has not disabled its login yet.
        SessionsOpen
            => "give the new credentials to the clients whose addresses the message lists, or set \
                spec.rotation.maxOverlap to limit how long the old credentials work, even if they are still in use",
    }
}

ready_reasons! {
    /// All reasons that an Instance's Ready condition can have.
    pub enum InstanceReason {
        /// False: the controller has not inspected the server yet.
        ServerNotObserved: Progressing => "wait a moment; if this persists, check that the controller is running",
        /// True: Covenant has reached and identified the server, and has the required privileges there.
        Ready: Healthy,
        /// False: the admin Secret, which has the admin role's credentials, is missing or unreadable, or lacks a key that
        /// the Instance names.
        CredentialNotFound: Progressing
            => "ask a cluster administrator to create the admin Secret, or correct spec.adminCredentialRef, as the message \
                says",
        /// False: the server does not accept the admin role's name and password.
        CredentialRefused: Degraded
            => "ask a cluster administrator to correct the admin role's name and password in the admin Secret; the \
                controller then retries at once",
        /// False: no usable server answers at the endpoint: the address or port is wrong, or the server is down, starting,
        /// full, or too slow.
        ServerUnreachable: Progressing
            => "check that the server runs at spec.endpoint and that the controller can reach it; the controller retries \
                automatically",
        /// False: the server offers no TLS, its certificate cannot be verified, or it asks for the password in clear text.
        ConnectionNotSecure: Degraded
            => "correct the server's certificate or the CA in the admin Secret, as the message says",
        /// False: the admin role lacks required privileges; the message prints the statement that grants them.
        RightsMissing: Degraded => "ask a superuser to run the SQL statement in the message",
        /// False: the server accepts no writes: it is a standby, or was made read-only.
        ServerReadOnly: Degraded => "point spec.endpoint at the primary server",
        /// False: the server is older than PostgreSQL 14.
        VersionNotSupported: Degraded => "use a server of PostgreSQL 14 or newer",
        /// False: the server at the endpoint is not the server that Covenant recorded earlier. Covenant does not trust the
        /// new server until a resource administrator confirms it; the message prints the command.
        InstanceIdentityChanged: Degraded
            => "check which server answers at the endpoint. Only if it is the right one, confirm it with the command in \
                the message",
        /// False: the Instance is being deleted but is still in use; the message lists what uses it.
        DeletionBlocked: Degraded
            => "first delete the objects that the message lists; their data is kept only if the reclaimPolicy is Retain",
        /// False: the stored spec is invalid, and admission would refuse it today. The object is not reconciled until the
        /// spec is fixed.
        InvalidSpec: Degraded
            => "correct the fields that the message names; to find all errors before you apply a manifest, use covenant \
                check",
    }
}

ready_reasons! {
    /// All reasons that a Database's Ready condition can have.
    pub enum DatabaseReason {
        /// False: the controller has not verified the database on the server yet.
        ServerNotObserved: Progressing => "wait a moment; if this persists, check the status of the Database's Instance",
        /// True: the database was verified and is not bound to a Tenant, so a Tenant can request it.
        Available: Healthy,
        /// True: the database is bound to the tenant in `spec.tenantRef` and was verified.
        Bound: Healthy,
        /// False: the database, its role and its credential are being created or verified.
        Provisioning: Progressing => "wait a moment; if this persists, fix the cause that the message names",
        /// False: the server cannot be used now; the Instance's status says why. The controller retries automatically.
        ServerUnreachable: Progressing
            => "check the status of the Database's Instance, which says what is wrong with the server",
        /// False: the database or its role has disappeared from the server, as after a drop, a restore or a failover. Or the
        /// database has a different owner now. Covenant does not recreate it or change the owner back.
        DatabaseLost: Degraded
            => "follow the message, which says how to get the database back, or how to continue without it",
        /// False: the role's stored credential is missing, or a backup had only an outdated one. Covenant never replaces it
        /// automatically; the message prints the command that requests a new password.
        CredentialLost: Degraded
            => "restore the stored password, or request a new one with the command in the message",
        /// False: logging in with the stored password fails: the password was changed on the server, or the role may not log
        /// in. Covenant never resets the password automatically; the message prints the command that requests a new one.
        CredentialRefused: Degraded
            => "restore the stored password, or request a new one with the command in the message",
        /// False: Covenant cannot read or write the stored credential: OpenBao is sealed or down, or a permission is
        /// missing. If the Tenant already has its Secret, that Secret keeps working.
        CredentialStoreFailed: Degraded
            => "correct the problem that the message names; the controller retries automatically",
        /// False: the database, role or credential to import does not meet the requirements; the message lists every
        /// problem.
        ImportRefused: Degraded
            => "correct the problems that the message lists; the controller checks again automatically",
        /// False: the Database's Tenant is being deleted. Covenant has begun to release the database from the Tenant, but
        /// has not finished.
        Releasing: Progressing => "wait until the deletion of the Tenant finishes; with reclaimPolicy Delete, the data \
            is then dropped",
        /// False: the Tenant was deleted and the database was retained. No Tenant can get the database until a resource
        /// administrator allows it. That person can hand it back to a new Tenant of the same name, or re-open it for any
        /// Tenant. The message says whether the former password was revoked.
        Released: Degraded
            => "if the team has left, a resource administrator (RBAC verb reopen) first revokes its password, which otherwise \
                outlasts even the deletion of the Database. The data can then wait, or go to any Tenant with covenant reopen. \
                If the Tenant was deleted by mistake, recreate it, and use covenant hand-back",
        /// False: the database is changing teams, and the former one may still reach the data: another role can connect or has
        /// a session, or the password is an imported one. Or its role has rights beyond the database. No Tenant can bind it or
        /// get its Secret meanwhile. It can still be revoked or dropped.
        FormerAccessRemains: Degraded
            => "ask an administrator of the PostgreSQL server to end the access that the message names. If it is meant to \
                stay, or once an imported password is changed, ask a resource administrator to run the command in the \
                message",
        /// False: it is unclear whose data this is. Either the database or its role also belongs to someone else, or the
        /// Database's link to its Tenant was changed without admission checks. A resource administrator must resolve this;
        /// the message has the details.
        Conflict: Degraded
            => "ask a resource administrator to find out which team the database belongs to; the status message says \
                what is known and what to check",
        /// False: Covenant has stopped dropping the database, because it might drop the wrong one. The database or role on
        /// the server does not match the identity that Covenant recorded earlier, or a Database on another Instance may refer to
        /// the same database or role.
        ConflictOnDelete: Degraded
            => "read the message before you change anything: once the conflict is resolved, Covenant may finish the drop, \
                which deletes the data for good",
        /// False: Covenant has begun to drop the database and its role, but the server refuses the next step, for example
        /// because the role has privileges in another database. The message lists the completed and the remaining steps.
        DropBlocked: Degraded
            => "if you want the database dropped, ask an administrator of the PostgreSQL server to run the SQL \
                statement in the message; the drop then finishes, and the data is gone for good",
        /// False: the database cannot be dropped yet, because other roles are connected to it and Covenant is not allowed to
        /// end their sessions.
        DropBlockedBySessions: Degraded
            => "if you want the database dropped, disconnect the sessions that the message names, or ask an \
                administrator of the PostgreSQL server to run the SQL statement in the message; the drop then \
                finishes, and the data is gone for good",
        /// False: the Database is being deleted but is still in use; the message says what uses it.
        DeletionBlocked: Degraded
            => "first delete the object that the message names; with reclaimPolicy Delete, the data is then dropped",
        /// False: the Instance that `spec.instanceRef` names does not exist.
        InstanceNotFound: Progressing => "create the Instance that spec.instanceRef names, or correct the name",
        /// False: the Instance was recreated, or now points to a different server. Covenant does not use the Instance until
        /// a resource administrator confirms the change.
        InstanceIdentityChanged: Degraded
            => "check which server answers at the Instance's endpoint. Only if it is the right one, confirm the \
                change; the status message of the Database or its Instance says how",
        /// False: the stored spec is invalid, and admission would refuse it today. The object is not reconciled until the
        /// spec is fixed.
        InvalidSpec: Degraded
            => "correct the fields that the message names; to find all errors before you apply a manifest, use covenant \
                check",
        /// False: the database and its roles are being dropped, or the drop is waiting for a connection to the server.
        Dropping: Progressing
            => "if you want the database dropped, wait for Covenant to finish; if this persists, check the status of \
                the Database's Instance",
    }
}

ready_reasons! {
    /// All reasons that a Tenant's Ready condition can have.
    pub enum TenantReason {
        /// True: the credential was verified and is delivered in the Secret that `status.secretName` names.
        Ready: Healthy,
        /// False: the Tenant and its Database are bound. The database is being created or verified, and the Secret is not
        /// delivered yet.
        BindingComplete: Progressing
            => "wait a moment; if this persists, ask the platform team to check the Database",
        /// False: Covenant has begun to bind the Tenant to a Database, but the two objects do not both refer to each other
        /// yet.
        Binding: Progressing => "wait a moment; binding continues automatically",
        /// False: the Instance that the tenant asks for does not exist.
        InstanceNotFound: Progressing
            => "correct the name of the Instance in the Tenant's spec, or ask the platform team to create that Instance",
        /// False: the Tenant is bound, but its database cannot be created or verified until its Instance is Ready. The message
        /// has the Instance's reason.
        InstanceNotReady: Progressing => "give the message to the platform team, who must repair the Instance or its server",
        /// Unknown: the Tenant was Ready, but its database has given no answer for five minutes. The Secret is kept, and
        /// Covenant tests its credentials when it answers again.
        ServerNotAnswering: Progressing
            => "give the message of the condition ServerReachable to the platform team, who must repair the server or the database",
        /// False: the Instance that the tenant asks for is being deleted.
        InstanceDeleting: Degraded => "choose another Instance, or ask the platform team",
        /// False: the Tenant cannot get the database that it requests. There are three possible causes. The requested
        /// Database is bound to another Tenant. The database name or role name is taken, possibly by the retained Database
        /// of a deleted Tenant. Or the Tenant and the Database disagree about whether they are bound to each other.
        Conflict: Degraded
            => "give the message to the platform team, who can hand a deleted Tenant's database back to you or resolve the \
                conflict; or choose another database",
        /// False: the Database that the Tenant asks for cannot be bound now: it does not exist, has not been verified, is
        /// not free, or is reserved for another Tenant.
        NotAvailable: Progressing
            => "ask the platform team to hand this Database back if it belonged to an earlier Tenant of the same name, \
                or to make it Available; or choose another Database",
        /// False: the Database that the tenant is bound to is being deleted.
        DatabaseDeleting: Degraded
            => "back up the data that you need, or ask the platform team for help; then delete this Tenant. With \
                reclaimPolicy Delete, deleting the Tenant drops the data",
        /// False: the Tenant's database no longer exists, as after a drop, a restore or a failover, or has a different owner
        /// now. Covenant does not adopt a new database of the same name.
        DatabaseLost: Degraded
            => "give the message to the platform team; the message says how to get the database back, or how to continue \
                without it",
        /// False: the Tenant is bound, but gets no Secret while the database's former team may still reach the data.
        FormerAccessRemains: Degraded
            => "ask a resource administrator to read the status of the Database, which says how to end the hold",
        /// False: the database could not be created or verified; the message says why.
        ProvisioningFailed: Degraded
            => "do what the message says, or ask the platform team to check the Database",
        /// False: the database no longer accepts the credentials in the Tenant's Secret: the password was changed or the
        /// login was disabled on the server. Only the platform team can repair an import.
        CredentialRefused: Degraded
            => "if the password is wrong, the Tenant's team can set a new one with covenant revoke",
        /// False: the server's certificate cannot be verified with the host and CA in the Tenant's Secret, for example
        /// because the certificate or the CA has expired.
        ConnectionNotSecure: Degraded => "ask the platform team to correct the certificate or the CA of the Instance",
        /// False: the Secret is delivered, but an extension in `spec.extensions` is not installed yet.
        ExtensionPending: Progressing => "wait a moment; if this persists, ask the platform team to check the Database",
        /// False: an extension of `spec.extensions` is not installed on the server, or may not be used.
        ExtensionNotAvailable: Degraded
            => "take the extension out of spec.extensions, or ask the platform team to install it on the server",
        /// False: the Secret is delivered, but its role cannot connect to the database in `spec.delivery.database`, or
        /// Covenant has not tested that connection yet.
        DatabaseNotAccessible: Progressing
            => "do what the message says; the controller retries within a minute",
        /// False: the name of the Tenant's Secret is taken by a Secret that was not created for this Tenant. Covenant does
        /// not modify that Secret.
        SecretNameTaken: Degraded
            => "if the Tenant's phase is still Pending, set another spec.secretName. Or free the name: copy the \
                existing Secret to a new name, switch its workloads to the copy, and delete the original, whose \
                content is then lost",
        /// False: the Secret does not have the current credential or all keys yet. Covenant is waiting for the External
        /// Secrets Operator, an admission webhook or the Instance.
        DeliveryPending: Progressing => "wait a moment; if this persists, give the message to the platform team",
        /// False: the Secret cannot be written, by the controller or by the External Secrets Operator; the message says why.
        DeliveryFailed: Degraded
            => "correct the problem that the message names, such as a quota; the controller retries automatically",
        /// False: the Instance of the bound Database was recreated, or points to a different server than before.
        InstanceIdentityChanged: Degraded
            => "ask the platform team to check that the Instance points to the right server and, only if it does, to \
                confirm the change",
        /// False: Covenant cannot bind the Tenant to a Database, because a quota, an admission policy or the webhook denied
        /// one of Covenant's writes. The Tenant's spec can be edited again.
        AdmissionDenied: Degraded
            => "correct the cause of the denial, which the message names; if the cause is in the Tenant's spec, you \
                can still edit the spec",
        /// False: binding is delayed because an admission webhook did not respond. The controller retries.
        AdmissionUnavailable: Progressing
            => "the controller retries automatically; if this persists, ask the platform team to check the webhook",
        /// False: the stored spec is invalid, and admission would refuse it today. The object is not reconciled until the
        /// spec is fixed.
        InvalidSpec: Degraded
            => "correct the fields that the message names; to find all errors before you apply a manifest, use covenant \
                check",
        /// False: the Tenant is being deleted. Covenant first removes its Secret and releases its database.
        Releasing: Progressing => "wait until the Tenant is gone; with reclaimPolicy Delete, its data is then dropped",
    }
}
