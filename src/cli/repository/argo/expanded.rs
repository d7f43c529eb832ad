//! The result of expanding an ApplicationSet.

use std::collections::BTreeSet;

use crate::cli::repository::problem::Problem;
use crate::cli::repository::resource::Resource;

#[derive(Default)]
pub struct Expanded {
    /// Each Application, with those of its parameters that were taken from the names of folders.
    pub applications: Vec<(Resource, Vec<String>)>,
    /// The fields that may change any of the Applications, and were not followed.
    pub skipped: BTreeSet<Problem>,
    /// The generators that were not run.
    pub unfollowed: BTreeSet<Problem>,
    /// The files that Git generators took parameters from.
    pub files: Vec<String>,
}
