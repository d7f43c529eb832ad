//! Checks the Markdown documentation. Relative links must point at existing files and headings, the Covenant commands and
//! flags that it mentions must exist, and the first examples must show the real output.
#![cfg(all(feature = "webhook", feature = "controller", feature = "demo"))]

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::CommandFactory as _;
use harness::environment::Command;
use regex::Regex;

const COVENANT: &str = env!("CARGO_BIN_EXE_covenant");

/// Returns all Markdown files of the repository, except those in `target` and in hidden folders.
fn pages() -> Vec<PathBuf> {
    let mut pages = Vec::new();
    let mut folders = vec![PathBuf::from(env!("CARGO_MANIFEST_DIR"))];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(&folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            if path.is_dir() {
                if name != "target" && !name.starts_with('.') {
                    folders.push(path);
                }
            } else if path.extension().is_some_and(|extension| extension == "md") {
                pages.push(path);
            }
        }
    }
    pages
}

/// The text of a page without its code blocks.
fn prose(page: &Path) -> String {
    let text = std::fs::read_to_string(page).unwrap();
    let mut is_code = false;
    let outside = |line: &&str| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    };
    text.lines().filter(outside).collect::<Vec<_>>().join("\n")
}

/// The anchors that GitHub gives the headings of a page.
fn anchors(page: &Path) -> Vec<String> {
    let anchor = |heading: &str| -> String {
        let heading = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        heading.chars().filter(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_')).collect()
    };
    prose(page).lines().filter(|line| line.starts_with('#')).map(anchor).collect()
}

/// Whether the file exists, and has a heading with this anchor. An empty anchor stands for the whole file.
fn leads_somewhere(file: &Path, anchor: &str) -> bool {
    file.exists() && (anchor.is_empty() || anchors(file).iter().any(|known| known == anchor))
}

#[test]
fn every_link_leads_somewhere() {
    let link = Regex::new(r"\]\(([^)\s]+)\)").unwrap();
    let mut broken = Vec::new();
    let mut count = 0;

    for page in pages() {
        for found in link.captures_iter(&prose(&page)) {
            let target = found.get(1).unwrap().as_str();
            if target.contains("://") {
                continue;
            }

            count += 1;
            let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
            let linked = if file.is_empty() { page.clone() } else { page.parent().unwrap().join(file) };
            if !leads_somewhere(&linked, anchor) {
                broken.push(format!("{}: {target}", page.display()));
            }
        }
    }

    assert!(count > 20, "only {count} links found");
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

#[test]
fn every_page_that_a_program_or_manifest_names_exists() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let page = Regex::new(r"(docs/[\w/-]+\.md)(?:#([\w-]+))?").unwrap();
    let mut paths = Vec::from(
        ["src", "manifests", ".ci/publish", "CONTRIBUTING.md", "RELEASING.md"].map(|name| root.join(name)),
    );
    let mut count = 0;

    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(std::fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
            continue;
        }

        for found in page.captures_iter(&std::fs::read_to_string(&path).unwrap()) {
            count += 1;
            let anchor = found.get(2).map_or("", |anchor| anchor.as_str());
            assert!(leads_somewhere(&root.join(&found[1]), anchor), "{}: {}", path.display(), &found[0]);
        }
    }

    assert!(count > 10, "only {count} found");
}

/// Clusters keep this path in their copies of the alert rules, so its page must not move.
#[test]
fn the_paths_that_clusters_have_stored_lead_somewhere() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs");
    assert!(leads_somewhere(&docs.join("alerts.md"), "covenantwebhookabsent"));
}

/// Returns the long and short flags that a program's `--help` lists.
fn flags(program: &str, arguments: &[&str]) -> BTreeSet<String> {
    let help = Command::new(program).args(arguments).arg("--help").output().unwrap();
    assert!(help.status.success(), "{program} {arguments:?}");
    let flag = Regex::new(r"(?m)(?:^ +|, )(--?[A-Za-z][A-Za-z0-9-]*)").unwrap();
    let help = String::from_utf8(help.stdout).unwrap();
    flag.captures_iter(&help).map(|found| found.get(1).unwrap().as_str().to_owned()).collect()
}

/// Returns all code in a Markdown page: each line of a code block, and each inline code span.
fn code(page: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(page).unwrap();
    let blocks = text.split("\n```").skip(1).step_by(2).flat_map(|block| {
        // In a `diff` block, strip the `-` that marks a removed line, so that it is not mistaken for a flag.
        let marker = if block.starts_with("diff") { "-" } else { "" };
        block.lines().map(move |line| line.strip_prefix(marker).unwrap_or(line).to_owned())
    });
    let span = Regex::new("`([^`\n]+)`").unwrap();
    let prose = prose(page);
    let spans = span.captures_iter(&prose).map(|found| found.get(1).unwrap().as_str().to_owned());
    blocks.chain(spans).collect()
}

#[test]
fn every_command_and_flag_exists() {
    let tool = covenant::cli::args::Arguments::command();
    let names = tool.get_subcommands().map(clap::Command::get_name);
    let commands: BTreeMap<_, _> = names.map(|name| (name, flags(COVENANT, &[name]))).collect();
    let mut known: BTreeSet<String> = commands.values().flatten().cloned().collect();
    for program in [env!("CARGO_BIN_EXE_covenant-webhook"), env!("CARGO_BIN_EXE_covenant-controller")] {
        known.extend(flags(program, &[]));
    }
    // Also accept these flags. They are not Covenant's, but the documentation mentions them for kubectl and Cargo.
    known.extend(["--force-conflicts", "--locked", "--profile"].map(str::to_owned));

    let call = Regex::new(r"(?:^|[ (|])covenant ([a-z][a-z-]*)((?: [^ |#;)]+)*)").unwrap();
    let flag = Regex::new("^--?[A-Za-z][A-Za-z-]*").unwrap();
    let mut wrong = Vec::new();
    let mut count = 0;

    for page in pages() {
        for code in code(&page) {
            let mut exists = flag.find(&code).is_none_or(|flag| known.contains(flag.as_str()));
            for found in call.captures_iter(&code) {
                count += 1;
                let command = commands.get(&found[1]);
                // The words after `--` belong to the program that `covenant connect` runs.
                let own_words = found[2].split(' ').take_while(|word| *word != "--");
                let mut flags = own_words.filter_map(|word| flag.find(word));
                exists &= command.is_some_and(|known| flags.all(|flag| known.contains(flag.as_str())));
            }
            if !exists {
                wrong.push(format!("{}: {code}", page.display()));
            }
        }
    }

    assert!(count > 20, "only {count} commands found");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A reader who follows these pages in a row applies all their contracts to one cluster.
#[test]
fn the_contracts_of_the_first_pages_have_distinct_names() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let contract = Regex::new(r"kind: SecretContract\nmetadata:\s+\{?name: ([\w-]+)").unwrap();
    // The tutorial generates this contract.
    let mut names = BTreeSet::from(["mail".to_owned()]);

    for page in pages() {
        if page != root.join("README.md") && !page.starts_with(root.join("docs/secrets")) {
            continue;
        }
        for found in contract.captures_iter(&std::fs::read_to_string(&page).unwrap()) {
            assert!(names.insert(found[1].to_owned()), "{}: {}", page.display(), &found[1]);
        }
    }

    assert!(names.len() > 5, "only {names:?} found");
}

#[test]
fn help_has_one_example_a_line() {
    for command in covenant::cli::args::Arguments::command().get_subcommands() {
        let help = command.get_long_about().map_or_default(ToString::to_string);
        let call = format!("covenant {} ", command.get_name());
        assert!(help.lines().all(|line| line.matches(&call).count() <= 1), "{help}");
    }
}

#[test]
fn the_first_examples_of_scan_and_check_are_true() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("readme");
    std::fs::create_dir_all(&folder).unwrap();
    for (page, command, file) in
        [("README.md", "scan", "shop.yaml"), ("docs/scan/check.md", "check", "web.yaml")]
    {
        let page = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(page)).unwrap();
        let (before, after) = page.split_once(&format!("$ covenant {command} {file}\n")).unwrap();
        let block = |text: &str| text.split_once("```").unwrap().0.to_owned();
        std::fs::write(folder.join(file), block(before.rsplit_once("```yaml\n").unwrap().1)).unwrap();
        let mut covenant = Command::new(COVENANT);
        let output = covenant.args([command, file]).current_dir(&folder).output().unwrap();
        assert_eq!(String::from_utf8(output.stdout).unwrap(), block(after));
    }
}
