//! `covenant scan`: checks every reference to a Secret against what makes the Secret, without a contract.
//!
//! `inventory` hands the objects of the input to [`rules::scan`](crate::rules::scan), and `cluster` those of `--server`.
//! `report` turns the result into entries, which `text`, `markdown` and the writers shared with `check` print.

mod cluster;
mod contracts;
mod inventory;
mod kinds;
mod markdown;
mod report;
mod text;

use std::path::PathBuf;

use clap::ValueEnum;

use self::inventory::Inventory;
use self::report::Report;
use super::args::{ClusterFlags, input_paths, namespace};
use super::exit::{Code, Failure, tell};
use super::input::Input;
use super::layout::Style;
use super::server::Server;
use super::{print, print_json, report as shared};
use crate::process::clock;
use crate::rules::scan::{Declaration, Settings};

/// Flags of `covenant scan`.
#[derive(Clone, Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub struct Flags {
    /// File, folder (every *.yaml, *.yml and *.json below it), or - for standard input. By default standard input, or the
    /// cluster with --server.
    #[arg(value_name = "PATH")]
    pub paths: Vec<PathBuf>,

    /// The same as PATH, as kubectl writes it. Repeatable.
    #[arg(short = 'f', long = "filename", value_name = "PATH")]
    pub files: Vec<PathBuf>,

    /// Format of the report; by default text, and github in a GitHub Actions workflow.
    #[arg(short, long, value_name = "FORMAT")]
    pub output: Option<Output>,

    /// Namespace of objects that name none, and the one that --server scans; by default that of the context with
    /// --server, else default.
    #[arg(short, long, value_name = "NAME", value_parser = namespace)]
    pub namespace: Option<String>,

    /// Without a PATH, scan your cluster with your own permissions. With one, look up there what the input lacks. Nothing
    /// is written.
    #[arg(long)]
    pub server: bool,

    /// Scan all namespaces of the cluster.
    #[arg(short = 'A', long, requires = "server", conflicts_with_all = ["paths", "files", "namespace"])]
    pub all_namespaces: bool,

    /// Which cluster --server asks.
    #[command(flatten)]
    pub cluster: ClusterFlags,

    /// Secrets that a Job, an operator or a person makes, as [NAMESPACE/]NAME, where * matches any text. After a colon,
    /// all their keys. Repeatable.
    #[arg(long, value_name = "PATTERN[:KEY,KEY]")]
    pub made_elsewhere: Vec<Declaration>,

    /// Nothing else makes Secrets: one without a maker is an error.
    #[arg(long)]
    pub complete: bool,

    /// Show every Secret that is used, not only those with an error or a warning (text, markdown).
    #[arg(long)]
    pub all: bool,

    /// Print SecretContracts to start from, instead of the report.
    #[arg(long, conflicts_with_all = ["output", "all", "quiet"])]
    pub contracts: bool,

    /// Print only the line of counts (text, markdown, github).
    #[arg(short, long)]
    pub quiet: bool,

    /// Print the JSON Schema of the json output, and scan nothing.
    #[arg(long)]
    pub print_schema: bool,
}

/// The format of the report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Output {
    /// For people.
    Text,
    /// For programs: one JSON object. Its schema: --print-schema.
    Json,
    /// For the comment of a pull request.
    Markdown,
    /// SARIF 2.1.0, for code scanning.
    Sarif,
    /// JUnit XML, for test reports.
    Junit,
    /// Annotations of a GitHub Actions workflow.
    Github,
}

/// Runs the command.
pub fn run(flags: &Flags) -> Result<Code, Failure> {
    if flags.print_schema {
        return print(&shared::schema::<Report>());
    }
    let is_cluster = flags.server && flags.paths.is_empty() && flags.files.is_empty();
    let paths = if is_cluster { Vec::new() } else { input_paths(&flags.files, &flags.paths, "scan")? };
    let server = flags.cluster.connect_if(flags.server)?;
    let namespace =
        flags.namespace.as_deref().or(server.as_ref().map(Server::namespace)).unwrap_or("default");
    let settings = Settings {
        made_elsewhere: flags.made_elsewhere.clone(),
        is_complete: flags.complete,
        is_cluster,
        contracts_at: flags.contracts.then(clock::now),
        now: Some(clock::now()),
        substitutes_variables: false,
    };
    let mut inventory = Inventory::new(settings, namespace);
    let mut input = Input::default();
    for path in &paths {
        input.each(path, |item| inventory.add(item))?;
    }
    input.unrendered_charts.iter().for_each(|chart| inventory.add_unrendered_chart(chart));
    match &server {
        Some(server) if is_cluster => {
            cluster::scan(server, (!flags.all_namespaces).then_some(namespace), &mut inventory)?;
        }
        Some(server) => cluster::complete(server, &mut inventory)?,
        None => inventory.estate.finish_contracts(flags.complete),
    }
    inventory.diagnostics.iter().for_each(tell);
    if flags.contracts {
        return contracts::print(inventory, flags.namespace.is_some());
    }
    let report = Report::new(inventory);
    print_report(&report, flags)?;
    Ok(shared::exit_code(&report.entries))
}

fn print_report(report: &Report, flags: &Flags) -> Result<Code, Failure> {
    let output =
        flags.output.unwrap_or(if shared::is_for_workflow() { Output::Github } else { Output::Text });
    let counts = text::counts(&report.summary) + "\n";
    print(&match output {
        Output::Text | Output::Markdown | Output::Github if flags.quiet => counts,
        Output::Text => text::render(report, flags.all, Style::of_output()) + &counts,
        Output::Markdown => markdown::render(report, flags.all),
        Output::Github => shared::annotations(&report.entries) + &counts,
        Output::Json => return print_json(report),
        Output::Sarif => return shared::print_sarif(&report.entries),
        Output::Junit => return shared::print_junit("scan", &report.entries),
    })
}
