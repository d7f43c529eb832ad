//! The facts that rules may know about other objects. `cluster` builds them from the API server, the CLI from files and
//! tests from text; rules cannot tell which.
//!
//! This module has only data: no client, clock or evaluation. Secret values stay in [`SecretBytes`].

mod external_secret;
mod injection;
mod secret;
mod secret_bytes;
mod workload;

pub(crate) use external_secret::written_keys;
pub use external_secret::{ExternalSecretFacts, ReadyCondition, produced_keys};
pub use injection::InjectionFacts;
pub use secret::{OwnerReference, SecretFacts};
pub use secret_bytes::SecretBytes;
pub use workload::{
    Container, EnvFrom, EnvFromSource, EnvSource, EnvVar, InjectLabel, InjectionRequest, KeyToPath, Obstacle,
    PodTemplate, ProjectedSource, Reference, Rollout, SecretSource, Volume, VolumeMount, VolumeSource,
    WorkloadFacts, references,
};
pub(crate) use workload::{Part, Taken, Via, components, same_path};

use std::collections::BTreeSet;

/// The result of looking up one object.
///
/// With any result other than [`Found`](Self::Found) and [`Absent`](Self::Absent), it is unknown whether the object
/// exists.
#[derive(Debug)]
pub enum Lookup<T> {
    /// It was read.
    Found(T),
    /// It does not exist.
    Absent,
    /// The reader may not read it (HTTP 403).
    Forbidden,
    /// It could not be read.
    Failed(ReadFailure),
    /// It is not among the files that were given.
    NotInInput,
    /// The API server does not serve its kind.
    NotServed,
}

impl<T> Lookup<T> {
    /// Maps the found value and passes other results through.
    pub fn map<U>(self, change: impl FnOnce(T) -> U) -> Lookup<U> {
        self.and_then(|found| Lookup::Found(change(found)))
    }

    /// Calls `next` with the found value and passes other results through.
    pub fn and_then<U>(self, next: impl FnOnce(T) -> Lookup<U>) -> Lookup<U> {
        match self {
            Self::Found(found) => next(found),
            Self::Absent => Lookup::Absent,
            Self::Forbidden => Lookup::Forbidden,
            Self::Failed(failure) => Lookup::Failed(failure),
            Self::NotInInput => Lookup::NotInInput,
            Self::NotServed => Lookup::NotServed,
        }
    }
}

/// Why an object could not be read. Carries no text from the server or a parser.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadFailure {
    /// No connection, or it broke.
    Connection,
    /// No answer in time.
    Timeout,
    /// An answer with this HTTP status.
    Status(u16),
    /// The response could not be parsed as the object.
    Malformed,
    /// A bug in Covenant stopped the evaluation; the log has the source location.
    Internal,
}

impl std::fmt::Display for ReadFailure {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Connection => formatter.write_str("the connection to the API server failed"),
            Self::Timeout => formatter.write_str("the API server did not answer in time"),
            Self::Status(code) => write!(formatter, "the API server answered with status {code}"),
            Self::Malformed => formatter.write_str("the API server's answer could not be understood"),
            Self::Internal => formatter.write_str("an internal error stopped the evaluation"),
        }
    }
}

/// All inputs of a contract's STATE rules.
#[derive(Debug)]
pub struct ContractFacts {
    /// The Secret that `spec.secretRef` names.
    pub secret: Lookup<SecretFacts>,
    /// The time of the last write to that Secret, as recorded by the API server.
    pub secret_written: Option<jiff::Timestamp>,
    /// The ExternalSecret that `spec.externalSecretRef` names; none when the contract declares none.
    pub external_secret: Option<Lookup<ExternalSecretFacts>>,
    /// The workloads of `spec.workloadRefs`, one per reference, in the same order.
    pub workloads: Vec<Lookup<WorkloadFacts>>,
    /// The keys that the Secret will have, if the input has it only in sealed form. `None` in a cluster, and if the
    /// Secret itself was looked up.
    pub sealed_keys: Option<BTreeSet<String>>,
    /// The input object that will create the Secret, as shown in messages: `Certificate "web"`.
    pub made_by: Option<String>,
    /// The keys that this object will write to the Secret, if known.
    pub produced_keys: Option<BTreeSet<String>>,
    /// The type that the Secret will have, if it follows from the object that creates it.
    pub future_type: Option<String>,
    /// The name that kustomize generated for the Secret, if the contract does not use that name.
    pub generated_name: Option<String>,
    /// The other inputs to injection for the workloads.
    pub injection: InjectionFacts,
}

impl ContractFacts {
    /// The facts of a contract that declares nothing but its Secret.
    pub const fn of_secret(secret: Lookup<SecretFacts>) -> Self {
        Self {
            secret,
            secret_written: None,
            external_secret: None,
            workloads: Vec::new(),
            sealed_keys: None,
            made_by: None,
            produced_keys: None,
            future_type: None,
            generated_name: None,
            injection: InjectionFacts::NONE,
        }
    }
}
