//! Hands the objects of the input to the rules, and remembers where each is. The objects themselves are not kept.

use std::collections::HashMap;

use serde_json::Value;

use crate::cli::check::classify::misspelled_fact;
use crate::cli::input::object::{Item, Object, Place};
use crate::cli::input::yaml::{self, repeated_keys};
use crate::cli::report::{Entry, Finding};
use crate::cli::secret;
use crate::rules::scan::makers::Maker;
use crate::rules::scan::{Estate, ObjectRef, SecretName, Settings, Use};

/// Everything that was read.
#[derive(Default)]
pub struct Indexer {
    /// What the rules keep.
    pub estate: Estate,
    /// Namespace of objects that name none.
    pub namespace: String,
    /// Where the objects are.
    pub sources: Sources,
    /// What cannot be read or is not checked.
    pub entries: Vec<Entry>,
    /// Objects that neither use nor make Secrets.
    pub skipped: usize,
    /// Lines for standard error about files that cannot be read.
    pub diagnostics: Vec<String>,
    last_id: usize,
}

/// Where the objects are, by their id. Those of a cluster are not in it.
pub type Sources = HashMap<usize, Source>;

/// Where an object is, and where it names Secrets and keys.
pub struct Source {
    /// Where it begins.
    pub place: Place,
    /// Whether it names its namespace.
    pub has_namespace: bool,
    /// The first place for each name of a Secret and key. The key is empty for the Secret as such, and the name for the keys
    /// that the object itself defines.
    places: HashMap<(String, String), Place>,
}

impl Indexer {
    /// An empty indexer. Objects without a namespace are in `namespace`.
    pub fn new(settings: Settings, namespace: &str) -> Self {
        Self { estate: Estate::new(settings), namespace: namespace.to_owned(), ..Self::default() }
    }

    /// Adds one document, or one item of a list.
    pub fn add(&mut self, item: Item) {
        match item {
            Item::Object(object) => self.add_object(object),
            Item::Broken(place, problem) => self.entries.push(Entry::unreadable(&place, &problem)),
            Item::UnreadableFile(place, problem) => {
                self.diagnostics.push(format!("{}: {problem}", place.file_and_line()));
                self.entries.push(Entry { on_stderr: true, ..Entry::unreadable(&place, &problem) });
            }
            Item::Patch(..) | Item::Template(..) | Item::Other => self.skipped += 1,
        }
    }

    /// A reference with a new id.
    pub fn reference(&mut self, object: &Value) -> ObjectRef {
        self.last_id += 1;
        ObjectRef::new(object, &self.namespace, self.last_id)
    }

    /// The makers of an object that is not applied.
    pub fn unlisted_makers(&mut self, object: &Object) -> Vec<Maker> {
        // An unencrypted Secret that nothing includes is usually an example, which a person fills in and applies.
        if object.kind() == "Secret" && secret::encrypted_keys(object).is_none() {
            return Vec::new();
        }
        let reference = self.reference(&object.value);
        let makers = Maker::of_object(&object.value, &reference);
        if !makers.is_empty() {
            self.sources.insert(reference.id, Source::new(object, &[]));
        }
        makers
    }

    fn add_object(&mut self, mut object: Object) {
        parse_helm_values(&mut object);
        let reference = self.reference(&object.value);
        if (object.api_version(), object.kind()) == ("v1", "Secret") {
            self.add_secret(&object, &reference);
        }
        let pod_templates = self.estate.pod_templates();
        let is_relevant = self.estate.add(&object.value, &reference);
        // Any object may turn out to be a presumed maker.
        self.sources
            .insert(reference.id, Source::new(&object, self.estate.uses_of(&object.value, &reference)));
        if let Some(finding) =
            misspelled_fact(&object).filter(|_| self.estate.pod_templates() == pod_templates)
        {
            self.report(&object, vec![finding]);
        } else if !is_relevant {
            self.skipped += 1;
        }
    }

    fn add_secret(&mut self, object: &Object, reference: &ObjectRef) {
        let errors = secret::faults(object);
        if let Some(first) = object.repeated.first() {
            let problem = repeated_keys(&object.repeated);
            self.report(object, vec![Finding::unreadable(first.line, &problem.summary, &problem.remedy)]);
        } else if !errors.is_empty() {
            self.report(object, errors);
        } else if let Ok(values) = secret::parse(object) {
            self.estate.add_values(SecretName::new(&reference.namespace, &reference.name), values);
        }
    }

    fn report(&mut self, object: &Object, findings: Vec<Finding>) {
        self.entries.push(Entry::of_object(object, &self.namespace, findings));
    }
}

/// An Application may have its Helm values as YAML in a string, which the rules cannot read.
fn parse_helm_values(object: &mut Object) {
    if object.kind() != "Application" {
        return;
    }
    let Some(spec) = object.value.get_mut("spec").and_then(Value::as_object_mut) else { return };
    for (_, sources) in spec.iter_mut().filter(|(field, _)| field.starts_with("source")) {
        let sources = match sources {
            Value::Array(sources) => sources.as_mut_slice(),
            source => std::slice::from_mut(source),
        };
        for values in sources.iter_mut().filter_map(|source| source.pointer_mut("/helm/values")) {
            let root = values.as_str().and_then(|text| yaml::documents(text).next()?.root.ok());
            *values = root.map_or_else(|| values.take(), |root| root.value);
        }
    }
}

impl Source {
    fn new(object: &Object, uses: &[Use]) -> Self {
        let mut places = HashMap::new();
        if matches!(object.kind(), "ExternalSecret" | "Secret") {
            let keys = secret::keys(object).into_iter();
            places.extend(keys.map(|(key, place)| ((String::new(), key.to_owned()), place)));
        }
        // A finding is about a reference that is not optional, if there is one.
        for used in uses.iter().filter(|used| !used.optional).chain(uses) {
            let paths = [
                (None, used.name_path().map(Vec::from_iter)),
                (used.key.as_ref(), used.key_path().map(Vec::from_iter)),
            ];
            for (key, path) in paths.into_iter().filter_map(|(key, path)| Some((key, path?))) {
                let id = (used.secret.name.clone(), key.cloned().unwrap_or_default());
                places.entry(id).or_insert_with(|| object.place_of(path));
            }
        }
        Self { place: object.place.clone(), has_namespace: object.namespace().is_some(), places }
    }

    /// The field that names this key of the Secret, or else the Secret, or else the object. It may be in a patch.
    pub fn place_of(&self, secret: Option<&SecretName>, key: Option<&str>) -> &Place {
        let (name, key) = (secret.map_or("", |secret| &secret.name), key.unwrap_or_default());
        let place = |(name, key): (&str, &str)| self.places.get(&(name.to_owned(), key.to_owned()));
        [(name, key), (name, ""), ("", key)].into_iter().find_map(place).unwrap_or(&self.place)
    }
}
