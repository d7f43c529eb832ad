//! The inputs that Flux refuses or changes, their sound neighbours, and random mixtures of them.

use serde_json::{Value, json};

use super::case::{Case, config_map, object};

const SECRET: &str = include_str!("encrypted/secret.json");
const WITH_NUMBER: &str = include_str!("encrypted/number.json");
const PATCH: &str = include_str!("encrypted/patch.yaml");
const ENV_FILE: &str = include_str!("encrypted/mail.env");

pub(super) const FINE: &str = "fine";
pub(super) const NOT_EVALUATED: &str = "not evaluated";

/// A name, a part of the scan's verdict if this is the only edit, and the edit.
pub(super) type Row = (&'static str, &'static str, fn(&mut Case) -> &mut Case);

#[rustfmt::skip]
const KUSTOMIZATION: &[Row] = &[
    ("a plain folder", FINE, |it| it),
    ("a kustomization", FINE, |it| it.kustomize(json!({}))),
    ("a base below a plain folder", FINE, |it| in_base(it).file("app/notes.json", "{}").file("app/empty.yaml", "")),
    ("a missing key", "KeyNotMade app/web.yaml", |it| { it.reference()["key"] = json!("pin"); it }),
    ("values in a plain folder", "app/values.yaml: a resource must have a kind", |it| it.file("app/values.yaml", "a: 1\n")),
    ("a JSON patch in a plain folder", "app/patch.yaml: a resource must", |it| it.file("app/patch.yaml", "- op: remove\n")),
    ("an old copy in a plain folder", "is included twice", |it| { let web = it.web.clone(); it.manifest("app/web-old.yaml", &web) }),
    ("a Component in a plain folder", "app/part/kustomization.yaml: Flux lists this Component", |it| {
        it.file("app/part/kustomization.yaml", "kind: Component\nresources: []\n")
    }),
    ("a Flux Kustomization as kustomization.yaml", "Flux takes a file of this name", |it| {
        it.file("app/more/kustomization.yaml", "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nspec: {}\n")
    }),
    ("helmCharts", "Flux runs neither Helm", |it| it.kustomize(json!({"helmCharts": [{"name": "a", "repo": "oci://example.com"}]}))),
    ("KSOPS", "Flux runs neither Helm", |it| {
        let mut generator = object("viaduct.ai/v1", "ksops", "mail");
        generator["files"] = json!(["../mail.json"]);
        it.without_secret().file("mail.json", SECRET).manifest("app/ksops.yaml", &generator).kustomize(json!({"generators": ["ksops.yaml"]}))
    }),
    ("local-config", NOT_EVALUATED, |it| annotate(it, "config.kubernetes.io/local-config", "true")),
    ("no apiVersion", "it has no apiVersion", |it| beside(it, json!({"kind": "Service", "metadata": {"name": "web"}}))),
    ("an unknown field at the top", FINE, |it| it.kustomize(json!({"comment": "a"}))),
    ("an unknown field in a base", "no such field", |it| {
        it.file("base/kustomization.yaml", "resources: []\ncomment: a\n").kustomize(json!({"resources": ["../base"]}))
    }),
];

#[rustfmt::skip]
const ARTIFACT: &[Row] = &[
    ("an ignored file that is listed", "app/kustomization.yaml: Flux does not get", |it| {
        it.kustomize(json!({})).file(".sourceignore", "mail.*\n")
    }),
    ("an ignored file that is not listed", NOT_EVALUATED, |it| it.file("app/.sourceignore", "mail.*\n")),
    ("an ignored base", "Flux ignores the files that match", |it| {
        it.source["ignore"] = json!("/*\n!/app\n!/cluster\n");
        it.file("base/kustomization.yaml", "resources: []\n").kustomize(json!({"resources": ["../base"]}))
    }),
    ("ignored values", FINE, |it| it.file("app/values.yaml", "a: 1\n").file(".sourceignore", "*.yaml\n!*/[wmaks]*\n")),
    ("braces and ./ in patterns", FINE, |it| it.file(".sourceignore", "{mail,web}.yaml\n./app/mail.yaml\n")),
    ("a listed link", "Flux drops links", |it| linked(it).kustomize(json!({"resources": ["link.yaml"]}))),
    ("a link in a plain folder", NOT_EVALUATED, linked),
    ("a linked base", "Flux drops links", |it| {
        it.file("base/kustomization.yaml", "resources: []\n").link("link", "base").kustomize(json!({"resources": ["../link"]}))
    }),
    ("a linked path", "Flux drops links", |it| { it.flux["path"] = json!("./live"); it.link("live", "app") }),
    ("a listed file that Git ignores", "Git ignores this file", |it| it.kustomize(json!({})).file(".gitignore", "mail.yaml\n")),
    ("default rules", FINE, with_settings_of_tools),
    ("default rules and another", "app/.sops.yaml: a resource must", |it| {
        with_settings_of_tools(it).file("docs/.sourceignore", "*.md\n")
    }),
    ("a listed picture", "Flux ignores such a file by default", |it| {
        it.file("app/logo.png", "a").kustomize(json!({"configMapGenerator": [{"name": "logo", "files": ["logo.png"]}]}))
    }),
];

#[rustfmt::skip]
const SUBSTITUTION: &[Row] = &[
    ("a variable in names", FINE, |it| staged(it).variable("STAGE", "prod")),
    ("a variable from a ConfigMap", FINE, |it| it.variables_from("ConfigMap", json!({"HOST": "a.example"})).env(json!("${HOST}:25"))),
    ("a variable from a Secret", FINE, |it| it.variables_from("Secret", json!({"PASS": "CANARY"})).value("login", "${PASS}")),
    ("a number in a Secret", "app/mail.yaml: Flux cannot apply a Secret", |it| it.variable("PORT", "25").value("port", "${PORT}")),
    ("a number in env", "Flux drops the quotes", |it| it.variable("PORT", "25").env(json!("${PORT}"))),
    ("a boolean in a ConfigMap", "apply a ConfigMap", |it| beside(it.variable("TLS", "on"), config_map(json!({"tls": "${TLS}"})))),
    ("a number in an annotation", "is not a string", |it| it.variable("N", "2").set("/metadata/annotations/n", json!("${N}"))),
    ("a number in a Pod's label", "is not a string", |it| it.variable("N", "2").set("/spec/template/metadata/labels/n", json!("${N}"))),
    ("a number in a label", FINE, |it| it.variable("N", "2").set("/metadata/labels/n", json!("${N}"))),
    ("a slash in a label", "label is not valid", |it| it.variable("REF", "a/b").set("/metadata/labels/ref", json!("${REF}"))),
    ("a number in replicas", FINE, |it| it.variable("N", "2").set("/spec/replicas", json!("${N}"))),
    ("a word in replicas", "replicas is not a number", |it| it.variable("MANY", "two").set("/spec/replicas", json!("${MANY}"))),
    ("a quoted number", FINE, |it| it.variable("QUOTED", "\"25\"").env(json!("${QUOTED}")).env(json!("${QUOTED}\n"))),
    ("a default", FINE, |it| it.variable("A", "a").env(json!("${ZONE:=north}")).env(json!("a: ${A^^}"))),
    ("a dot in a variable", "app/site.yaml: Flux cannot parse", |it| beside(it.variable("A", "a"), config_map(json!({"url": "${db.url}"})))),
    ("a dot where substitution is off", FINE, |it| {
        let mut site = config_map(json!({"url": "${db.url}"}));
        site["metadata"]["labels"] = json!({"kustomize.toolkit.fluxcd.io/substitute": "disabled"});
        beside(it.variable("A", "a"), site)
    }),
    ("a dash in a source's key", "no valid name for a variable", |it| it.variables_from("Secret", json!({"smtp-password": "CANARY"}))),
    ("a variable that is no string", "must be a string", |it| it.variable("COUNT", 2)),
    ("a variable that starts with @", "no valid YAML", |it| it.variable("AT", "@CANARY").env(json!("${AT}"))),
    ("a variable with a colon", "no valid YAML", |it| it.variable("PAIR", "a: CANARY").env(json!("${PAIR}"))),
    ("a variable with a quote", "no valid YAML", |it| it.variable("WORD", "it's").env(json!("* ${WORD}"))),
    ("escapes", FINE, |it| it.variable("A", "a").env(json!("$${db.url} $$ $HOME"))),
    ("an undefined variable", "VariableNotDefined app/web.yaml", |it| it.variable("A", "a").env(json!("a-${ZONE^^}"))),
    ("capitals in a name", "name is not valid", |it| it.variable("TIER", "Gold").set("/metadata/name", json!("web-${TIER}"))),
    ("no postBuild", NOT_EVALUATED, staged),
];

#[rustfmt::skip]
const DECRYPTION: &[Row] = &[
    ("an encrypted Secret", FINE, |it| it.encrypt(SECRET)),
    ("an encrypted number", "no string once it is decrypted", |it| it.encrypt(WITH_NUMBER)),
    ("decrypt: Disabled", "remove the annotation", |it| annotate(it.encrypt(SECRET), "kustomize.toolkit.fluxcd.io/decrypt", "Disabled")),
    ("a patch for an encrypted Secret", "ValueNotEncrypted", |it| {
        let patch = "{apiVersion: v1, kind: Secret, metadata: {name: mail}, stringData: {login: CANARY}}";
        it.flux["patches"] = json!([{"patch": patch}]);
        it.encrypt(SECRET)
    }),
    ("an encrypted patch for an encrypted Secret", "is set by the build", |it| with_encrypted_patch(it.encrypt(SECRET))),
    ("an encrypted patch", FINE, with_encrypted_patch),
    ("an encrypted env file", FINE, |it| generated(it, "resources", json!({"envs": ["mail.env"]}))),
    ("an encrypted env file below bases", NOT_EVALUATED, |it| generated(it, "bases", json!({"envs": ["mail.env"]}))),
    ("an encrypted file in env", NOT_EVALUATED, |it| generated(it, "resources", json!({"env": "mail.env"}))),
];

pub(super) fn all() -> impl Iterator<Item = &'static Row> {
    [KUSTOMIZATION, ARTIFACT, SUBSTITUTION, DECRYPTION].into_iter().flatten()
}

/// Mixes up to three sound rows and, in two of three cases, any other. Also returns their names.
pub(super) fn random(seed: u64) -> (Case, Vec<&'static str>) {
    let mut random = fastrand::Rng::with_seed(seed);
    let (sound, others): (Vec<&Row>, Vec<&Row>) = all().partition(|(_, verdict, _)| *verdict == FINE);
    let mut rows: Vec<_> = (0..random.u32(1..=3)).map(|_| *random.choice(&sound).unwrap()).collect();
    if random.u32(..3) > 0 {
        rows.push(random.choice(&others).unwrap());
    }
    random.shuffle(&mut rows);

    let mut case = Case::default();
    for (_, _, edit) in &rows {
        edit(&mut case);
    }
    (case, rows.iter().map(|(name, ..)| *name).collect())
}

fn annotate<'a>(case: &'a mut Case, name: &str, value: &str) -> &'a mut Case {
    if case.secret.is_object() {
        case.secret["metadata"]["annotations"][name] = json!(value);
    }
    case
}

/// Adds an object that neither uses nor makes a Secret. It is deployed unless the folder gets a kustomization.
fn beside(case: &mut Case, object: Value) -> &mut Case {
    case.manifest("app/site.yaml", &object)
}

fn in_base(case: &mut Case) -> &mut Case {
    case.secret_file = "keys/mail.yaml";
    case.file("app/keys/kustomization.yaml", "resources: [mail.yaml]\n")
}

fn linked(case: &mut Case) -> &mut Case {
    let secret = case.secret.take();
    case.manifest("shared/mail.yaml", &secret).link("app/link.yaml", "../shared/mail.yaml")
}

fn with_settings_of_tools(case: &mut Case) -> &mut Case {
    case.file("app/.sops.yaml", "creation_rules: []\n").file("app/.github/labels.yml", "bug: red\n")
}

fn staged(case: &mut Case) -> &mut Case {
    if case.secret.is_object() {
        case.secret["metadata"]["name"] = json!("mail-${STAGE}");
    }
    case.reference()["name"] = json!("mail-${STAGE}");
    case
}

fn with_encrypted_patch(case: &mut Case) -> &mut Case {
    case.decrypt().file("app/login.yaml", PATCH).kustomize(json!({"patches": [{"path": "login.yaml"}]}))
}

/// Generates the Secret from an encrypted env file, in a base that is listed under `field`.
fn generated<'a>(case: &'a mut Case, field: &str, mut generator: Value) -> &'a mut Case {
    generator["name"] = json!("mail");
    case.without_secret().decrypt().kustomize(json!({field: ["../keys"]}));
    case.file("keys/mail.env", ENV_FILE)
        .manifest("keys/kustomization.yaml", &json!({"secretGenerator": [generator]}))
}
