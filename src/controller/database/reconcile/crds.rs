//! The live read that tells the deletion of one object from the deletion of its whole kind.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{Api, Client};

use crate::api::Kind;
use crate::controller::database::binding::Crds;

/// Reads the metadata of the three CRDs. The API server marks a CRD as deleted before it deletes the first of its objects.
pub(super) async fn read(client: &Client) -> Crds {
    let api = Api::<CustomResourceDefinition>::all(client.clone());
    for kind in Kind::POSTGRESQL {
        let name = format!("{}.{}", kind.plural(), kind.group());
        match api.get_metadata_opt(&name).await {
            Ok(Some(crd)) if crd.metadata.deletion_timestamp.is_none() => {}
            Ok(_) => return Crds::Deleted,
            Err(error) => {
                tracing::warn!(%error, "CustomResourceDefinition {name} cannot be read");
                return Crds::Unreadable;
            }
        }
    }
    Crds::Installed
}
