//! The Secrets, contracts and workloads of a run, and what the steps do to them. It needs no cluster.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

use super::super::common::{AGENT, DB, LEDGER, Limits, MAIL, Name, WEB, WORKER};
use super::super::fake_kubelet::{FakeApps, Fate};
use super::steps::{Content, Step};

/// A second contract for one of the Secrets. It never restarts anything.
pub const AUDIT: Name = "audit";

pub const PASSWORD: Name = "password";
pub const TOKEN: Name = "token";
pub const URL: Name = "url";
pub const SALT: Name = "salt";
pub const NOTE: Name = "note";
pub const MEMO: Name = "memo";
/// No Secret ever has this key.
pub const LEGACY: Name = "legacy";
/// The keys with which a Secret is created.
pub const FIRST_KEYS: [Name; 5] = [PASSWORD, TOKEN, URL, SALT, NOTE];
pub const KEYS: [Name; 7] = [PASSWORD, TOKEN, URL, SALT, NOTE, MEMO, LEGACY];
/// The keys of a workload that takes a Secret with `secretKeyRef`.
pub const NAMED_KEYS: [Name; 3] = [PASSWORD, URL, SALT];
pub const IGNORED_KEYS: [Name; 2] = [SALT, MEMO];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Take {
    EnvFrom,
    NamedKeys,
}

#[derive(Debug)]
pub struct Workload {
    pub name: Name,
    pub replicas: usize,
    pub secrets: &'static [(Name, Take)],
    /// With a wrong password, its container crashes, and so reads the Secrets again. Otherwise it runs and stays unready.
    pub crashes: bool,
    pub shuts_down_slowly: bool,
}

pub static WORKLOADS: [Workload; 4] = [
    Workload {
        name: WEB,
        replicas: 1,
        secrets: &[(DB, Take::EnvFrom), (MAIL, Take::NamedKeys)],
        crashes: false,
        shuts_down_slowly: false,
    },
    Workload {
        name: WORKER,
        replicas: 1,
        secrets: &[(DB, Take::NamedKeys)],
        crashes: true,
        shuts_down_slowly: true,
    },
    Workload {
        name: LEDGER,
        replicas: 2,
        secrets: &[(DB, Take::EnvFrom), (MAIL, Take::NamedKeys)],
        crashes: true,
        shuts_down_slowly: false,
    },
    Workload {
        name: AGENT,
        replicas: 1,
        secrets: &[(DB, Take::NamedKeys), (MAIL, Take::NamedKeys)],
        crashes: true,
        shuts_down_slowly: false,
    },
];

impl Workload {
    pub fn named(name: &str) -> &'static Self {
        WORKLOADS.iter().find(|workload| workload.name == name).unwrap()
    }

    pub fn takes_all(&self, secret: Name) -> bool {
        self.secrets.contains(&(secret, Take::EnvFrom))
    }

    pub fn takes(&self, secret: Name, key: Name) -> bool {
        self.takes_all(secret)
            || (self.secrets.contains(&(secret, Take::NamedKeys)) && NAMED_KEYS.contains(&key))
    }

    /// Whether a new Pod finds all that it needs in one of its Secrets.
    pub fn can_start_with(&self, secret: &Secret) -> bool {
        let has_keys =
            self.takes_all(secret.name) || NAMED_KEYS.iter().all(|key| secret.value(key).is_some());
        secret.is_optional || (secret.exists && has_keys)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Secret {
    pub name: Name,
    /// A deleted Secret keeps its values here, for its restoration.
    pub exists: bool,
    /// Whether every reference to it is optional. Such a Secret is created only after the Pods have started.
    pub is_optional: bool,
    pub values: BTreeMap<Name, String>,
    /// When the last write of each key began, also of a removed one.
    pub written: BTreeMap<Name, Timestamp>,
    /// When the last revocation began.
    pub revoked: Option<Timestamp>,
    pub resource_version: String,
}

impl Secret {
    pub fn value(&self, key: Name) -> Option<&str> {
        self.values.get(key).map(String::as_str)
    }

    pub fn has_wrong_password(&self) -> bool {
        self.value(PASSWORD).is_some_and(|password| password.starts_with("wrong"))
    }

    pub fn differences(&self, other: &Self) -> Vec<Name> {
        KEYS.into_iter().filter(|key| self.value(key) != other.value(key)).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Setting {
    RestartOnChange,
    IgnoreKeys,
    /// A rule for `token` that none of its values satisfies.
    StrictToken,
    RequireLegacy,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contract {
    pub name: Name,
    pub secret: Name,
    pub workloads: Vec<Name>,
    pub settings: BTreeSet<Setting>,
    pub generation: i64,
}

impl Contract {
    pub fn has(&self, setting: Setting) -> bool {
        self.settings.contains(&setting)
    }

    /// The keys in `requiredKeys`, each with its `minLength`.
    pub fn rules(&self) -> Vec<(Name, usize)> {
        let mut rules = vec![(PASSWORD, 8), (TOKEN, if self.has(Setting::StrictToken) { 64 } else { 8 })];
        if self.has(Setting::RequireLegacy) {
            rules.push((LEGACY, 8));
        }
        rules
    }

    pub fn lists(&self, key: Name) -> bool {
        self.rules().iter().any(|(listed, _)| *listed == key)
    }

    pub fn ignores(&self, key: Name) -> bool {
        self.has(Setting::IgnoreKeys) && IGNORED_KEYS.contains(&key)
    }

    /// Whether another value for this key is a change of the Secret.
    pub fn counts(&self, key: Name) -> bool {
        let is_taken = self.workloads.iter().any(|name| Workload::named(name).takes(self.secret, key));
        (self.lists(key) || is_taken) && !self.ignores(key)
    }

    /// The keys that break a rule.
    pub fn violations(&self, secret: &Secret) -> Vec<Name> {
        let broken =
            self.rules().into_iter().filter(|(key, min)| secret.value(key).map_or(0, str::len) < *min);
        broken.map(|(key, _)| key).collect()
    }
}

#[derive(Clone, Debug)]
pub struct World {
    pub secrets: BTreeMap<Name, Secret>,
    pub contracts: BTreeMap<Name, Contract>,
    pub limits: Limits,
    writes: u32,
}

impl World {
    pub fn new(contracts: [Contract; 3], limits: Limits) -> Self {
        let secret = |name| Secret {
            name,
            exists: true,
            is_optional: false,
            values: FIRST_KEYS.map(|key| (key, "first-value".to_owned())).into(),
            written: BTreeMap::new(),
            revoked: None,
            resource_version: String::new(),
        };
        Self {
            secrets: [DB, MAIL].map(|name| (name, secret(name))).into(),
            contracts: contracts.map(|contract| (contract.name, contract)).into(),
            limits,
            writes: 0,
        }
    }

    /// Lets the world begin without this Secret.
    pub fn make_late(&mut self, name: Name) {
        let secret = self.secret_mut(name);
        secret.exists = false;
        secret.is_optional = true;
        secret.values.clear();
    }

    pub fn contracts_of(&self, workload: Name) -> impl Iterator<Item = &Contract> {
        self.contracts.values().filter(move |contract| contract.workloads.contains(&workload))
    }

    pub fn secret_mut(&mut self, name: Name) -> &mut Secret {
        self.secrets.get_mut(name).unwrap()
    }

    pub fn apply(&mut self, step: Step, now: Timestamp) {
        match step {
            Step::Write(secret, key, content) => self.write(secret, key, content, now),
            Step::Revoke(secret) => {
                self.write(secret, PASSWORD, Content::Good, now);
                self.secret_mut(secret).revoked = Some(now);
            }
            Step::RenameKey(secret) => {
                self.write(secret, NOTE, Content::Removed, now);
                self.write(secret, MEMO, Content::Good, now);
            }
            Step::CreateSecret(secret, token) => {
                self.secret_mut(secret).exists = true;
                for key in FIRST_KEYS {
                    self.write(secret, key, if key == TOKEN { token } else { Content::Good }, now);
                }
            }
            Step::DeleteSecret(secret) => self.secret_mut(secret).exists = false,
            Step::RestoreSecret(secret) => self.secret_mut(secret).exists = true,
            Step::TurnOn(contract, setting) => assert!(self.edit(contract).settings.insert(setting)),
            Step::TurnOff(contract, setting) => assert!(self.edit(contract).settings.remove(&setting)),
            Step::Reorder(contract) => self.edit(contract).workloads.rotate_left(1),
            _ => {}
        }
    }

    fn write(&mut self, secret: Name, key: Name, content: Content, now: Timestamp) {
        self.writes += 1;
        let value = match content {
            Content::Good => Some(format!("good-{:04}", self.writes)),
            Content::Wrong => Some(format!("wrong-{:04}", self.writes)),
            Content::TooShort => Some(self.writes.to_string()),
            Content::Empty => Some(String::new()),
            Content::Removed => None,
        };
        let secret = self.secret_mut(secret);
        secret.written.insert(key, now);
        match value {
            Some(value) => secret.values.insert(key, value),
            None => secret.values.remove(key),
        };
    }

    fn edit(&mut self, name: Name) -> &mut Contract {
        let contract = self.contracts.get_mut(name).unwrap();
        contract.generation += 1;
        contract
    }
}

impl FakeApps for World {
    type Content = BTreeMap<Name, Secret>;

    fn content(&self, _workload: Name) -> Self::Content {
        self.secrets.clone()
    }

    fn fate(&self, workload: Name, content: &Self::Content) -> Fate {
        let workload = Workload::named(workload);
        let secrets = || workload.secrets.iter().map(|(name, _)| &content[name]);
        if !secrets().all(|secret| workload.can_start_with(secret)) {
            Fate::CannotStart
        } else if !secrets().any(Secret::has_wrong_password) {
            Fate::Works
        } else if workload.crashes {
            Fate::CrashesAtOnce
        } else {
            Fate::StaysUnready
        }
    }

    fn shutdown(&self) -> SignedDuration {
        SignedDuration::from_secs(2)
    }
}
