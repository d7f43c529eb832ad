//! Tests what a render does not prove.

use super::{Repository, external};
use crate::manifests::{self, MAIL_SECRET};

#[test]
fn a_post_renderer_allows_no_fine_unless_it_only_sets_images() {
    let repository = Repository::with_chart("post-renderer");
    repository.file("web/templates/mail.yaml", &external("mail", "token"));
    for (settings, expected) in [("patches: [{patch: a}]", "StepSkipped"), ("images: [{name: a}]", "Ok")] {
        repository.deploy_with_flux(&format!("postRenderers: [{{kustomize: {{{settings}}}}}]"));
        assert_eq!(repository.scan_with_helm(&[]).secrets(), [format!("shop/mail {expected}")]);
    }
}

#[test]
fn a_packaged_subchart_may_add_a_key_only_under_flux() {
    let repository = Repository::with_chart("packaged-lookup");
    let looked_up = "{{- if lookup \"v1\" \"Secret\" \"shop\" \"other\" }}\n  token: a\n{{- end }}\n";
    repository
        .chart("../outside/keys", "")
        .file("../outside/keys/templates/mail.yaml", &(MAIL_SECRET.replace("token", "host") + looked_up))
        .package("../outside/keys", "web/charts");
    let scan = || repository.file("apps/mail.yaml", "").scan_with_helm(&[]);

    repository.deploy_with_flux("");
    assert_eq!(scan().assert(0, &[]).secrets(), ["shop/mail KeysUnknown"]);

    repository.deploy("{}");
    assert_eq!(scan().secrets(), ["shop/mail Error"]);
}

#[test]
fn the_bare_defaults_of_a_chart_with_environments_need_no_maker() {
    let repository = Repository::with_chart("bare-defaults");
    let maker =
        format!("{{{{- if .Values.makes }}}}\n{}{{{{- end }}}}\n", manifests::external("mail", "token"));
    repository.file("web/templates/mail.yaml", &maker).file("web/values-live.yaml", "makes: true\n");
    assert_eq!(repository.scan_with_helm(&[]).assert(0, &[]).secrets(), ["default/mail NoMaker"]);

    repository.file("web/values-test.yaml", "makes: false\n");
    assert_eq!(repository.scan_with_helm(&[]).secrets(), ["default/mail Warning"]);
}
