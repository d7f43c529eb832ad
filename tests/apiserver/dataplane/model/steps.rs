//! The steps of the model-based test: actions of teams and administrators, outages and crashes.

/// Selects one of the test's two databases. After a database is dropped, a later step may create another with the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Name {
    Shop,
    Blog,
}

impl Name {
    pub const ALL: [Self; 2] = [Self::Shop, Self::Blog];

    /// The name of the PostgreSQL database, which is also the name of the role that owns it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Shop => "shop",
            Self::Blog => "blog",
        }
    }

    pub const fn other(self) -> Self {
        match self {
            Self::Shop => Self::Blog,
            Self::Blog => Self::Shop,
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

/// The settings of a Tenant's `spec.rotation`. `Off` omits it, `On` sets `minOverlap: 0s`, and `WithMaxOverlap` also sets
/// `maxOverlap: 0s`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rotation {
    #[default]
    Off,
    On,
    WithMaxOverlap,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    Retain,
    Delete,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// The credential store accepts `after_writes` more writes, and then fails every request.
    Store {
        after_writes: u32,
    },
    Server,
    Controller,
}

/// A test step that affects only one of the two databases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Creates a Tenant that provisions a new database.
    Create(Rotation),
    SetRotation(Rotation),
    Request(Annotation, u32),
    /// Removes an annotation or resets it to the value `to`, as a GitOps sync would. With `restart`, the controller is
    /// killed first.
    TakeBack {
        annotation: Annotation,
        to: Option<u32>,
        restart: bool,
    },
    /// Starts a Pod, which keeps using the login that the Secret contains at this moment.
    StartPod {
        with_session: bool,
    },
    /// Deletes the oldest Pod.
    StopPod,
    /// The owner of the other database grants this database's role read access to a table.
    ReceiveGrant,
    /// An administrator runs `DROP OWNED` to undo `ReceiveGrant`, so that the role can be dropped.
    DropOwned,
    DeleteTenant(Policy),
    Reopen,
    /// Creates a new Tenant that references the Available Database in `spec.databaseRef`.
    Bind(Rotation),
    /// Recreates the deleted Tenant from its manifest, and binds it to its old Database with the `hand-back` annotation.
    HandBack,
    /// Sets `reclaimPolicy: Delete` on the Available Database, and deletes it.
    DeleteDatabase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    On(Name, Action),
    /// Backs up, deletes and restores all objects, then rebinds the Tenants with the `hand-back` annotation. The fields
    /// choose whether the backup includes statuses and stored credentials.
    Restore {
        status: bool,
        credentials: bool,
    },
    Lose(Outage),
    Recover,
    Restart,
    /// Kills the controller at write number `at_write`, counted from now, and restarts it. `is_applied` says whether that
    /// write reaches the API server.
    Crash {
        at_write: u32,
        is_applied: bool,
    },
}
