//! Tests that a logged text cannot forge a line, and that logging never waits for the output.

use std::io::{self, Read as _};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use super::*;

#[test]
fn a_line_break_starts_no_new_line_in_either_format() {
    for format in [LogFormat::Json, LogFormat::Text] {
        let (mut reader, pipe) = io::pipe().unwrap();
        let (layer, writer) = output_layer(format, pipe);
        let text = "refused\r\nINFO forged\n";

        tracing::subscriber::with_default(Registry::default().with(layer), || {
            tracing::warn!(name = text, error = %text, "{text}");
        });

        drop(writer);
        let mut log = String::new();
        reader.read_to_string(&mut log).unwrap();
        assert_eq!(log.find(['\r', '\n']), Some(log.len() - 1), "{log}");
        assert_eq!(log.matches(r"refused\r\nINFO forged\n").count(), 3, "{log}");
    }
}

#[test]
fn logging_goes_on_while_nobody_reads_the_output() {
    let (_reader, pipe) = io::pipe().unwrap();
    let (layer, _writer) = output_layer(LogFormat::Json, pipe);
    let (finished, wait) = mpsc::channel();

    thread::spawn(move || {
        let text = "x".repeat(1024);
        tracing::subscriber::with_default(Registry::default().with(layer), || {
            // This is more than the buffer and the pipe hold together.
            for _ in 0..3 * BUFFERED_LINES {
                tracing::warn!("{text}");
            }
        });
        finished.send(()).unwrap();
    });

    wait.recv_timeout(Duration::from_mins(2)).expect("logging waits for the output");
}
