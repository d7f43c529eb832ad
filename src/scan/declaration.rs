//! Parses `--made-elsewhere`, which declares Secrets that are created outside the scanned manifests, for example by a Job,
//! an operator or a person.

use std::collections::{BTreeSet, HashMap};
use std::str::FromStr;

use super::SecretName;
use super::makers::matches;
use crate::format::is_secret_key;

/// One value of `--made-elsewhere`: `[NAMESPACE/]NAME[:KEY,KEY]`. The namespace and the name may contain the wildcard `*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Declaration {
    namespace: String,
    name: String,
    /// The complete set of keys of the declared Secrets; `None` if the declaration lists no keys.
    pub(super) keys: Option<BTreeSet<String>>,
}

impl Declaration {
    fn covers(&self, secret: &SecretName) -> bool {
        (secret.is_anywhere() || matches(&self.namespace, &secret.namespace))
            && matches(&self.name, &secret.name)
    }
}

/// A list of declarations, indexed so that a Secret is compared only with those that may name it.
#[derive(Debug, Default)]
pub(crate) struct Declarations {
    all: Vec<Declaration>,
    /// The positions in `all`, by name and then by namespace. `*` stands for every text with a wildcard.
    index: HashMap<String, HashMap<String, Vec<usize>>>,
}

impl Declarations {
    /// The declarations that name `secret`, each with its position in the list.
    pub(crate) fn covering(&self, secret: &SecretName) -> Vec<(usize, &Declaration)> {
        let mut positions = BTreeSet::<usize>::new();
        for by_namespace in [&secret.name, "*"].into_iter().filter_map(|name| self.index.get(name)) {
            if secret.is_anywhere() {
                positions.extend(by_namespace.values().flatten());
            } else {
                positions.extend(
                    [&secret.namespace, "*"].into_iter().filter_map(|it| by_namespace.get(it)).flatten(),
                );
            }
        }
        let candidates =
            positions.into_iter().filter_map(|position| Some((position, self.all.get(position)?)));
        candidates.filter(|(_, it)| it.covers(secret)).collect()
    }
}

impl FromIterator<Declaration> for Declarations {
    fn from_iter<I: IntoIterator<Item = Declaration>>(declarations: I) -> Self {
        let all = Vec::from_iter(declarations);
        let slot = |text: &str| if text.contains('*') { "*" } else { text }.to_owned();
        let mut index = HashMap::<_, HashMap<_, Vec<_>>>::new();
        for (position, it) in all.iter().enumerate() {
            index.entry(slot(&it.name)).or_default().entry(slot(&it.namespace)).or_default().push(position);
        }
        Self { all, index }
    }
}

impl FromStr for Declaration {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (pattern, keys) = text.split_once(':').map_or((text, None), |(names, keys)| (names, Some(keys)));
        let (namespace, name) = pattern.split_once('/').unwrap_or(("*", pattern));
        let is_pattern = |part: &str| {
            !part.is_empty()
                && part.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.' | b'*'))
        };
        if !is_pattern(namespace) || !is_pattern(name) {
            return Err(
                "must be one [NAMESPACE/]NAME of lower-case letters, digits, '-', '.' and '*'; repeat the flag for more",
            );
        }

        let keys: Option<BTreeSet<String>> =
            keys.map(|keys| keys.split(',').map(|key| key.trim().to_owned()).collect());
        if keys.iter().flatten().any(|key| !is_secret_key(key)) {
            return Err(
                "must have keys of a Secret after the colon, separated by commas, as in 'token-*:user,password'",
            );
        }

        Ok(Self { namespace: namespace.to_owned(), name: name.to_owned(), keys })
    }
}
