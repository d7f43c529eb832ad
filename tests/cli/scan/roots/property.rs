//! Tests one property on seeded random repositories: knowing less never makes the scan claim more.
//!
//! Each case hides one name, namespace, key, file or build step, in the work tree or in the base revision. No error or
//! warning may appear or get more severe, except the one that names the cause. And whatever is called fine must be so.
//! `PROPTEST_CASES` sets the number of repositories.

use std::collections::{BTreeMap, HashSet};

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;
use serde_json::Value;

use crate::manifests::{deployment, flux, in_namespace};
use crate::repository::Repository;
use crate::scan::BASE;

const CLUSTERS: [&str; 2] = ["dev", "prod"];
const APPLICATIONS: [&str; 2] = ["web", "data"];
const NAMESPACES: [&str; 2] = ["shop", "billing"];
/// Some are similar enough to be suggested for each other.
const SECRETS: [&str; 3] = ["mail-token", "mail-tokens", "database"];
const KEYS: [&str; 2] = ["password", "passwords"];
const ENCRYPTED: &str = "\0GITCRYPT\0CANARY";

/// What a workload takes, or an ExternalSecret makes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Target {
    namespace: &'static str,
    secret: &'static str,
    key: &'static str,
}

/// A workload or an ExternalSecret, in a file of its own.
#[derive(Clone, Copy, Debug)]
struct Object {
    cluster: &'static str,
    application: &'static str,
    is_maker: bool,
    /// The object in the base revision and in the work tree.
    versions: [Option<Target>; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Hide {
    Name,
    Namespace,
    NamespaceLeftOut,
    Key,
    FileEncrypted,
    FileMalformed,
    DeployerEncrypted,
    Step(&'static str),
    StepOfCluster(&'static str),
}

const REPLACEMENTS: &str = "replacements: [{source: {kind: Namespace}, targets: []}]\n";
const HIDDEN: [Hide; 10] = [
    Hide::Name,
    Hide::Namespace,
    Hide::NamespaceLeftOut,
    Hide::Key,
    Hide::FileEncrypted,
    Hide::FileMalformed,
    Hide::DeployerEncrypted,
    Hide::Step("- https://git.example.com/shop//base\n"),
    Hide::Step("- nowhere.yaml\n"),
    Hide::StepOfCluster(REPLACEMENTS),
];

fn objects() -> impl Strategy<Value = Vec<Object>> {
    let target = || {
        let parts = (select(&NAMESPACES[..]), select(&SECRETS[..]), select(&KEYS[..]));
        proptest::option::weighted(
            0.8,
            parts.prop_map(|(namespace, secret, key)| Target { namespace, secret, key }),
        )
    };
    let versions = prop_oneof![2 => target().prop_map(|it| [it, it]), 1 => [target(), target()]];
    let object = (select(&CLUSTERS[..]), select(&APPLICATIONS[..]), any::<bool>(), versions);
    let object = object.prop_map(|(cluster, application, is_maker, versions)| Object {
        cluster,
        application,
        is_maker,
        versions,
    });
    proptest::collection::vec(object, 1..14).prop_map(|mut objects| {
        // A second maker of a Secret is a fault that cannot be seen once its file is hidden.
        let mut made = HashSet::new();
        for object in objects.iter_mut().filter(|object| object.is_maker) {
            for (side, version) in object.versions.iter_mut().enumerate() {
                version.take_if(|it| !made.insert((side, object.cluster, it.namespace, it.secret)));
            }
        }
        objects
    })
}

fn manifest(number: usize, object: &Object, target: Target, hide: Option<Hide>) -> String {
    let text = |part, known| if hide == Some(part) { "'${HIDDEN}'" } else { known };
    let (secret, key) = (text(Hide::Name, target.secret), text(Hide::Key, target.key));
    let manifest = if object.is_maker {
        format!(
            "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {{name: object-{number}}}\n\
             spec: {{target: {{name: {secret}}}, data: [{{secretKey: {key}}}]}}\n"
        )
    } else {
        deployment(&format!("object-{number}"), secret, "A").replace("key: A", &format!("key: {key}"))
    };
    match hide {
        Some(Hide::FileEncrypted) => ENCRYPTED.to_owned(),
        Some(Hide::FileMalformed) => manifest + "metadata: [\n",
        Some(Hide::NamespaceLeftOut) => manifest,
        _ => in_namespace(text(Hide::Namespace, target.namespace), &manifest),
    }
}

/// Writes one side: 0 is the base revision, and 1 the work tree. `hidden` has the number of an object, and what to hide of it.
fn write(repository: &Repository, objects: &[Object], side: usize, hidden: Option<(usize, Hide)>) {
    for folder in ["clusters", "apps"] {
        let _ = std::fs::remove_dir_all(repository.path(folder));
    }
    for cluster in CLUSTERS {
        let hidden = hidden.filter(|(number, _)| objects[*number].cluster == cluster);
        let mut deployers = Vec::new();
        for application in APPLICATIONS {
            let hidden = hidden.filter(|(number, _)| objects[*number].application == application);
            let account =
                format!("apiVersion: v1\nkind: ServiceAccount\nmetadata: {{name: {application}}}\n");
            let mut files = vec![("account.yaml".to_owned(), account)];
            for (number, object) in objects.iter().enumerate() {
                let is_here = (object.cluster, object.application) == (cluster, application);
                let Some(target) = object.versions[side].filter(|_| is_here) else { continue };
                let hide = hidden.filter(|(of, _)| *of == number).map(|(_, hide)| hide);
                files.push((format!("{number}.yaml"), manifest(number, object, target, hide)));
            }
            let folder = format!("apps/{cluster}/{application}");
            let step = if let Some((_, Hide::Step(step))) = hidden { step } else { "" };
            repository.kustomization(&folder, step, &borrowed(&files));
            let deployer = match hidden {
                Some((_, Hide::DeployerEncrypted)) => ENCRYPTED.to_owned(),
                _ => flux(application, &folder, ""),
            };
            deployers.push((format!("{application}.yaml"), deployer));
        }
        let step = if let Some((_, Hide::StepOfCluster(step))) = hidden { step } else { "" };
        repository.kustomization(&format!("clusters/{cluster}"), step, &borrowed(&deployers));
    }
}

fn borrowed(files: &[(String, String)]) -> Vec<(&str, &str)> {
    files.iter().map(|(name, content)| (name.as_str(), content.as_str())).collect()
}

fn commit(repository: &Repository) {
    repository.git(&["add", "."]);
    repository.git(&["commit", "-qm", "change", "--allow-empty"]);
}

fn scan(repository: &Repository, flags: &[&str]) -> Value {
    repository.run(&[&["scan", ".", "-o", "json"], flags].concat()).json()
}

/// The errors and warnings by what they claim, each with whether it is an error.
fn claims(report: &Value) -> BTreeMap<String, bool> {
    let mut claims = BTreeMap::new();
    for finding in report["findings"].as_array().unwrap().iter().filter(|it| it["severity"] != "note") {
        let folder = finding["file"].as_str().unwrap().rsplit_once('/').unwrap().0;
        let claim = match finding["reason"].as_str().unwrap() {
            "RootBroken" | "InputUnreadable" => continue,
            "KeyNotMade" => format!("{} takes a missing key", finding["file"]),
            // The reasons differ in why the Secret is missing, and any of its users may be named.
            _ => format!("{folder} lacks {}", finding["secret"]),
        };
        *claims.entry(claim).or_default() |= finding["severity"] == "error";
    }
    claims
}

fn assert_claims_no_more(objects: &[Object], known: &Value, report: &Value, case: &str) {
    let allowed = claims(known);
    for (claim, is_error) in claims(report) {
        assert!(allowed.get(&claim) >= Some(&is_error), "{case}: {claim}: {:#}", report["findings"]);
    }
    let fine = report["secrets"].as_array().unwrap().iter().filter(|secret| secret["result"] == "Ok");
    for user in fine.flat_map(|secret| secret["usedBy"].as_array().unwrap()) {
        let number: usize = user["name"].as_str().unwrap().trim_start_matches("object-").parse().unwrap();
        let Object { cluster, versions: [_, taken], .. } = objects[number];
        let is_made =
            objects.iter().any(|it| it.is_maker && it.cluster == cluster && it.versions[1] == taken);
        assert!(is_made, "{case}: {user} is called fine");
    }
}

fn configuration() -> ProptestConfig {
    let cases = std::env::var("PROPTEST_CASES").map_or(16, |cases| cases.parse().unwrap());
    ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 16,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(configuration())]

    #[test]
    #[ignore = "slow"]
    fn hiding_anything_adds_no_finding_and_makes_nothing_fine(
        objects in objects(),
        choices in proptest::collection::vec((any::<Index>(), select(&HIDDEN[..])), 1..6),
    ) {
        let repository = Repository::new("property");
        let choices: Vec<_> = choices.iter().map(|(index, hide)| (index.index(objects.len()), *hide)).collect();

        write(&repository, &objects, 0, None);
        commit(&repository);
        write(&repository, &objects, 1, None);
        let (whole, change) = (scan(&repository, &[]), scan(&repository, &BASE));

        for hidden in choices.iter().copied() {
            write(&repository, &objects, 1, Some(hidden));
            assert_claims_no_more(&objects, &whole, &scan(&repository, &[]), &format!("{hidden:?}"));
            assert_claims_no_more(&objects, &change, &scan(&repository, &BASE), &format!("{hidden:?} in the change"));
        }

        for hidden in choices {
            write(&repository, &objects, 0, Some(hidden));
            commit(&repository);
            write(&repository, &objects, 1, None);
            assert_claims_no_more(&objects, &change, &scan(&repository, &BASE), &format!("{hidden:?} at the base"));
        }
    }
}
