//! The table of shapes. Each module has its rows, followed by their generators.

mod check;
mod environments;
mod fleet;
mod manifests;
mod scan;
mod status;

use std::path::Path;

pub use self::status::stop_servers;

/// One way in which an input can be large.
pub struct Shape {
    pub name: &'static str,
    /// The arguments of `covenant`, which runs in the generated folder.
    pub command: &'static [&'static str],
    /// The size of the smaller input. The larger one should take about a second when optimised.
    pub count: usize,
    /// Writes the input of a size into a folder, which then becomes a Git repository.
    pub generate: fn(&Path, usize),
    /// The exit code.
    pub code: i32,
    /// A part of the output for a size. It shows that the whole input was evaluated, so that a refusal cannot pass as fast.
    pub prints: fn(usize) -> String,
}

impl Shape {
    pub fn title(&self) -> String {
        format!("{}: {}", self.command.first().expect("a command"), self.name)
    }
}

pub fn all() -> impl Iterator<Item = &'static Shape> {
    [scan::SHAPES, check::SHAPES, environments::SHAPES, fleet::SHAPES, status::SHAPES].into_iter().flatten()
}

/// What `scan` prints if it has compared this many references, and there are no others.
fn evaluated(references: usize) -> String {
    format!("\n{references} of {references} references evaluated")
}

/// What `check` prints if there are this many contracts, and all are Ready.
fn ready(contracts: usize) -> String {
    format!("contracts: {contracts} Ready, 0 not Ready, 0 Unknown")
}
