//! The command-line tool. No other module prints.
//!
//! Each command has its own module. `args` defines the arguments, `kinds` parses kind names, `layout` formats text and `exit`
//! holds the exit codes. `check` and `scan` share `paths`, `config`, `input`, `repository`, `gaps`, `secret` and `report`.

pub mod args;
pub mod check;
mod config;
pub mod crds;
#[cfg(feature = "demo")]
pub mod demo;
pub mod exit;
pub mod explain;
mod gaps;
pub mod input;
pub mod kinds;
pub mod layout;
pub mod manpages;
mod paths;
pub mod report;
pub mod repository;
pub mod scan;
mod secret;
pub mod server;
pub mod status;
pub mod words;

use std::ffi::OsString;
use std::io::{self, Write};
use std::process::ExitCode;

use clap::error::ErrorKind;
use serde::{Deserialize as _, Serialize};
use serde_json::Value;

use crate::api::conditions::Condition;
use crate::go::quote::visible_json;
use args::Command;
use exit::{Code, Failure};

/// Runs the command that `arguments` (the program's name first) ask for.
pub fn main(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let done = match args::read(arguments) {
        Ok(command) => run(command),
        Err(error) => match error.kind() {
            ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => print(&error.to_string()),
            ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
                print(&error.to_string()).and(Ok(Code::Unusable))
            }
            _ => Err(Failure::new(crate::process::flags::wrong(&error), "see --help")),
        },
    };
    match done {
        Ok(code) => code.into(),
        Err(failure) => {
            exit::tell(&failure);
            failure.code().into()
        }
    }
}

fn run(command: Command) -> Result<Code, Failure> {
    match command {
        Command::Scan(flags) => scan::run(&flags),
        Command::Check(flags) => check::run(&flags),
        Command::Status(flags) => status::run(&flags),
        Command::Explain { topic } => print(&explain::explain(topic.as_deref())?),
        Command::Crds(flags) => print(&crds::run(flags)?),
        Command::Completions { shell } => print(&manpages::completions(shell)),
        Command::Man { folder } => print(&manpages::man(folder.as_deref())?),
        #[cfg(feature = "demo")]
        Command::Demo(flags) => demo::run(&flags),
    }
}

fn print(text: &str) -> Result<Code, Failure> {
    write_stdout(|out| out.write_all(text.as_bytes()))
}

/// JSON is streamed: a report can be several times as large as its input.
fn print_json(value: &impl Serialize) -> Result<Code, Failure> {
    write_stdout(|out| {
        serde_json::to_writer_pretty(Escaping(out), value)?;
        writeln!(out)
    })
}

fn write_stdout(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<Code, Failure> {
    let mut out = io::BufWriter::new(io::stdout().lock());
    match write(&mut out).and_then(|()| out.flush()) {
        // A broken pipe is fine: the reader, such as `head`, has stopped.
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure::new(format!("cannot write: {error}"), "check standard output"))
        }
        _ => Ok(Code::Good),
    }
}

/// Escapes the unprintable characters of JSON, because a terminal may show it. serde_json writes whole characters.
struct Escaping<'a>(&'a mut dyn Write);

impl Write for Escaping<'_> {
    fn write(&mut self, part: &[u8]) -> io::Result<usize> {
        let text = std::str::from_utf8(part).map_err(io::Error::other)?;
        self.0.write_all(visible_json(text).as_bytes())?;
        Ok(part.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// The string at a JSON pointer; empty if there is none.
fn text_at<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// The stored conditions of an object of any kind.
fn conditions(object: &Value) -> Vec<Condition> {
    object.pointer("/status/conditions").and_then(|list| Vec::deserialize(list).ok()).unwrap_or_default()
}
