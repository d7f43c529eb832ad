//! Tests the webhook's client certificate authentication (`--client-ca-file`).

use covenant::pki::{Authority, LeafRequest, Pair};
use harness::certificates::CertificateSetup;
use harness::certificates::tls::{authority, connect, good};
use harness::{eventually, wait_until};
use jiff::SignedDuration;

fn client(authority: &Authority, minutes: i64) -> Pair {
    let now = covenant::process::clock::now();
    let from = now - SignedDuration::from_mins(50);
    authority
        .issue(LeafRequest::client("kube-apiserver", from, now + SignedDuration::from_mins(minutes)))
        .unwrap()
}

/// Tests the webhook's `--client-ca-file`. The webhook must reject every client that lacks a valid certificate from that CA,
/// and count the rejections in a metric. A new CA must take effect without a restart. The health port must work without a
/// certificate.
#[test]
#[ignore = "slow"]
fn client_ca_is_enforced_except_on_the_health_port() {
    let setup = CertificateSetup::new();
    let (ours, clients, others) = (authority(), authority(), authority());
    let file = setup.cluster.folder().join("client-ca.crt");
    std::fs::write(&file, clients.cert_pem()).unwrap();
    setup.put_pair(&good(&ours));
    setup.start_webhook(&[format!("--client-ca-file={}", file.display())]);
    setup.until_ready();
    let bundle = ours.cert_pem();
    let connect_as = |client: Option<&Pair>| setup.block_on(connect(setup.port, &bundle, client));
    let refused = || setup.metric("covenant_tls_handshakes_total{result=\"client-refused\"}");

    let (right, wrong) = (client(&clients, 30), client(&others, 30));
    connect_as(Some(&right)).unwrap();
    // No certificate, a certificate from another CA, and an expired one.
    for (count, client) in [(1.0, None), (2.0, Some(&wrong)), (3.0, Some(&client(&clients, -10)))] {
        connect_as(client).unwrap_err();
        wait_until("it is counted", || refused() > count - 0.5);
        assert!((refused() - count).abs() < 0.1);
    }
    assert_eq!(setup.health("/readyz").unwrap().code, 200);

    // An invalid CA file is ignored. The next valid one is loaded without a restart.
    std::fs::write(&file, "no certificate").unwrap();
    wait_until("the error is logged", || setup.log("webhook").contains("keeping the client CAs in use"));
    connect_as(Some(&right)).unwrap();
    std::fs::write(&file, others.cert_pem()).unwrap();
    eventually("a client of the new CA is accepted", || connect_as(Some(&wrong)).ok());
    connect_as(Some(&right)).unwrap_err();
}
