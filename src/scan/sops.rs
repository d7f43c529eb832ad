//! Reads a document that SOPS has encrypted, or a SealedSecret.
//!
//! A rule in the document's metadata selects the values to decrypt, and SOPS refuses the file if one of them is no ciphertext.
//! Each ciphertext is bound to its *path*: the keys that lead to it, without the indices of lists.

use std::collections::HashSet;

use serde_json::{Map, Value};

use super::pointer::{step, value_at};
use super::{word, word_at};
use crate::format::is_dns_subdomain;
use crate::go::regexp::{Budget, Program};
use crate::rules::hash_of;

/// The field with the metadata. In an env file, it is the prefix of their keys.
const METADATA: &str = "sops";

pub(super) const SEALED_VALUES: &str = "/spec/encryptedData";

/// The advice to add to one that changes the keys of an encrypted Secret.
pub(crate) const USE_SOPS_EDIT: &str =
    "change the Secret's keys only with sops edit, or SOPS refuses the file";

/// What decides whether a document can be decrypted. It holds no value and no ciphertext.
#[derive(Debug, Default)]
pub(crate) struct Encrypted {
    /// JSON pointers to the values that the rule selects, but that are no ciphertext.
    pub(super) plain_fields: Vec<String>,
    /// JSON pointers to the values that the rule selects, and that a build has put there before the decryption.
    pub(super) added_fields: Vec<String>,
    pub(super) ciphertexts: Vec<Ciphertext>,
}

#[derive(Debug)]
pub(super) struct Ciphertext {
    pub(super) text_hash: u64,
    pub(super) path_hash: u64,
    /// A JSON pointer to the value.
    pub(super) field: String,
}

impl Encrypted {
    /// `None` if the document has no metadata of SOPS.
    pub(crate) fn of_document(document: &Value) -> Option<Self> {
        let metadata = document.get(METADATA).filter(|metadata| metadata.is_object())?;
        let fields = document.as_object()?.iter().filter(|(name, _)| *name != METADATA);
        Some(Self::read(fields, metadata, ""))
    }

    /// Reads the entries of an env file, from which a generator makes an object's `data`. `None` if it is not encrypted.
    pub(crate) fn of_env_file<'a>(entries: impl Iterator<Item = (&'a str, &'a str)>) -> Option<Self> {
        let mut fields = Map::new();
        let mut metadata = Map::new();
        for (key, value) in entries {
            match key.split_once('_') {
                Some((METADATA, name)) => metadata.insert(name.to_owned(), value.into()),
                _ => fields.insert(key.to_owned(), value.into()),
            };
        }
        metadata.contains_key("mac").then(|| Self::read(fields.iter(), &Value::Object(metadata), "/data"))
    }

    /// Reads a SealedSecret. Its ciphertexts are bound to no path, but to its namespace and its name, as far as its scope says.
    pub(crate) fn of_sealed_secret(object: &Value) -> Option<Self> {
        let values = value_at(object, SEALED_VALUES)?.as_object()?;
        let mut ciphertexts = Vec::new();
        for part in sealed_for(object) {
            let Some(name) = word(object.get("metadata"), part).filter(|it| is_dns_subdomain(it)) else {
                continue;
            };
            ciphertexts.extend(values.iter().map(|(key, text)| Ciphertext {
                text_hash: hash_of((part, text)),
                path_hash: hash_of(name),
                field: format!("{SEALED_VALUES}{}", step(key)),
            }));
        }
        Some(Self { ciphertexts, ..Self::default() })
    }

    /// What a build has added to this document, for a deployer that decrypts `built` in its place.
    pub(crate) fn additions(&self, built: &Value) -> Option<Self> {
        let Self { plain_fields: mut added_fields, ciphertexts, .. } = Self::of_document(built)?;
        let own: HashSet<_> = self.plain_fields.iter().collect();
        added_fields.retain(|field| !own.contains(field));

        let own: HashSet<_> = self.ciphertexts.iter().map(|it| (it.text_hash, it.path_hash)).collect();
        let foreign = ciphertexts.into_iter().filter(|it| !own.contains(&(it.text_hash, it.path_hash)));
        added_fields.extend(foreign.map(|it| it.field));
        Some(Self { added_fields, ..Self::default() })
    }

    /// The fields that a finding may point to.
    pub(super) fn fields(&self) -> impl Iterator<Item = &String> {
        self.plain_fields.iter().chain(&self.added_fields).chain(self.ciphertexts.iter().map(|it| &it.field))
    }

    /// `parent` is the pointer to `fields` in the object.
    fn read<'a>(
        fields: impl Iterator<Item = (&'a String, &'a Value)>,
        metadata: &Value,
        parent: &str,
    ) -> Self {
        let mut walk = Walk { rule: Rule::of(metadata), budget: Budget::default(), found: Self::default() };
        let top = Position { field: parent.to_owned(), path_hash: 0, has_match: Some(false) };
        for (key, value) in fields {
            walk.entry(&top, key, value);
        }
        walk.found
    }
}

/// Selects the values to decrypt by the keys on their path.
struct Rule {
    keys: Keys,
    /// Whether the values below a matching key are the encrypted ones, or else all others are.
    encrypts_matches: bool,
}

enum Keys {
    Suffix(String),
    Regex(Box<Program>),
}

impl Rule {
    /// `None` unless the metadata has exactly one rule, and that is about keys. Comments are not read.
    fn of(metadata: &Value) -> Option<Self> {
        let settings = metadata.as_object()?.keys().filter_map(|name| {
            let (prefix, kind) = name.split_once("encrypted_")?;
            let is_rule = matches!(prefix, "" | "un");
            word(Some(metadata), name).filter(|_| is_rule).map(|text| (prefix.is_empty(), kind, text))
        });
        let &[(encrypts_matches, kind, text)] = settings.collect::<Vec<_>>().as_slice() else { return None };

        let keys = match kind {
            "suffix" => Keys::Suffix(text.to_owned()),
            "regex" => Keys::Regex(Box::new(Program::compile(text).ok()?)),
            _ => return None,
        };
        Some(Self { keys, encrypts_matches })
    }

    fn matches(&self, key: &str, budget: &mut Budget) -> Option<bool> {
        match &self.keys {
            Keys::Suffix(suffix) => Some(key.ends_with(suffix)),
            Keys::Regex(program) => program.is_match(key.as_bytes(), budget).ok(),
        }
    }
}

#[derive(Clone)]
struct Position {
    field: String,
    path_hash: u64,
    /// Whether a key on the path matches the rule. `None` if that is not known.
    has_match: Option<bool>,
}

struct Walk {
    rule: Option<Rule>,
    budget: Budget,
    found: Encrypted,
}

impl Walk {
    fn entry(&mut self, parent: &Position, key: &str, value: &Value) {
        let has_match = match parent.has_match {
            Some(false) => self.rule.as_ref().and_then(|rule| rule.matches(key, &mut self.budget)),
            settled => settled,
        };
        let field = format!("{}{}", parent.field, step(key));
        self.value(Position { field, path_hash: hash_of((parent.path_hash, key)), has_match }, value);
    }

    fn value(&mut self, at: Position, value: &Value) {
        let is_selected = self.rule.as_ref().zip(at.has_match).map(|(rule, it)| rule.encrypts_matches == it);
        match value {
            Value::Object(fields) => fields.iter().for_each(|(key, value)| self.entry(&at, key, value)),
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.value(Position { field: format!("{}/{index}", at.field), ..at.clone() }, item);
                }
            }
            Value::Null => {}
            Value::String(text) if text.is_empty() => {}
            Value::String(text) if is_ciphertext(text) => {
                let Position { field, path_hash, .. } = at;
                self.found.ciphertexts.push(Ciphertext { text_hash: hash_of(text), path_hash, field });
            }
            _ if is_selected == Some(true) => self.found.plain_fields.push(at.field),
            _ => {}
        }
    }
}

/// The fields of a SealedSecret's metadata that its scope binds its ciphertexts to.
pub(super) fn sealed_for(object: &Value) -> &'static [&'static str] {
    let has_scope = |scope: &str| {
        let annotation = |at| format!("{at}/metadata/annotations/sealedsecrets.bitnami.com~1{scope}");
        ["", "/spec/template"].iter().any(|at| word_at(object, &annotation(at)) == Some("true"))
    };
    match (has_scope("cluster-wide"), has_scope("namespace-wide")) {
        (true, _) => &[],
        (false, true) => &["namespace"],
        (false, false) => &["namespace", "name"],
    }
}

/// Whether the whole value is one `ENC[…]`. A value that is an encrypted file has its own metadata.
pub(crate) fn is_ciphertext(text: &str) -> bool {
    let fields = text.trim().strip_prefix("ENC[AES256_GCM,data:").and_then(|rest| rest.strip_suffix(']'));
    fields.is_some_and(|it| {
        [",iv:", ",tag:", ",type:"].iter().all(|name| it.contains(name)) && !it.contains(']')
    })
}
