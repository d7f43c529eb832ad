//! Checks that a contract's status describes the latest version of its Secret. Right after a change it does not, and neither
//! while the controller changes its leader.

use std::time::{Duration, Instant};

use jiff::Timestamp;

use super::subject::Subject;
use crate::api::Kind;
use crate::api::secret_contract::SecretContractStatus;
use crate::cli::exit::{Failure, tell};
use crate::cli::json::namespace_of;
use crate::cli::server::Server;
use crate::objects::stored;
use crate::rules::facts::{Lookup, ReadFailure};

/// How long `covenant status` waits for the controller without `--wait`.
const PATIENCE: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(250);

/// How a contract's status relates to its Secret.
pub(super) enum Freshness {
    /// The status describes the Secret, which was last written at this time.
    Fresh(Option<Timestamp>),
    Stale,
    Unread(ReadFailure),
}

impl Freshness {
    pub(super) fn of(server: &Server, contract: &Subject) -> Self {
        // Only a status that can be read as a whole counts, because any other may hide a finding.
        let observed = stored::<SecretContractStatus>(&contract.object).observed_secret.unwrap_or_default();
        match server.secret_version(namespace_of(&contract.object), &observed.name) {
            Lookup::Found((version, written)) if version == observed.resource_version => Self::Fresh(written),
            Lookup::Forbidden => Self::Unread(ReadFailure::Status(403)),
            Lookup::Failed(failure) => Self::Unread(failure),
            _ => Self::Stale,
        }
    }

    /// Says why the status of `contract` may be outdated.
    pub(super) fn doubt(&self, contract: &Subject) -> Option<String> {
        let title = contract.report.title();
        match self {
            Self::Fresh(_) => None,
            Self::Stale => Some(format!("the controller has not seen the latest Secret version for {title}")),
            Self::Unread(failure) => Some(format!("the Secret of {title} cannot be read: {failure}")),
        }
    }
}

/// Calls `read` until the status of each named contract that is Ready describes its Secret, for a few seconds at most. Returns
/// the last objects read, and whether they are complete and up to date.
pub(super) fn read(
    server: &Server,
    read: impl Fn() -> Result<(Vec<Subject>, bool), Failure>,
) -> Result<(Vec<Subject>, bool), Failure> {
    let begun = Instant::now();
    loop {
        let (mut subjects, is_complete) = read()?;

        let mut doubts = Vec::new();
        let named = subjects.iter_mut().filter(|it| it.is_named && it.kind == Kind::SecretContract);
        for contract in named.filter(|contract| contract.report.is_ready()) {
            let freshness = Freshness::of(server, contract);
            // Someone who may not read the Secret gets the status as it is.
            if !matches!(freshness, Freshness::Unread(ReadFailure::Status(403)))
                && let Some(doubt) = freshness.doubt(contract)
            {
                contract.report.caveat = Some("its status may be outdated");
                doubts.push(doubt);
            }
        }

        if doubts.is_empty() || begun.elapsed() >= PATIENCE {
            for doubt in &doubts {
                tell(format!("{doubt}; try again, or add --wait 1m"));
            }
            return Ok((subjects, is_complete && doubts.is_empty()));
        }
        std::thread::sleep(PAUSE);
    }
}
