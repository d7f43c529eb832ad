//! Flux runs `helm upgrade`, with a connection to the cluster.

use super::{DRAWN, Repository, drawn, hook, secret};
use crate::scan::charts::REMOTE_DEPENDENCY;

const LOOKUP: &str = "{{ $old := lookup \"v1\" \"Secret\" \"shop\" \"db\" }}\n";

#[test]
fn only_what_an_upgrade_draws_again_is_reported() {
    let repository = Repository::for_helm("redraw-upgrade");
    let secrets = [
        "# {{ print \"nslookup\" }}\n".to_owned(),
        drawn("always", ""),
        hook("install-hook", "pre-install,post-install"),
        hook("upgrade-hook", "pre-install,pre-upgrade"),
        format!("{{{{ if .Release.IsInstall }}}}\n{}{{{{ end }}}}\n", drawn("install-only", "")),
        secret("state", "stringData:\n  state: {{ ternary \"new\" \"existing\" .Release.IsInstall }}"),
    ];
    repository.under_flux("web", &secrets.concat(), "").under_flux(
        "no-hooks",
        &hook("disabled", "pre-upgrade"),
        "upgrade: {disableHooks: true}",
    );

    repository
        .scan_with_helm(&[])
        .assert_redrawn(&["always", "upgrade-hook"])
        .assert_message("always", "any upgrade by Flux");
}

#[test]
fn a_chart_that_may_look_up_its_value_gets_no_warning() {
    let repository = Repository::for_helm("redraw-lookup");
    repository
        .under_flux("own", &(LOOKUP.to_owned() + &drawn("own", "")), "")
        .under_flux(
            "values",
            &drawn("values", ""),
            "values: {old: '{{ lookup \"v1\" \"Secret\" \"\" \"\" }}'}",
        )
        .under_flux("parent", &drawn("parent", ""), "")
        .chart("parent/charts/common", "")
        .file("parent/charts/common/templates/_old.tpl", LOOKUP)
        .under_flux("packed", &drawn("packed", ""), "")
        .chart("library", "type: library\n")
        .package("library", "packed/charts")
        .under_flux("absent", &drawn("absent", ""), "")
        .chart("absent", REMOTE_DEPENDENCY)
        .under_flux("without", &drawn("without", ""), "");

    repository.scan_with_helm(&[]).assert_redrawn(&["without"]);
}

#[test]
fn the_first_render_stands_if_the_upgrade_fails() {
    let repository = Repository::for_helm("redraw-refused");
    let refusal =
        format!("{{{{ if .Release.IsUpgrade }}}}{{{{ fail \"canary\" }}}}{{{{ end }}}}\n# {DRAWN}\n");
    repository
        .under_flux("web", &(refusal + &drawn("db", "")), "")
        .file("web/templates/pod.yaml", &super::pod("db", "login"));

    repository
        .scan_with_helm(&["--complete"])
        .assert(1, &["error KeyNotMade web/templates/pod.yaml:12"])
        .assert_note("as an upgrade, so the values of its Secrets were not compared");
}

mod nightly {
    use super::{Repository, drawn};

    #[test]
    #[ignore = "slow: each Helm runs until the limit"]
    fn the_first_render_stands_if_the_upgrade_takes_too_long() {
        let repository = Repository::for_helm("redraw-endless");
        let endless = format!(
            "{{{{ if .Release.IsUpgrade }}}}{}{{{{ end }}}}\n",
            crate::scan::charts::process::ENDLESS
        );
        repository
            .under_flux("web", &(endless + &drawn("db", "")), "")
            .file("web/templates/pod.yaml", &crate::scan::charts::pod("db", "login"));

        repository
            .scan_with_helm(&[])
            .assert(1, &["error KeyNotMade web/templates/pod.yaml:12"])
            .assert_note("were not compared: Helm exceeds the limit");
    }
}
