//! What the input says about one Secret in one cluster.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::index::Key;
use super::manifest::Manifest;
use super::placeholders;
use super::view::View;
use crate::api::Kind;
use crate::api::postgresql_database::effective::EffectiveDatabase;
use crate::cli::secret;
use crate::rules::facts::{ContractFacts, Doubt, Lookup, Prediction, SecretFacts};
use crate::rules::world::World as _;
use crate::scan::SecretName;
use crate::scan::makers::{self, Maker, Role};
use crate::scan::topology::RootId;
use crate::scan::unknown::is_unknown;

/// An object that creates the Secret or writes keys into it.
pub(crate) struct Writer<'a> {
    pub(crate) root: RootId,
    pub(crate) manifest: &'a Manifest,
    pub(crate) maker: Cow<'a, Maker>,
}

pub(crate) struct InputSecret<'a> {
    pub(crate) name: SecretName,
    pub(crate) writers: Vec<Writer<'a>>,
    /// The manifest of the Secret itself.
    pub(crate) manifest: Option<&'a Manifest>,
    sealed: Option<&'a Manifest>,
    /// The issuers of the writers, each with whether it uses ACME.
    issuers: BTreeMap<SecretName, bool>,
}

impl<'a> InputSecret<'a> {
    pub(crate) fn find(view: &View<'a>, namespace: &str, name: &str) -> Self {
        /// No valid name has more parts.
        const MAX_PARTS: usize = 253;

        // A Tenant with `databaseRef` tells only the end of its Secret's name.
        let endings = name.rmatch_indices('-').take(MAX_PARTS).filter_map(|(at, _)| name.get(at..));
        let patterns = endings.map(|ending| SecretName::new(namespace, &format!("*{ending}")));
        let slots = [SecretName::new(namespace, name), SecretName::new("", name)].into_iter().chain(patterns);
        let ids: BTreeSet<_> = slots.flat_map(|slot| view.find_all(&Key::Makers(slot))).collect();

        let mut writers = Vec::new();
        for id in ids {
            let manifest = view.index.manifest(id);
            let makers = manifest.makers.iter().map(|maker| with_instance(view, maker));
            writers.extend(makers.filter(|it| it.makes(namespace, name)).map(|maker| Writer {
                root: id.root,
                manifest,
                maker,
            }));
        }
        writers.sort_by_cached_key(|it| it.maker.object.identity());

        let [manifest, sealed] = ["Secret", "SealedSecret"].map(|kind| view.get(kind, namespace, name));
        let issuers = writers.iter().filter_map(|it| issuer_of(view, &it.maker)).collect();
        Self { name: SecretName::new(namespace, name), writers, manifest, sealed, issuers }
    }

    pub(crate) fn makers(&self) -> Vec<&Maker> {
        self.writers.iter().map(|writer| &*writer.maker).collect()
    }

    /// The makers whose keys end up in the Secret.
    fn effective_makers(&self) -> Vec<&Maker> {
        makers::overrule(self.makers()).0
    }

    /// What the Secret will hold, as far as the input tells.
    pub(crate) fn facts(&self) -> ContractFacts {
        let values = self.final_manifest().filter(|it| !it.is_unreadable).and_then(Manifest::take_values);
        let secret = values.map_or(Lookup::NotInInput, Lookup::Found);
        let prediction = if secret.found().is_some() {
            let type_ = makers::common_type(&self.effective_makers()).map(str::to_owned);
            Prediction { type_, ..Prediction::default() }
        } else {
            self.predict()
        };
        ContractFacts { prediction, ..ContractFacts::of_secret(secret) }
    }

    fn predict(&self) -> Prediction {
        let makers = self.effective_makers();
        let doubt = placeholders::doubt_about_keys(&self.name.name, &makers).map(Doubt::Unknown);
        let prediction = Prediction { doubt, ..self.combine(&makers) };

        let source = self.source();
        if source.is_some_and(|it| it.is_unreadable && it.identity.kind != "ExternalSecret")
            || self.final_manifest().is_some()
        {
            return Prediction { is_complete: false, ..prediction };
        }

        let is_encrypted =
            source.is_some_and(|it| it.identity.kind == "SealedSecret" || it.encryption().is_encrypted);
        let writer = makers.iter().find(|maker| !maker.is_plain()).map(|maker| maker.object.to_string());
        let filler = match source {
            Some(Manifest { is_sample: true, .. }) => Some("a Helm chart"),
            Some(Manifest { filler: Some(filler), .. }) => Some(filler.name()),
            _ => makers
                .iter()
                .any(|maker| maker.is_filled_in)
                .then_some("an operator that its annotations name"),
        };
        Prediction { is_encrypted, made_by: writer.or(filler.map(str::to_owned)), ..prediction }
    }

    /// The Secret's manifest, if its values can be read, and nothing else writes or fills them.
    pub(crate) fn final_manifest(&self) -> Option<&'a Manifest> {
        let manifest = self.manifest?;
        let is_settled = |maker: &Maker| maker.is_exported || maker.is_plain() && !maker.is_filled_in;
        let is_literal =
            !manifest.is_sample && manifest.filler.is_none() && !manifest.encryption().is_encrypted;
        (is_literal && self.effective_makers().into_iter().all(is_settled)).then_some(manifest)
    }

    /// The manifest of the Secret, or of the SealedSecret or ExternalSecret that creates it. Skips one that has no effect.
    pub(crate) fn source(&self) -> Option<&'a Manifest> {
        let (makers, overruled) = makers::overrule(self.makers());
        let has_effect = |it: &&Manifest| overruled.iter().all(|maker| maker.object.kind != it.identity.kind);
        let is_external = |it: &&Writer<'_>| {
            it.manifest.identity.kind == "ExternalSecret"
                && makers.iter().any(|maker| maker.object == it.maker.object)
        };

        let own =
            self.final_manifest().or_else(|| self.manifest.into_iter().chain(self.sealed).find(has_effect));
        own.or_else(|| Some(self.writers.iter().find(is_external)?.manifest))
    }

    /// Whether a readable manifest of the Secret has a value that `stored`, the Secret in the cluster, lacks.
    pub(crate) fn changes_values(&self, stored: &SecretFacts) -> bool {
        let Some(manifest @ Manifest { is_sample: false, filler, .. }) = self.manifest else { return false };
        if manifest.encryption().is_encrypted || !self.effective_makers().iter().any(|maker| maker.is_plain())
        {
            return false;
        }

        let values = secret::parse(manifest.object()).map_or_default(|secret| secret.data);
        values.iter().any(|(key, value)| {
            !filler.is_some_and(|filler| filler.fills(value.expose()))
                && stored.data.get(key).is_none_or(|old| old.expose() != value.expose())
        })
    }

    /// Whether the input replaces the Secret with values that cannot be evaluated: nothing can decrypt them, or the manifest
    /// is malformed. The values in the cluster say nothing about those.
    pub(crate) fn hides_values(&self) -> bool {
        self.manifest.is_some_and(|it| it.is_unreadable || it.encryption().is_undecryptable)
    }

    /// Those of `keys` that the Secret is certain not to have.
    pub(crate) fn missing<'b>(&self, mut keys: BTreeSet<&'b str>) -> BTreeSet<&'b str> {
        let makers = self.effective_makers();
        keys.retain(|key| makers.iter().all(|maker| !maker.known_keys().contains(*key)));
        if keys.is_empty() || self.combine(&makers).is_complete { keys } else { BTreeSet::new() }
    }

    fn combine(&self, makers: &[&Maker]) -> Prediction {
        let mut prediction = makers::combine(makers, |issuer| self.issuers.get(issuer).copied());

        // The scan assumes that something fills an empty Secret. A contract needs a sign of that.
        let is_empty =
            |maker: &Maker| maker.is_plain() && maker.known_keys().is_empty() && !maker.is_filled_in;
        let stays_empty = !self.manifest.is_some_and(|it| it.is_sample)
            && makers.iter().all(|it| is_empty(it) || it.role == Role::Merges && it.keys.is_some());
        prediction.is_complete |= stays_empty;
        prediction.is_complete &=
            makers::any_creates(makers) && !prediction.keys.iter().any(|it| is_unknown(it));
        prediction
    }
}

/// The issuer of a Certificate and whether it uses ACME, if its definitions in the cluster agree.
fn issuer_of(view: &View<'_>, maker: &Maker) -> Option<(SecretName, bool)> {
    let key = Key::Issuer(maker.issuer.clone()?);
    let mut definitions = view.find_all(&key).filter_map(|id| view.index.manifest(id).issuer.as_ref());
    let first = definitions.next()?;
    definitions.all(|other| other == first).then(|| first.clone())
}

/// Completes the name of a Tenant's Secret, if the cluster has its Database.
fn with_instance<'a>(view: &View<'_>, maker: &'a Maker) -> Cow<'a, Maker> {
    let database = maker.database.as_ref().and_then(|name| view.find(Kind::PostgreSQLDatabase, "", name));
    let instance = database.and_then(|database| EffectiveDatabase::of_object(database).instance);
    instance.and_then(|instance| maker.on_instance(instance)).map_or(Cow::Borrowed(maker), Cow::Owned)
}
