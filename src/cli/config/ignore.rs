//! Parses an entry of the list `scan.ignore`.

use crate::cli::words::CheckReason;
use crate::go::quote::quote_bounded;
use crate::rules::suggestion::nearest;
use crate::scan::{Declaration, ScanReason};

/// The findings which say that the scan could not see something. Ignoring them would make the report look complete.
const NEVER_IGNORED: [ScanReason; 7] = [
    ScanReason::RootBroken,
    ScanReason::NotFollowed,
    ScanReason::FileSkipped,
    ScanReason::ChartNotRendered,
    ScanReason::NoPodTemplate,
    ScanReason::NotReadable,
    ScanReason::UnusedSetting,
];

/// Parses the field `finding`.
pub(super) fn finding(text: &str) -> Result<ScanReason, String> {
    let never = || format!("is {text}, which cannot be ignored: only findings about a specific Secret can");
    match ScanReason::from_word(text) {
        Some(ScanReason::MakerUnknown) => {
            Err(format!("is {text}; list that Secret in made-elsewhere instead"))
        }
        Some(reason) if NEVER_IGNORED.contains(&reason) => Err(never()),
        Some(reason) => Ok(reason),
        None if text == CheckReason::InputUnreadable.as_str() => Err(never()),
        None => {
            let remedy = match nearest(text, ScanReason::ALL.iter().map(|reason| reason.as_str())) {
                Some(meant) => format!("did you mean \"{meant}\"?"),
                None => "use the name in brackets at the end of the finding".to_owned(),
            };
            Err(format!("is the unknown finding {} ({remedy})", quote_bounded(text)))
        }
    }
}

/// Parses the field `secret`: a pattern as in `made-elsewhere`, but without keys.
pub(super) fn secrets(text: &str) -> Result<Declaration, &'static str> {
    const INVALID: &str = "must be one [NAMESPACE/]NAME of lower-case letters, digits, '-', '.' and '*'";
    if text.contains(':') {
        return Err(INVALID);
    }
    text.parse().map_err(|_| INVALID)
}
