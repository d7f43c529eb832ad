//! Parts of messages that several checks share.

use crate::rules::text::counted;
use crate::scan::references::Confidence;
use crate::scan::{Row, Use, User, Way};

/// A sentence to append to a finding, which says how the broken reference affects `user`. If `exists` is true, the Secret
/// exists and only the key is missing.
pub(crate) const fn consequence(user: &User, reference: &Use, exists: bool) -> &'static str {
    match (reference.origin.confidence, reference.way) {
        (Confidence::MaybeUnused, _) => ". The setting may have no effect",
        (Confidence::Weak | Confidence::SecretOrConfigMap, _) => ". The field may mean something else",
        (_, Way::Field) if user.is_running => ". It still reports that it is ready",
        (_, Way::Field) => "",
        (_, Way::SubPath) if exists => ". The subPath mounts an empty folder instead of a file",
        (_, Way::ImagePull) => ". Images are pulled without it",
        (_, Way::Tls) => ". The certificate cannot be served",
        _ if user.is_running => ". Some of its Pods still run, but new ones cannot start",
        _ => ". Its Pods cannot start",
    }
}

/// Names a Secret and the objects that need it, such as `Secret "mail", needed by Deployment "web" and 2 others`.
pub(crate) fn needed(row: &Row<'_>, user: &User) -> String {
    let required_by = row.users.iter().filter(|(_, uses)| uses.iter().any(|used| !used.optional)).count();
    let others =
        if required_by > 1 { format!(" and {}", counted(required_by - 1, "other")) } else { String::new() };
    format!("{}, needed by {}{others}", row.secret, user.object)
}
