//! The steps of a run.

use super::super::common::Name;
use super::super::leader::End;
use super::world::Setting;

/// What a step writes to a key of a Secret. Every value is new, except the empty one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    Good,
    /// It satisfies every contract, but the application fails with it.
    Wrong,
    TooShort,
    Empty,
    Removed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Writes one key of a Secret.
    Write(Name, Name, Content),
    /// Replaces a Secret's password, and sets `revoked-at`.
    Revoke(Name),
    /// Replaces the key `note` of a Secret by `memo`, in one write.
    RenameKey(Name),
    /// Creates an optional Secret, without which the Pods have started. The content is that of its `token`.
    CreateSecret(Name, Content),
    DeleteSecret(Name),
    /// Creates a deleted Secret again, with the content that it had.
    RestoreSecret(Name),
    TurnOn(Name, Setting),
    TurnOff(Name, Setting),
    /// Moves the first workload of a contract to the end of its list.
    Reorder(Name),
    /// Gives a workload a new image.
    Release(Name),
    DeleteUnreadyPods,
    /// Leaves the cluster without a leader.
    StopLeader(End),
    StartLeader,
    /// Starts a second controller, ends the first, and waits until the second leads.
    ReplaceLeader(End),
    /// Lets some seconds pass, so that the next step meets a wait or a rollout.
    Pause(u32),
    /// Waits until the rollouts rest and every change has arrived that must.
    Settle,
    /// Like `Settle`, and then waits for PodsCurrent of the contracts that restart. No fault is left.
    Finish,
}
