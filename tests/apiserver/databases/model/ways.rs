//! Describes a *transfer*: one step in which a Released database reaches its next Tenant.

use super::steps::Rotation;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// The Database is re-opened for a Tenant that waits.
    Reopening,
    /// It is re-opened for somebody else. Once it is Available or held, `spec.tenantRef` is set by hand.
    ByHand,
    /// The same, but the credential store fails until then, so the binding overtakes the lock-out.
    ByHandEarly,
    /// The Database is deleted. A Tenant asks for the same names, and its new Database gets `former-uid`.
    TakeOver,
    /// The Database is deleted. A new one that is reserved for the Tenant gets `former-uid`.
    ReservedTakeOver,
}

impl Way {
    pub const fn is_take_over(self) -> bool {
        matches!(self, Self::TakeOver | Self::ReservedTakeOver)
    }

    /// Whether a hold finds the Database bound already.
    pub const fn binds_first(self) -> bool {
        matches!(self, Self::ByHand | Self::ByHandEarly | Self::TakeOver)
    }
}

/// What a take-over finds of the former Tenant, in the stored credential and in the database's comment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Traces {
    Intact,
    CredentialLost,
    /// The former team has written the next Tenant into the comment.
    CommentForged,
    /// The credential is lost, and the former team has removed the comment.
    BothLost,
}

impl Traces {
    pub const fn lack_credential(self) -> bool {
        matches!(self, Self::CredentialLost | Self::BothLost)
    }
}

/// How an administrator ends the hold that the former team's second login causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    RoleDropped,
    AccessChecked,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Transfer {
    pub way: Way,
    /// Whether the next Tenant has the name of the former one.
    pub has_same_name: bool,
    pub traces: Traces,
    /// `None` unless the former team has a second login.
    pub friend: Option<Ending>,
    /// Whether the cluster is lost during the hold, and restored without status.
    pub is_restored: bool,
    /// Like [`Step::Crash`](super::steps::Step::Crash), counted from the edit that passes the database on.
    pub crash: Option<(u32, bool)>,
    pub rotation: Rotation,
}

impl Transfer {
    /// Whether this counts as the same team, which must not be locked out. A re-opening never does.
    pub const fn keeps_team(self) -> bool {
        self.has_same_name && self.way.is_take_over()
    }

    /// How the hold ends, if there is one.
    pub fn hold(self) -> Option<Ending> {
        self.friend.filter(|_| !self.keeps_team())
    }
}
