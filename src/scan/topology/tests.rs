//! Tests the six questions on outlines, without any files.

use std::collections::BTreeMap;

use super::*;
use crate::scan::ObjectRef;

/// A root that defines `objects`, each written as `KIND/NAME`.
fn root(folder: &str, objects: &[&str]) -> Outline {
    let mut root =
        Outline { id: folder.into(), name: folder.into(), folder: folder.into(), ..Outline::default() };
    for (kind, name) in objects.iter().filter_map(|object| object.split_once('/')) {
        let object = ObjectRef { kind: kind.to_owned(), name: name.to_owned(), ..ObjectRef::default() };
        root.inventory.insert(object, Some(folder.into()), &BTreeMap::new());
    }
    root
}

impl Outline {
    fn by(self, entry: &str, destination: Destination) -> Self {
        self.on(Route { entry: entry.to_owned(), destination, ..Route::default() })
    }

    fn on(mut self, route: Route) -> Self {
        self.routes.insert(route);
        self
    }
}

fn entry(folder: &str, objects: &[&str]) -> Outline {
    root(folder, objects).by(folder, Destination::Local)
}

fn named(cluster: &str) -> Destination {
    Destination::Name(cluster.to_owned())
}

fn build<const N: usize>(outlines: [Outline; N]) -> (Topology, [RootId; N]) {
    let outlines: ByRoot<_> = outlines.iter().collect();
    let ids: Vec<_> = outlines.ids().collect();
    (Topology::new(&outlines), ids.try_into().unwrap())
}

fn cluster_of(topology: &Topology, root: RootId) -> &Cluster {
    &topology.placement(root).clusters[0]
}

#[test]
fn a_root_has_one_cluster_for_each_entry_and_destination() {
    let web = root("web", &[]).by("argocd", named("prod")).by("argocd", named("dev"));
    let (topology, [argocd, web, other]) = build([entry("argocd", &[]), web, root("other", &[])]);

    let ids: Vec<_> = topology.placement(web).clusters.iter().map(|it| it.id.clone()).collect();
    assert_eq!(ids, ["dev", "prod"].map(|it| ClusterId { entry: Some(argocd), destination: named(it) }));
    assert!(topology.placement(web).is_placed() && !topology.placement(other).is_placed());
}

#[test]
fn the_destination_decides_how_certainly_a_root_arrives() {
    for (destination, expected) in [
        (named("prod"), Arrival::Surely),
        (Destination::default(), Arrival::Possibly),
        (Destination::Server("https://prod.example.test".to_owned()), Arrival::ByGuess),
        (Destination::Local, Arrival::UnderOtherName),
        (named("dev"), Arrival::No),
    ] {
        let roots =
            [root("web", &[]).by("argocd", named("prod")), root("keys", &[]).by("argocd", destination)];
        let [web, keys] = roots;
        let (topology, [_, web, keys]) = build([entry("argocd", &[]), web, keys]);

        assert_eq!(topology.arrival(keys, cluster_of(&topology, web)), expected);
    }
}

#[test]
fn entries_with_a_common_object_are_different_clusters() {
    for (second, may_meet) in [("Kustomization/apps", false), ("Kustomization/keys", true)] {
        let (topology, [.., web, keys]) = build([
            entry("one", &["Kustomization/apps"]),
            entry("two", &[second]),
            root("web", &[]).by("one", Destination::Local),
            root("keys", &[]).by("two", Destination::Local),
        ]);

        assert_eq!(topology.relation(web, keys).may_meet(), may_meet, "{second}");
    }
}

#[test]
fn destinations_that_get_the_same_application_are_different_clusters() {
    let server = || Destination::Server("https://live.example.test".to_owned());
    let (topology, [_, web, _, keys]) = build([
        entry("argocd", &[]),
        root("web/test", &["Deployment/web"]).by("argocd", named("test")),
        root("web/live", &["Deployment/web"]).by("argocd", server()),
        root("keys", &[]).by("argocd", server()),
    ]);

    assert_eq!(topology.arrival(keys, cluster_of(&topology, web)), Arrival::No);
}

#[test]
fn the_kind_of_a_common_object_tells_rivals_from_other_alternatives() {
    let (topology, [web, version, monitor, other, example]) = build([
        root("web", &["Deployment/web", "ClusterRole/viewer", "Namespace/shop"]),
        root("version", &["Deployment/web"]),
        root("monitor", &["ClusterRole/viewer"]),
        root("other", &["Namespace/shop"]),
        Outline { role: Role::Stray, ..root("example", &[]) },
    ]);

    let overlaps = [web, version, monitor, other].map(|it| topology.relation(web, it).overlap);
    assert_eq!(overlaps, [Overlap::SameRoot, Overlap::Rivals, Overlap::Slight, Overlap::None]);
    assert!(topology.relation(web, other).is_usable());
    assert!(!topology.relation(web, example).is_usable() && topology.relation(example, web).is_usable());
}

#[test]
fn the_directory_finds_the_same_roots_as_trying_each() {
    let kubeconfig =
        |config: &str| Destination::KubeConfig { config: config.into(), namespace: String::new() };
    let server = Destination::Server("https://prod.example.test".to_owned());
    let destinations = [
        Destination::Local,
        Destination::default(),
        named("dev"),
        named("prod"),
        server,
        kubeconfig("a"),
        kubeconfig("b"),
    ];

    let mut outlines = vec![root("undeployed", &[]), entry("other", &[])];
    outlines.extend(["east", "north", "south", "west"].map(|name| entry(name, &["Kustomization/apps"])));
    for name in ["other", "east", "west"] {
        let deployed =
            destinations.iter().zip(0..).map(|(to, number)| (format!("{name}/{number}"), to.clone()));
        outlines.extend(deployed.map(|(folder, to)| root(&folder, &[]).by(name, to)));
    }
    let outlines: ByRoot<_> = outlines.iter().collect();
    let all: Vec<_> = outlines.ids().collect();
    let topology = Topology::new(&outlines);

    for cluster in all.iter().flat_map(|root| &topology.placement(*root).clusters) {
        for least in [Arrival::UnderOtherName, Arrival::ByGuess, Arrival::Possibly, Arrival::Surely] {
            let expected: Vec<_> =
                all.iter().copied().filter(|root| topology.arrival(*root, cluster) >= least).collect();
            assert_eq!(
                topology.roots_in(cluster, Presence::AtLeast(least), &all),
                expected,
                "{:?}",
                cluster.id
            );
        }
    }
}

#[test]
fn two_roots_of_one_cluster_contest_each_other_only_with_different_definitions() {
    for (common, differ, count) in
        [("Secret/mail", true, 0), ("Secret/mail", false, 2), ("ConfigMap/mail", true, 2)]
    {
        let [one, two] = ["one", "two"].map(|folder| root(folder, &[common]).by("argocd", named("prod")));
        let (topology, [_, one, two]) = build([entry("argocd", &[]), one, two]);

        let presence = Presence::Uncontested(&|_, _| differ);
        assert_eq!(
            topology.roots_in(cluster_of(&topology, one), presence, &[one, two]).len(),
            count,
            "{common}"
        );
    }
}

#[test]
fn a_gap_says_why_a_maker_may_miss_the_cluster() {
    let keys = || root("keys", &[]);
    let pinned = Route {
        entry: "argocd".into(),
        destination: named("prod"),
        revision: "v1".into(),
        ..Route::default()
    };
    for (maker, expected) in [
        (keys().by("argocd", named("prod")), None),
        (keys().by("argocd", Destination::default()), None),
        (keys().by("argocd", named("dev")), Some(Cause::OtherCluster)),
        (keys().by("argocd", Destination::Local), Some(Cause::OtherName)),
        (keys().on(pinned), Some(Cause::OtherRevision)),
        (keys(), Some(Cause::NotDeployed)),
    ] {
        let (topology, [_, user, maker]) =
            build([entry("argocd", &[]), root("web", &[]).by("argocd", named("prod")), maker]);

        let demand = Demand { user, others: &[], is_declared: false };
        assert_eq!(topology.gap(demand, cluster_of(&topology, user), &[maker]), expected);
    }
}

#[test]
fn a_rival_replaces_a_maker_unless_it_is_as_good() {
    let (topology, [web, test, live]) =
        build([root("web", &[]), root("test", &["Service/gateway"]), root("live", &["Service/gateway"])]);
    let anywhere = Cluster::default();

    assert_eq!(topology.replacement(web, &anywhere, test, &[test], &[]), Some(live));
    assert_eq!(topology.replacement(web, &anywhere, test, &[test, live], &[]), None);
}
