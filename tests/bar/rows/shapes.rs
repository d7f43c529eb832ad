//! Measures the webhook's peak memory for the reviews that cost the most for their size, on every route.

use axum::body::Bytes;
use covenant::api::Kind;
use futures::future::join_all;
use harness::reviews::{Template, many, review};
use serde_json::{Value, json};

use super::injection::start_with_contracts;
use crate::caller::Endpoint;
use crate::cluster::{Cluster, on_own_cluster};
use crate::figures::mib;
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "costly-reviews",
        id: "A13",
        class: Class::Quick,
        pass_line: "a Pod with 200,000 variables, the largest patch, and lists of tiny values, alone and in bursts: each answered \
                    or shed, peak memory <= 128 MiB",
        check: |rig| on_own_cluster(&[], |cluster| measure(rig, cluster)),
    }]
}

/// How many copies of a review are sent at once: as many as fill the queue, but no more than this.
const BURST: usize = 64;
const QUEUED_BYTES: usize = 16 << 20;

struct Shape {
    name: String,
    route: &'static str,
    template: Template,
    /// Text that the answer must contain.
    expected: &'static str,
}

const INJECTED: &str = "\"patch\"";
const ALLOWED: &str = "\"allowed\":true";
const REFUSED: &str = "\"allowed\":false";
const TOO_LARGE: &str = "limit of 24 MiB";

/// The JSON text of a list. Built as values, these lists would take gigabytes.
fn list(item: &str, count: usize) -> String {
    format!("[{}]", vec![item; count].join(","))
}

/// Builds a review in which `filling` replaces each string `FILLING`.
fn filled(operation: &str, kind: &str, [new, old]: [&Value; 2], filling: &str) -> Template {
    Template::of(&review(operation, kind, new, old).replace("\"FILLING\"", filling))
}

fn containers() -> Vec<String> {
    (0..28).map(|number| format!("c{number}")).collect()
}

fn pods() -> Vec<Shape> {
    let pod = |name: &str, contracts: &str, variables: String, expected| {
        let mut containers: Vec<_> = containers().iter().map(|name| json!({"name": name})).collect();
        containers[0]["env"] = json!("FILLING");
        let pod = json!({"kind": "Pod", "spec": {"containers": containers},
            "metadata": {"labels": {"secrets.codepop.tech/inject": "true"},
                "annotations": {"secrets.codepop.tech/contracts": contracts},
                "ownerReferences": [{"kind": "Job", "name": "import", "controller": true}]}});
        let template = filled("CREATE", "Pod", [&pod, &Value::Null], &variables);
        Shape { name: name.to_owned(), route: "/inject", template, expected }
    };
    let references = json!({"name": "A", "value": "$(A)".repeat(32)}).to_string();
    vec![
        pod("200,000 variables", "a", list(r#"{"name":"AAAA"}"#, 200_000), TOO_LARGE),
        pod("the largest patch", "a", list("", 0), INJECTED),
        pod("a larger patch", "a,b", list("", 0), "more than 1 MiB"),
        pod("the most references", "a", list(&references, 12_500), INJECTED),
    ]
}

/// Lists of each kind of tiny value: as long as a small review, the limit on an object, and the limit on a body allow.
fn lists() -> Vec<Shape> {
    let nested = format!("{}0{}", r#"{"":"#.repeat(100), "}".repeat(100));
    let object = json!({"metadata": {"name": "a", "finalizers": "FILLING"}, "spec": {}});
    let mut shapes = Vec::new();
    for (name, item, most) in
        [("numbers", "0", 196_000), ("empty lists", "[]", 196_000), ("nested maps", nested.as_str(), 390)]
    {
        let fitting = |bytes: usize| bytes / (item.len() + 1);
        for (count, operation, route, expected) in [
            (fitting(31_000), "UPDATE", "/validate", ALLOWED),
            (most, "UPDATE", "/validate", ALLOWED),
            (fitting(4_000_000), "UPDATE", "/validate", ALLOWED),
            (fitting(8_000_000), "CREATE", "/validate", TOO_LARGE),
            (fitting(8_000_000), "DELETE", "/protect", ALLOWED),
        ] {
            let [new, old] =
                ["DELETE", "CREATE"].map(|lacks| if operation == lacks { &Value::Null } else { &object });
            let template = filled(operation, "PostgreSQLDatabase", [new, old], &list(item, count));
            shapes.push(Shape {
                name: format!("{operation} with {count} {name}"),
                route,
                template,
                expected,
            });
        }
    }
    shapes
}

/// Specs within the limit on an object, in which each item of a list, a map or a text is an error.
fn errors() -> Vec<Shape> {
    let texts = list("\"!\"", 180_000);
    let entries = format!("{{{}\"!\":\"{{\"}}", many(135_000, |number| format!("\"!{number:x}\":\"{{\",")));
    let text = json!("${}".repeat(1_040_000)).to_string();
    let workload = json!({"apiVersion": "batch/v1", "kind": "Job", "name": "a", "containers": "FILLING"});
    [
        ("containers", Kind::SecretContract, json!({"workloadRefs": [workload]}), &texts),
        ("ignored keys", Kind::SecretContract, json!({"rotation": {"ignoreKeys": "FILLING"}}), &texts),
        ("extensions", Kind::PostgreSQLTenant, json!({"extensions": "FILLING"}), &texts),
        ("keys", Kind::PostgreSQLTenant, json!({"delivery": {"keys": "FILLING"}}), &entries),
        ("labels", Kind::PostgreSQLTenant, json!({"delivery": {"labels": "FILLING"}}), &entries),
        ("placeholders", Kind::PostgreSQLTenant, json!({"delivery": {"keys": {"a": "FILLING"}}}), &text),
        (
            "pattern",
            Kind::SecretContract,
            json!({"requiredKeys": [{"name": "a", "pattern": "FILLING"}]}),
            &text,
        ),
        ("unknown fields", Kind::PostgreSQLInstance, json!("FILLING"), &entries),
    ]
    .map(|(name, kind, spec, filling)| {
        let object = json!({"metadata": {"name": "a"}, "spec": spec});
        let template = filled("CREATE", kind.as_str(), [&object, &Value::Null], filling);
        Shape { name: format!("invalid {name}"), route: "/validate", template, expected: REFUSED }
    })
    .into()
}

/// Sends `body` on a new connection. Returns the answer, or `None` if the webhook had no room or no time for it.
async fn ask(endpoint: &Endpoint, body: Bytes) -> Option<String> {
    let answer = endpoint.connect().await.unwrap().post(body).await.unwrap();
    let is_shed = matches!(answer.status.as_u16(), 408 | 429 | 504);
    (!is_shed).then(|| String::from_utf8_lossy(&answer.body).into_owned())
}

fn measure(rig: &Rig, cluster: &Cluster) -> Outcome {
    let keys: Vec<_> = (0..256).map(|number| json!({"name": format!("KEY_{number}")})).collect();
    let spec = json!({"secretRef": {"name": "s"}, "injection": {"mode": "EnvVars"}, "requiredKeys": keys,
        "workloadRefs": [{"apiVersion": "batch/v1", "kind": "Job", "name": "import", "containers": containers()}]});
    let webhook = start_with_contracts(rig, cluster, &["a", "b"], &spec);

    let mut peaks = Vec::new();
    let mut wrong = Vec::new();
    for Shape { name, route, template, expected } in [pods(), lists(), errors()].into_iter().flatten() {
        let endpoint = Endpoint::new(rig, webhook.admission).at(route);
        let (_, body) = template.review();
        webhook.forget_peak();

        let alone = rig.runtime.block_on(ask(&endpoint, body.clone()));
        let calls = (0..BURST.min(QUEUED_BYTES / body.len())).map(|_| ask(&endpoint, body.clone()));
        let burst = rig.runtime.block_on(join_all(calls));

        if alone.is_none() || burst.iter().chain([&alone]).flatten().any(|text| !text.contains(expected)) {
            wrong.push(format!("{name}: {:.300}", alone.unwrap_or_default()));
        }
        peaks.push((webhook.peak_memory(), name));
    }

    let pod = mib(peaks[0].0);
    peaks.sort_unstable_by(|left, right| right.cmp(left));
    let highest: Vec<_> =
        peaks.iter().take(3).map(|(peak, name)| format!("{name} {:.0}", mib(*peak))).collect();
    let figure = format!("peak MiB: the Pod {pod:.0}, {}; wrong: {wrong:?}", highest.join(", "));
    Outcome::of(wrong.is_empty() && mib(peaks[0].0) <= 128.0, figure)
}
