//! Leaves out the samples: the copies of a repository's objects in a folder such as `examples`.

use std::collections::HashSet;
use std::sync::Arc;

use crate::api::Message;
use crate::cli::check::manifest::Identity;
use crate::cli::input::object::{Item, Object};
use crate::cli::repository::Root;

const SAMPLE: Message = Message::new(
    "this is taken for a sample and is not checked, because of its folder's name and because another folder defines it too",
    "to check it, name its folder as the path",
);

/// The samples of one repository.
#[derive(Default)]
pub(super) struct Samples {
    objects: Vec<Object>,
    defined: HashSet<(Arc<str>, Identity)>,
}

impl Samples {
    /// Takes the samples out of `roots`. An object that only an example defines stays.
    pub(super) fn take(roots: &mut [Root], namespace: &str) -> Self {
        let has_samples = |root: &Root| root.is_example && root.may_be_sample();
        let examples = roots.iter().filter(|root| has_samples(root)).flat_map(Root::objects);
        let kinds: HashSet<_> = examples.map(|object| object.kind().to_owned()).collect();

        let is_real =
            |root: &&Root| !root.deployers.is_empty() || !root.is_example && root.variant_of.is_none();
        let real = roots.iter().filter(is_real).flat_map(|root| root.objects_of(|kind| kinds.contains(kind)));
        let real: HashSet<_> = real.map(|object| Identity::of(&object, namespace)).collect();

        let mut objects = Vec::new();
        for root in roots.iter_mut().filter(|root| has_samples(root)) {
            objects.extend(root.take_objects(|object| real.contains(&Identity::of(object, namespace))));
        }
        Self { defined: objects.iter().map(|object| definition(object, namespace)).collect(), objects }
    }

    /// Whether `item`, as it is read from its file, is a sample.
    pub(super) fn has(&self, item: &Item, namespace: &str) -> bool {
        !self.defined.is_empty()
            && matches!(item, Item::Object(it) if self.defined.contains(&definition(it, namespace)))
    }

    pub(super) fn into_notes(self) -> impl Iterator<Item = Item> {
        self.objects.into_iter().map(|object| Item::Patch(object, SAMPLE))
    }
}

fn definition(object: &Object, namespace: &str) -> (Arc<str>, Identity) {
    (Arc::clone(&object.place.file), Identity::of(object, namespace))
}
