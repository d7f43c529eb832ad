//! The controllers: gather facts, decide by the rules, act, report. No rule lives here.
//!
//! [`run`] is the whole process. Each kind has a reconciler that does one pass over one object; [`engine`] watches the
//! kind, decides when a pass is due, and survives whatever a pass does.

mod binding;
mod certificates;
mod contract_triggers;
mod contracts;
mod definitions;
mod engine;
mod flags;
mod last_secret;
mod metrics;
mod pods;
mod queue;
mod references;
mod retry;
mod run;
mod servers;

pub use binding::{BindingProcess, Observe};
pub use certificates::Process as CertificatesProcess;
pub use flags::{Certificates, Flags};
pub use run::run;
pub use servers::Servers;
