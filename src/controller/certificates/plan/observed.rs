//! What a reconcile has read.

use jiff::{SignedDuration, Timestamp};

use super::entries::{Configuration, Entry};
use super::memory::Memory;

/// A certificate of a CA.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// The one PEM text for it.
    pub pem: String,
    /// The first instant at which it is valid.
    pub not_before: Timestamp,
    /// The last instant at which it is valid.
    pub not_after: Timestamp,
}

impl Certificate {
    /// Whether it is valid at this instant.
    pub fn is_valid_at(&self, now: Timestamp) -> bool {
        self.not_before <= now && now <= self.not_after
    }
}

/// The Secret `covenant-webhook-ca`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CaSecret {
    /// The CA that signs; none where certificate or key is missing, or they do not make a CA.
    pub signing: Option<Certificate>,
    /// The CA that will sign next; none where no rotation is under way, or what is stored is no CA.
    pub announced: Option<Certificate>,
    /// Every certificate of `ca.crt`.
    pub trusted: Vec<Certificate>,
    /// Until when those of `trusted` that do not sign are needed.
    pub former_until: Option<Timestamp>,
}

/// A pair that the webhook can show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leaf {
    /// The first instant at which it is valid.
    pub not_before: Timestamp,
    /// The last instant at which it is valid.
    pub not_after: Timestamp,
    /// Who signed it, among the CAs that are stored and those that API servers trust.
    pub issuer: Option<Certificate>,
}

/// The two Secrets of an installation that is its own CA.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Secrets {
    /// The CA.
    pub authority: CaSecret,
    /// The pair in `covenant-webhook-tls`; none where it is missing, does not belong together or names another host.
    pub leaf: Option<Leaf>,
}

/// Who makes the certificates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mode {
    /// The controller, with its Secrets if both could be read.
    SelfManaged(Option<Box<Secrets>>),
    /// An external issuer, which writes `caBundle` too.
    External,
}

/// The MutatingWebhookConfiguration for injection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Injection {
    /// The component is not installed.
    Absent,
    /// It could not be read.
    Unread,
    /// It was read.
    Found(Configuration),
}

/// How long things live.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lifetimes {
    /// A CA. It is replaced when a third of this is left.
    pub authority: SignedDuration,
    /// The webhook's certificate. It is replaced when a third of this is left.
    pub leaf: SignedDuration,
    /// How long a bundle must have stood before every API server counts as knowing it.
    pub seen_after: SignedDuration,
}

impl Default for Lifetimes {
    /// A year, 90 days, one minute.
    fn default() -> Self {
        Self {
            authority: SignedDuration::from_hours(365 * 24),
            leaf: SignedDuration::from_hours(90 * 24),
            seen_after: SignedDuration::from_mins(1),
        }
    }
}

/// Everything that a reconcile knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observed {
    /// The time.
    pub now: Timestamp,
    /// How long things live.
    pub lifetimes: Lifetimes,
    /// Who makes the certificates.
    pub mode: Mode,
    /// The entries as `manifests/webhook` ships them, with the Service in this installation's namespace.
    pub shipped: Vec<Entry>,
    /// The configuration, if it could be read.
    pub configuration: Option<Configuration>,
    /// What the process has seen of it.
    pub memory: Memory,
    /// The configuration for injection.
    pub injection: Injection,
}
