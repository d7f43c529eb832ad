//! The checks before a switch to the other login. Each blocker is a sentence with its remedy.

use super::{Consumer, MAX_LISTED, twin_name};
use crate::rules::text::listed;

/// The longest name of a role, in bytes.
const LONGEST_NAME: usize = 63;

/// Why `owner` can never have a twin.
pub fn name_blocker(owner: &str) -> Option<String> {
    (twin_name(owner).len() > LONGEST_NAME).then(|| {
        format!(
            "The name of the role {owner:?} has {LONGEST_NAME} bytes, which leaves no room for that of a second login: remove \
             spec.rotation, or move to a Tenant with a shorter loginRole."
        )
    })
}

/// What would make logins fail or behave differently after a switch. `differences` are the settings in which the roles differ.
pub fn switch_blockers(
    owner: &str,
    database: &str,
    differences: &[String],
    pods: &[Consumer],
) -> Vec<String> {
    let mut blockers = Vec::new();
    let lacking: Vec<&str> =
        pods.iter().filter(|pod| pod.lacks_username).map(|pod| pod.name.as_str()).collect();
    if !lacking.is_empty() {
        blockers.push(format!(
            "The user name changes with each rotation, and Pods take the password without it: {}. Give them the key username \
             or uri too, or ${{username}} in spec.delivery.keys. Then replace them, also those that have finished.",
            listed(lacking.into_iter(), MAX_LISTED)
        ));
    }
    if !differences.is_empty() {
        blockers.push(format!(
            "The roles {owner:?} and {:?} differ in {}. Have an administrator of the server set both roles alike. A parameter \
             you can move to the database yourself: ALTER ROLE {owner:?} RESET …; ALTER DATABASE {database:?} SET ….",
            twin_name(owner),
            differences.join(", ")
        ));
    }
    blockers
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_twin_needs_one_byte() {
        assert_eq!([62, 63].map(|bytes| name_blocker(&"a".repeat(bytes)).is_some()), [false, true]);
    }
}
