//! Tests that makers are read as their operators read them.

use super::{Repository, deployment, expected, external};

/// Scans the manifests as one file. Returns the exit code and the findings, without their positions.
fn scan(name: &str, manifests: &[&str], flags: &[&str]) -> (i32, String) {
    let (code, findings) = Repository::new(name).file("all.yaml", &manifests.join("\n---\n")).scan(flags);
    let findings = findings.split("; ").map(|it| it.split(" all.yaml").next().unwrap());
    (code, findings.collect::<Vec<_>>().join("; "))
}

/// An ExternalSecret for the key `token` of Secret `mail`, with the given `spec.target`.
fn with_target(target: &str) -> String {
    external("mail", "token").replace("spec: {", &format!("spec: {{target: {target}, "))
}

#[test]
fn a_secret_that_lacks_a_key_of_its_type_is_never_made() {
    let web = deployment("web", "other", "token");
    let scan = |type_: &str, keys: &str| {
        let maker = with_target(&format!("{{template: {{type: kubernetes.io/{type_}, data: {{{keys}}}}}}}"));
        scan("typed", &[&web, &maker], &["--made-elsewhere", "other"])
    };
    assert_eq!(scan("dockerconfigjson", ".dockerconfig: a"), expected(1, "error SecretNotMade"));
    assert_eq!(scan("tls", "tls.crt: a"), expected(1, "error SecretNotMade"));
    assert_eq!(scan("tls", "tls.crt: a, tls.key: b"), expected(0, ""));
    assert_eq!(scan("tls", "tls.crt: a, '${KEY}': b"), expected(0, ""));
    assert_eq!(scan("basic-auth", "password: a"), expected(0, ""));
}

#[test]
fn a_secret_with_an_invalid_name_is_never_made() {
    for (name, code) in
        [("myMail", 1), ("my_mail", 1), ("mail-", 1), ("mail-ENV", 0), ("'mail-${env}'", 0), ("a.b", 0)]
    {
        let found = scan("invalid-name", &[&deployment("web", name, "token"), &external(name, "token")], &[]);
        assert_eq!(found.0, code, "{name}: {}", found.1);
    }
}

/// Reflector copies an annotated Secret to other namespaces, here from `platform` to the Deployment's.
#[test]
fn only_the_annotations_that_reach_a_secret_copy_it() {
    let copied = "annotations: {reflector.v1.k8s.emberstack.com/reflection-auto-enabled: 'true'}";
    let sealed = |template: &str| {
        format!(
            "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\nmetadata: {{name: mail}}\n\
             spec: {{encryptedData: {{token: AAEA}}, template: {{metadata: {{{template}}}}}}}"
        )
    };

    for (maker, code) in [
        (sealed(""), 1),
        (sealed(copied), 0),
        (with_target("{template: {type: Opaque}}"), 1),
        (with_target(&format!("{{template: {{metadata: {{{copied}}}}}}}")), 0),
        // Only an ExternalSecret without a template passes its own annotations on to the Secret.
        (with_target("{}"), 0),
    ] {
        let maker = maker.replace("{name: mail}", &format!("{{name: mail, namespace: platform, {copied}}}"));
        assert_eq!(
            scan("copied", &[&deployment("web", "mail", "token"), &maker], &["--complete"]).0,
            code,
            "{maker}"
        );
    }
}

#[test]
fn a_renamed_sealed_secret_cannot_be_decrypted_unless_its_scope_is_wider() {
    let scan = |scope: &str| {
        let sealed = format!(
            "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\n\
             metadata: {{name: prod-mail, annotations: {{sealedsecrets.bitnami.com/{scope}: 'true'}}}}\n\
             spec: {{encryptedData: {{token: AAEA}}, template: {{metadata: {{name: mail}}}}}}"
        );
        scan("sealed", &[&deployment("web", "prod-mail", "token"), &sealed], &[]).1
    };
    assert_eq!(
        ["other", "namespace-wide", "cluster-wide"].map(scan),
        ["warning SealedForOtherNamespace", "", ""]
    );
}

#[test]
fn an_orphaning_external_secret_replaces_the_data() {
    let plain = "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\nstringData: {user: CANARY-q8Zr2}";
    let web = deployment("web", "mail", "user");
    for (policy, code) in [("Orphan", 1), ("Merge", 0)] {
        let maker = with_target(&format!("{{creationPolicy: {policy}}}"));
        assert_eq!(scan("orphan", &[&web, plain, &maker], &[]).0, code, "{policy}");
    }
}

#[test]
fn an_ingress_makes_its_tls_secret_only_if_tls_acme_is_true() {
    for (value, code) in [("true", 0), ("false", 1)] {
        let ingress = format!(
            "apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {{name: web, annotations: {{kubernetes.io/tls-acme: '{value}'}}}}\n\
             spec: {{tls: [{{hosts: [shop.example.com], secretName: web}}]}}"
        );
        assert_eq!(
            scan("tls-acme", &[&deployment("web", "web", "tls.crt"), &ingress], &["--complete"]).0,
            code
        );
    }
}

#[test]
fn a_key_in_helm_values_belongs_to_the_secret_with_the_same_stem() {
    for (field, findings) in
        [("existingSecretSecretKey", ""), ("existingSecretAdminKey", "warning KeyNotMade")]
    {
        let release = format!(
            "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {{name: shop}}\n\
             spec: {{values: {{existingSecretAdmin: mail, {field}: cipher}}}}"
        );
        let found = scan("stem", &[&release, &external("mail", "token")], &[]).1;
        assert_eq!(found, findings);
    }
}

#[test]
fn the_issuer_of_a_certificate_may_be_in_another_root() {
    let repository = Repository::new("issuer");
    let certificate = "apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: {name: web}\n\
                       spec: {secretName: web, issuerRef: {kind: ClusterIssuer, name: main}}\n";
    repository.kustomization(
        "web",
        "",
        &[("tls.yaml", certificate), ("web.yaml", &deployment("web", "web", "ca.crt"))],
    );

    let add_issuer = |folder: &str, type_: &str| {
        let issuer = format!(
            "apiVersion: cert-manager.io/v1\nkind: ClusterIssuer\nmetadata: {{name: main}}\nspec: {{{type_}: {{}}}}\n"
        );
        repository.kustomization(folder, "", &[("issuer.yaml", &issuer)]).scan(&[])
    };

    // An ACME issuer writes no `ca.crt`.
    assert_eq!(add_issuer("prod", "acme"), expected(1, "error KeyNotMade web/web.yaml:10 [web]"));
    assert_eq!(add_issuer("dev", "selfSigned"), expected(0, ""), "either issuer may be the one");
}
