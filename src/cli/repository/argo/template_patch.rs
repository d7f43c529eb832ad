//! Tells whether the `templatePatch` of an ApplicationSet can change what its Applications deploy. The patch is not run.

/// The fields of an Application that do not change what is rendered, each below its top-level field.
const INERT: [(&str, &str); 8] = [
    ("metadata", "annotations"),
    ("metadata", "finalizers"),
    ("metadata", "labels"),
    ("spec", "ignoreDifferences"),
    ("spec", "info"),
    ("spec", "project"),
    ("spec", "revisionHistoryLimit"),
    ("spec", "syncPolicy"),
];

/// The first words of the actions that print nothing.
const SILENT: [&str; 5] = ["if", "else", "end", "range", "with"];

/// Whether every line of `patch` lies in one of the [`INERT`] fields.
pub(super) fn is_inert(patch: &str) -> bool {
    // The enclosing fields of the top two levels, each with its indentation.
    let mut outer: Vec<(usize, &str)> = Vec::new();
    for line in patch.lines().filter(|line| !prints_nothing(line.trim())) {
        let text = line.trim_start();
        let indentation = indentation_of_output(text).unwrap_or(line.len() - text.len());
        // An item of a list may be as far left as its field.
        let depth = indentation + usize::from(text.starts_with('-'));
        outer.retain(|(other, _)| *other < depth);
        if outer.len() == 2 {
            continue;
        }

        let Some((field, value)) = text.split_once(':') else { return false };
        let is_known = match outer.first() {
            None => matches!(field, "metadata" | "spec") && value.trim().is_empty(),
            Some((_, top)) => INERT.contains(&(top, field)),
        };
        if !is_known {
            return false;
        }
        outer.push((indentation, field));
    }
    true
}

fn prints_nothing(line: &str) -> bool {
    let Some(action) = line.strip_prefix("{{").and_then(|rest| rest.strip_suffix("}}")) else {
        return line.is_empty() || line.starts_with('#');
    };
    let word = action.trim_matches(['-', ' ']).split(' ').next().unwrap_or_default();
    !action.contains("}}") && (SILENT.contains(&word) || word.starts_with("/*"))
}

/// The indentation that an action such as `{{ toYaml .labels | nindent 4 }}` gives its output.
fn indentation_of_output(line: &str) -> Option<usize> {
    let (_, rest) = line.strip_prefix("{{")?.rsplit_once("nindent ")?;
    rest.trim_end_matches(['}', '-', ' ']).parse().ok()
}

#[cfg(test)]
mod tests {
    use super::is_inert;

    #[test]
    fn only_a_patch_that_stays_in_inert_fields_is_inert() {
        for (patch, expected) in [
            ("{{- if .auto }}\nspec:\n  syncPolicy:\n    automated: {}\n{{- end }}\n", true),
            (
                "metadata:\n  labels:\n  {{- toYaml .labels | nindent 4 }}\nspec:\n  info:\n  - name: a\n",
                true,
            ),
            ("spec:\n  syncPolicy: {}\n  source:\n    path: web\n", false),
            ("spec:\n  syncPolicy:\n    {{- toYaml .more | nindent 2 }}\n", false),
            ("spec: {source: {path: web}}\n", false),
            ("{{ .patch }}\n", false),
        ] {
            assert_eq!(is_inert(patch), expected, "{patch}");
        }
    }
}
