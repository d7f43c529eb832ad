//! Tests the property of unknowns on seeded random charts: if a value, a dependency or a capability is withheld, on either
//! side of `--base`, no error appears and no broken reference becomes fine. `PROPTEST_CASES` sets the number of charts.

use std::collections::BTreeSet;

use harness::program;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::{HELMS, REMOTE_DEPENDENCY, Report, Repository, pod, secret};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Input {
    ValuesFile,
    Parameter,
    Dependency,
    Capability,
}

const INPUTS: [Input; 4] = [Input::ValuesFile, Input::Parameter, Input::Dependency, Input::Capability];

/// How a template comes by its input.
#[derive(Clone, Copy, Debug)]
enum Route {
    Direct,
    Variable,
    NamedTemplate,
}

/// What the input decides.
#[derive(Clone, Copy, Debug)]
enum Effect {
    Render,
    Maker,
    MakerName,
    MadeKey,
    UsedKey,
    UsedName,
    User,
    Value,
}

/// A Pod and its Secret, in templates of their own.
#[derive(Clone, Copy, Debug)]
struct Pair {
    input: Input,
    route: Route,
    effect: Effect,
    /// Whether the Pod takes a key that the Secret never has.
    is_broken: bool,
}

fn pairs() -> impl Strategy<Value = Vec<Pair>> {
    use Effect::{MadeKey, Maker, MakerName, Render, UsedKey, UsedName, User, Value};
    let route = select(vec![Route::Direct, Route::Variable, Route::NamedTemplate]);
    let effect = prop_oneof![1 => Just(Render), 30 => select(vec![Maker, MakerName, MadeKey, UsedKey, UsedName, User, Value])];
    let pair = (select(&INPUTS[..]), route, effect, proptest::bool::weighted(0.3));
    let pair = pair.prop_map(|(input, route, effect, is_broken)| Pair { input, route, effect, is_broken });
    proptest::collection::vec(pair, 1..40)
}

fn write_templates(repository: &Repository, number: usize, pair: Pair) {
    // Each test is true if the input is given.
    let test = match pair.input {
        Input::ValuesFile => ".Values.fromFile",
        Input::Parameter => r#"eq .Values.stage "prod""#,
        Input::Dependency => ".Values.cache.isSecure",
        Input::Capability => r#".Capabilities.APIVersions.Has "example.com/v1""#,
    };
    let (head, condition) = match pair.route {
        Route::Direct => (String::new(), test.to_owned()),
        Route::Variable => (format!("{{{{ $given := {test} }}}}\n"), "$given".to_owned()),
        Route::NamedTemplate => (String::new(), format!("include \"given-{number}\" .")),
    };
    let choose = |given: &str, withheld: &str| {
        format!("{{{{ if {condition} }}}}{given}{{{{ else }}}}{withheld}{{{{ end }}}}")
    };
    let name = format!("db-{number}");
    let key = if pair.is_broken { "pin" } else { "token" };
    let mut maker = secret(&name, "token: s3cr3t-one");
    let mut user = pod(&name, key);
    match pair.effect {
        Effect::Render => maker += &choose("", "{{ fail \"needed\" }}"),
        Effect::Maker => maker = choose(&maker, ""),
        Effect::MakerName => maker = maker.replace(&name, &choose(&name, &format!("spare-{number}"))),
        Effect::MadeKey => maker = secret(&name, &choose("\n  token: s3cr3t-one", "\n  login: s3cr3t-one")),
        Effect::UsedKey => user = pod(&name, &choose(key, if pair.is_broken { "token" } else { "login" })),
        Effect::UsedName => user = pod(&choose(&name, "mail"), key),
        Effect::User => user = choose(&user, &pod(&name, "login")),
        Effect::Value => maker = secret(&name, &format!("token: s3cr3t-{}", choose("one", "two"))),
    }
    let helper =
        format!("{{{{ define \"given-{number}\" }}}}{{{{ if {test} }}}}yes{{{{ end }}}}{{{{ end }}}}");
    let user = user.replace("{{ .Release.Name }}", &format!("pod-{number}"));
    repository
        .file(&format!("web/templates/_{number}.tpl"), &helper)
        .file(&format!("web/templates/secret-{number}.yaml"), &format!("{head}{maker}"))
        .file(&format!("web/templates/pod-{number}.yaml"), &format!("{head}{user}"));
}

fn write_inputs(repository: &Repository, withheld: Option<Input>) {
    let pick = |input, given, otherwise| if withheld == Some(input) { otherwise } else { given };
    let file = pick(Input::ValuesFile, "prod.yaml", "secrets://prod.yaml");
    let stage = pick(Input::Parameter, "prod", "$ARGOCD_ENV_STAGE");
    let api = pick(Input::Capability, "example.com/v1", "");
    let address = pick(Input::Dependency, "file://../cache", "https://charts.example.com");
    repository
        .deploy(&format!(
            "{{valueFiles: ['{file}'], parameters: [{{name: stage, value: {stage}}}], apiVersions: [{api}]}}"
        ))
        .file("apps/mail.yaml", &secret("mail\n  namespace: shop", "login: s3cr3t-one"))
        .chart("web", &REMOTE_DEPENDENCY.replace("https://charts.example.com", address));
}

fn scan(repository: &Repository, flags: &[&str]) -> Report {
    let arguments = [&["scan", ".", "--helm", "--exclude=cache", "-o", "json"], flags].concat();
    let run = program::run(&mut repository.command(&HELMS[1], &arguments), "");
    Report { code: run.code, json: run.json() }
}

fn files_with_errors(report: &Report) -> BTreeSet<String> {
    let errors = report.json["findings"].as_array().unwrap().iter().filter(|it| it["severity"] == "error");
    errors.map(|it| it["file"].as_str().unwrap().to_owned()).collect()
}

fn configuration() -> ProptestConfig {
    ProptestConfig {
        cases: std::env::var("PROPTEST_CASES").map_or(2, |cases| cases.parse().unwrap()),
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 0,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(configuration())]

    #[test]
    #[ignore = "slow"]
    fn withholding_an_input_adds_no_error(pairs in pairs()) {
        let repository = Repository::for_helm("property");
        repository
            .file("web/values.yaml", "cache: {size: 1}\n")
            .file("web/prod.yaml", "fromFile: true\n")
            .chart("cache", "")
            .file("cache/values.yaml", "isSecure: true\n");
        for (number, pair) in pairs.iter().enumerate() {
            write_templates(&repository, number, *pair);
        }

        write_inputs(&repository, None);
        let real = files_with_errors(&scan(&repository, &[]));
        let broken: Vec<_> = (0..pairs.len()).filter(|number| pairs[*number].is_broken).collect();
        assert_eq!(real.len(), broken.len());

        let assert_nothing_new = |case: String| {
            let report = scan(&repository, &["--base", "HEAD"]);
            assert_eq!(report.code, 0, "{case}: {:?}", report.findings());
        };

        for input in INPUTS {
            write_inputs(repository.commit(), Some(input));
            let report = scan(&repository, &[]);
            assert!(files_with_errors(&report).is_subset(&real), "{input:?}: {:?}", report.findings());
            // An unread file can change anything, so a note covers the whole release instead.
            if input != Input::ValuesFile {
                for number in &broken {
                    assert!(!report.secrets().contains(&format!("shop/db-{number} Ok")), "{input:?}: {number}");
                }
            }

            assert_nothing_new(format!("{input:?} in the change"));
            write_inputs(repository.commit(), None);
            assert_nothing_new(format!("{input:?} at the base"));
        }
    }
}
