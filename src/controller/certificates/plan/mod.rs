//! The controller as the webhook's certificate authority (CA): what a reconcile has read goes in, exactly one step comes out. No I/O,
//! no clock, no log, no memory but what is handed in.
//!
//! Two Secrets and one ValidatingWebhookConfiguration are managed. `covenant-webhook-ca` holds the CA that signs
//! (`tls.crt`, `tls.key`), every CA that API servers must trust (`ca.crt`), in a rotation also the next one
//! (`ca-next.crt`, `ca-next.key`), and until when former ones are needed (`ca-former-until`). `covenant-webhook-tls` holds
//! the webhook's pair. `caBundle` of every entry is what `ca.crt` and `ca-next.crt` say together.
//!
//! Whatever happened before is in these objects, so that a crash, a lost answer, a second controller or a foreign edit
//! between two steps is just another state of them. Every step replaces one object, in the version that was read. These rules
//! stand above all others:
//!
//! - A leaf that API servers accept is never replaced by one of another CA before that CA has stood in
//!   every entry's `caBundle` for a minute and a canary has come back with it ([`Memory`]).
//! - A CA is trusted until the longest leaf that it signed has expired, since a webhook that is cut off goes on
//!   showing that leaf.
//! - Where no leaf is in service nothing can be lost, and everything is fixed at once.
//! - No trust comes from the leaf's Secret: who signed a leaf is looked for among the CAs that are stored and those
//!   that API servers trust already.
//!
//! What the entries ask about is put back as shipped after a change ([`FIELDS`] lists what that is), all in one
//! write. A configuration that was deleted is not made again: that is how a person takes the webhook out of the way.
//!
//! The MutatingWebhookConfiguration for injection is optional. It gets the same `caBundle`, also from an external issuer, and a
//! new CA waits for it too. Nothing else of it is managed.
//!
//! `failurePolicy` of the two validating entries goes to Fail once a canary came back refused by the webhook, and never back;
//! that of the third is Ignore, always. What the memory does not know after a restart is found out again: the wait begins
//! again, a canary is sent again.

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
