//! Lists the Secrets that a root writes, and those that its contracts name.

use super::definitions::identity;
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::check::classify::kind_of;
use crate::cli::check::facts::Key;
use crate::cli::repository::Root;
use crate::cli::secret;
use crate::scan::makers::{Maker, Reach, Role, is_maker_kind};
use crate::scan::{ObjectRef, SecretName};

#[derive(Default)]
pub(super) struct Stakes {
    /// Each contract, with its Secret.
    pub(super) contracts: Vec<(Key, SecretName)>,
    pub(super) writers: Vec<Writer>,
}

/// An object that writes a Secret.
pub(super) struct Writer {
    pub(super) object: Key,
    pub(super) secret: SecretName,
    pub(super) creates: bool,
    /// Whether the object is an unencrypted Secret.
    pub(super) shows_values: bool,
}

impl Stakes {
    /// `namespace` is the default namespace.
    pub(super) fn of(root: &Root, namespace: &str) -> Self {
        let mut stakes = Self::default();
        for object in root.objects_of(|kind| kind == Kind::SecretContract.as_str() || is_maker_kind(kind)) {
            let reference = ObjectRef::new(&object.value, namespace, 0);
            if kind_of(&object) == Some(Kind::SecretContract) {
                let name = EffectiveContract::of_object(&object.value).secret_name.unwrap_or_default();
                stakes
                    .contracts
                    .push((identity(&object, namespace), SecretName::new(&reference.namespace, name)));
                continue;
            }

            let makers = Maker::of_object(&object.value, &reference);
            stakes.writers.extend(makers.iter().filter(|it| it.reach == Reach::Namespace).map(|maker| {
                Writer {
                    object: identity(&object, namespace),
                    secret: maker.target(),
                    creates: maker.role != Role::Merges,
                    shows_values: maker.is_plain() && secret::encrypted_keys(&object).is_none(),
                }
            }));
        }
        stakes
    }
}
