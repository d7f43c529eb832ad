//! What a reconcile has read.

use jiff::{SignedDuration, Timestamp};

use super::entries::{Configuration, Entry};
use super::memory::Memory;

/// A certificate of a CA.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// The certificate in normalized PEM.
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
    /// The signing CA; `None` if the certificate or key is missing or invalid.
    pub signing: Option<Certificate>,
    /// The next signing CA; `None` outside a rotation, or if it is invalid.
    pub announced: Option<Certificate>,
    /// Every certificate of `ca.crt`.
    pub trusted: Vec<Certificate>,
    /// Until when the former CAs in `trusted` are needed.
    pub former_until: Option<Timestamp>,
}

/// The webhook's serving certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leaf {
    /// The first instant at which it is valid.
    pub not_before: Timestamp,
    /// The last instant at which it is valid.
    pub not_after: Timestamp,
    /// Its issuer, if that is a stored CA or is in a `caBundle`.
    pub issuer: Option<Certificate>,
}

/// The two Secrets of an installation that is its own CA.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Secrets {
    /// The CA.
    pub authority: CaSecret,
    /// The key pair in `covenant-webhook-tls`; `None` if it is missing, mismatched or for another host.
    pub leaf: Option<Leaf>,
}

/// Who issues the certificates.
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

/// Certificate lifetimes, and the propagation delay of a bundle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lifetimes {
    /// A CA. It is replaced when a third of this is left.
    pub authority: SignedDuration,
    /// The webhook's certificate. It is replaced when a third of this is left.
    pub leaf: SignedDuration,
    /// How long a bundle must be unchanged before all API servers are assumed to have it.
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

/// The input of the planner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observed {
    /// The current time.
    pub now: Timestamp,
    /// The configured lifetimes.
    pub lifetimes: Lifetimes,
    /// Who issues the certificates.
    pub mode: Mode,
    /// The entries as `manifests/webhook` ships them, with the Service in this installation's namespace.
    pub shipped: Vec<Entry>,
    /// The configuration, if it could be read.
    pub configuration: Option<Configuration>,
    /// What earlier reconciles observed of the configuration.
    pub memory: Memory,
    /// The configuration for injection.
    pub injection: Injection,
}
