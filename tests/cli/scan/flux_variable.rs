//! Tests `VariableNotDefined`.

use super::expected;
use crate::manifests::{FROM_SETTINGS, SETTINGS, flux};
use crate::repository::Repository;

#[test]
fn a_flux_variable_is_reported_only_if_all_sources_are_known() {
    const WARNING: &str = "warning VariableNotDefined app/web.yaml:4 [app]";
    let repository = Repository::new("undefined-variable");
    let with_unread_source = FROM_SETTINGS.replace('[', "[{kind: ConfigMap, name: other}, ");

    for (sources, text, findings) in [
        (FROM_SETTINGS, "${MAIL_PASSWORD}", WARNING),
        (FROM_SETTINGS, "${MIAL_PASS}", WARNING),
        (FROM_SETTINGS, "${MAIL_PASS} $${MIAL_PASS} ${MAIL_PAS:=none} ${HOME}", ""),
        (&with_unread_source, "${MIAL_PASS}", ""),
    ] {
        repository.kustomization(
            "cluster",
            "",
            &[("site.yaml", SETTINGS), ("app.yaml", &flux("app", "app", sources))],
        );
        let pod = format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{name: web}}\nspec: {{containers: [{{args: ['{text}']}}]}}\n"
        );

        assert_eq!(repository.file("app/web.yaml", &pod).scan(&[]), expected(0, findings), "{text}");
        let report = repository.run(&["scan", ".", "-o", "json"]).json();
        assert_eq!(report["secrets"][0]["result"] == "Ok", findings.is_empty(), "{report}");
    }
}
