//! A line on standard error that shows the progress of a long step.

use indicatif::{ProgressBar, ProgressStyle};

/// Returns a line that is shown only on a terminal, and is erased on drop.
pub(crate) fn line(template: &str) -> ProgressBar {
    match ProgressStyle::with_template(template) {
        // Some CI systems provide a terminal, but keep every line that is written to it.
        Ok(style) if std::env::var_os("CI").is_none() => ProgressBar::no_length().with_style(style),
        _ => ProgressBar::hidden(),
    }
}

/// Counts one more of `what`, which is the line's `{msg}`. The count begins anew when that changes.
pub(crate) fn count(line: &ProgressBar, what: &str) {
    if line.message() != what {
        line.reset();
        line.set_message(what.to_owned());
    }
    line.inc(1);
}
