//! Plans the controller's work as the webhook's certificate authority (CA). A pure function maps the observed
//! state to exactly one step.
//!
//! It manages two Secrets and one ValidatingWebhookConfiguration. `covenant-webhook-ca` holds the signing CA
//! (`tls.crt`, `tls.key`), all trusted CAs (`ca.crt`), the next CA during a rotation (`ca-next.crt`,
//! `ca-next.key`), and the expiry of former CAs (`ca-former-until`). `covenant-webhook-tls` holds the
//! webhook's key pair. Each entry's `caBundle` is `ca.crt` plus `ca-next.crt`.
//!
//! All durable state is in these objects, so a crash, a lost response, a second controller or a manual edit
//! needs no special handling. Each step updates one object, conditional on the version that was read. The
//! invariants:
//!
//! - A working leaf is replaced by a leaf from another CA only after that CA has been in every
//!   `caBundle` for a minute and a canary has succeeded with it ([`Memory`]).
//! - A CA stays trusted until its last leaf has expired, because a webhook replica that is cut off keeps
//!   serving that leaf.
//! - Without a working leaf there is nothing to break, so everything is fixed immediately.
//! - The leaf's Secret is never a source of trust. Its issuer must be a stored CA, or already be in a
//!   `caBundle`.
//!
//! Drift in the entries' [`FIELDS`] is corrected in one write. A deleted configuration is not recreated:
//! deleting it is how an administrator disables the webhook.
//!
//! The MutatingWebhookConfiguration for injection is optional. It gets the same `caBundle`, also from an external issuer, and a
//! new CA waits for it too. Nothing else of it is managed.
//!
//! The two validating entries switch to `failurePolicy` Fail after the first successful canary, and never
//! switch back. The third entry is always Ignore. After a restart, the wait and the canary are repeated.

mod decide;
mod entries;
mod memory;
mod observed;
mod step;
#[cfg(test)]
mod tests;

pub use decide::plan;
pub use entries::{Change, Configuration, Entry, FIELDS, Version, describe};
pub use memory::Memory;
pub use observed::{CaSecret, Certificate, Injection, Leaf, Lifetimes, Mode, Observed, Secrets};
pub use step::{Decision, Former, Problem, Step, Validity};
