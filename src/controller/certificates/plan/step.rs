//! The planner's output: one step, with everything that the executor needs.

use jiff::{SignedDuration, Timestamp};

use super::entries::{Change, Configuration};
use super::observed::Certificate;

/// The result of planning one reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// What to do now.
    pub step: Step,
    /// A problem that an administrator has to fix.
    pub problem: Option<Problem>,
    /// Every entry's `caBundle` is as it should be: the metric `covenant_ca_bundle_in_sync`.
    pub is_in_sync: bool,
    /// Whether all managed fields of all entries are correct.
    pub is_right: bool,
    /// For an idle step, the time until the next step becomes due.
    pub due_in: Option<SignedDuration>,
}

/// A problem that an administrator has to fix. The text names the object and the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// Entries are missing, and no remaining entry points to the webhook's Service.
    #[error(
        "ValidatingWebhookConfiguration \"covenant\" lacks entries that cannot be made again, so that the webhook is not \
         asked about all; apply the manifests of this installation again"
    )]
    NoEntries,
    /// An external issuer must write the bundle, and has not.
    #[error(
        "ValidatingWebhookConfiguration \"covenant\" has no caBundle, so that API servers do not trust the webhook; have the \
         issuer of its certificate write it there"
    )]
    NoBundle,
}

/// The one step of a reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Nothing to do now.
    Idle,
    /// Create a new signing CA, and drop any announced CA.
    MakeAuthority(Validity, Former),
    /// Create the next CA, and store it beside the signing CA.
    AnnounceAuthority(Validity),
    /// Make the announced CA the signing CA.
    PromoteAuthority(Former),
    /// Update the stored list of former CAs: add the current leaf's issuer, or drop CAs that are no longer
    /// needed.
    RecordAuthorities(Former),
    /// Issue the webhook a key pair from the signing CA.
    IssueLeaf(Validity),
    /// Replace the entries of the configuration. The changes list the drift that this corrects.
    ApplyConfiguration(Configuration, Vec<Change>),
    /// Replace the entries of the configuration for injection by these, which have the right `caBundle`.
    ApplyInjectionBundle(Configuration),
    /// Send the canary: a dry run that the webhook must refuse.
    SendCanary,
}

/// The former CAs that stay trusted beside the signing CA.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Former {
    /// The CAs whose leaves may still be served.
    pub authorities: Vec<Certificate>,
    /// When the last of their leaves expires.
    pub until: Option<Timestamp>,
}

/// A validity period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Validity {
    /// The first instant: an hour ago, for clients whose clocks are behind.
    pub not_before: Timestamp,
    /// The last instant.
    pub not_after: Timestamp,
}

impl Step {
    /// The step's name in metrics and logs; `None` for `Idle`.
    pub const fn name(&self) -> Option<&'static str> {
        Some(match self {
            Self::Idle => return None,
            Self::MakeAuthority(..) => "MakeAuthority",
            Self::AnnounceAuthority(..) => "AnnounceAuthority",
            Self::PromoteAuthority(..) => "PromoteAuthority",
            Self::RecordAuthorities(..) => "RecordAuthorities",
            Self::IssueLeaf(..) => "IssueLeaf",
            Self::ApplyConfiguration(..) => "ApplyConfiguration",
            Self::ApplyInjectionBundle(..) => "ApplyInjectionBundle",
            Self::SendCanary => "SendCanary",
        })
    }
}
