//! What every controller runs on: the work queue, the loop that reconciles, retries, and the check of the CRDs.

pub(super) mod crds;
pub(super) mod engine;
pub(super) mod fair;
pub(super) mod queue;
pub(super) mod retry;
