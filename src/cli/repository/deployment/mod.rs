//! Describes and builds what the objects of Flux and Argo CD deploy.
//!
//! Here a *deployment* is not the Kubernetes kind. It is the instruction of a *deployer*, such as a Flux Kustomization or an
//! Argo CD Application, to apply some folders or charts with certain settings. A *plain* manifest is a file that is applied
//! without being listed in a kustomization.

mod build;
mod directory;
mod envsubst;
pub mod fields;
mod ignore;
mod lookup;
mod origins;
mod output;
mod reader;
mod source;
mod variables;

pub use directory::Directory;
pub use lookup::{describe, sibling, stated};
pub use origins::{Located, Origin, Origins};
pub use output::Output;
pub use reader::Reader;
pub use source::{Deployment, Method, Source};
pub use variables::Variables;
