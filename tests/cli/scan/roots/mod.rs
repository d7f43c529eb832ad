//! Tests how the scan finds the roots of a repository, and what it concludes within one root and across them.

mod broken;
mod deployers;
mod environments;
mod files;
mod generators;
mod property;
mod separation;
mod skipped_steps;
mod unknowns;
