//! Checks that a contract's status describes the latest version of its Secret. Right after a change it does not, and neither
//! while the controller changes its leader.

use std::collections::{BTreeMap, HashSet};
use std::time::{Duration, Instant};

use super::subject::{Subject, Subjects};
use crate::api::Kind;
use crate::api::secret_contract::SecretContractStatus;
use crate::cli::exit::{Failure, tell};
use crate::cli::json::namespace_of;
use crate::cli::server::Server;
use crate::objects::stored;
use crate::rules::facts::{Lookup, ReadFailure};
use crate::rules::text::counted;
use crate::scan::SecretName;

/// How long `covenant status` waits for the controller without `--wait`.
const PATIENCE: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(250);

/// For each of `contracts`, why its status is outdated, if it is.
pub(super) fn check(server: &Server, contracts: &[&Subject]) -> Vec<Result<Option<String>, ReadFailure>> {
    let observed = contracts.iter().map(|Subject { object, report, .. }| {
        // Only a status that can be read as a whole counts, because any other may hide a finding.
        let secret = stored::<SecretContractStatus>(object).observed_secret.unwrap_or_default();
        (SecretName::new(namespace_of(object), &secret.name), secret.resource_version, report.title())
    });

    let mut versions = BTreeMap::new();
    server.read_secrets(observed.clone().map(|(name, ..)| name).collect(), |name, secret| {
        versions.insert(name, secret.map(|secret| secret.resource_version));
        true
    });

    let verdicts = observed.map(|(name, seen, title)| match versions.get(&name) {
        Some(Lookup::Found(version)) if *version == seen => Ok(None),
        Some(Lookup::Forbidden) => Err(ReadFailure::Status(403)),
        Some(Lookup::Failed(failure)) => Err(*failure),
        _ => Ok(Some(format!("the controller has not seen the latest Secret version for {title}"))),
    });
    verdicts.collect()
}

/// Calls `read` until the status of each contract that is Ready has described its Secret, for a few seconds at most.
pub(super) fn read(
    server: &Server,
    read: impl Fn() -> Result<Subjects, Failure>,
) -> Result<Subjects, Failure> {
    // A contract has to pass only once. In a large list, some Secret has always just changed.
    let mut passed = HashSet::new();
    let mut begun = None;
    loop {
        let (mut subjects, incomplete) = read()?;
        let is_open = |it: &Subject| {
            it.kind == Kind::SecretContract && it.report.is_ready() && !passed.contains(&it.report.title())
        };
        let contracts: Vec<_> = subjects.iter_mut().filter(|it| is_open(it)).collect();
        let verdicts = check(server, &contracts.iter().map(|it| &**it).collect::<Vec<_>>());

        let mut doubts = Vec::new();
        for (Subject { report, .. }, verdict) in contracts.into_iter().zip(verdicts) {
            doubts.push(match verdict {
                // Someone who may not read the Secret gets the status as it is.
                Ok(None) | Err(ReadFailure::Status(403)) => {
                    passed.insert(report.title());
                    continue;
                }
                Ok(Some(doubt)) => doubt,
                Err(failure) => format!("the Secret of {} cannot be read: {failure}", report.title()),
            });
            report.caveat = Some("its status may be outdated");
        }

        if doubts.is_empty() || begun.get_or_insert_with(Instant::now).elapsed() >= PATIENCE {
            for doubt in &doubts {
                tell(format!("{doubt}; try again, or add --wait 1m"));
            }
            let outdated = format!("the status of {} may be outdated", counted(doubts.len(), "contract"));
            return Ok((subjects, incomplete.or(doubts.first().map(|_| outdated))));
        }
        std::thread::sleep(PAUSE);
    }
}
