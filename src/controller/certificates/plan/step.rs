//! What a reconcile is to do: one step, with everything that its executor needs. The executor decides nothing; it makes keys and
//! signs.

use jiff::{SignedDuration, Timestamp};

use super::entries::{Change, Configuration};
use super::observed::Certificate;

/// The result of planning one reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// What to do now.
    pub step: Step,
    /// What a person has to fix.
    pub problem: Option<Problem>,
    /// Every entry's `caBundle` is as it should be: the metric `covenant_ca_bundle_in_sync`.
    pub is_in_sync: bool,
    /// Every entry is as it should be in all that is the controller's.
    pub is_right: bool,
    /// Where nothing is to be done now: when something will be, as far as it is a matter of time.
    pub due_in: Option<SignedDuration>,
}

/// Something that a person has to fix. The text names the object and the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// Entries are missing, and nothing is left that says how the webhook is reached.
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
    /// Everything is as it should be, or only time is to pass.
    Idle,
    /// Make a new CA and keep it as the one that signs. What was announced is dropped.
    MakeAuthority(Validity, Former),
    /// Make the next CA and keep it beside the one that signs.
    AnnounceAuthority(Validity),
    /// Let the announced CA sign from now on.
    PromoteAuthority(Former),
    /// Write down which CAs are trusted beside the one that signs: one that is met in service, or none any more.
    RecordAuthorities(Former),
    /// Make a pair for the webhook, signed by the CA that signs.
    IssueLeaf(Validity),
    /// Replace the entries of the configuration. The changes say which of that undoes somebody's edit.
    ApplyConfiguration(Configuration, Vec<Change>),
    /// Replace the entries of the configuration for injection by these, which have the right `caBundle`.
    ApplyInjectionBundle(Configuration),
    /// Send the canary: a dry run that the webhook must refuse.
    SendCanary,
}

/// The CAs that stay trusted beside the one that signs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Former {
    /// Those whose leaves may still be shown.
    pub authorities: Vec<Certificate>,
    /// When the longest leaf that any of them signed expires.
    pub until: Option<Timestamp>,
}

/// From when to when something is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Validity {
    /// The first instant: an hour ago, for clients whose clocks are behind.
    pub not_before: Timestamp,
    /// The last instant.
    pub not_after: Timestamp,
}

impl Step {
    /// Its name in metrics and logs; none where nothing is done.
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
