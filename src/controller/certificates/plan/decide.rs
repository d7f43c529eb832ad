//! The decision of a reconcile.

use jiff::{SignedDuration, Timestamp};

use super::entries::Configuration;
use super::observed::{CaSecret, Certificate, Injection, Leaf, Lifetimes, Mode, Observed};
use super::step::{Decision, Former, Problem, Step, Validity};

/// How far before its making a certificate begins to be valid: some clocks are behind.
const BACKDATE: SignedDuration = SignedDuration::from_hours(1);
/// What lies between the last instant of something and the first after it.
const MOMENT: SignedDuration = SignedDuration::from_millis(1);

/// What is to be done where this was observed.
pub fn plan(observed: &Observed) -> Decision {
    let configuration = observed.configuration.as_ref();
    let stored = match &observed.mode {
        Mode::SelfManaged(Some(secrets)) => {
            Some(StoredCertificates { observed, ca: &secrets.authority, leaf: secrets.leaf.as_ref() })
        }
        Mode::SelfManaged(None) | Mode::External => None,
    };
    let bundle = stored.as_ref().and_then(StoredCertificates::bundle);
    let injection = injection_bundle(observed, bundle.as_deref());
    let is_in_sync = injection.is_none()
        && configuration.is_some_and(|configuration| match (&observed.mode, &bundle) {
            (Mode::SelfManaged(_), Some(bundle)) => configuration.has_bundle(bundle),
            (Mode::SelfManaged(_), None) => false,
            (Mode::External, _) => configuration.can_be_tried() && observed.memory.canary_after.is_some(),
        });
    let problem = match configuration {
        Some(found) if found.lacks_entries() => Some(Problem::NoEntries),
        Some(found) if observed.mode == Mode::External && !found.can_be_tried() => Some(Problem::NoBundle),
        _ => None,
    };
    let repair = configuration.and_then(|found| repair(observed, found, bundle.as_deref()));
    let is_right = configuration.is_some() && repair.is_none();
    let step = stored
        .as_ref()
        .and_then(StoredCertificates::urgent)
        .or(repair)
        .or_else(|| stored.as_ref().and_then(StoredCertificates::routine))
        .or(injection)
        .or_else(|| canary(observed));
    let due_in = if step.is_some() { None } else { stored.as_ref().and_then(StoredCertificates::due_in) };
    Decision { step: step.unwrap_or(Step::Idle), problem, is_in_sync, is_right, due_in }
}

/// The corrected configuration, all in one write. A bundle that is not known, or is managed externally, stays as it is.
fn repair(observed: &Observed, found: &Configuration, bundle: Option<&str>) -> Option<Step> {
    let wanted = found.wanted(&observed.shipped, bundle, &observed.memory);
    let changes = found.changes(observed.memory.last_right.as_ref(), &wanted);
    (wanted != *found).then_some(Step::ApplyConfiguration(wanted, changes))
}

/// Gives the configuration for injection our own bundle, or else the one that an external issuer has written.
fn injection_bundle(observed: &Observed, own: Option<&str>) -> Option<Step> {
    let Injection::Found(found) = &observed.injection else { return None };
    let bundle = own.map(str::as_bytes).or_else(|| observed.configuration.as_ref()?.trusted_bundle())?;
    found.with_injection_bundle(bundle).map(Step::ApplyInjectionBundle)
}

/// A canary for bundles that none has come back with.
fn canary(observed: &Observed) -> Option<Step> {
    let is_needed = observed.configuration.as_ref()?.can_be_tried() && observed.memory.canary_after.is_none();
    is_needed.then_some(Step::SendCanary)
}

/// The stored certificates, if both Secrets could be read.
struct StoredCertificates<'a> {
    observed: &'a Observed,
    ca: &'a CaSecret,
    leaf: Option<&'a Leaf>,
}

impl StoredCertificates<'_> {
    fn now(&self) -> Timestamp {
        self.observed.now
    }

    /// The CA that signs, if it may.
    fn signing(&self) -> Option<&Certificate> {
        self.ca.signing.as_ref().filter(|signing| signing.is_valid_at(self.now()))
    }

    fn announced(&self) -> Option<&Certificate> {
        self.ca.announced.as_ref().filter(|next| next.is_valid_at(self.now()))
    }

    /// The leaf that API servers accept, with its issuer.
    fn in_service(&self) -> Option<(&Leaf, &Certificate)> {
        let leaf = self.leaf?;
        let issuer = leaf.issuer.as_ref().filter(|issuer| issuer.is_valid_at(self.now()))?;
        (leaf.not_before <= self.now() && self.now() <= leaf.not_after).then_some((leaf, issuer))
    }

    /// The CAs that stay trusted when `signer` signs.
    fn former(&self, signer: Option<&Certificate>) -> Former {
        let recorded = self.ca.former_until.filter(|until| self.now() <= *until);
        let stored = self.ca.trusted.iter().filter(|_| recorded.is_some());
        let mut authorities: Vec<Certificate> = Vec::new();
        for one in stored.chain(self.in_service().map(|(_, issuer)| issuer)) {
            if one.is_valid_at(self.now()) && signer != Some(one) && !authorities.contains(one) {
                authorities.push(one.clone());
            }
        }
        let shown = self.in_service().filter(|(_, issuer)| authorities.contains(issuer));
        let until = recorded.max(shown.map(|(leaf, _)| leaf.not_after)).filter(|_| !authorities.is_empty());
        Former { authorities, until }
    }

    /// Every CA that API servers must trust, in an order that stays as it is through a rotation: former ones, the
    /// one that signs, the next. None while no CA signs.
    fn bundle(&self) -> Option<String> {
        let signing = self.signing()?;
        let former = self.former(Some(signing)).authorities;
        let announced = self.announced().filter(|next| *next != signing && !former.contains(next));
        let all = former.iter().chain([signing]).chain(announced);
        Some(all.map(|one| one.pem.as_str()).collect())
    }

    /// `step`, once every API server may be taken to trust what is in the bundle: it has stood for long enough, and a canary
    /// has come back since.
    fn when_seen(&self, step: Step) -> Option<Step> {
        let (configuration, bundle) = self.observed.configuration.as_ref().zip(self.bundle())?;
        let (memory, enough) = (&self.observed.memory, self.observed.lifetimes.seen_after);
        let stands = configuration.has_bundle(&bundle)
            && configuration.can_be_tried()
            && self.observed.injection != Injection::Unread
            && injection_bundle(self.observed, Some(&bundle)).is_none();
        if !stands || memory.held_for < enough {
            return None;
        }
        let is_seen = memory.canary_after.is_some_and(|after| after >= enough);
        Some(if is_seen { step } else { Step::SendCanary })
    }

    /// What waits for nothing: without it the webhook would be without a certificate, or soon.
    fn urgent(&self) -> Option<Step> {
        let Some(signing) = self.signing() else { return Some(self.begin()) };
        if self.is_short(signing.not_after, self.observed.lifetimes.authority) && self.announced().is_none() {
            let validity = self.validity(self.observed.lifetimes.authority, None);
            return Some(Step::AnnounceAuthority(validity));
        }
        let is_due = match self.in_service() {
            None => true,
            Some((leaf, issuer)) => {
                issuer == signing
                    && self.is_short(leaf.not_after, self.observed.lifetimes.leaf)
                    // A CA that ends with the leaf can sign none that lasts longer.
                    && self.is_longer(leaf, signing)
            }
        };
        is_due.then(|| self.issue(signing))
    }

    /// A CA must sign: the announced CA, or a new one.
    fn begin(&self) -> Step {
        let former = self.former(self.announced());
        if self.announced().is_some() {
            return Step::PromoteAuthority(former);
        }
        let validity = self.validity(self.observed.lifetimes.authority, None);
        Step::MakeAuthority(validity, former)
    }

    /// What may wait until every API server has seen the bundle, or until nothing needs it any more.
    fn routine(&self) -> Option<Step> {
        let signing = self.signing()?;
        let (_, issuer) = self.in_service()?;
        let former = self.former(Some(signing));
        let is_recorded = self.ca.former_until == former.until
            && self.ca.trusted.iter().eq(former.authorities.iter().chain([signing]));
        if !is_recorded {
            return Some(Step::RecordAuthorities(former));
        }
        if issuer != signing {
            return self.when_seen(self.issue(signing));
        }
        let next = self.announced().filter(|next| *next != signing)?;
        let former = self.former(Some(next));
        self.when_seen(Step::PromoteAuthority(former))
    }

    fn issue(&self, signing: &Certificate) -> Step {
        let validity = self.validity(self.observed.lifetimes.leaf, Some(signing));
        Step::IssueLeaf(validity)
    }

    /// Valid for `lifetime` from now on, and no longer than its issuer.
    fn validity(&self, lifetime: SignedDuration, issuer: Option<&Certificate>) -> Validity {
        let not_before = self.now().checked_sub(BACKDATE).unwrap_or(Timestamp::MIN);
        let not_after = self.now().checked_add(lifetime).unwrap_or(Timestamp::MAX);
        match issuer {
            Some(issuer) => Validity {
                not_before: not_before.max(issuer.not_before),
                not_after: not_after.min(issuer.not_after),
            },
            None => Validity { not_before, not_after },
        }
    }

    /// Whether less than a third of `lifetime` is left until `end`.
    fn is_short(&self, end: Timestamp, lifetime: SignedDuration) -> bool {
        end.duration_since(self.now()) < lifetime / 3
    }

    /// Whether a new leaf would last so much longer than this one that it is worth while.
    fn is_longer(&self, leaf: &Leaf, signing: &Certificate) -> bool {
        let next = self.validity(self.observed.lifetimes.leaf, Some(signing)).not_after;
        next.duration_since(leaf.not_after) > self.observed.lifetimes.leaf / 10
    }

    /// When the time alone will bring something to do.
    fn due_in(&self) -> Option<SignedDuration> {
        let Lifetimes { authority, leaf, seen_after } = self.observed.lifetimes;
        let ends = |end: Timestamp, lifetime: SignedDuration| [end.checked_sub(lifetime / 3).ok(), Some(end)];
        let signing = self.signing();
        let mut instants = vec![self.ca.former_until];
        instants.extend(signing.map(|signing| ends(signing.not_after, authority)).into_iter().flatten());
        instants
            .extend(self.in_service().map(|(shown, _)| ends(shown.not_after, leaf)).into_iter().flatten());
        let left = instants.into_iter().flatten().map(|instant| instant.duration_since(self.now()) + MOMENT);
        let is_waiting = self.observed.configuration.is_some()
            && (self.announced().is_some() || self.in_service().map(|(_, issuer)| issuer) != signing);
        let unseen = is_waiting.then(|| seen_after - self.observed.memory.held_for);
        left.chain(unseen).filter(SignedDuration::is_positive).min()
    }
}
