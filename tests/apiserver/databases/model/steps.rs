//! The steps of the model-based test: actions of teams and administrators, outages and crashes.

use super::ways::Transfer;

/// Selects one of the test's two databases. After a database is dropped, a later step may create another with the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Name {
    Shop,
    Blog,
}

impl Name {
    pub const ALL: [Self; 2] = [Self::Shop, Self::Blog];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Shop => "shop",
            Self::Blog => "blog",
        }
    }
}

/// A way to request a new password: the `rotate` or `revoke` annotation, on either the Tenant or the Database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Annotation {
    TenantRotate,
    TenantRevoke,
    DatabaseRotate,
    DatabaseRevoke,
}

impl Annotation {
    pub const ALL: [Self; 4] =
        [Self::TenantRotate, Self::TenantRevoke, Self::DatabaseRotate, Self::DatabaseRevoke];

    pub const fn is_on_tenant(self) -> bool {
        matches!(self, Self::TenantRotate | Self::TenantRevoke)
    }

    pub const fn revokes(self) -> bool {
        matches!(self, Self::TenantRevoke | Self::DatabaseRevoke)
    }

    pub const fn key(self) -> &'static str {
        if self.revokes() {
            "database.ayatori.ddupan.top/revoke"
        } else {
            "database.ayatori.ddupan.top/rotate"
        }
    }

    /// JSON pointer to the status field that has the annotation's value while the request is pending.
    pub const fn pending(self) -> &'static str {
        if self.revokes() { "/status/pendingRequests/revoke" } else { "/status/pendingRequests/rotate" }
    }

    /// JSON pointer to the status field that echoes the annotation's value when the request is complete.
    pub const fn answer(self) -> &'static str {
        match self {
            Self::TenantRotate => "/status/login/request",
            Self::TenantRevoke => "/status/login/revoked",
            Self::DatabaseRotate => "/status/rotation",
            Self::DatabaseRevoke => "/status/revocation",
        }
    }
}

/// The settings of a Tenant's `spec.rotation`. All but `Off` set `minOverlap: 0s`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rotation {
    #[default]
    Off,
    On,
    /// `maxOverlap: 0s`.
    WithoutOverlap,
    /// A `maxOverlap` of a few seconds, so that it passes during a later step.
    WithShortOverlap,
}

impl Rotation {
    pub const fn has_max_overlap(self) -> bool {
        matches!(self, Self::WithoutOverlap | Self::WithShortOverlap)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Policy {
    #[default]
    Retain,
    Delete,
}

/// An application that keeps using the login that the Secret contained when it started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Application {
    Pod,
    PodWithSession,
    /// A client outside the cluster, with a session in another database of the server.
    Session,
}

/// Whether a *reader*, a Tenant with `spec.delivery.database`, may connect to that database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    Granted,
    Refused,
}

/// The part that [`Name::Shop`] has in a grant. The other part is that of the *partner*, a third Tenant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    Owner,
    Guest,
}

/// The `access` of a grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    ReadOnly,
    ReadWrite,
}

/// A step that begins, changes or ends the grant. Deleting the shop's Tenant ends it too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sharing {
    /// Declares the grant and the guest's consent, or changes the level.
    Grant(Side, Level),
    RemoveGrant,
    WithdrawConsent,
    /// Deletes the partner with the policy Delete.
    DeletePartner,
}

/// How the owner of the grant keeps a new table from its guest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Withholding {
    /// It revokes the groups' privileges on the table.
    Table,
    /// Then the table's ACL, which now equals the default, is reset to NULL. `pg_upgrade` does that.
    TableBeforeUpgrade,
    /// It also takes the groups out of its default privileges, and creates another table.
    AllNewTables,
}

/// An edit of `spec.delivery` that changes the Secret, but not the login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Edit {
    Key,
    Label,
}

/// A fault on top of any [`Outage`] and [`Damage`]. It keeps Covenant from looking, and does not affect applications.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExtraFault {
    /// The credential store fails every request.
    Store,
    AdminSecretDeleted,
    /// The administrator's Secret has a wrong password.
    AdminRefused,
}

/// An obstacle that affects both databases. It lasts until [`Step::Recover`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// The credential store accepts `after_writes` more writes, and then fails every request.
    Store {
        after_writes: u32,
    },
    Server,
    /// The Instance has a typo in its port.
    WrongEndpoint,
    /// The server keeps the controller waiting, from change number `at_change` on. With zero, it does so at once.
    SlowServer {
        at_change: u32,
    },
    /// The server's synchronous standby is away, so each of the controller's commits waits until it is cancelled.
    StandbyAway,
    /// The server has no room for a login of the controller. Its open sessions go on.
    ServerFull,
    /// An administrator's open transaction locks the teams' roles.
    RolesLocked,
    /// Covenant's admin role loses `CREATEDB`.
    Privilege,
    Controller,
    /// The webhook does not answer, so no spec can be created or changed.
    Webhook,
    /// An admission policy refuses the controller's deletions of Databases.
    DeletionsRefused,
    /// The Instance is deleted while it is in use. To recover, it is created again and confirmed.
    InstanceDeleted,
    /// The Instance is removed by force and created again. To recover, it is confirmed on each Database.
    InstanceReplaced,
}

/// Something that happens to one bound database behind Covenant's back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    /// The team changes its password on the server.
    PasswordChanged,
    /// The server restarts with the passwords that the roles had before their last change, as after a restore.
    PasswordsRestored,
    /// The controller's stored copy of the password is deleted.
    CredentialLost,
    /// An administrator sets `NOLOGIN` on both roles.
    LoginDisabled,
    OwnerChanged,
    DatabaseDropped,
    /// The database and its roles are dropped, as if the server were new.
    RolesDropped,
    /// An admission policy refuses writes to the Tenant's Secret.
    SecretRefused,
    /// The Tenant's Secret is deleted, but a finalizer keeps it.
    SecretTerminating,
    /// The Tenant's Secret loses its owner and labels, so that it is somebody else's.
    SecretTaken,
    /// The PostgreSQLDatabase is deleted while the Tenant uses it.
    ObjectDeleted,
}

/// What the manual recommends after a [`Damage`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// `revoke`, or `rotate` on the Database.
    NewPassword,
    Repair,
    DeleteTenant,
}

impl Damage {
    pub const fn remedy(self) -> Remedy {
        match self {
            Self::PasswordChanged | Self::PasswordsRestored | Self::CredentialLost => Remedy::NewPassword,
            Self::LoginDisabled
            | Self::OwnerChanged
            | Self::DatabaseDropped
            | Self::SecretRefused
            | Self::SecretTerminating
            | Self::SecretTaken => Remedy::Repair,
            Self::RolesDropped | Self::ObjectDeleted => Remedy::DeleteTenant,
        }
    }

    pub const fn blocks_delivery(self) -> bool {
        matches!(self, Self::SecretRefused | Self::SecretTerminating | Self::SecretTaken)
    }

    /// Whether the team cannot use its database. Restored passwords may be the current ones, so they do not count.
    pub const fn breaks_login(self) -> bool {
        self.loses_data() || matches!(self, Self::PasswordChanged | Self::LoginDisabled | Self::OwnerChanged)
    }

    pub const fn loses_data(self) -> bool {
        matches!(self, Self::DatabaseDropped | Self::RolesDropped)
    }
}

/// A test step that affects only one of the two databases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Creates a Tenant that provisions a new database.
    Create(Rotation),
    SetRotation(Rotation),
    SetPolicy(Policy),
    Request(Annotation, u32),
    /// Removes an annotation or resets it to the value `to`, as a GitOps sync would. With `restart`, the controller is
    /// killed first.
    TakeBack {
        annotation: Annotation,
        to: Option<u32>,
        restart: bool,
    },
    Start(Application),
    /// Stops the oldest application.
    Stop,
    /// The role gets read access to a table in another database.
    ReceiveGrant,
    /// An administrator runs `DROP OWNED` to undo `ReceiveGrant`, so that the role can be dropped.
    DropOwned,
    DeleteSecret,
    EditDelivery(Edit),
    /// Makes the Tenant a reader, or changes a reader's access. The database's later Tenants are readers too.
    Read(Access),
    Suffer(Damage),
    /// Undoes the damage.
    Repair,
    /// Sets the reclaim policy and deletes the Tenant. With `is_held`, a foreign finalizer keeps the Tenant.
    DeleteTenant {
        policy: Policy,
        is_held: bool,
    },
    RemoveFinalizer,
    Reopen,
    /// Sets the annotation `drop-requested`, and creates a rival Tenant that names the Database.
    MarkForDrop,
    /// Deletes that rival, and removes the annotation.
    CancelDrop,
    /// Creates a new Tenant that references the Available Database in `spec.databaseRef`.
    Bind(Rotation),
    /// Passes the Released database on to a new Tenant.
    Transfer(Transfer),
    /// Recreates the deleted Tenant from its manifest.
    Recreate,
    /// Binds the recreated Tenant to its old Database with the `hand-back` annotation.
    HandBack,
    /// Sets the reclaim policy and deletes the Database, which has no Tenant.
    DeleteDatabase(Policy),
    Abandon,
    /// A team in another namespace takes the names of the dropped database, and leaves its own data under them.
    ReuseNames,
}

/// The objects that are lost and restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    Cluster,
    ClusterWithoutCredentials,
    Namespace,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    On(Name, Action),
    Share(Sharing),
    Withhold(Withholding),
    /// Backs up, deletes and restores objects, then rebinds the Tenants with the `hand-back` annotation.
    Restore {
        scope: Scope,
        with_status: bool,
    },
    /// Repeats the last restore, from the same backup.
    RestoreAgain,
    /// Takes the backup for [`Self::RestoreOlder`].
    BackUp,
    /// Loses the cluster and restores that backup. The administrator follows the advice, revokes, and deletes what was restored.
    RestoreOlder {
        with_status: bool,
    },
    /// The server's standby receives no further transactions.
    StopReplication,
    /// That standby takes over. The administrator follows the advice, and then revokes.
    Failover,
    Begin(Outage),
    Recover,
    AddFault(ExtraFault),
    RemoveFault,
    Restart,
    /// Kills the controller at write number `at_write`, counted from now, and restarts it. `is_applied` says whether that
    /// write reaches the API server.
    Crash {
        at_write: u32,
        is_applied: bool,
    },
    /// Kills the controller when the server has committed `skipped + 1` more transactions, and restarts it.
    CrashAtCommit {
        skipped: u32,
    },
}
