//! Splits and compares the paths in volumes and mounts the way the kubelet does.

use super::VolumeMount;

fn parts(path: &str) -> impl Iterator<Item = &str> {
    path.split('/').filter(|part| !part.is_empty() && *part != ".")
}

/// The components of a path; `None` if it contains `..`.
pub(crate) fn components(path: &str) -> Option<Vec<&str>> {
    let parts: Vec<&str> = parts(path).collect();
    (!parts.contains(&"..")).then_some(parts)
}

pub(crate) fn same_path(left: &str, right: &str) -> bool {
    parts(left).eq(parts(right))
}

impl VolumeMount {
    /// Whether this mount exposes only part of its volume, through `subPath` or `subPathExpr`.
    pub(crate) const fn has_sub_path(&self) -> bool {
        self.sub_path.is_some() || self.sub_path_expr.is_some()
    }

    /// The path inside the volume that is mounted. Empty if the whole volume is mounted; `None` if the path has variables.
    pub(crate) fn literal_sub_path(&self) -> Option<String> {
        self.sub_path_expr.as_deref().map_or_else(|| Some(self.sub_path.clone().unwrap_or_default()), literal)
    }
}

/// Expands a `subPathExpr` like the kubelet, where `$$` becomes `$`. Returns `None` if it refers to a variable.
fn literal(expression: &str) -> Option<String> {
    let mut text = String::new();
    let mut rest = expression;
    while let Some((before, after)) = rest.split_once('$') {
        text.push_str(before);
        text.push('$');
        rest = match after.strip_prefix('$') {
            Some(after) => after,
            None if after.starts_with('(') && after.contains(')') => return None,
            None => after,
        };
    }
    text.push_str(rest);
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expressions_without_variables_are_literal() {
        for (expression, expected) in [
            ("a/b", Some("a/b")),
            ("", Some("")),
            ("$(POD)/a", None),
            ("a$$(POD)", Some("a$(POD)")),
            ("a$b", Some("a$b")),
            ("a$(b", Some("a$(b")),
            ("a$", Some("a$")),
            ("$$$(A)", None),
        ] {
            assert_eq!(literal(expression).as_deref(), expected, "{expression}");
        }
    }

    #[test]
    fn paths_are_compared_part_by_part() {
        assert_eq!(components("/a//b/./c/"), Some(vec!["a", "b", "c"]));
        assert_eq!(components("a/../b"), None);
        assert_eq!(components("..a/b.."), Some(vec!["..a", "b.."]));
        assert!(same_path("a", "./a/"));
        assert!(!same_path("a", "b"));
    }
}
