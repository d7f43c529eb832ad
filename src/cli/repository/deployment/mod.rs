//! Describes and builds what the objects of Flux and Argo CD deploy.
//!
//! Here a *deployment* is not the Kubernetes kind. It is the instruction of a *deployer*, such as a Flux Kustomization or an
//! Argo CD Application, to apply some folders or charts with certain settings. A *plain* manifest is a file that is applied
//! without being listed in a kustomization.

mod artifact;
mod build;
mod directory;
mod dry_run;
mod envsubst;
pub(crate) mod fields;
mod flux;
mod lookup;
mod origins;
mod output;
mod reader;
mod shared;
mod source;
mod variables;
mod written;

pub(crate) use artifact::Packing;
pub(crate) use directory::Directory;
pub(crate) use lookup::{describe, sibling, stated};
pub(crate) use origins::{BOOTSTRAP, Located, Origin, Origins};
pub(crate) use output::Output;
pub(crate) use reader::Reader;
pub(crate) use shared::Shared;
pub(crate) use source::{Deployment, Flux, Method, Source};
pub(crate) use variables::Variables;
pub(crate) use written::Written;
