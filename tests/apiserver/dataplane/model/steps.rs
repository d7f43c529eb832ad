//! What teams, administrators and accidents do.

/// One of the two databases of a run. The name is used again after a drop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Name {
    Shop,
    Blog,
}

impl Name {
    pub const ALL: [Self; 2] = [Self::Shop, Self::Blog];

    /// The name of the database on the server, and of its owner.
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

/// An annotation that asks for a new password, with the object that it is on.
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

    /// The field that has the annotation's value once the request is done.
    pub const fn answer(self) -> &'static str {
        match self {
            Self::TenantRotate => "/status/login/request",
            Self::TenantRevoke => "/status/login/revoked",
            Self::DatabaseRotate => "/status/rotation",
            Self::DatabaseRevoke => "/status/revocation",
        }
    }
}

/// A Tenant's `spec.rotation`. The overlap has no minimum, and a maximum of zero if it has one.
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
    /// The credential store takes so many more writes, and then fails every request.
    Store {
        after_writes: u32,
    },
    Server,
    Controller,
}

/// What is done to one database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A new team asks for a new database.
    Create(Rotation),
    SetRotation(Rotation),
    Request(Annotation, u32),
    /// A GitOps tool removes a request or sets the value before it, perhaps while the controller restarts.
    TakeBack {
        annotation: Annotation,
        to: Option<u32>,
        restart: bool,
    },
    /// A Pod keeps the login that the Secret has at its start.
    StartPod {
        with_session: bool,
    },
    /// The oldest Pod ends.
    StopPod,
    /// The owner of the other database lets this one's role read its table.
    ReceiveGrant,
    /// An administrator removes that grant, which holds up the drop.
    DropOwned,
    DeleteTenant(Policy),
    Reopen,
    /// A new team names the re-opened Database.
    Bind(Rotation),
    /// The former Tenant is created again from its manifest, and gets its Database back.
    HandBack,
    /// The re-opened Database is deleted with the policy Delete.
    DeleteDatabase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    On(Name, Action),
    /// The cluster is restored from a fresh backup, and the Databases are handed back.
    Restore {
        status: bool,
        credentials: bool,
    },
    Lose(Outage),
    Recover,
    Restart,
    /// The controller is killed at one of its next writes, counted from 1, and started again.
    Crash {
        at_write: u32,
        is_applied: bool,
    },
}
