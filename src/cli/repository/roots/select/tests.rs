//! Tests of the selection of roots, on units that are made up.

use std::collections::BTreeSet;
use std::path::Path;

use super::*;
use crate::api::Message;
use crate::cli::input::object::Place;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::paths::Paths;
use crate::cli::repository::{Location, WorkTree};

fn location() -> Location {
    Location::of(Path::new(".")).unwrap()
}

/// Selects from `units`, of which the first deploys all others.
fn select(mut units: Vec<Unit>, loose: &[(&str, bool)]) -> Repository {
    units[0].lineage.deploys = (1..units.len()).collect();
    let location = location();
    let files = WorkTree::unfiltered(&location);
    let mut finder = Finder::new(Loader::new(Paths::new(&files, &location)), &location, &[]);
    finder.units = units;
    let loose = loose.iter().map(|(file, is_left_out)| ((*file).to_owned(), *is_left_out));
    finder.take_repository(loose.collect())
}

fn deployed(folder: &str, output: Output) -> Unit {
    Unit::new(Origin::Deployed { by: "web".to_owned(), parent: 0, charts: Vec::new() }, folder, output)
}

fn with_problem() -> Output {
    let place = Place { file: "web.yaml".into(), document: 1, line: 1 };
    let problem = Problem { kind: ProblemKind::Syntax, place, message: Message::new("it fails", "") };
    Output { plain_problems: BTreeSet::from([problem]), ..Output::default() }
}

#[test]
fn a_deployed_folder_without_objects_is_a_root_only_if_it_is_built_or_has_a_problem() {
    let units = vec![
        Unit::new(Origin::LeftOut, "flux", Output::default()),
        deployed("built", Output { is_kustomized: true, ..Output::default() }),
        deployed("empty", Output::default()),
        deployed("failed", with_problem()),
    ];
    let folders: Vec<_> = select(units, &[]).roots.into_iter().map(|root| root.folder).collect();
    assert_eq!(folders, ["built", "failed"].map(|folder| location().display(folder)));
}

#[test]
fn the_problem_of_a_left_out_manifest_belongs_to_no_root() {
    let repository = select(vec![Unit::new(Origin::LeftOut, "flux", with_problem())], &[]);
    assert!(repository.roots.is_empty());
    assert_eq!(repository.problems.len(), 1);
}

#[test]
fn the_way_a_file_is_deployed_decides_whether_it_is_plain() {
    let with_file = |file: &str, is_kustomized| Output {
        files: vec![file.to_owned()],
        is_kustomized,
        ..Output::default()
    };
    let units = vec![
        Unit::new(Origin::LeftOut, "flux", Output::default()),
        deployed("direct", with_file("direct/a.yaml", false)),
        deployed("built", with_file("built/a.yaml", true)),
    ];
    let loose = [("direct/a.yaml", true), ("built/a.yaml", false), ("a.yaml", false), ("b.yaml", true)];
    let expected = ["direct/a.yaml", "a.yaml"].map(|file| PathBuf::from(location().display(file)));
    assert_eq!(select(units, &loose).plain_files, expected);
}
