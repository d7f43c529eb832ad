//! One row for each Secret that is used: its users, its makers, and how far the two could be compared.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::AddAssign;

use super::makers::{Maker, Role, any_creates};
use super::references::Grade;
use super::users::{Use, User, Way};
use super::{Content, Estate, ObjectRef, SecretName};
use crate::rules::facts::Lookup;

/// All that is known of one Secret.
#[derive(Debug)]
pub struct Row<'a> {
    /// The Secret.
    pub secret: &'a SecretName,
    /// What uses it, and how.
    pub users: Vec<(&'a User, Vec<&'a Use>)>,
    /// The objects that make it, or merge keys into it.
    pub makers: Vec<&'a Maker>,
    /// The object that probably makes it, if it has no maker.
    pub presumed: Option<&'a ObjectRef>,
    /// Whether `--made-elsewhere` covers it.
    pub is_made_elsewhere: bool,
    /// Whether it exists or will be made.
    pub presence: Presence,
    /// Its keys, if all of them are known.
    pub keys: Option<BTreeSet<String>>,
    /// The objects that name it as their Secret, and will not write it.
    pub(super) ineffective: Vec<&'a Maker>,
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

/// Whether references were compared with their Secret, or why not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evaluation {
    /// It is known whether the Secret and the keys will be there.
    Compared,
    /// The Secret is made, but its maker does not list every key that is taken.
    KeysUnknown,
    /// An object probably makes the Secret.
    MakerPresumed,
    /// Nothing in the input makes the Secret.
    NoMaker,
    /// Nothing makes the Secret, and the references are optional.
    Optional,
    /// The caller may not read the Secret.
    NotReadable,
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

    /// The objects that make it. Without any, the owner of the stored Secret, or the presumed maker.
    pub fn made_by(&self) -> Vec<&ObjectRef> {
        let other = self.content.and_then(|content| content.owner.as_ref()).or(self.presumed);
        self.makers
            .iter()
            .map(|maker| &maker.object)
            .chain(other.filter(|_| self.makers.is_empty()))
            .collect()
    }

    /// The reference that suffers most without the Secret; none if all are optional.
    pub fn neediest(&self) -> Option<(&User, &Use)> {
        let uses = self.users.iter().flat_map(|(user, uses)| uses.iter().map(move |used| (*user, *used)));
        uses.filter(|(_, used)| !used.optional).min_by_key(|(user, used)| {
            (used.severity(), used.way > Way::SubPath, !user.is_running, user.object.id, used.way)
        })
    }

    /// How far all its references were compared with it.
    pub fn evaluation(&self) -> Evaluation {
        self.evaluation_of(self.uses())
    }

    fn evaluation_of<'a>(&self, mut uses: impl Iterator<Item = &'a Use>) -> Evaluation {
        let is_listed = |key: &String| {
            self.makers.iter().any(|maker| maker.keys.as_ref().unwrap_or(&maker.listed_keys).contains(key))
        };
        match self.presence {
            Presence::Unread => Evaluation::NotReadable,
            Presence::Made
                if self.keys.is_none() && !uses.all(|it| it.key.as_ref().is_none_or(is_listed)) =>
            {
                Evaluation::KeysUnknown
            }
            Presence::Made | Presence::Stored => Evaluation::Compared,
            _ if self.presumed.is_some() => Evaluation::MakerPresumed,
            _ if uses.all(|used| used.optional) => Evaluation::Optional,
            Presence::Absent => Evaluation::Compared,
            Presence::NoMaker => Evaluation::NoMaker,
        }
    }

    fn uses(&self) -> impl Iterator<Item = &Use> {
        self.users.iter().flat_map(|(_, references)| references.iter().copied())
    }

    /// Its type, if all that create it agree.
    pub(super) fn type_(&self) -> Option<&str> {
        if self.presence == Presence::Stored {
            return self.content.map(|content| content.type_.as_str());
        }
        let mut stated =
            self.makers.iter().filter(|it| it.role != Role::Merges).map(|it| it.type_.as_deref());
        let type_ = stated.next()??;
        (stated.all(|other| other == Some(type_)) && !self.is_made_elsewhere).then_some(type_)
    }
}

/// How many references were evaluated, and why the others were not. A reference is one object's use of one Secret.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, schemars::JsonSchema, serde::Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct Tally {
    /// Compared with the Secret or its makers.
    pub evaluated: usize,
    /// They take a key that the maker does not list.
    pub keys_unknown: usize,
    /// Their Secret has only a presumed maker.
    pub maker_presumed: usize,
    /// Nothing in the input makes their Secret.
    pub no_maker: usize,
    /// They are optional, and nothing makes their Secret.
    pub optional: usize,
    /// You may not read their Secret.
    pub not_readable: usize,
}

impl Tally {
    /// Counts the references of these rows.
    pub fn of(rows: &[Row<'_>]) -> Self {
        let mut tally = Self::default();
        for row in rows {
            for (_, uses) in &row.users {
                *match row.evaluation_of(uses.iter().copied()) {
                    Evaluation::Compared => &mut tally.evaluated,
                    Evaluation::KeysUnknown => &mut tally.keys_unknown,
                    Evaluation::MakerPresumed => &mut tally.maker_presumed,
                    Evaluation::NoMaker => &mut tally.no_maker,
                    Evaluation::Optional => &mut tally.optional,
                    Evaluation::NotReadable => &mut tally.not_readable,
                } += 1;
            }
        }
        tally
    }
}

impl AddAssign for Tally {
    fn add_assign(&mut self, other: Self) {
        self.evaluated += other.evaluated;
        self.keys_unknown += other.keys_unknown;
        self.maker_presumed += other.maker_presumed;
        self.no_maker += other.no_maker;
        self.optional += other.optional;
        self.not_readable += other.not_readable;
    }
}

/// For each name that a reference looks for in any namespace, the Secrets that have it.
pub(super) type Namesakes<'a> = HashMap<&'a str, BTreeSet<&'a SecretName>>;

impl Estate {
    /// One row for each Secret that is used, by namespace and name.
    pub fn rows(&self) -> Vec<Row<'_>> {
        let namesakes = self.namesakes();
        let mut users: BTreeMap<&SecretName, Vec<(&User, Vec<&Use>)>> = BTreeMap::new();
        for user in self.users.values() {
            for used in &user.uses {
                let secret = self.resolve(user, &used.secret, &namesakes);
                if !self.counts(used, secret) {
                    continue;
                }
                let users = users.entry(secret).or_default();
                match users.last_mut() {
                    Some((last, references)) if std::ptr::eq(*last, user) => references.push(used),
                    _ => users.push((user, vec![used])),
                }
            }
        }
        users.into_iter().map(|(secret, users)| self.row(secret, users)).collect()
    }

    pub(super) fn namesakes(&self) -> Namesakes<'_> {
        let mut namesakes = Namesakes::new();
        for used in self.uses().filter(|used| used.secret.is_anywhere()) {
            let made = self.makers.slots_named(&used.secret.name).filter(|it| !it.namespace.is_empty());
            let made = made.filter(|it| !self.settings.is_cluster && !self.own_makers(it).is_empty());
            namesakes.entry(&used.secret.name).or_insert_with(|| made.collect());
        }
        if !namesakes.is_empty() {
            for secret in &self.listed {
                namesakes.get_mut(secret.name.as_str()).map(|secrets| secrets.insert(secret));
            }
        }
        namesakes
    }

    /// The Secret that a reference means. If it may be in any namespace, that is the one that suits the user best.
    fn resolve<'a>(&self, user: &User, wanted: &'a SecretName, namesakes: &Namesakes<'a>) -> &'a SecretName {
        let Some(secrets) = namesakes.get(wanted.name.as_str()).filter(|_| wanted.is_anywhere()) else {
            return wanted;
        };
        let lacks_a_key = |secret: &SecretName| {
            let keys = match self.stored.get(secret) {
                Some(Lookup::Found(content)) => Some(content.keys.clone()),
                _ => self.promised_keys(secret),
            };
            let mut taken =
                user.uses.iter().filter(|it| it.secret == *wanted).filter_map(|it| it.key.as_ref());
            keys.is_some_and(|keys| taken.any(|key| !keys.contains(key)))
        };
        let rank =
            |it: &&SecretName| (secrets.len() > 1 && lacks_a_key(it), it.namespace != user.object.namespace);
        secrets.iter().copied().min_by_key(rank).unwrap_or(wanted)
    }

    /// Whether a match is a reference. A weak one is only if the Secret is made or stored: its text may be a password.
    pub(super) fn counts(&self, used: &Use, secret: &SecretName) -> bool {
        match used.origin.grade {
            Grade::Sure | Grade::MaybeIdle => true,
            Grade::SecretOrConfigMap if self.config_maps.contains(secret) => false,
            _ if self.listed.contains(secret) => true,
            // A pattern would accept text that no object has as a name.
            _ => {
                let (makers, _) = self.makers_of(secret);
                !self.settings.is_cluster && makers.iter().any(|maker| maker.secret == secret.name)
            }
        }
    }

    fn row<'a>(&'a self, secret: &'a SecretName, users: Vec<(&'a User, Vec<&'a Use>)>) -> Row<'a> {
        let (makers, ineffective) = self.makers_of(secret);
        let is_made_elsewhere = self.declarations(secret, &makers).next().is_some();
        let is_made = !self.settings.is_cluster && (is_made_elsewhere || any_creates(&makers));
        let (presence, content, keys) = match self.stored.get(secret) {
            Some(Lookup::Found(content)) => (Presence::Stored, Some(content), Some(content.keys.clone())),
            Some(Lookup::Absent) if self.have_failed(&makers) => (Presence::Absent, None, None),
            _ if is_made => {
                let is_replaced = ineffective.iter().any(|maker| maker.object.kind == "Secret");
                (Presence::Made, self.given.get(secret).filter(|_| !is_replaced), self.promised_keys(secret))
            }
            Some(Lookup::Absent) => (Presence::Absent, None, None),
            Some(_) => (Presence::Unread, None, None),
            None => (Presence::NoMaker, None, None),
        };
        let is_open = matches!(presence, Presence::NoMaker | Presence::Absent) && makers.is_empty();
        let presumed = self.presumptions.of_secret(secret).filter(|_| is_open && ineffective.is_empty());
        Row { secret, users, makers, presumed, is_made_elsewhere, presence, keys, ineffective, content }
    }
}
