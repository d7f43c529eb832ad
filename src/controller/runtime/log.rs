//! The log lines that the controllers share.

use crate::api::Kind;
use crate::api::conditions::Condition;
use crate::objects::ObjectName;

/// Logs a stored condition that still reports a problem or unfinished work after a reconcile.
pub(crate) fn unresolved_condition(kind: Kind, object: &ObjectName, condition: &Condition) {
    tracing::debug!(
        kind = kind.as_str(),
        namespace = object.namespace,
        name = object.name,
        condition = condition.type_,
        reason = condition.reason,
        cause = condition.message,
        "condition unresolved"
    );
}
