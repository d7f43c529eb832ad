//! Collects the Pods that cannot pull an image.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::scan::collect::user::controller;
use crate::scan::{ObjectRef, SecretName, items_at, word_at};

/// The failed pulls, by the UID of the Pod's controller and the image. Replicas therefore count once.
#[derive(Debug, Default)]
pub(crate) struct FailedPulls(pub BTreeMap<(String, String), FailedPull>);

#[derive(Debug)]
pub(crate) struct FailedPull {
    pub(crate) pod: ObjectRef,
    pub(crate) secrets: Vec<SecretName>,
}

impl FailedPulls {
    pub(super) fn add(&mut self, pod: &Value, reference: &ObjectRef) {
        if (reference.group(), reference.kind.as_str()) != ("", "Pod") {
            return;
        }

        let owner = controller(pod).or(word_at(pod, "/metadata/uid")).unwrap_or_default();
        let statuses =
            items_at(pod, "/status/initContainerStatuses").chain(items_at(pod, "/status/containerStatuses"));
        for status in statuses {
            if !matches!(word_at(status, "/state/waiting/reason"), Some("ImagePullBackOff" | "ErrImagePull"))
            {
                continue;
            }

            // After an edit of the Pod, the status still has the image that ran before.
            let mut containers =
                items_at(pod, "/spec/initContainers").chain(items_at(pod, "/spec/containers"));
            let container = containers.find(|container| container.get("name") == status.get("name"));
            let Some(image) = container.and_then(|container| word_at(container, "/image")) else { continue };

            let names = items_at(pod, "/spec/imagePullSecrets").filter_map(|secret| word_at(secret, "/name"));
            let secrets = names.map(|name| SecretName::new(&reference.namespace, name)).collect();
            let pull = FailedPull { pod: reference.clone(), secrets };
            self.0.entry((owner.to_owned(), image.to_owned())).or_insert(pull);
        }
    }
}
