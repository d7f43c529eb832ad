//! Hands the objects of the input to the rules, and remembers where each is. The objects themselves are not kept.

use std::collections::HashMap;

use serde_json::Value;

use crate::api::raw;
use crate::cli::check::classify::misspelled_fact;
use crate::cli::input::object::{Item, Object, Place};
use crate::cli::input::yaml::repeated_keys;
use crate::cli::report::{Entry, Finding};
use crate::cli::secret;
use crate::rules::finding::Severity;
use crate::rules::scan::{Estate, ObjectRef, ScanReason, SecretName, Settings};

/// Everything that was read.
pub struct Inventory {
    /// What the rules keep.
    pub estate: Estate,
    /// Namespace of objects that name none.
    pub namespace: String,
    /// Where the objects of the input are, by their id. Those of a cluster have none.
    pub sources: HashMap<usize, Source>,
    /// What cannot be read or is not checked.
    pub entries: Vec<Entry>,
    /// Objects that neither use nor make Secrets.
    pub skipped: usize,
    /// Lines for standard error about files that cannot be read.
    pub diagnostics: Vec<String>,
    last_id: usize,
}

/// Where an object is, and where it names Secrets and keys.
pub struct Source {
    /// Where it begins.
    pub place: Place,
    /// Whether it names its namespace.
    pub has_namespace: bool,
    /// The first line for each name of a Secret and key. The key is empty for the Secret as such, and the name for the keys
    /// of a template.
    lines: HashMap<(String, String), u32>,
}

impl Inventory {
    /// An empty inventory. Objects without a namespace are in `namespace`.
    pub fn new(settings: Settings, namespace: &str) -> Self {
        Self {
            estate: Estate::new(settings),
            namespace: namespace.to_owned(),
            sources: HashMap::new(),
            entries: Vec::new(),
            skipped: 0,
            diagnostics: Vec::new(),
            last_id: 0,
        }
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

    /// Adds the note that templates of a chart were skipped.
    pub fn add_unrendered_chart(&mut self, chart: &str) {
        let summary = format!("templates of the chart {chart} are skipped");
        let remedy = format!("scan what Helm renders: helm template {chart} | covenant scan -");
        let note = Finding::new(Severity::Note, ScanReason::ChartNotRendered.as_str(), &summary, &remedy);
        self.entries.push(Entry { findings: vec![note], ..Entry::default() });
    }

    /// A reference with a new id.
    pub fn reference(&mut self, object: &Value) -> ObjectRef {
        self.last_id += 1;
        ObjectRef::new(object, &self.namespace, self.last_id)
    }

    fn add_object(&mut self, object: Object) {
        let reference = self.reference(&object.value);
        if (object.api_version(), object.kind()) == ("v1", "Secret") {
            self.add_secret(&object, &reference);
        }
        if self.estate.add(&object.value, &reference) {
            self.sources.insert(reference.id, Source::of_object(&object));
        } else if let Some(finding) = misspelled_fact(&object) {
            self.report(&object, vec![finding]);
        } else {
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

impl Source {
    fn of_object(object: &Object) -> Self {
        let mut source = Self {
            place: object.place.clone(),
            has_namespace: object.namespace().is_some(),
            lines: HashMap::new(),
        };
        if matches!(object.kind(), "ExternalSecret" | "Secret") {
            let keys = secret::keys(object).into_iter();
            source.lines.extend(keys.map(|(key, place)| ((String::new(), key.to_owned()), place.line)));
        } else if let Some(spec) = object.value.get("spec") {
            source.visit(object, spec, "spec", &mut vec!["spec".to_owned()]);
        }
        source
    }

    /// Records the references in `value`, which is at `path` and is the field `field` or an item of it.
    fn visit(&mut self, object: &Object, value: &Value, field: &str, path: &mut Vec<String>) {
        const REFERENCES: [&str; 6] =
            ["secretKeyRef", "secretRef", "secret", "imagePullSecrets", "tls", "certificateRefs"];
        let text = |name| raw::text(Some(value), name);
        let name = REFERENCES.contains(&field).then(|| text("secretName").or_else(|| text("name")));
        if let Some(name) = name.flatten() {
            let listed =
                raw::items(Some(value), "items").filter_map(|item| raw::text(Some(item.value), "key"));
            let line = object.lines.line_of(path.iter());
            for key in listed.chain(text("key")).chain([""]) {
                let first = self.lines.entry((name.to_owned(), key.to_owned())).or_insert(line);
                *first = line.min(*first);
            }
            return;
        }
        let mut enter = |step: String, child: &Value, field: &str| {
            path.push(step);
            self.visit(object, child, field, path);
            path.pop();
        };
        let has_parts = |child: &Value| child.is_object() || child.is_array();
        match value {
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    enter(index.to_string(), item, field);
                }
            }
            Value::Object(fields) => {
                let fields = fields.iter().filter(|(_, child)| has_parts(child));
                fields.for_each(|(name, child)| enter(name.clone(), child, name));
            }
            _ => {}
        }
    }

    /// The line that names this key of the Secret, or else the Secret, or else the line of the object.
    pub fn line(&self, secret: Option<&SecretName>, key: Option<&str>) -> u32 {
        let (name, key) = (secret.map_or("", |secret| &secret.name), key.unwrap_or_default());
        let line = |(name, key): (&str, &str)| self.lines.get(&(name.to_owned(), key.to_owned())).copied();
        [(name, key), (name, ""), ("", key)].into_iter().find_map(line).unwrap_or(self.place.line)
    }
}
