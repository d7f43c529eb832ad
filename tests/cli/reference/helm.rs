//! Generates `docs/reference/helm-values.md` from the comments in the Helm chart's `values.yaml`.

use super::{Page, code, read};

#[test]
fn helm_values() {
    let values = read("manifests/chart/values.yaml");
    let (mut rows, mut comment, mut parent) = (Vec::new(), String::new(), "");

    for line in values.lines().filter(|line| !line.is_empty()) {
        if let Some(text) = line.trim_start().strip_prefix('#') {
            comment += text;
            continue;
        }

        let (key, default) = line.trim_start().split_once(':').unwrap();
        if default.is_empty() {
            parent = key;
            continue;
        }

        let name = if line.starts_with(' ') { format!("{parent}.{key}") } else { key.to_owned() };
        assert!(!comment.is_empty(), "values.yaml has no comment above {name}");
        rows.push([code(name), code(default.trim()), std::mem::take(&mut comment)]);
    }

    let mut page = Page::new(
        "Helm values",
        "The values of the chart in `manifests/chart`. [Install](../install.md#with-helm) shows how to use it.",
    );
    page.table(["Value", "Default", "Meaning"], rows);
    page.assert_current("helm-values.md");
}
