//! Checks the webhook as a process: graceful shutdown, TLS versions, metrics, log format and invalid flags.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use harness::environment::Command;
use serde_json::Value;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::load::good;
use crate::caller::Endpoint;
use crate::load::rate;
use crate::rig::{NAME, Rig};
use crate::row::{Class, Outcome, Row};
use crate::webhook::{PATIENCE, Webhook};

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "graceful-shutdown",
            id: "B7",
            class: Class::Quick,
            pass_line: "SIGTERM with an idle, a silent, a half-shaken, a mid-body connection and others asking: all that asked are \
                        answered, told to close, exit 0 within 30 s; a second signal ends it at once",
            check: stop,
        },
        Row {
            name: "tls-versions",
            id: "C8",
            class: Class::Quick,
            pass_line: "TLS 1.2 and 1.3 alone, AEAD suites alone",
            check: tls,
        },
        Row {
            name: "metrics",
            id: "G1",
            class: Class::Quick,
            pass_line: "every metric has a type and a help text; <= 500 series after reviews of every verdict",
            check: metrics,
        },
        Row {
            name: "log-format",
            id: "G3",
            class: Class::Quick,
            pass_line: "the log is JSON lines alone, at most one a review, also about a panic and a failed start",
            check: logs,
        },
        Row {
            name: "bad-flags",
            id: "G4",
            class: Class::Quick,
            pass_line: "every flag with a wrong value: exit code 2, one line that names the flag",
            check: flags,
        },
    ]
}

fn stop(rig: &Rig) -> Outcome {
    let (mut webhook, _) =
        Webhook::start(rig, &["--log-level=warn", "--drain-delay=3s", "--drain-timeout=10s"]);
    let one = Endpoint::new(rig, webhook.admission);
    let begun = Instant::now();
    let (body_answered, asked, sent_close) = rig.runtime.block_on(async {
        let mut idle = one.connect().await.unwrap();
        idle.ask(&good()).await.unwrap();
        let _silent = one.tls().await.unwrap();
        let mut half = tokio::net::TcpStream::connect(one.address).await.unwrap();
        half.write_all(&[0x16, 3, 1, 0]).await.unwrap();
        let (_, body) = good().review();
        let mut slow = one.tls().await.unwrap();
        let head = format!(
            "POST /validate?timeout=5s HTTP/1.1\r\nHost: {NAME}\r\nContent-Length: {}\r\n\r\n",
            body.len()
        );
        slow.write_all(head.as_bytes()).await.unwrap();
        slow.write_all(&body[..100]).await.unwrap();
        slow.flush().await.unwrap();
        tokio::time::sleep(Duration::from_millis(200)).await;
        webhook.signal("TERM");
        tokio::time::sleep(Duration::from_millis(500)).await;
        // While the webhook drains, it must still answer on existing and new connections, and send `Connection: close`.
        let (_, review) = good().review();
        let kept = idle.post(review).await;
        let sent_close = kept
            .as_ref()
            .is_ok_and(|answer| answer.headers.get("connection").is_some_and(|value| value == "close"));
        let new = one.once(&good()).await.is_ok();
        tokio::time::sleep(Duration::from_millis(500)).await;
        slow.write_all(&body[100..]).await.unwrap();
        slow.flush().await.unwrap();
        let mut answer = Vec::new();
        let _ = tokio::time::timeout(PATIENCE, slow.read_to_end(&mut answer)).await;
        let body_answered = String::from_utf8_lossy(&answer).contains("\"allowed\":true");
        (body_answered, [kept.is_ok(), new], sent_close)
    });
    let code = webhook.wait(PATIENCE);
    let took = begun.elapsed();
    let (mut second, _) = Webhook::start(rig, &["--log-level=warn"]);
    second.signal("TERM");
    std::thread::sleep(Duration::from_millis(500));
    let twice = Instant::now();
    second.signal("TERM");
    second.wait(PATIENCE);
    let at_once = twice.elapsed();
    let holds = code == Some(0)
        && body_answered
        && asked == [true; 2]
        && sent_close
        && took <= PATIENCE
        && at_once <= Duration::from_secs(1);
    Outcome::of(
        holds,
        format!(
            "mid-body answered: {body_answered}; kept, new answered: {asked:?}; told to close: {sent_close}; exit {code:?} after {:.1} s; \
             second signal {:.2} s",
            took.as_secs_f64(),
            at_once.as_secs_f64()
        ),
    )
}

/// Whether `openssl s_client` completes a handshake with these options.
fn handshake_succeeds(webhook: &Webhook, options: &[&str]) -> bool {
    let output = Command::new("openssl")
        .args(["s_client", "-connect", &webhook.admission.to_string(), "-servername", NAME])
        .args(options)
        .stdin(std::process::Stdio::null())
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    text.contains("BEGIN CERTIFICATE") && !text.contains("Cipher is (NONE)")
}

fn tls(rig: &Rig) -> Outcome {
    if Command::new("openssl").arg("version").output().is_err() {
        return Outcome::skip("openssl is not installed");
    }
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let old = "DEFAULT@SECLEVEL=0";
    let cases: [(&[&str], bool); 6] = [
        (&["-tls1_3"], true),
        (&["-tls1_2"], true),
        (&["-tls1_1", "-cipher", old], false),
        (&["-tls1", "-cipher", old], false),
        (
            &["-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-SHA256:ECDHE-ECDSA-AES128-SHA:AES128-GCM-SHA256"],
            false,
        ),
        (&["-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-GCM-SHA256"], true),
    ];
    let wrong: Vec<String> = cases
        .iter()
        .filter(|(options, expected)| handshake_succeeds(&webhook, options) != *expected)
        .map(|(options, _)| options.join(" "))
        .collect();
    Outcome::of(wrong.is_empty(), format!("{} of 6 as they should be; wrong: {wrong:?}", 6 - wrong.len()))
}

fn metrics(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    super::hostile::send_all(rig, &webhook);
    let (_, text) = webhook.get("/metrics");
    let named = |mark: &str| -> BTreeSet<&str> {
        text.lines().filter_map(|line| line.strip_prefix(mark)?.split(' ').next()).collect()
    };
    let (types, helps) = (named("# TYPE "), named("# HELP "));
    let expected = [
        "covenant_webhook_reviews",
        "covenant_webhook_review_seconds",
        "covenant_webhook_body_bytes",
        "covenant_webhook_in_flight",
        "covenant_webhook_queued",
        "covenant_webhook_shed",
        "covenant_webhook_panics",
        "covenant_webhook_connections",
        "covenant_tls_handshakes",
        "covenant_certificate_expiry_timestamp_seconds",
        "covenant_certificate_reloads",
    ];
    let missing: Vec<_> =
        expected.iter().filter(|name| !types.contains(*name) || !helps.contains(*name)).collect();
    let series = text.lines().filter(|line| !line.starts_with('#')).count();
    let holds = missing.is_empty() && types == helps && series <= 500 && !text.contains("payments");
    Outcome::of(holds, format!("{} metrics, {series} series, missing {missing:?}", types.len()))
}

fn logs(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &["--log-level=trace"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let sent = super::hostile::send_all(rig, &webhook);
    let report = rig.runtime.block_on(rate(&endpoint, &good(), 5, 100, Duration::from_secs(2)));
    let text = harness::eventually("the last line is written to its end", || {
        std::fs::read_to_string(&webhook.log).ok().filter(|text| text.ends_with('\n'))
    });
    let is_whole =
        |line: Value| ["time", "level", "target", "message"].iter().all(|field| line[field].is_string());
    let is_json = |line: &&str| serde_json::from_str(line).is_ok_and(is_whole);
    let odd = text.lines().filter(|line| !is_json(line)).count();
    let about_reviews =
        text.lines().filter(|line| line.contains("\"uid\":\"00000000-0000-4000-8000-")).count();
    let reviews = sent + report.times.len() + 1;
    // A failed start prints one line to standard error and nothing to standard output.
    let failed =
        Command::new(env!("CARGO_BIN_EXE_covenant-webhook")).arg("--listen=nowhere").output().unwrap();
    let stderr = String::from_utf8_lossy(&failed.stderr).lines().count();
    let holds = odd == 0 && about_reviews <= reviews && failed.stdout.is_empty() && stderr == 1;
    Outcome::of(
        holds,
        format!(
            "{odd} lines that are no JSON or lack a field, {about_reviews} lines about {reviews} reviews"
        ),
    )
}

fn flags(rig: &Rig) -> Outcome {
    let wrong = [
        "--listen=here",
        "--listen=127.0.0.1:99999",
        "--metrics-listen=x",
        "--tls-cert-file=/nonexistent/tls.crt",
        "--tls-key-file=/nonexistent/tls.key",
        "--max-body-bytes=1",
        "--max-body-bytes=many",
        "--max-concurrent-reviews=0",
        "--max-queued-reviews=-1",
        "--max-queued-bytes=1",
        "--max-connections=0",
        "--drain-delay=soon",
        "--drain-delay=1d",
        "--drain-timeout=0s",
        "--log-level=loud",
        "--log-format=xml",
        "--external-secret-api-version=v1",
        "--credential-path=../x",
        "--namespace=Not_One",
        "--kubeconfig=/nonexistent/config",
        "--no-such-flag=1",
    ];
    let mut odd = Vec::new();
    for flag in wrong {
        let name = flag.split('=').next().unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_covenant-webhook"));
        for (other, value) in [
            ("--listen", "127.0.0.1:0".to_owned()),
            ("--metrics-listen", "127.0.0.1:0".to_owned()),
            ("--tls-cert-file", rig.path("tls.crt").display().to_string()),
            ("--tls-key-file", rig.path("tls.key").display().to_string()),
            ("--kubeconfig", rig.path("kubeconfig").display().to_string()),
        ] {
            if other != name {
                command.arg(format!("{other}={value}"));
            }
        }
        let output = command.arg(flag).env("HOME", "/nonexistent").output().unwrap();
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        // The error may name the file's path instead of the flag.
        let path = flag.split_once('=').map_or("", |(_, path)| path);
        let is_named = text.contains(name) || (path.starts_with('/') && text.contains(path));
        if output.status.code() != Some(2) || text.trim_end().lines().count() != 1 || !is_named {
            odd.push(format!(
                "{flag} ({:?}: {})",
                output.status.code(),
                text.trim_end().replace('\n', " / ")
            ));
        }
    }
    Outcome::of(
        odd.is_empty(),
        format!("{} of {} refused; {}", wrong.len() - odd.len(), wrong.len(), odd.join("; ")),
    )
}
