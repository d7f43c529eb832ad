//! Puts the users of each Secret beside its makers.

use std::collections::{BTreeMap, BTreeSet};

use super::makers::{Maker, Reach};
use super::similar::Candidates;
use super::users::{Use, User, Way};
use super::{Content, Estate, Finding, ObjectRef, ScanReason, SecretName};
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Lookup, SecretFacts};
use crate::rules::finding::Severity;
use crate::rules::suggestion::nearest;
use crate::rules::text::{counted, first_of};

/// How many keys or makers a message names.
const NAMED: usize = 6;

/// All that is known of one Secret.
#[derive(Debug)]
pub struct Row<'a> {
    /// The Secret.
    pub secret: &'a SecretName,
    /// What uses it, and how.
    pub users: Vec<(&'a User, Vec<&'a Use>)>,
    /// The objects that make it.
    pub makers: Vec<&'a Maker>,
    /// Whether `--made-elsewhere` covers it.
    pub is_made_elsewhere: bool,
    /// Whether it exists or will be made.
    pub presence: Presence,
    /// Its keys, if they are known.
    pub keys: Option<BTreeSet<String>>,
    /// What was read of it.
    pub(super) content: Option<&'a Content>,
}

/// Whether a Secret exists or will be made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// The input or a declaration makes it.
    Made,
    /// The cluster has it.
    Stored,
    /// The cluster does not have it, and the input does not make it.
    Absent,
    /// The input does not make it, and no cluster was asked.
    NoMaker,
    /// The cluster's answer could not be had.
    Unread,
}

impl Row<'_> {
    /// Whether something does not work without the Secret.
    pub fn is_required(&self) -> bool {
        self.uses().any(|used| !used.optional)
    }

    /// The keys without which something does not work.
    pub fn required_keys(&self) -> BTreeSet<&str> {
        self.uses().filter(|used| !used.optional).filter_map(|used| used.key.as_deref()).collect()
    }

    /// The objects that make it; for a stored Secret without a known maker, its owner.
    pub fn made_by(&self) -> Vec<&ObjectRef> {
        let owner =
            self.content.and_then(|content| content.owner.as_ref()).filter(|_| self.makers.is_empty());
        self.makers.iter().map(|maker| &maker.object).chain(owner).collect()
    }

    fn uses(&self) -> impl Iterator<Item = &Use> {
        self.users.iter().flat_map(|(_, references)| references.iter().copied())
    }

    /// Its type, if all that make it agree.
    pub(super) fn type_(&self) -> Option<&str> {
        if self.presence == Presence::Stored {
            return self.content.map(|content| content.type_.as_str());
        }
        let type_ = self.makers.first()?.type_.as_deref()?;
        let agree = self.makers.iter().all(|maker| maker.type_.as_deref() == Some(type_));
        (agree && !self.is_made_elsewhere).then_some(type_)
    }
}

impl Estate {
    /// One row for each Secret that is used, by namespace and name.
    pub fn rows(&self) -> Vec<Row<'_>> {
        let mut users: BTreeMap<&SecretName, Vec<(&User, Vec<&Use>)>> = BTreeMap::new();
        for user in self.users.values() {
            for used in &user.uses {
                let users = users.entry(&used.secret).or_default();
                match users.last_mut() {
                    Some((last, references)) if std::ptr::eq(*last, user) => references.push(used),
                    _ => users.push((user, vec![used])),
                }
            }
        }
        users.into_iter().map(|(secret, users)| self.row(secret, users)).collect()
    }

    fn row<'a>(&'a self, secret: &'a SecretName, users: Vec<(&'a User, Vec<&'a Use>)>) -> Row<'a> {
        let makers = self.makers.of_secret(&secret.namespace, &secret.name);
        let is_made_elsewhere = self.declarations(secret, &makers).next().is_some();
        let is_made = !self.settings.is_cluster && (is_made_elsewhere || !makers.is_empty());
        let (presence, content, keys) = match self.stored.get(secret) {
            Some(Lookup::Found(content)) => (Presence::Stored, Some(content), Some(content.keys.clone())),
            _ if is_made => (Presence::Made, self.given.get(secret), self.promised_keys(secret)),
            Some(Lookup::Absent) => (Presence::Absent, None, None),
            Some(_) => (Presence::Unread, None, None),
            None => (Presence::NoMaker, None, None),
        };
        Row { secret, users, makers, is_made_elsewhere, presence, keys, content }
    }

    /// All errors and warnings, in the order of the objects.
    pub fn findings(&self, rows: &[Row<'_>]) -> Vec<Finding> {
        let mut findings: Vec<_> = self.errors.values().flatten().chain(&self.duplicates).cloned().collect();
        findings.extend(self.injection_errors());
        findings.extend([self.value_findings(rows), self.missing_files(rows), self.stale_pods()].concat());
        let used: BTreeMap<&SecretName, &Row<'_>> = rows.iter().map(|row| (row.secret, row)).collect();
        let made = self.makers.iter().filter(|maker| maker.reach == Reach::Namespace);
        let (byproducts, made): (Vec<_>, Vec<_>) = made.partition(|maker| maker.is_byproduct);
        let name = |maker: &Maker| SecretName::new(&maker.object.namespace, &maker.secret);
        let [byproducts, made] =
            [byproducts, made].map(|makers| makers.into_iter().map(name).collect::<Vec<_>>());
        let mut candidates = Candidates::default();
        for secret in made.iter().chain(&self.listed) {
            candidates.insert(secret, used.get(secret).map(|row| row.required_keys()));
        }
        for secret in byproducts.iter().filter(|secret| !used.contains_key(secret) && !self.is_listed(secret))
        {
            candidates.insert_byproduct(secret);
        }
        for row in rows.iter().filter(|row| row.is_required()) {
            if matches!(row.presence, Presence::Absent | Presence::NoMaker) {
                findings.extend(self.missing_secret(row, &candidates));
            }
            for (user, references) in &row.users {
                findings.extend(self.missing_keys(row, user, references));
                findings.extend(ignored_pull_secret(row, user, references));
                findings.extend(unfit_variables(row, user, references));
            }
        }
        findings.sort_by_key(|finding| finding.object.id);
        findings
    }

    fn missing_secret<'a>(&self, row: &Row<'a>, candidates: &Candidates<'a>) -> Option<Finding> {
        let secret = row.secret;
        let is_needed = |used: &&Use| !used.optional;
        let mut users: Vec<_> = row
            .users
            .iter()
            .filter_map(|(user, references)| {
                Some((*user, references.iter().copied().filter(is_needed).map(|used| used.way).min()?))
            })
            .collect();
        users.sort_by_key(|(user, way)| (*way > Way::SubPath, !user.is_running, user.object.id));
        let &(user, way) = users.first()?;
        // A Secret that would not have the keys is not the one that was meant.
        let taken = row.required_keys();
        let fits = |other: &&SecretName| {
            self.promised_keys(other).is_none_or(|keys| taken.iter().all(|key| keys.contains(*key)))
        };
        let meant =
            candidates.similar(secret, &taken).into_iter().find(fits).filter(|_| row.makers.is_empty());
        let maker =
            meant.and_then(|meant| self.makers.of_secret(&meant.namespace, &meant.name).first().copied());
        let others = if users.len() > 1 {
            format!(" and {}", counted(users.len() - 1, "other"))
        } else {
            String::new()
        };
        let needed = format!("{secret}, needed by {}{others}", user.object);
        let (reason, severity, summary) = if row.presence == Presence::Absent {
            let summary = format!("the cluster does not have {needed}. {}", consequence(user, way, false));
            (ScanReason::SecretNotMade, Severity::Error, summary)
        } else if self.settings.is_complete {
            (
                ScanReason::SecretNotMade,
                Severity::Error,
                format!("nothing makes {needed}. {}", consequence(user, way, false)),
            )
        } else {
            meant?;
            (ScanReason::SimilarSecret, Severity::Warning, format!("nothing makes {needed}"))
        };
        let made =
            maker.map_or_else(|| "the cluster has".to_owned(), |maker| format!("{} makes", maker.object));
        let remedy = match (meant, row.makers.first()) {
            (Some(meant), _) if meant.namespace == secret.namespace => {
                let users = if candidates.is_used(meant) {
                    "of which others take the same keys"
                } else {
                    "which nothing uses"
                };
                format!("{made} {}, {users}: is that meant?", quote_bounded(&meant.name))
            }
            (Some(meant), _) => {
                format!(
                    "{made} it in namespace {}, where nothing uses it: is that meant?",
                    quote_bounded(&meant.namespace)
                )
            }
            (None, Some(maker)) => {
                format!("{} should make it; its status says why it does not", maker.object)
            }
            (None, None) if row.presence == Presence::Absent => {
                "create the Secret, or correct the name".to_owned()
            }
            (None, None) => {
                "add what makes it, correct the name, or declare it with --made-elsewhere".to_owned()
            }
        };
        let finding = Finding::error(reason, &user.object, summary, &remedy).with_severity(severity);
        Some(finding.about(secret, None).related_to(maker.map(|maker| &maker.object)))
    }

    fn missing_keys(&self, row: &Row<'_>, user: &User, references: &[&Use]) -> Option<Finding> {
        let keys = row.keys.as_ref()?;
        let missing = references
            .iter()
            .filter(|used| !used.optional)
            .filter_map(|used| Some((used.key.as_deref().filter(|key| !keys.contains(*key))?, used.way)));
        let way = missing.clone().map(|(_, way)| way).min()?;
        let missing: BTreeSet<&str> = missing.map(|(key, _)| key).collect();
        let first = *missing.first()?;
        let is_stored = row.presence == Presence::Stored;
        // The input may be about to change what its maker fetches.
        let may_change = is_stored && !self.settings.is_cluster && !row.makers.is_empty();
        let makers = row.makers.iter().map(|maker| maker.object.to_string());
        let makers: Vec<_> =
            makers.chain(row.is_made_elsewhere.then(|| "--made-elsewhere".to_owned())).collect();
        let has = match makers.as_slice() {
            _ if is_stored => "in the cluster it has".to_owned(),
            [_] if row.is_made_elsewhere => "--made-elsewhere declares".to_owned(),
            [_] if row.makers.iter().all(|maker| maker.object.kind == "Secret") => "it has".to_owned(),
            [maker] => format!("{maker} makes"),
            _ => format!("{} make", first_of(makers.iter().cloned(), NAMED)),
        };
        let present =
            if keys.is_empty() { "no keys".to_owned() } else { format!("only {}", quoted(keys.iter())) };
        let summary = format!(
            "{} takes {} of {}; {has} {present}. {}",
            user.object,
            taken_keys(&missing),
            row.secret,
            consequence(user, way, true),
        );
        let mut replaced = row.makers.iter().filter_map(|maker| self.replaced_keys.get(&maker.object.id));
        let remedy = if replaced.any(|replaced| missing.iter().any(|key| replaced.contains(*key))) {
            "a template replaces the keys of spec.data: set spec.target.template.mergePolicy to Merge, or list them in the template".to_owned()
        } else if first.is_empty() {
            "name the key, in quotes if it looks like a number or a boolean".to_owned()
        } else if let Some(meant) = nearest(first, keys.iter().take(256).map(String::as_str)) {
            format!("is {} meant?", quote_bounded(meant))
        } else {
            "add the key where the Secret is made, correct the reference, or mark it as optional".to_owned()
        };
        let severity = if way == Way::SubPath || may_change { Severity::Warning } else { Severity::Error };
        let finding =
            Finding::error(ScanReason::KeyNotMade, &user.object, summary, &remedy).with_severity(severity);
        Some(finding.about(row.secret, Some(first)).related_to(row.makers.first().map(|maker| &maker.object)))
    }
}

fn ignored_pull_secret(row: &Row<'_>, user: &User, references: &[&Use]) -> Option<Finding> {
    references.iter().find(|used| used.way == Way::ImagePull)?;
    let type_ = quote_bounded(row.type_().filter(|type_| !SecretFacts::PULL_TYPES.contains(type_))?);
    let summary =
        format!("{} pulls images with {}, but the kubelet ignores the type {type_}", user.object, row.secret);
    let remedy = "give the Secret the type kubernetes.io/dockerconfigjson and the key .dockerconfigjson";
    let finding = Finding::error(ScanReason::PullSecretIgnored, &user.object, summary, remedy);
    Some(finding.about(row.secret, None).related_to(row.makers.first().map(|maker| &maker.object)))
}

fn unfit_variables(row: &Row<'_>, user: &User, references: &[&Use]) -> Vec<Finding> {
    let is_variable = |key: &String| {
        references
            .iter()
            .any(|used| used.way == Way::Variable && used.key.as_ref().is_none_or(|taken| taken == key))
    };
    let unfit =
        row.content.into_iter().flat_map(|content| &content.unfit).filter(|(key, _)| is_variable(key));
    let finding = |(key, error): (&String, &&str)| {
        let (quoted, consequence) = (quote_bounded(key), consequence(user, Way::Variable, true));
        let summary =
            format!("{} takes the key {quoted} of {}, which {error}. {consequence}", user.object, row.secret);
        let remedy = "mount it as a file, or correct the value";
        Finding::error(ScanReason::ContainerCannotStart, &user.object, summary, remedy)
            .about(row.secret, Some(key))
    };
    unfit.map(finding).collect()
}

/// What happens to a user without the Secret or, if the Secret `exists`, without the key.
const fn consequence(user: &User, way: Way, exists: bool) -> &'static str {
    match way {
        Way::SubPath if exists => "The subPath mounts an empty folder instead of a file",
        Way::ImagePull => "Images are pulled without it",
        Way::Tls => "The certificate cannot be served",
        _ if user.is_running => "Its Pods run now, and will not start again",
        _ => "Its Pods cannot start",
    }
}

/// `the keys "a", "b"`. A key that is not a string was read as an empty one.
fn taken_keys(keys: &BTreeSet<&str>) -> String {
    let named: Vec<_> = keys.iter().filter(|key| !key.is_empty()).collect();
    let noun = if named.len() == 1 { "key" } else { "keys" };
    let named = (!named.is_empty()).then(|| format!("the {noun} {}", quoted(named.iter())));
    let unnamed = keys.contains("").then(|| "an empty or non-string key".to_owned());
    named.into_iter().chain(unnamed).collect::<Vec<_>>().join(" and ")
}

fn quoted(keys: impl ExactSizeIterator<Item = impl AsRef<str>>) -> String {
    first_of(keys.map(|key| quote_bounded(key.as_ref())), NAMED)
}
