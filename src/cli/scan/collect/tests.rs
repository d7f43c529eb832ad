//! Tests which problems and notes a scan reports, with and without `--base`.

use std::collections::BTreeSet;

use super::{Base, Scan};
use crate::api::Message;
use crate::cli::config::Config;
use crate::cli::gaps::Effect;
use crate::cli::input::object::Place;
use crate::cli::report::Entry;
use crate::cli::repository::{Problem, ProblemKind};
use crate::cli::scan::indexer::Sources;
use crate::cli::scan::side::{Built, Side};
use crate::scan::base::Baseline;
use crate::scan::roots::{Deployer, Roots};

fn problem(kind: ProblemKind) -> Problem {
    let place = Place { file: "prod/web.yaml".into(), document: 1, line: 1 };
    Problem { kind, place, message: Message::new("it fails", "fix it") }
}

fn working(id: &str) -> Built {
    Built {
        id: id.to_owned(),
        name: id.to_owned(),
        deployers: BTreeSet::new(),
        is_stray: false,
        builds: true,
        digest: None,
        problems: Vec::new(),
        is_scanned: true,
        blocker: None,
        files: BTreeSet::new(),
    }
}

fn failing(effect: Effect, kind: ProblemKind) -> Built {
    Built { builds: false, digest: Some(1), problems: vec![(effect, problem(kind))], ..working("prod") }
}

fn with_root(root: Built) -> Side {
    Side { roots: vec![root], ..Side::default() }
}

fn scan(side: Side, base: Option<Side>) -> Scan {
    let base = base.map(|side| Base { name: "main".to_owned(), baseline: Baseline::default(), side });
    Scan { roots: Roots::default(), side, base, sources: Sources::new(), skipped: 0, is_complete: false }
}

/// Asserts the severity and reason of each finding, and the number of findings that are hidden as older.
#[track_caller]
fn assert_report(scan: Scan, expected: &str, older: usize) {
    let report = scan.report(&Config::default(), false);
    let found: Vec<_> = report.findings.iter().map(|it| format!("{} {}", it.severity, it.reason)).collect();
    assert_eq!(found.join("; "), expected);
    assert_eq!(report.summary.older, older);
}

#[test]
fn only_a_problem_that_stops_the_real_build_breaks_a_root() {
    for (effect, kind, expected) in [
        (Effect::Broken, ProblemKind::Missing, "error RootBroken"),
        (Effect::Broken, ProblemKind::Encrypted, "note RootBroken"),
        (Effect::NotRendered, ProblemKind::Render, "error RootBroken"),
        (Effect::NotRendered, ProblemKind::Dependency, "note ChartNotRendered"),
        (Effect::NotFollowed, ProblemKind::Patch, "error RootBroken"),
        (Effect::NotFollowed, ProblemKind::Remote, "note NotFollowed"),
        (Effect::Unreadable, ProblemKind::Syntax, "error InputUnreadable"),
    ] {
        assert_report(scan(with_root(failing(effect, kind)), Some(with_root(working("prod")))), expected, 0);
    }
}

#[test]
fn a_root_with_another_id_is_recognized_by_its_deployer() {
    let deployed_by = |object: &str, root: Built| {
        let deployer = Deployer { object: object.to_owned(), environment: "cluster".to_owned() };
        with_root(Built { deployers: BTreeSet::from([deployer]), ..root })
    };
    for (object, expected) in [("web", "error RootBroken"), ("other", "note RootBroken")] {
        let side = deployed_by(object, failing(Effect::Broken, ProblemKind::Missing));
        assert_report(scan(side, Some(deployed_by("web", working("old")))), expected, 0);
    }
}

#[test]
fn an_older_problem_is_reported_only_if_it_may_hide_a_change() {
    for (effect, kind, if_changed, older) in [
        (Effect::Broken, ProblemKind::Missing, "note RootBroken", 0),
        (Effect::NotRendered, ProblemKind::Render, "note ChartNotRendered", 0),
        (Effect::NotFollowed, ProblemKind::Patch, "note NotFollowed", 0),
        (Effect::Unreadable, ProblemKind::Syntax, "", 1),
    ] {
        let same = || with_root(failing(effect, kind));
        assert_report(scan(same(), Some(same())), "", older);
        let changed = with_root(Built { digest: Some(2), ..failing(effect, kind) });
        assert_report(scan(changed, Some(same())), if_changed, older);
    }
}

#[test]
fn input_outside_the_roots_is_reported_only_if_it_is_new() {
    let syntax = problem(ProblemKind::Syntax);
    let with_problem = |effect| Side { problems: vec![(effect, syntax.clone())], ..Side::default() };
    assert_report(scan(with_problem(Effect::Skipped), Some(Side::default())), "note FileSkipped", 0);
    assert_report(scan(with_problem(Effect::Skipped), Some(with_problem(Effect::Skipped))), "", 0);
    assert_report(scan(with_problem(Effect::Unreadable), Some(with_problem(Effect::Unreadable))), "", 1);

    let with_entry =
        || Side { entries: vec![Entry::unreadable(&syntax.place, &syntax.message)], ..Side::default() };
    assert_report(scan(with_entry(), Some(Side::default())), "error InputUnreadable", 0);
    assert_report(scan(with_entry(), Some(with_entry())), "", 1);

    let with_chart = || Side { charts: BTreeSet::from(["web".to_owned()]), ..Side::default() };
    assert_report(scan(with_chart(), Some(Side::default())), "note ChartNotRendered", 0);
    assert_report(scan(with_chart(), Some(with_chart())), "", 0);
}

#[test]
fn base_hides_unused_settings_and_the_lack_of_pod_templates_unless_complete() {
    let side = || Side { unused_excludes: vec![vec!["gone".to_owned()]], ..Side::default() };
    assert_report(scan(side(), None), "note UnusedSetting; note NoPodTemplate", 0);
    assert_report(scan(side(), Some(side())), "", 0);
    assert_report(Scan { is_complete: true, ..scan(side(), Some(side())) }, "error NoPodTemplate", 0);
}
