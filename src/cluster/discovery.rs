//! Reads which kinds an API server serves, and their schemas. This uses the discovery and OpenAPI endpoints, because every
//! authenticated user may read them. Reading the CRDs would need an extra permission.

use std::collections::{BTreeMap, HashSet};

use kube::Client;
use kube::core::discovery::v2::{
    ACCEPT_AGGREGATED_DISCOVERY_V2, APIGroupDiscoveryList, APIResourceDiscovery,
};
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

/// Reads the aggregated discovery document, which has all groups and lists their versions by preference. kube's own
/// `Discovery` does not report stale groups.
pub(crate) async fn discover(client: &Client) -> Result<Discovery, ReadFailure> {
    summarize(get(client, "/apis", ACCEPT_AGGREGATED_DISCOVERY_V2).await?)
}

fn summarize(groups: APIGroupDiscoveryList) -> Result<Discovery, ReadFailure> {
    // Any other answer, such as the unaggregated list of groups, parses as an empty list.
    if groups.items.is_empty() {
        return Err(ReadFailure::Malformed);
    }

    let mut discovery = Discovery::default();
    for group in groups.items {
        let name = group.metadata.and_then(|metadata| metadata.name).unwrap_or_default();
        let (stale, current): (Vec<_>, Vec<_>) =
            group.versions.into_iter().partition(|it| it.freshness.as_deref() == Some("Stale"));
        let mut seen = HashSet::new();
        for version in current {
            let api_version = format!("{name}/{}", version.version.unwrap_or_default());
            let resources = version.resources.into_iter().filter_map(|it| listable(it, &api_version));
            discovery.resources.extend(resources.filter(|it| seen.insert(it.plural.clone())));
        }

        if !stale.is_empty() {
            discovery.unavailable.push(name);
        }
    }
    Ok(discovery)
}

fn listable(served: APIResourceDiscovery, api_version: &str) -> Option<Resource> {
    served.verbs.iter().any(|verb| verb == "list").then_some(Resource {
        api_version: api_version.to_owned(),
        kind: served.response_kind?.kind?,
        plural: served.resource?,
        is_namespaced: served.scope? == "Namespaced",
    })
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unaggregated_answer_is_not_a_cluster_without_kinds() {
        let answer =
            serde_json::from_str(r#"{"kind": "APIGroupList", "groups": [{"name": "apps"}]}"#).unwrap();
        assert!(matches!(summarize(answer), Err(ReadFailure::Malformed)));
    }
}
