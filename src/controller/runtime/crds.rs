//! The check before the work begins: the definitions that the API server serves hold all that this version writes and asks
//! for. A definition of an older version drops what it does not know, silently, and a status would be written for ever; one
//! without the status subresource or the fields to select by answers "not found" or "bad request" to what must succeed.

use std::time::Duration;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    JSONSchemaProps, JSONSchemaPropsOrArray,
};
use kube::Client;
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use crate::api::Kind;
use crate::cluster::request::{FailureClass, RequestError, get};
use crate::process::health::Check;
use crate::rules::text;

/// The pause between two looks while something is missing.
const PAUSE: Duration = Duration::from_secs(2);
/// How many faults of one kind are named.
const FAULTS: usize = 5;

/// Waits until the definitions of `kind`, and of the kinds that are served together with it, are as this version needs them;
/// false where `stop` came first. What is missing is said aloud, and `checks` fail for it.
pub(crate) async fn are_served(
    client: &Client,
    kind: Kind,
    checks: &[Check],
    stop: &CancellationToken,
) -> bool {
    let (mut last, mut is_told) = (String::new(), false);
    loop {
        let fault = match document(client, kind).await {
            Ok(document) => match faults(&document, kind) {
                None => return true,
                Some(fault) => fault,
            },
            Err(error) if error.class() == FailureClass::AccessDenied => {
                tracing::warn!(error = %error, "the definitions of {} cannot be checked, going on", kind.group());
                return true;
            }
            Err(error) => format!("the definitions of {} cannot be read: {error}", kind.group()),
        };
        // Definitions that were applied a moment ago are served a moment later.
        if last != fault {
            (last, is_told) = (fault.clone(), false);
        } else if !is_told {
            tracing::error!(error = fault, "{} are not worked on", kind.plural());
            is_told = true;
        }
        for check in checks {
            check.fail(fault.clone());
        }
        tokio::select! {
            () = stop.cancelled() => return false,
            () = tokio::time::sleep(PAUSE) => {}
        }
    }
}

/// What the API server publishes about the kinds of this one's group; null where it serves none of them.
async fn document(client: &Client, kind: Kind) -> Result<Value, RequestError> {
    match get(client, &format!("/openapi/v3/apis/{}", kind.api_version())).await {
        Err(error) if error.class() == FailureClass::NotFound => Ok(Value::Null),
        answer => answer,
    }
}

/// What is missing in the definitions of the kinds of this one's group, in one sentence with the remedy.
fn faults(document: &Value, kind: Kind) -> Option<String> {
    let kinds = Kind::ALL.into_iter().filter(|other| other.group() == kind.group());
    let faults: Vec<String> = kinds.filter_map(|kind| fault(document, kind)).collect();
    (!faults.is_empty()).then(|| {
        format!(
            "{}; install the CustomResourceDefinitions of version {} (`covenant crds` prints them)",
            faults.join("; "),
            env!("CARGO_PKG_VERSION")
        )
    })
}

fn fault(document: &Value, kind: Kind) -> Option<String> {
    let Some(served) = schema(document, kind) else {
        return Some(format!("the API server does not serve {}", kind.plural()));
    };
    let mut missing = Vec::new();
    if !has_status(document, kind) {
        missing.push("the subresource status".to_owned());
    }
    let selectable = |path: &str| {
        let served = served.get("x-kubernetes-selectable-fields").and_then(Value::as_array);
        let paths = served.into_iter().flatten().filter_map(|field| field.get("fieldPath")?.as_str());
        paths.map(|path| path.trim_start_matches('.')).any(|found| found == path)
    };
    let versions = kind.crd().spec.versions;
    let wanted = versions.into_iter().flat_map(|version| version.selectable_fields.unwrap_or_default());
    for field in wanted {
        let path = field.json_path.trim_start_matches('.');
        if !selectable(path) {
            missing.push(format!("the selectable field {path}"));
        }
    }
    properties(kind.schema(), served, "", &mut missing);
    (!missing.is_empty()).then(|| {
        let listed = text::listed(missing.iter().map(String::as_str), FAULTS).replace('"', "");
        format!("the definition of {} is of another version: it lacks {listed}", kind.plural())
    })
}

/// The schema under which the kind is served.
fn schema(document: &Value, kind: Kind) -> Option<&Value> {
    let schemas = document.pointer("/components/schemas")?.as_object()?;
    schemas.values().find(|schema| {
        let kinds = schema.get("x-kubernetes-group-version-kind").and_then(Value::as_array);
        kinds.into_iter().flatten().any(|served| {
            let is = |field: &str, word: &str| served.get(field).and_then(Value::as_str) == Some(word);
            is("group", kind.group()) && is("version", kind.version()) && is("kind", kind.as_str())
        })
    })
}

fn has_status(document: &Value, kind: Kind) -> bool {
    let namespaces = if kind.namespaced() { "/namespaces/{namespace}" } else { "" };
    let path = format!("/apis/{}{namespaces}/{}/{{name}}/status", kind.api_version(), kind.plural());
    document.get("paths").and_then(|paths| paths.get(&path)).is_some()
}

/// The fields of our own schema that the served one has not, by their paths. Below a field that is missing nothing is named.
fn properties(wanted: &JSONSchemaProps, served: &Value, path: &str, missing: &mut Vec<String>) {
    let drops_nothing = served.get("x-kubernetes-preserve-unknown-fields") == Some(&Value::Bool(true));
    for (name, field) in wanted.properties.iter().flatten() {
        let below = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        match served.get("properties").and_then(|properties| properties.get(name)) {
            // Of the metadata the API server publishes its own schema.
            _ if below == "metadata" => {}
            Some(found) => properties(field, found, &below, missing),
            None if drops_nothing => {}
            None => missing.push(below),
        }
    }
    if let (Some(JSONSchemaPropsOrArray::Schema(items)), Some(found)) = (&wanted.items, served.get("items")) {
        properties(items, found, path, missing);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// What an API server with our own definitions publishes.
    fn published() -> Value {
        let (mut schemas, mut paths) = (serde_json::Map::new(), serde_json::Map::new());
        for kind in Kind::ALL.into_iter().filter(|kind| kind.group() == Kind::PostgreSQLTenant.group()) {
            let mut schema = serde_json::to_value(kind.schema()).unwrap();
            schema["x-kubernetes-group-version-kind"] =
                json!([{"group": kind.group(), "version": kind.version(), "kind": kind.as_str()}]);
            let fields = kind.crd().spec.versions[0].selectable_fields.clone().unwrap_or_default();
            let fields: Vec<Value> = fields
                .iter()
                .map(|field| json!({"fieldPath": field.json_path.trim_start_matches('.')}))
                .collect();
            schema["x-kubernetes-selectable-fields"] = json!(fields);
            schemas.insert(kind.as_str().to_owned(), schema);
            let place = if kind.namespaced() { "/namespaces/{namespace}" } else { "" };
            let path = format!("/apis/{}{place}/{}/{{name}}/status", kind.api_version(), kind.plural());
            paths.insert(path, json!({}));
        }
        json!({"components": {"schemas": schemas}, "paths": paths})
    }

    #[test]
    fn our_own_definitions_lack_nothing() {
        assert_eq!(faults(&published(), Kind::PostgreSQLTenant), None);
    }

    #[test]
    fn what_an_older_crd_lacks_is_named() {
        let said = |change: &dyn Fn(&mut Value)| {
            let mut document = published();
            change(&mut document);
            faults(&document, Kind::PostgreSQLDatabase).unwrap()
        };
        let of = |document: &mut Value, pointer: &str, name: &str| {
            document.pointer_mut(pointer).unwrap().as_object_mut().unwrap().remove(name);
        };
        let database = "/components/schemas/PostgreSQLDatabase";
        let text =
            said(&|document| of(document, &format!("{database}/properties/status/properties"), "release"));
        assert!(
            text.starts_with(
                "the definition of postgresqldatabases is of another version: it lacks status.release; install"
            ),
            "{text}"
        );
        let text = said(&|document| of(document, database, "x-kubernetes-selectable-fields"));
        assert!(text.contains("it lacks the selectable field spec.tenantRef.uid, the selectable"), "{text}");
        let status = "/apis/database.ayatori.ddupan.top/v1alpha1/postgresqlinstances/{name}/status";
        let text = said(&|document| of(document, "/paths", status));
        assert!(
            text.contains("postgresqlinstances is of another version: it lacks the subresource status"),
            "{text}"
        );
        let text = said(&|document| of(document, &format!("{database}/properties"), "status"));
        assert!(text.contains("it lacks status; "), "{text}");
        let mut loose = published();
        of(&mut loose, database, "properties");
        loose.pointer_mut(database).unwrap()["x-kubernetes-preserve-unknown-fields"] = json!(true);
        assert_eq!(faults(&loose, Kind::PostgreSQLDatabase), None, "it takes everything");
        let text = said(&|document| of(document, "/components/schemas", "PostgreSQLTenant"));
        assert!(text.starts_with("the API server does not serve postgresqltenants; "), "{text}");
        let text = faults(&Value::Null, Kind::PostgreSQLDatabase).unwrap();
        assert!(
            text.starts_with("the API server does not serve postgresqlinstances; the API server"),
            "{text}"
        );
    }
}
