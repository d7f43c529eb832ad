//! Checks that the webhook keeps serving through certificate swaps, broken certificates, idle connections, a killed replica
//! and scarce resources.

use std::time::{Duration, Instant};

use covenant::pki::{Authority, LeafRequest};
use jiff::SignedDuration;
use rustls::pki_types::ServerName;

use super::load::good;
use crate::caller::Endpoint;
use crate::load::{Report, rate};
use crate::rig::{NAME, Rig};
use crate::row::{Class, Outcome, Row};
use crate::waiting::holds_within;
use crate::webhook::{PATIENCE, Webhook};

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "certificate-reload",
            id: "B1",
            class: Class::Medium,
            pass_line: "20 swaps of a mounted folder under 500/s: 0 failed, each new certificate served within 11 s",
            check: swaps,
        },
        Row {
            name: "bad-certificates",
            id: "B2",
            class: Class::Quick,
            pass_line: "12 kinds of bad material: the last good pair stays in use, one log line each, and it recovers alone",
            check: bad_certificates,
        },
        Row {
            name: "idle-connections",
            id: "B6",
            class: Class::Quick,
            pass_line: "idle for 2, 29, 61 and 91 s between two reviews on 20 connections each: 0 broken",
            check: idle,
        },
        Row {
            name: "replica-killed",
            id: "B8",
            class: Class::Quick,
            pass_line: "SIGKILL of one of two replicas at 500/s: at most the calls in flight are lost",
            check: killed,
        },
        Row {
            name: "scarce-resources",
            id: "B11",
            class: Class::Quick,
            pass_line: "no API server at all, no writable folder, 64 file descriptors and 200 connections: it serves, and recovers",
            check: scarcity,
        },
    ]
}

/// Connects to the webhook and returns the DER certificate that it presents.
fn served(rig: &Rig, endpoint: &Endpoint) -> Vec<u8> {
    let stream = rig.runtime.block_on(endpoint.tls()).unwrap();
    let certificate = stream.get_ref().1.peer_certificates().unwrap()[0].to_vec();
    assert!(ServerName::try_from(NAME).is_ok());
    certificate
}

fn swaps(rig: &Rig) -> Outcome {
    const SWAPS: u32 = 20;
    const LIMIT: Duration = Duration::from_secs(11);
    // Imitate how the kubelet updates a mounted Secret: write a new folder, then atomically repoint the `..data` symlink to
    // it.
    let mount = rig.path("mount");
    let place = |number: u32| {
        let pair = rig.leaf(NAME);
        let folder = mount.join(format!("..{number}"));
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("tls.crt"), &pair.cert_pem).unwrap();
        std::fs::write(folder.join("tls.key"), pair.key_pem.pem()).unwrap();
        let link = mount.join("..data_tmp");
        std::os::unix::fs::symlink(&folder, &link).unwrap();
        std::fs::rename(link, mount.join("..data")).unwrap();
        pem::parse(pair.cert_pem).unwrap().into_contents()
    };
    place(0);
    for name in ["tls.crt", "tls.key"] {
        let _ = std::fs::remove_file(rig.path(name));
        std::os::unix::fs::symlink(mount.join("..data").join(name), rig.path(name)).unwrap();
    }
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    // Keep the load running for as long as all swaps together may take.
    let load = rig.runtime.spawn({
        let endpoint = endpoint.clone();
        async move { rate(&endpoint, &good(), 25, 500, LIMIT * SWAPS).await }
    });
    let mut slowest = Duration::ZERO;
    for number in 1..=SWAPS {
        let new = place(number);
        let begun = Instant::now();
        let is_served = holds_within(PATIENCE, Duration::from_millis(50), || served(rig, &endpoint) == new);
        assert!(is_served, "swap {number} was not noticed");
        slowest = slowest.max(begun.elapsed());
        std::thread::sleep(Duration::from_millis(u64::from(number % 5) * 100));
        if load.is_finished() {
            return Outcome::of(false, format!("only {number} swaps within the load"));
        }
    }
    let report = rig.runtime.block_on(load).unwrap();
    let holds = report.failed() == 0 && slowest <= LIMIT;
    Outcome::of(holds, format!("{}, slowest swap {:.1} s", report.figure(), slowest.as_secs_f64()))
}

/// Returns invalid certificate and key files, as (description, certificate PEM, key PEM).
fn bad_pairs(rig: &Rig) -> Vec<(&'static str, String, String)> {
    let (good, other) = (rig.leaf(NAME), rig.leaf(NAME));
    let now = covenant::process::clock::now();
    let hour = SignedDuration::from_hours(1);
    let leaf = |request: LeafRequest| rig.authority.issue(request).unwrap();
    let expired = leaf(LeafRequest::serving(NAME, now - hour * 2, now - hour).dns_name(NAME));
    let future = leaf(LeafRequest::serving(NAME, now + hour, now + hour * 2).dns_name(NAME));
    let elsewhere = leaf(LeafRequest::serving("elsewhere", now - hour, now + hour).dns_name("elsewhere.svc"));
    let client = leaf(LeafRequest::client("client", now - hour, now + hour).dns_name(NAME));
    let chain = Authority::new("other", now - hour, now + hour).unwrap().cert_pem();
    let (cert, key) = (good.cert_pem.clone(), good.key_pem.pem().to_owned());
    let half = |text: &str| text.get(..text.len() / 2).unwrap().to_owned();
    let pair = |pair: &covenant::pki::Pair| (pair.cert_pem.clone(), pair.key_pem.pem().to_owned());
    let mut all = vec![
        ("the key of another certificate", cert.clone(), other.key_pem.pem().to_owned()),
        ("an empty certificate", String::new(), key.clone()),
        ("an empty key", cert.clone(), String::new()),
        ("half a certificate", half(&cert), key.clone()),
        ("half a key", cert.clone(), half(&key)),
        ("no PEM", "certificate".to_owned(), key.clone()),
        // Order matters: the webhook does not log the same error twice in a row, so neighbouring cases must fail
        // differently.
        ("a chain in the wrong order", format!("{chain}{cert}"), key.clone()),
        ("the files changed over", key, cert),
    ];
    for (what, made) in [
        ("expired", expired),
        ("not valid yet", future),
        ("another name", elsewhere),
        ("of a client", client),
    ] {
        let (cert, key) = pair(&made);
        all.push((what, cert, key));
    }
    all
}

fn bad_certificates(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &[]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let first = served(rig, &endpoint);
    let bad_pairs = bad_pairs(rig);
    let (mut lines, count) = (0, bad_pairs.len());
    for (what, certificate, key) in bad_pairs {
        rig.write("tls.crt", &certificate);
        rig.write("tls.key", &key);
        let failed = || webhook.metric("covenant_certificate_reloads_total", &["result=\"failed\""]);
        let before = failed();
        if !holds_within(PATIENCE, Duration::from_millis(100), || failed() >= before + 1.0) {
            return Outcome::of(false, format!("{what}: nobody noticed"));
        }
        if served(rig, &endpoint) != first {
            return Outcome::of(false, format!("{what}: it is served"));
        }
        lines += 1;
    }
    let log = std::fs::read_to_string(&webhook.log).unwrap();
    let logged = log.matches("keeping the certificate in use").count();
    let pair = rig.leaf(NAME);
    rig.serve(&pair);
    let begun = Instant::now();
    let new = pem::parse(pair.cert_pem).unwrap().into_contents();
    if !holds_within(Duration::from_secs(12), Duration::from_millis(100), || served(rig, &endpoint) == new) {
        return Outcome::of(false, "it did not recover");
    }
    // Allow up to two log lines per case. The certificate and the key are written separately, and a reload between the two
    // writes logs an extra error.
    let holds = count == 12 && (lines..=2 * lines).contains(&logged) && !log.contains("PRIVATE KEY");
    let recovered = begun.elapsed().as_secs_f64();
    Outcome::of(
        holds,
        format!("{lines} of {count} kept out, {logged} log lines, recovered in {recovered:.1} s"),
    )
}

fn idle(rig: &Rig) -> Outcome {
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let gaps = [2_u64, 29, 61, 91];
    let report = rig.runtime.block_on(async {
        let mut calls = tokio::task::JoinSet::new();
        for gap in gaps.iter().flat_map(|gap| std::iter::repeat_n(*gap, 20)) {
            let endpoint = endpoint.clone();
            calls.spawn(async move {
                let mut connection = endpoint.connect().await?;
                connection.ask(&good()).await?;
                tokio::time::sleep(Duration::from_secs(gap)).await;
                let begun = Instant::now();
                connection
                    .ask(&good())
                    .await
                    .map(|_| begun.elapsed())
                    .map_err(|error| format!("{gap} s: {error}"))
            });
        }
        let mut report = Report::default();
        while let Some(result) = calls.join_next().await {
            report.add(result.unwrap());
        }
        report
    });
    Outcome::of(report.failed() == 0 && report.times.len() == 80, report.figure())
}

fn killed(rig: &Rig) -> Outcome {
    let ((first, _), (second, _)) =
        (Webhook::start(rig, &["--log-level=warn"]), Webhook::start(rig, &["--log-level=warn"]));
    let endpoints = [Endpoint::new(rig, first.admission), Endpoint::new(rig, second.admission)];
    let (report, later) = rig.runtime.block_on(async {
        let template = good();
        let [one, two] = endpoints.clone();
        let loads = async {
            tokio::join!(
                rate(&one, &template, 12, 250, Duration::from_secs(5)),
                rate(&two, &template, 12, 250, Duration::from_secs(10))
            )
        };
        let kill = async {
            tokio::time::sleep(Duration::from_secs(5)).await;
            first.signal("KILL");
        };
        let (loads, ()) = tokio::join!(loads, kill);
        let (mut report, other) = loads;
        report.merge(other);
        (report, rate(&endpoints[1], &template, 25, 500, Duration::from_secs(5)).await)
    });
    let holds = report.failed() <= 12 && later.failed() == 0;
    Outcome::of(
        holds,
        format!("{} lost of {}, later {}", report.failed(), report.times.len(), later.figure()),
    )
}

fn scarcity(rig: &Rig) -> Outcome {
    // Start the webhook with no usable home or temporary folder and only 64 file descriptors. The fixture's kubeconfig
    // already points at an unreachable cluster.
    let through = [
        "env",
        "-i",
        "TMPDIR=/nonexistent",
        "HOME=/nonexistent",
        "sh",
        "-c",
        "cd / && ulimit -n 64 && exec \"$0\" \"$@\"",
    ];
    let begun = Instant::now();
    let mut webhook = Webhook::spawn_through(rig, &through, &["--log-level=warn"]);
    webhook.until_answers(rig, begun);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let mut held = Vec::new();
    for _ in 0..200 {
        held.extend(std::net::TcpStream::connect_timeout(&webhook.admission, Duration::from_secs(1)).ok());
    }
    let spent = crate::figures::cpu(webhook.pid());
    std::thread::sleep(Duration::from_secs(2));
    let busy = crate::figures::cpu(webhook.pid()).saturating_sub(spent);
    let opened = held.len();
    drop(held);
    let begun = Instant::now();
    while rig.runtime.block_on(endpoint.once(&good())).is_err() && begun.elapsed() < PATIENCE {
        std::thread::sleep(Duration::from_millis(20));
    }
    let recovered = begun.elapsed();
    let (live, _) = webhook.get("/livez");
    let holds = webhook.is_running()
        && live == 200
        && opened > 64
        && busy < Duration::from_secs(1)
        && recovered <= Duration::from_secs(1);
    Outcome::of(
        holds,
        format!(
            "{opened} connections, {:.2} s of CPU meanwhile, recovered in {:.2} s",
            busy.as_secs_f64(),
            recovered.as_secs_f64()
        ),
    )
}
