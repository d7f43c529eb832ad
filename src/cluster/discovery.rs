//! Reads which kinds an API server serves, and their schemas. This uses the discovery and OpenAPI endpoints, because every
//! authenticated user may read them. Reading the CRDs would need an extra permission.

use std::collections::{BTreeMap, HashSet};

use kube::Client;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::pages::get;
use super::request::OBJECT;
use crate::rules::facts::ReadFailure;

/// A kind that can be listed.
#[derive(Clone, Debug)]
pub(crate) struct Resource {
    pub(crate) api_version: String,
    pub(crate) kind: String,
    pub(crate) plural: String,
    pub(crate) is_namespaced: bool,
}

impl Resource {
    /// The API group, or the empty string for the core group.
    pub(crate) fn group(&self) -> &str {
        self.api_version.split_once('/').map_or("", |(group, _)| group)
    }
}

/// The kinds that a cluster serves, except those of the core group.
#[derive(Debug, Default)]
pub(crate) struct Discovery {
    /// Each kind in its preferred version. Kinds with the same `apiVersion` are adjacent.
    pub(crate) resources: Vec<Resource>,
    /// The groups whose aggregated API server does not answer.
    pub(crate) unavailable: Vec<String>,
}

#[derive(Deserialize)]
struct Groups {
    items: Vec<Group>,
}

#[derive(Deserialize)]
struct Group {
    metadata: Name,
    #[serde(default)]
    versions: Vec<Version>,
}

#[derive(Deserialize)]
struct Name {
    name: String,
}

#[derive(Deserialize)]
struct Version {
    #[serde(rename = "version")]
    name: String,
    #[serde(default)]
    resources: Vec<Served>,
    #[serde(default)]
    freshness: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Served {
    resource: String,
    response_kind: Option<ResponseKind>,
    scope: String,
    #[serde(default)]
    verbs: Vec<String>,
}

#[derive(Deserialize)]
struct ResponseKind {
    kind: String,
}

/// Reads the aggregated discovery document, which has all groups and lists their versions by preference.
pub(crate) async fn discover(client: &Client) -> Result<Discovery, ReadFailure> {
    const ACCEPT: &str = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,\
                          application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList";

    let mut discovery = Discovery::default();
    for Group { metadata, versions } in get::<Groups>(client, "/apis", ACCEPT).await?.items {
        let (stale, current): (Vec<_>, Vec<_>) = versions.into_iter().partition(|it| it.freshness == "Stale");
        let mut seen = HashSet::new();
        for version in current {
            let listable =
                version.resources.into_iter().filter(|it| it.verbs.iter().any(|verb| verb == "list"));
            for served in listable.filter(|it| seen.insert(it.resource.clone())) {
                discovery.resources.extend(served.response_kind.map(|response| Resource {
                    api_version: format!("{}/{}", metadata.name, version.name),
                    kind: response.kind,
                    plural: served.resource,
                    is_namespaced: served.scope == "Namespaced",
                }));
            }
        }

        if !stale.is_empty() {
            discovery.unavailable.push(metadata.name);
        }
    }
    Ok(discovery)
}

/// Reads the OpenAPI v3 schemas of one API group and version, by name.
pub(crate) async fn schemas<T: DeserializeOwned>(
    client: &Client,
    api_version: &str,
) -> Result<BTreeMap<String, T>, ReadFailure> {
    #[derive(Deserialize)]
    struct Document<T> {
        components: Components<T>,
    }
    #[derive(Deserialize)]
    struct Components<T> {
        schemas: BTreeMap<String, T>,
    }
    let document: Document<T> = get(client, &format!("/openapi/v3/apis/{api_version}"), OBJECT).await?;
    Ok(document.components.schemas)
}
