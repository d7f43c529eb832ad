//! Turns the Helm charts of a repository into objects.
//!
//! With `--helm`, each release is rendered by [`helm`](crate::cli::helm). Without it, only what needs no rendering is read:
//! the values, and the templates that are plain YAML.
//!
//! | Module | Job |
//! |---|---|
//! | `release`, `undeployed` | describes a release; makes up the releases of a chart that nothing deploys |
//! | `guard`, `copy` | decides which files Helm may see; collects them |
//! | `model`, `load`, `version`, `state` | lists a chart's files and dependencies, once for each chart |
//! | `values`, `set` | merges values as Helm does |
//! | `prepared`, `stand_ins`, `capabilities` | turns a release into a call of Helm |
//! | `render`, `output`, `lines` | renders releases; parses the output; finds the line that each field comes from |
//! | `guess`, `failure` | finds what rests on an input that Covenant lacks; describes a failed render |
//! | `redraw` | renders a release again, and compares the values of its Secrets |
//! | `unrendered` | reads a release, or a dependency that is not in the repository, without Helm |

mod capabilities;
mod copy;
mod failure;
mod guard;
mod guess;
mod lines;
mod load;
mod model;
mod output;
mod prepared;
mod redraw;
mod release;
mod render;
mod set;
mod stand_ins;
pub(crate) mod state;
mod undeployed;
mod unrendered;
mod values;
mod version;

pub(crate) use capabilities::assumed_apis;
pub(crate) use load::is_chart;
pub(crate) use release::{DEFAULTS, Release, Values};
pub(crate) use render::{build, prefetch};
pub(crate) use undeployed::{has_environments, has_variants, is_part, may_deploy, top_level, undeployed};
pub(crate) use values::overrides;
