//! Tests that `scan` evaluates each root separately. A root is a set of objects that are applied together, such as a
//! kustomize overlay.

use harness::json_schema;

use super::{Repository, deployment, expected, external};
use crate::check::harness::SECRET;

#[test]
fn overlays_do_not_see_each_others_makers() {
    let repository = Repository::with_overlays("overlays", &["dev", "prod"]);
    assert_eq!(repository.scan(&["--complete"]), expected(0, ""));
    repository.file("prod/mail.yaml", &external("mail", "login"));
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));
    repository.overlay("prod", "", &[]);
    let left_out = "MakerLeftOut base/web.yaml:10 [prod]";
    assert_eq!(repository.scan(&[]), expected(0, &format!("warning {left_out}")));
    assert_eq!(repository.scan(&["--strict"]), expected(1, &format!("warning {left_out}")));
    assert_eq!(repository.scan(&["--complete"]), expected(1, "error SecretNotMade base/web.yaml:10 [prod]"));
    assert_eq!(repository.scan(&["--made-elsewhere", "mail", "--strict"]), expected(0, ""));
}

#[test]
fn an_overlay_with_its_own_role_for_creating_secrets_may_leave_a_maker_out() {
    let repository = Repository::with_overlays("creator", &[]);
    let role = |verb| {
        let rules = format!("[{{apiGroups: [''], resources: [secrets], verbs: [{verb}]}}]");
        format!(
            "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {{name: issuer}}\nrules: {rules}\n"
        )
    };
    let (maker, creator) = (external("mail", "token"), role("create"));
    let left_out = expected(0, "warning MakerLeftOut base/web.yaml:10 [prod]");

    repository.overlay("dev", "", &[("mail.yaml", &maker)]);
    repository.overlay("prod", "", &[("role.yaml", &role("get"))]);
    assert_eq!(repository.scan(&[]), left_out);

    repository.overlay("prod", "", &[("role.yaml", &creator)]);
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
    assert_eq!(repository.scan(&["--complete"]), expected(1, "error SecretNotMade base/web.yaml:10 [prod]"));

    // The warning must return once `dev` has the same Role. While only `prod` had a Role that can create Secrets, the scan
    // assumed that `prod` might create `mail` at run time.
    repository.overlay("dev", "", &[("mail.yaml", &maker), ("role.yaml", &creator)]);
    assert_eq!(repository.scan(&[]), left_out);
}

#[test]
fn makers_in_other_roots_count_unless_the_root_has_its_own() {
    let repository = Repository::with_overlays("borrow", &[]);
    repository.kustomization("secrets/dev", "", &[("mail.yaml", &external("mail", "login"))]);
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [base]"));
    repository.kustomization("secrets/prod", "", &[("mail.yaml", &external("mail", "token"))]);
    assert_eq!(repository.scan(&["--complete"]), expected(0, ""));
    // If an overlay has its own ExternalSecret for `mail`, the scan ignores the ExternalSecrets in other folders.
    repository.overlay("prod", "", &[("mail.yaml", &external("mail", "other"))]);
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));
}

#[test]
fn makers_in_plain_folders_count_only_for_plain_folders_and_named_files() {
    let repository = Repository::new("stray");
    repository.file("examples/mail.yaml", &external("mail", "token"));
    repository.file("plain/web.yaml", &deployment("web", "mail", "token"));
    assert_eq!(repository.scan(&["--complete"]), expected(0, ""));
    assert_eq!(repository.run(&["scan", "examples", "plain/web.yaml", "--complete"]).code, 0);
    repository.kustomization("app", "", &[("api.yaml", &deployment("api", "mail", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut app/api.yaml:10 [app]"));
}

#[test]
fn another_namespace_is_not_suggested_if_a_maker_has_no_namespace() {
    let repository = Repository::new("unplaced");
    repository.kustomization(
        "web",
        "namespace: shop\n",
        &[("web.yaml", &deployment("web", "mail", "token"))],
    );
    repository.kustomization("other", "namespace: other\n", &[("mail.yaml", &external("mail", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, "warning SimilarSecret web/web.yaml:10 [web]"));
    repository.kustomization("secrets", "", &[("mail.yaml", &external("mail", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
}

#[test]
fn a_maker_that_another_root_uses_is_not_suggested() {
    let repository = Repository::new("lent");
    let files =
        [("a.yaml", &*external("mail-token", "a")), ("b.yaml", &deployment("web", "mail-tokens", "a"))];
    repository.kustomization("web", "", &files);
    assert_eq!(repository.scan(&[]), expected(0, "warning SimilarSecret web/b.yaml:10 [web]"));
    repository.kustomization("api", "", &[("api.yaml", &deployment("api", "mail-token", "a"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn an_unused_maker_in_another_root_is_suggested() {
    let (repository, namespace) = (Repository::new("spare"), "namespace: shop\n");
    repository.kustomization("secrets", namespace, &[("a.yaml", &external("mail-token", "a"))]);
    repository.kustomization("web", namespace, &[("b.yaml", &deployment("web", "mail", "a"))]);
    assert_eq!(repository.scan(&[]), expected(0, "warning SimilarSecret web/b.yaml:10 [web]"));
    repository.kustomization("api", namespace, &[("api.yaml", &deployment("api", "mail-token", "a"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn a_workload_must_opt_into_injection_even_if_its_contract_is_in_another_root() {
    let repository = Repository::new("injection");
    let contract = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: mail}\nspec:\n  \
                    secretRef: {name: mail}\n  requiredKeys: [{name: token}]\n  injection: {mode: EnvVars}\n  \
                    workloadRefs: [{kind: Deployment, name: web}]\n";
    repository.kustomization("contracts", "", &[("mail.yaml", contract)]);
    let files =
        [("web.yaml", &*deployment("web", "mail", "token")), ("mail.yaml", &external("mail", "token"))];
    let (code, findings) = repository.kustomization("web", "", &files).scan(&[]);
    assert_eq!(code, 1, "{findings}");
    assert!(findings.starts_with("error NotInjected web/web.yaml:1 [web]"), "{findings}");
}

#[test]
fn a_finding_points_into_the_patch() {
    let repository = Repository::with_overlays("patch", &["dev"]);
    repository.overlay(
        "prod",
        "patches: [{path: patch.yaml}]\n",
        &[("mail.yaml", &external("mail", "token"))],
    );
    repository.file("prod/patch.yaml", &format!("# Two\n# lines\n{}", deployment("web", "mail", "login")));

    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade prod/patch.yaml:12 [prod]"));
    for (format, position) in [
        ("text", "prod/patch.yaml:12: error"),
        ("markdown", "prod/patch.yaml:12`"),
        ("github", "file=prod/patch.yaml,line=12"),
        ("junit", "prod/patch.yaml\" line=\"12\""),
        ("sarif", "\"uri\": \"prod/patch.yaml\""),
    ] {
        let out = repository.run(&["scan", ".", "-o", format]).out;
        assert!(out.contains(position), "{out}");
        assert!(out.contains("in the root "), "{out}");
    }
}

#[test]
fn the_same_finding_in_many_overlays_is_shown_once() {
    let repository = Repository::new("many");
    let files = [("web.yaml", &*deployment("web", "web", "login")), ("secret.yaml", SECRET)];
    repository.kustomization("base", "", &files);
    for number in 10..50 {
        repository.overlay(
            &format!("o{number}"),
            &format!("namespace: n{number}\nnameSuffix: -{number}\n"),
            &[],
        );
    }

    let report = repository.run(&["scan", ".", "-o", "json"]).json();
    assert_eq!(report["findings"].as_array().unwrap().len(), 1, "{report}");
    assert_eq!(report["findings"][0]["roots"].as_array().unwrap().len(), 40);
    let schema = repository.run(&["scan", "--print-schema"]).json();
    assert_eq!(json_schema::faults(&schema, &report), [""; 0]);

    let text = repository.run(&["scan", "."]).out;
    assert!(text.lines().count() < 15, "{text}");
    assert!(text.contains("and 37 more"), "{text}");
}

#[test]
fn a_skipped_build_step_turns_errors_into_warnings_only_in_its_root() {
    let repository = Repository::with_overlays("remote", &["dev"]);
    let wrong = external("mail", "login");
    repository.overlay("prod", "- https://git.example.com/shop//base?ref=v1\n", &[("mail.yaml", &wrong)]);
    let finding = "KeyNotMade base/web.yaml:10";
    assert_eq!(repository.scan(&[]), expected(0, &format!("warning {finding} [prod]; note NotFollowed")));
    assert_eq!(
        repository.scan(&["--complete"]),
        expected(1, &format!("error {finding} [prod]; note NotFollowed"))
    );
    repository.file("dev/mail.yaml", &wrong);
    assert_eq!(
        repository.scan(&[]),
        expected(1, &format!("error {finding} [dev]; warning {finding} [prod]; note NotFollowed"))
    );
}

#[test]
fn no_warning_if_a_skipped_build_step_could_provide_the_secret() {
    let repository = Repository::with_overlays("guess", &["dev"]);
    repository.overlay("prod", "- https://git.example.com/shop//secrets?ref=v1\n", &[]);
    assert_eq!(repository.scan(&[]), expected(0, "note NotFollowed; note MakerUnknown"));
    let replacements =
        "replacements: [{source: {kind: Deployment}, targets: [{select: {kind: ExternalSecret}}]}]\n";
    repository.overlay("prod", replacements, &[("mail.yaml", &external("mial", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note NotFollowed; note MakerUnknown"));
}

#[test]
fn what_cannot_be_built_is_a_note_unless_complete() {
    let template =
        "apiVersion: v1\nkind: Secret\n{{- if .enabled }}\nmetadata: {name: {{ .name }}}\n{{- end }}\n";
    let patch = "resources: [../dev]\npatches:\n- target: {kind: Deployment}\n  patch: '[{op: remove, path: /spec/nothing}]'\n";

    for (name, file, content) in [
        ("missing", "prod/kustomization.yaml", "resources: [../nowhere]\n"),
        ("cycle", "prod/kustomization.yaml", "resources: [../prod]\n"),
        ("failing-patch", "prod/kustomization.yaml", patch),
        ("encrypted", "plain/secret.yaml", "\0GITCRYPT\0CANARY"),
        ("template", "hack/secret.yaml", template),
    ] {
        let repository = Repository::with_overlays(name, &["dev", "test"]);
        let (code, findings) = repository.file(file, content).scan(&[]);
        assert_eq!(code, 0, "{name}: {findings}");
        assert!(findings.starts_with("note "), "{name}: {findings}");
        assert!(!findings.contains(';'), "{name}: {findings}");
        assert!(repository.run(&["scan", "."]).out.contains(file), "{name}");

        assert_eq!(repository.scan(&["--complete"]).0, 2, "{name}");
        repository.file("test/mail.yaml", &external("mail", "login"));
        assert_eq!(repository.scan(&[]).0, 1, "{name}: the rest is scanned");
    }
}

#[test]
fn a_syntax_error_in_an_included_file_and_an_empty_folder_cannot_be_read() {
    let repository = Repository::with_overlays("syntax", &["dev", "prod"]);
    repository.file("base/web.yaml", "kind: Pod\n\tspec: 1\n");
    assert_eq!(repository.scan(&[]), expected(2, "error InputUnreadable base/web.yaml:2 [dev,prod]"));
    let empty = Repository::new("empty");
    assert_eq!(empty.scan(&[]).0, 2);
    assert_eq!(empty.file("rendered.yaml", "").scan(&[]).0, 2);
}

#[test]
fn a_placeholder_in_secret_data_is_not_a_syntax_error() {
    let repository = Repository::with_overlays("placeholder", &[]);
    let secret =
        |value| format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: mail}}\ndata:\n  token: {value}\n");
    repository.overlay("prod", "", &[("mail.yaml", &secret("${TOKEN}"))]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
    assert_eq!(repository.scan(&["--complete"]).0, 2);
    assert_eq!(repository.file("prod/mail.yaml", &secret("CANARY!")).scan(&[]).0, 2);
    let replacements = "replacements: [{source: {kind: Deployment}, targets: [{select: {kind: Secret}}]}]\n";
    repository.overlay("prod", replacements, &[("mail.yaml", &secret("CANARY!"))]);
    assert_eq!(
        repository.scan(&[]),
        expected(0, "warning InputUnreadable prod/mail.yaml:5 [prod]; note NotFollowed")
    );
}

#[test]
fn all_charts_get_one_note() {
    let repository = Repository::with_overlays("charts", &["dev"]);
    for chart in ["a", "b", "c"] {
        repository.file(&format!("{chart}/Chart.yaml"), "name: a\n");
        repository
            .file(&format!("{chart}/templates/web.yaml"), "{{- if .Values.on }}\nkind: Pod\n{{- end }}\n");
    }
    assert_eq!(repository.scan(&[]), expected(0, "note ChartNotRendered"));
}

#[test]
fn generating_contracts_for_two_overlays_at_once_is_refused() {
    let repository = Repository::with_overlays("contracts", &["dev", "prod"]);
    let refused = repository.run(&["scan", ".", "--contracts"]);
    refused.assert_code(2);
    assert!(refused.out.is_empty(), "{}", refused.out);
    refused.assert_stderr_has("dev, ").assert_stderr_has("prod;");
    let written = repository.run(&["scan", "prod", "--contracts"]);
    written.assert_code(0).assert_prints("kind: SecretContract");
}

#[test]
fn markdown_fits_a_comment_and_says_what_it_left_out() {
    let repository = Repository::new("markdown");
    let users: Vec<_> =
        (0..400).map(|at| deployment(&format!("web-{at}"), &format!("mail-{at}"), "a")).collect();
    repository.file("all.yaml", &users.join("---\n"));
    let run = repository.run(&["scan", ".", "--complete", "-o", "markdown"]);
    let left_out = 400 - run.out.matches("**error**").count();
    assert_eq!(run.code, 1, "{}", run.out.len());
    assert!(run.out.len() < 65_536, "{}", run.out.len());
    assert!(left_out < 300, "{}", run.out.len());
    assert!(
        run.out.contains(&format!("Left out to fit the size limit of a comment: {left_out} findings and ")),
        "{}",
        run.out
    );
}

#[test]
fn secret_for_flux_itself_may_be_applied_by_a_script() {
    let repository = Repository::new("bootstrap");
    repository.file("bootstrap/login.yaml", &external("login", "password"));
    let source = "apiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\nmetadata: {name: shop}\nspec: {secretRef: {name: login}}\n";
    repository.kustomization("cluster", "", &[("source.yaml", source)]);
    assert!(!repository.scan(&[]).1.contains("MakerLeftOut"));
    repository.kustomization("cluster", "", &[("web.yaml", &deployment("web", "login", "password"))]);
    assert!(repository.scan(&[]).1.contains("MakerLeftOut"));
}

/// A typo can turn part of a password into a YAML key. `scan` and `run` fail the test if they print `CANARY`.
#[test]
fn a_piece_of_a_value_is_not_printed_as_a_key() {
    let repository = Repository::new("malformed-key");
    let write = |data: &str| {
        let secret = format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: mail}}\nstringData: {data}\n");
        repository.file("all.yaml", &format!("{secret}---\n{}", deployment("web", "mail", "token")))
    };

    for data in ["{token:CANARY}", "{token: ab,CANARY}", "{a: b, CANARY , c: d}", "{\"token=CANARY\": a}"] {
        let (code, findings) = write(data).scan(&[]);
        assert_eq!(code, 2, "{data}: {findings}");
        assert!(findings.contains("InputUnreadable all.yaml:4"), "{data}: {findings}");
        for arguments in [&["scan", "all.yaml", "--all"][..], &["scan", ".", "--contracts"], &["check", "."]]
        {
            assert_eq!(repository.run(arguments).code, 2, "{data}: {arguments:?}");
        }
    }

    for data in ["{token: ab, a: null, b: }", "\n  token: ab\n  a:\n  ${KEY}: b"] {
        assert_eq!(write(data).scan(&[]), expected(0, ""), "{data}");
    }
}

#[test]
fn a_root_with_a_remote_base_gets_no_suggestion_from_other_roots() {
    let repository = Repository::new("remote-spare");
    let more = "- https://git.example.com/shop//base\nnamespace: hub\n";
    repository.file("README.md", "").commit();
    repository.kustomization("spoke", "namespace: spoke\n", &[("a.yaml", &external("mail", "a"))]);
    repository.kustomization("hub", more, &[("b.yaml", &deployment("web", "mail", "a"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note NotFollowed; note MakerUnknown"));
    let notes = "note MakerUnknown hub/b.yaml:10 [hub]; note NotFollowed";
    assert_eq!(repository.scan(&["--base", "HEAD"]), expected(0, notes));
}

#[test]
fn a_label_transformer_lowers_no_error_and_patches_see_its_labels() {
    let repository = Repository::with_overlays("transformer", &[]);
    let transformer = |kind| {
        format!(
            "apiVersion: builtin\nkind: {kind}\nlabels: {{a: b}}\nfieldSpecs: [{{path: metadata/labels, create: true}}]\n"
        )
    };
    repository.overlay("prod", "transformers: [t.yaml]\n", &[("mail.yaml", &external("mail", "login"))]);
    assert_eq!(repository.file("prod/t.yaml", &transformer("PatchTransformer")).scan(&[]).0, 0);
    repository.file("prod/t.yaml", &transformer("LabelTransformer"));
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));
    let patch = "resources: [../prod]\npatches:\n- target: {kind: ExternalSecret, labelSelector: a=b}\n  \
                 patch: '[{op: replace, path: /spec/data/0/secretKey, value: token}]'\n";
    assert_eq!(repository.file("top/kustomization.yaml", patch).scan(&[]), expected(0, ""));
}

/// An unlisted ExternalSecret was probably forgotten. An unlisted plain Secret counts as an example.
#[test]
fn a_maker_in_an_unlisted_file_is_left_out_unless_it_is_an_example() {
    let repository = Repository::with_overlays("unlisted", &[]);
    repository.overlay("prod", "namespace: shop\n", &[]).file("base/mail.yaml", &external("mail", "token"));
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut base/web.yaml:10 [prod]"));
    let text = repository.run(&["scan", "."]).out;
    assert!(text.contains("base/mail.yaml: add that file"), "{text}");
    repository.file("base/mail.yaml", "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\n");
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn an_unlisted_maker_is_found_in_a_subfolder() {
    let repository = Repository::with_overlays("unlisted-below", &[]);
    repository.overlay("prod", "namespace: shop\n", &[]);
    repository.file("base/secrets/mail.yaml", &external("mail", "token"));
    assert_eq!(repository.scan(&[]), expected(0, "warning MakerLeftOut base/web.yaml:10 [prod]"));
}

#[test]
fn the_files_of_ksops_are_read() {
    let repository = Repository::with_overlays("ksops", &[]);
    let secret = |name| {
        format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: '{name}'}}\ndata: {{login: 'ENC[x]'}}\nsops: {{}}\n"
        )
    };

    repository.overlay("prod", "generators: [ksops.yaml]\n", &[]);
    repository.file("prod/ksops.yaml", "apiVersion: viaduct.ai/v1\nkind: ksops\nfiles: [./mail.enc.yaml]\n");
    repository.file("prod/mail.enc.yaml", &secret("mail"));
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));

    let item = "{apiVersion: v1, kind: Secret, metadata: {name: mail}, data: {token: 'ENC[x]'}}";
    repository
        .file("prod/mail.enc.yaml", &format!("apiVersion: v1\nkind: List\nitems: [{item}]\nsops: {{}}\n"));
    assert_eq!(repository.scan(&[]), expected(0, ""));

    repository.file("prod/mail.enc.yaml", &secret("ENC[x]"));
    assert_eq!(repository.scan(&[]), expected(0, "note NotFollowed; note MakerUnknown"));
}
