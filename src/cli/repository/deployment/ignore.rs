//! Finds the files that Flux leaves out of a source: those that `.sourceignore` files or the source's `spec.ignore` match.

use std::collections::HashMap;

use crate::cli::input::object::Place;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::glob::Exclude;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::segments::{ancestors, below};

/// One line in the syntax of `.gitignore`.
struct Rule {
    pattern: Exclude,
    is_negated: bool,
    place: Place,
}

pub(crate) struct Ignore {
    of_source: Vec<Rule>,
    /// The rules of each folder's `.sourceignore`, as far as they were needed.
    of_folders: HashMap<String, Vec<Rule>>,
}

impl Ignore {
    /// `ignore` is the `spec.ignore` of the source. `top` is the top-level folder of the source.
    pub(crate) fn new(ignore: Option<&Node>, top: &str) -> Self {
        let of_source = ignore.map(|node| rules(node.text().unwrap_or_default(), top, |_| Place::of(node)));
        Self { of_source: of_source.unwrap_or_default(), of_folders: HashMap::new() }
    }

    /// If Flux leaves `file` out, returns the line that says so. The last rule that matches decides.
    pub(crate) fn cause(&mut self, loader: &mut Loader<'_>, file: &str) -> Option<Place> {
        let top = loader.paths.location.source_root();
        let folders: Vec<_> = ancestors(file).skip(1).filter(|folder| below(folder, top).is_some()).collect();
        for folder in &folders {
            if !self.of_folders.contains_key(*folder) {
                self.of_folders.insert((*folder).to_owned(), read(loader, folder));
            }
        }

        let lists =
            [&self.of_source].into_iter().chain(folders.iter().filter_map(|it| self.of_folders.get(*it)));
        let matches = |rule: &&Rule| {
            rule.pattern.matches(file, false)
                || folders.iter().any(|folder| rule.pattern.matches(folder, true))
        };
        let rule = lists.flat_map(|rules| rules.iter().rev()).find(matches)?;
        if rule.is_negated { None } else { Some(rule.place.clone()) }
    }
}

fn read(loader: &mut Loader<'_>, folder: &str) -> Vec<Rule> {
    let Ok((file, FileKind::File)) = loader.paths.resolve(folder, ".sourceignore") else { return Vec::new() };
    rules(&loader.text(&file).unwrap_or_default(), folder, |line| loader.paths.place(&file, line))
}

fn rules(text: &str, folder: &str, place: impl Fn(u32) -> Place) -> Vec<Rule> {
    let rule = |(line, number): (&str, u32)| {
        let negated = line.strip_prefix('!');
        let pattern = Exclude::new(negated.unwrap_or(line).trim_end(), folder, "").ok()?;
        Some(Rule { pattern, is_negated: negated.is_some(), place: place(number) })
    };
    text.lines().zip(1..).filter(|(line, _)| !line.starts_with('#')).filter_map(rule).collect()
}
