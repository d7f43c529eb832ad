//! Evaluates all build roots of a scan, such as kustomize overlays, and merges their results into one report.

mod changed_end;
mod files;
mod findings;
mod notes;
mod secrets;
#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};

use self::findings::MergedFindings;
use self::secrets::MergedSecrets;
use super::indexer::Sources;
use super::report::{Gap, JsonFinding, ScanReport, ScanSummary};
use super::side::{Built, Side};
use crate::cli::config::Config;
use crate::cli::gaps::{self, Effect, Gaps};
use crate::cli::report::{self as shared, API_VERSION, Entry};
use crate::cli::repository::ProblemKind;
use crate::rules::finding::Severity;
use crate::rules::scan::Tally;
use crate::rules::scan::base::Baseline;
use crate::rules::scan::roots::Roots;

/// Everything that a scan has read, ready to be evaluated.
pub struct Scan {
    /// The objects from the work tree or the cluster, grouped by overlay or other build root.
    pub roots: Roots,
    /// What went wrong while reading the input, such as failed builds and unreadable files. The `--base` revision's problems
    /// are in `base` instead.
    pub side: Side,
    /// The Git revision to compare with, if `--base` is given.
    pub base: Option<Base>,
    /// The file positions of the objects, from both the work tree and the `--base` revision.
    pub sources: Sources,
    /// The number of objects that neither use nor create Secrets.
    pub skipped: usize,
    /// Whether `--complete` is given.
    pub is_complete: bool,
}

/// The scan of the Git revision given to `--base`.
pub struct Base {
    /// The revision as the user gave it, such as `origin/main`.
    pub name: String,
    /// The revision's scan results, used to hide findings that are not new.
    pub baseline: Baseline,
    /// The revision's build problems and unreadable input.
    pub side: Side,
}

impl Scan {
    /// Evaluates the objects and builds the report. With `names_all`, notes list all skipped files and steps instead of a
    /// few.
    pub fn report(mut self, config: &Config, names_all: bool) -> ScanReport {
        let mut findings = MergedFindings::new(&self.sources);
        let mut secrets = MergedSecrets::new(&self.sources);
        let mut older = MergedFindings::new(&self.sources);
        let mut references = Tally::default();
        let ignore: Vec<_> = config.ignore.iter().map(|entry| &entry.value).collect();
        let mut unused_ignores: Vec<_> = config.ignore.iter().collect();
        let mut ignored = MergedFindings::new(&self.sources);
        let baseline = self.base.as_ref().map(|base| &base.baseline);
        for (root, evaluated) in self.roots.iter().zip(self.roots.evaluate(baseline, &ignore)) {
            references += Tally::of(&evaluated.rows);
            secrets.add(root, &evaluated);
            for finding in &evaluated.graded.ignored {
                unused_ignores.retain(|entry| !entry.value.matches(finding));
                ignored.add(root, &evaluated, finding);
                secrets.mark_ignored(finding);
            }
            findings.add_users(&evaluated);
            evaluated.graded.findings.iter().for_each(|finding| findings.add(root, &evaluated, finding));
            evaluated.graded.older.iter().for_each(|finding| older.add(root, &evaluated, finding));
        }
        let ignored = ignored.len();
        let mut older = older.len();
        let mut entries = findings.into_entries();
        if self.base.is_none() {
            entries
                .extend(gaps::unused_excludes(self.side.unused_excludes.iter().map(Vec::as_slice), config));
            let unused =
                config.made_elsewhere.iter().filter(|it| config.is_whole && !secrets.has_any(&it.value));
            entries
                .extend(unused.map(|it| gaps::unused_setting("made-elsewhere", &it.text, Some(&it.place))));
            if config.is_whole {
                entries.extend(
                    unused_ignores.iter().map(|it| gaps::unused_setting("ignore", &it.text, Some(&it.place))),
                );
            }
        }
        let (in_use, secrets) = secrets.finish();
        let gaps = self.gaps(&mut older);
        entries.extend(gaps.errors().chain(self.unreadable_objects(&mut older)));
        let pod_templates = self.roots.iter().map(|root| root.estate.pod_templates()).sum();
        let mut notes = gaps.notes(!self.is_complete, names_all);
        let is_new =
            |chart: &&String| self.base.as_ref().is_none_or(|base| !base.side.charts.contains(*chart));
        notes.extend(notes::charts(self.side.charts.iter().filter(is_new).collect()));
        let mut not_read = Vec::new();
        if let Some(base) = &self.base {
            changed_end::locate(&mut entries, &base.side.changes, &self.side.roots);
            if base.side.changes.has_diverged {
                notes.push(notes::diverged(&base.name));
            }
            not_read = files::not_read(&self.side, &base.side, &gaps);
            notes.extend(files::not_read_note(&not_read, names_all));
            notes.extend(files::untracked_note(&self.side, &base.side, names_all));
        }
        notes.extend(files::sparse_note(&self.side.outside_checkout));
        notes.extend(files::submodule_note(&self.side.empty_submodules));
        notes.extend(notes::unchecked(&secrets, self.base.is_some()));
        // Skip the "no Pod template" finding if some input is unreadable. The Pod templates may be in that input, which
        // already has an error.
        if pod_templates == 0
            && references == Tally::default()
            && (self.is_complete || self.base.is_none())
            && !entries.iter().any(Entry::is_unreadable)
        {
            notes.push(notes::no_pod_template(self.is_complete));
        }
        if !notes.is_empty() {
            entries.push(Entry { findings: notes, ..Entry::default() });
        }
        entries.sort_by(|left, right| order(left).cmp(&order(right)));
        let count = |severity| entries.iter().flat_map(|entry| entry.with_severity(severity)).count();
        let summary = ScanSummary {
            pod_templates,
            secrets: in_use,
            references,
            errors: count(Severity::Error),
            warnings: count(Severity::Warning),
            skipped: self.skipped,
            unreadable: entries.iter().filter(|entry| entry.is_unreadable()).count(),
            roots: self.side.roots.len(),
            base: self.base.map(|base| base.name),
            older,
            ignored,
            changed_not_read: not_read.len(),
            ignored_by_git: self.side.ignored,
        };
        let findings = shared::findings(&entries).map(JsonFinding::new).collect();
        if self.roots.iter().len() == 1 {
            // There is only one overlay, so remove its name from the entries instead of printing it with every finding. The
            // JSON output still has the name, because `findings` was built above.
            for entry in &mut entries {
                entry.roots.clear();
            }
        }
        let gaps = gaps.iter().map(|(_, problem, roots)| Gap::new(problem, roots)).chain(not_read).collect();
        ScanReport { api_version: API_VERSION, secrets, findings, gaps, summary, entries }
    }

    /// Collects the build problems that are new since the `--base` revision. Errors that are not new are counted in `older`.
    fn gaps(&self, older: &mut usize) -> Gaps {
        let base = self.base.iter().map(|base| &base.side);
        let of_roots = base.clone().flat_map(|side| &side.roots).flat_map(|root| &root.problems);
        let known: HashSet<_> =
            of_roots.chain(base.clone().flat_map(|side| &side.problems)).map(|(_, it)| it.cause()).collect();
        let digests: HashMap<_, _> =
            base.clone().flat_map(|side| &side.roots).map(|root| (&root.id, root.digest)).collect();
        let built = base.flat_map(|side| &side.roots).filter(|root| root.builds);
        let built_ids: HashSet<_> = built.clone().map(|root| &root.id).collect();
        let built_by: HashSet<_> = built.flat_map(|root| &root.deployers).collect();
        let did_build = |root: &Built| {
            built_ids.contains(&root.id) || root.deployers.iter().any(|it| built_by.contains(it))
        };
        let of_roots =
            self.side.roots.iter().flat_map(|root| root.problems.iter().map(move |it| (it, Some(root))));
        let mut new = Gaps::default();
        let mut old = Gaps::default();
        for ((effect, problem), root) in of_roots.chain(self.side.problems.iter().map(|it| (it, None))) {
            // Decide whether this problem broke a build that worked at the `--base` revision. A file encrypted with
            // git-crypt does not count, because the build still works for anyone who has the key.
            let is_newly_broken = root.is_some_and(|root| !root.builds && did_build(root))
                && problem.kind != ProblemKind::Encrypted
                && (!problem.kind.is_of_chart() || problem.kind == ProblemKind::Render)
                && (*effect != Effect::NotFollowed || problem.kind == ProblemKind::Patch);
            let name = root.map(|root| root.name.as_str());
            if is_newly_broken {
                let is_stray = root.is_some_and(|root| root.is_stray);
                let broken = if is_stray { Effect::NewlyBrokenStray } else { Effect::NewlyBroken };
                new.insert(broken.min(*effect), problem, name);
            } else {
                // If the overlay changed, report its skipped build steps, even those that the `--base` revision also skips.
                // The user needs to know that the change was only partly checked.
                let hides_change =
                    matches!(effect, Effect::NotFollowed | Effect::NotRendered | Effect::Broken)
                        && root.is_some_and(|root| digests.get(&root.id) != Some(&root.digest));
                if known.contains(&problem.cause()) && !hides_change {
                    old.insert(*effect, problem, name);
                } else {
                    new.insert(*effect, problem, name);
                }
            }
        }
        *older += old.errors().count();
        self.add_unread_at_base(&mut new);
        new
    }

    /// Adds the problems that kept a root from being read at the `--base` revision, and that the root no longer has.
    fn add_unread_at_base(&self, gaps: &mut Gaps) {
        let current: HashMap<_, _> = self.side.roots.iter().map(|root| (&root.id, root)).collect();
        for former in self.base.iter().flat_map(|base| &base.side.roots) {
            let Some(root) = current.get(&former.id).filter(|root| root.builds) else { continue };
            for (effect, problem) in &former.problems {
                let hid_objects = *effect <= Effect::Broken || problem.kind == ProblemKind::Encrypted;
                if hid_objects && root.problems.iter().all(|(_, other)| other.cause() != problem.cause()) {
                    gaps.insert(Effect::UnreadAtBase, problem, Some(&root.name));
                }
            }
        }
    }

    /// Returns the entries for unreadable objects and files, without duplicates. Those that were already unreadable at the
    /// `--base` revision are only counted in `older`.
    fn unreadable_objects(&mut self, older: &mut usize) -> Vec<Entry> {
        let messages = |entry: &Entry| entry.findings.iter().map(|it| it.message.clone()).collect::<Vec<_>>();
        let known = self.base.iter().flat_map(|base| &base.side.entries);
        let known: HashSet<_> =
            known.map(|entry| (entry.file.clone(), entry.name.clone(), messages(entry))).collect();
        let mut entries = Vec::<Entry>::new();
        let mut indices = HashMap::new();
        for entry in std::mem::take(&mut self.side.entries) {
            let index =
                *indices.entry((entry.file.clone(), entry.line, messages(&entry))).or_insert(entries.len());
            match entries.get_mut(index) {
                Some(first) if !entry.roots.is_empty() => first.roots.extend(entry.roots),
                _ => entries.push(entry),
            }
        }
        let (old, new): (Vec<_>, _) = entries
            .into_iter()
            .partition(|it| known.contains(&(it.file.clone(), it.name.clone(), messages(it))));
        *older += old.len();
        new
    }
}

fn order(entry: &Entry) -> (bool, &str, u32) {
    (!entry.has_position(), &entry.file, entry.line)
}
