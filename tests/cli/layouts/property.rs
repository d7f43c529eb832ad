//! Tests two properties of `check` on seeded random repositories. `PROPTEST_CASES` sets the number of repositories.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::deployers::{at_revision, bootstrap, clusters_with, local, local_flux, named, to_clusters};
use super::estate::{Files, file, kustomized, manifest, tenant, workload};
use super::{READY, deploy, external, service, whole, without_token};
use crate::repository::Repository;

const CLUSTERS: [&str; 3] = ["east", "north", "west"];
const APPLICATIONS: usize = 3;
/// The number of objects that affect each other. See [`object`].
const OBJECTS: usize = 7;

fn config() -> ProptestConfig {
    let cases = std::env::var("PROPTEST_CASES").map_or(48, |cases| cases.parse().unwrap());
    ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

/// One of two versions of the object with this `number`.
fn object(number: usize, is_sound: bool) -> Value {
    let [deployment, mut contract] = workload("shop", "shop").try_into().unwrap();
    let instance = |database| {
        let endpoint = json!({"host": "db.example.test", "database": database});
        let spec = json!({"spec": {"adminCredentialRef": {"name": "admin"}, "endpoint": endpoint}});
        manifest("database.ayatori.ddupan.top/v1alpha1", "PostgreSQLInstance", "main", "", spec)
    };

    match (number, is_sound) {
        (0, true) => contract,
        (0, false) => {
            let reference = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "shop"});
            contract["spec"]["workloadRefs"] = json!([reference]);
            contract
        }
        (1, true) => whole(),
        (1, false) => without_token(),
        (2, _) => deployment,
        (3, true) => service("unrelated"),
        (3, false) => external("shop", &["password"]),
        (4, _) => tenant("one", "orders", "shop"),
        (5, true) => tenant("two", "sales", "billing"),
        (5, false) => tenant("two", "orders", "billing"),
        (_, true) => instance("postgres"),
        (_, false) => instance("sales"),
    }
}

/// A repository in which each object belongs to one application, so that no cluster gets it twice.
#[derive(Debug)]
struct Fleet {
    uses_flux: bool,
    /// The application of each object.
    owners: [usize; OBJECTS],
    /// Whether each application has a folder for each cluster. If not, all clusters get that of the first.
    has_overlays: [bool; APPLICATIONS],
    /// For each cluster, whether it gets each application.
    is_deployed: [[bool; APPLICATIONS]; CLUSTERS.len()],
    /// For the folders of each cluster, whether each object is sound. `None` if they lack it.
    versions: [[Option<bool>; OBJECTS]; CLUSTERS.len()],
}

fn fleet() -> impl Strategy<Value = Fleet> {
    let is_deployed = prop::array::uniform(prop::array::uniform(prop::bool::weighted(0.8)));
    let versions = prop::array::uniform(prop::array::uniform(prop::option::weighted(0.8, any::<bool>())));
    (
        any::<bool>(),
        prop::array::uniform(0..APPLICATIONS),
        any::<[bool; APPLICATIONS]>(),
        is_deployed,
        versions,
    )
        .prop_map(|(uses_flux, owners, has_overlays, is_deployed, versions)| Fleet {
            uses_flux,
            owners,
            has_overlays,
            is_deployed,
            versions,
        })
}

impl Fleet {
    /// The folders that the cluster with this number gets, each with its objects.
    fn folders_of(&self, cluster: usize) -> Vec<(String, Vec<Value>)> {
        let mut folders = Vec::new();
        for application in (0..APPLICATIONS).filter(|it| self.is_deployed[cluster][*it]) {
            let version = if self.has_overlays[application] { cluster } else { 0 };
            let own = (0..OBJECTS).filter(|number| self.owners[*number] == application);
            let objects = own.filter_map(|number| Some(object(number, self.versions[version][number]?)));
            let name = ["web", "data", "keys"][application];
            folders.push((format!("{name}/{}", CLUSTERS[version]), objects.chain([service(name)]).collect()));
        }
        folders
    }

    fn files(&self) -> Files {
        let mut files = Files::new();
        for (number, cluster) in CLUSTERS.into_iter().enumerate() {
            let mut deployers = Vec::new();
            for (folder, objects) in self.folders_of(number) {
                files.extend(kustomized(&folder, &objects, json!({})));
                let name = folder.replace('/', "-");
                deployers.push(if self.uses_flux {
                    local_flux(&name, &folder)
                } else {
                    deploy(&folder, named(cluster))
                });
            }

            if self.uses_flux {
                files.extend(bootstrap(&format!("clusters/{cluster}")));
                files.extend(file(&format!("clusters/{cluster}/all.yaml"), &deployers));
            } else {
                deployers.push(service(cluster));
                files.extend(file(&format!("argocd/{cluster}.yaml"), &deployers));
            }
        }
        files
    }
}

/// The different results of `check` for `path`, without their files and roots.
fn results(repository: &Repository, path: &str) -> BTreeSet<String> {
    let describe = |result: &Value| {
        let findings = result["findings"].as_array().unwrap().iter();
        let reasons: Vec<_> = findings.map(|it| format!("{} {}", it["severity"], it["reason"])).collect();
        let [kind, name, verdict, ready] = ["kind", "name", "verdict", "ready"].map(|field| &result[field]);
        format!("{kind} {name} {verdict} {ready} {reasons:?}").replace(['"', '\\'], "")
    };
    repository.report(&["check", path])["results"].as_array().unwrap().iter().map(describe).collect()
}

/// The ways to deploy a folder, of which most leave its cluster in doubt.
const DEPLOYERS: [fn(&str) -> Value; 7] = [
    |folder| deploy(folder, local()),
    |folder| deploy(folder, named("live")),
    |folder| deploy(folder, named("test")),
    |folder| deploy(folder, json!({"server": "https://live.example.test"})),
    |folder| at_revision(deploy(folder, named("live")), "v1.0.0"),
    |folder| to_clusters(folder, folder, "shop", json!({"clusters": {}})),
    |folder| to_clusters(folder, folder, "shop", clusters_with(json!({"tier": "live"}))),
];

/// Whether a folder has a kustomization, and which of [`DEPLOYERS`] deploy it.
fn folder() -> impl Strategy<Value = (bool, BTreeSet<usize>)> {
    (any::<bool>(), prop::collection::btree_set(0..DEPLOYERS.len(), 0..=2))
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn checking_a_repository_equals_checking_each_cluster_whole(fleet in fleet()) {
        let flat = Repository::without_git("flat-cluster");
        let mut expected = BTreeSet::new();
        for cluster in 0..CLUSTERS.len() {
            let objects = fleet.folders_of(cluster).into_iter().flat_map(|(_, objects)| objects);
            flat.folder("cluster", &objects.chain([service("other")]).collect::<Vec<_>>());
            expected.extend(results(&flat, "cluster/all.yaml"));
        }

        prop_assert_eq!(results(&Repository::with_layout("fleet", &fleet.files()), "."), expected);
    }

    #[test]
    fn check_is_not_ready_where_the_scan_cannot_tell(
        folders in prop::array::uniform3(folder()),
        has_second_secret: bool,
    ) {
        let mut other = vec![service("keys")];
        other.extend(has_second_secret.then(whole));
        let contents = [("web", workload("shop", "shop")), ("keys", vec![service("keys"), whole()]), ("other", other)];

        let repository = Repository::with_folders("agreement", &[]);
        let mut deployers = vec![service("argocd")];
        for ((name, objects), (is_kustomized, ways)) in contents.iter().zip(&folders) {
            if *is_kustomized {
                repository.files(&kustomized(name, objects, json!({})));
            } else {
                repository.folder(name, objects);
            }
            for way in ways {
                let mut deployer = DEPLOYERS[*way](name);
                deployer["metadata"]["name"] = json!(format!("{name}-{way}"));
                deployers.push(deployer);
            }
        }

        let scanned = repository.folder("argocd", &deployers).scanned(&[]);
        let is_ready = repository.checked(&["."]).iter().all(|result| result == READY);
        prop_assert!(!is_ready || scanned == "Ok", "{scanned}");
    }
}
