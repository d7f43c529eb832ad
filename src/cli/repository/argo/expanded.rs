//! The result of expanding an ApplicationSet.

use std::collections::BTreeSet;

use crate::cli::repository::problem::Problem;
use crate::cli::repository::resource::Resource;

#[derive(Default)]
pub struct Expanded {
    pub applications: Vec<Resource>,
    /// The fields that may change any of the Applications, and were not followed.
    pub skipped: BTreeSet<Problem>,
    /// The generators that were not run.
    pub unfollowed: BTreeSet<Problem>,
    /// The files that Git generators took parameters from.
    pub files: Vec<String>,
}
