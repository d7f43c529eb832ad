//! Tells whether a downloaded archive is the version of a dependency that a chart declares.

use crate::cli::input::yaml::Node;
use crate::cli::repository::segments::file_name;

/// Splits the name of an archive, such as `cert-manager-v1.2.3-rc.1.tgz`, into the chart's name and version.
pub(crate) fn of_archive(file: &str) -> Option<(&str, &str)> {
    let stem = file_name(file).strip_suffix(".tgz")?;
    let is_version = |text: &str| {
        text.trim_start_matches('v').split_once('.').is_some_and(|(major, _)| major.parse::<u64>().is_ok())
    };
    let mut splits =
        stem.match_indices('-').filter_map(|(at, _)| Some((stem.get(..at)?, stem.get(at + 1..)?)));
    Some(splits.find(|(_, rest)| is_version(rest)).unwrap_or((stem, "")))
}

/// Whether `file` fits an entry of `dependencies`, and the entries of the lock file.
pub(crate) fn is_archive_of(file: &str, declared: &Node, locked: &[Node]) -> bool {
    let Some((name, version)) = of_archive(file) else { return false };
    let has_name = |entry: &&Node| entry.text_at(&["name"]) == name;
    let fits =
        |entry: &Node| allows(&entry.get("version").and_then(Node::scalar).unwrap_or_default(), version);
    let mut locked = locked.iter().filter(has_name).peekable();
    has_name(&declared) && fits(declared) && (locked.peek().is_none() || locked.any(fits))
}

/// Compares the leading parts of a version that `constraint` fixes. A range such as `>=1.2` fixes none.
fn allows(constraint: &str, version: &str) -> bool {
    let fixed = if constraint.contains(['<', '>', '!', '|', ',', ' ']) {
        0
    } else if constraint.starts_with('~') || constraint.starts_with("^0.") {
        2
    } else if constraint.starts_with('^') {
        1
    } else {
        usize::MAX
    };

    let wanted = constraint.trim_start_matches(['^', '~', '=', 'v']).split(['.', '+']).take(fixed);
    let mut pairs = wanted.zip(version.trim_start_matches('v').split(['.', '+']));
    pairs.all(|(wanted, found)| {
        wanted == found || matches!(wanted, "" | "*" | "x" | "X") || wanted.ends_with("-0")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archive_is_named_after_its_chart() {
        for (stem, name) in [
            ("redis-1.2.3", "redis"),
            ("cert-manager-v1.2.3-rc.1", "cert-manager"),
            ("s3-2-sync-0.1.0-4.5", "s3-2-sync"),
            ("redis", "redis"),
        ] {
            assert_eq!(of_archive(&format!("charts/{stem}.tgz")).unwrap().0, name);
        }
    }

    #[test]
    fn a_constraint_excludes_other_versions() {
        for constraint in ["1.2.3", "v1.2.3", "1.2", "1.x.x", "~1.2.0", "^1.0.0", ">=1.0.0", "*", ""] {
            assert!(allows(constraint, "1.2.3"), "{constraint}");
        }
        for constraint in ["1.2.4", "1.2.3-rc.1", "2.x", "~1.1.0", "^2.0.0"] {
            assert!(!allows(constraint, "1.2.3"), "{constraint}");
        }
    }
}
