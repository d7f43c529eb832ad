//! The machinery that all controllers share: the work queue, the reconcile loop, retry delays, log lines, and
//! the startup check of the CRDs.

pub(super) mod crds;
pub(super) mod engine;
pub(super) mod log;
pub(super) mod queue;
pub(super) mod retry;
