//! Writes text and JSON to standard output.

use std::io::{self, Write};

use serde::Serialize;

use super::exit::{Code, Failure, without_log_commands};
use crate::go::quote::visible_json;

pub(crate) fn print(text: &str) -> Result<Code, Failure> {
    write_stdout(|out| out.write_all(text.as_bytes()))
}

/// Prints `value` as indented JSON. It is streamed, because a report can be several times as large as its input.
pub(crate) fn print_json(value: &impl Serialize) -> Result<Code, Failure> {
    write_stdout(|out| {
        serde_json::to_writer_pretty(Escaping(out), value)?;
        writeln!(out)
    })
}

fn write_stdout(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<Code, Failure> {
    let mut out = io::BufWriter::new(io::stdout().lock());
    match write(&mut out).and_then(|()| out.flush()) {
        // Ignore a broken pipe: it only means that the reader, such as `head`, has exited.
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure::new(format!("cannot write: {error}"), "check standard output"))
        }
        _ => Ok(Code::Good),
    }
}

/// A writer that escapes unprintable characters and the commands of CI systems, so that JSON output is safe to show on a
/// terminal or in a log. No write may end within a character or a command, which is true of serde_json's writes.
struct Escaping<'a>(&'a mut dyn Write);

impl Write for Escaping<'_> {
    fn write(&mut self, part: &[u8]) -> io::Result<usize> {
        let text = std::str::from_utf8(part).map_err(io::Error::other)?;
        self.0.write_all(without_log_commands(&visible_json(text), r"\u0023").as_bytes())?;
        Ok(part.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
