//! Refuses each read of `covenant check --server --affected` in turn.

use harness::cluster;
use harness::contracts::secret;
use harness::fault::{Proxy, names_a_refusal, refuse_each_read};
use harness::program::covenant;
use serde_json::json;

use super::affected::{application, deployment};

#[test]
#[ignore = "slow"]
fn an_affected_contract_gets_no_wrong_result_when_each_read_is_refused() {
    let namespace = &application();
    let proxy = Proxy::for_user(cluster(), "cluster-admin");
    let arguments = ["check", "--server", "--affected", "--strict", "-n", namespace, "-"];
    let with_password = |password| secret(namespace, "web", &json!({"user": "shop", "password": password}));

    // Each input, with its exit code and its result.
    let cases = [
        (with_password("short"), 1, "\"password\" has fewer than 16 bytes"),
        (with_password("long-enough-for-the-contract"), 0, "contracts: 1 Ready"),
        (deployment("other"), 1, "ReferenceMissing"),
        (deployment("password"), 0, "contracts: 1 Ready"),
    ];

    refuse_each_read(&proxy, |round| {
        round.begin();
        let runs = cases.each_ref().map(|(input, ..)| covenant(&proxy.kubeconfig, &arguments, input));
        round.allow();

        for (run, (input, code, result)) in runs.iter().zip(&cases) {
            let said = format!("{}{}", run.out, run.err);
            if run.code == *code && run.out.contains(result) {
                continue;
            }

            // Without its result, the check must not pass, and must not blame the objects.
            let is_undecided = run.code == 2 || (run.code == 1 && run.out.contains("1 Unknown"));
            assert!(!round.is_recorded(), "{round}: {said}");
            assert!(is_undecided, "{round}: {said}");
            assert!(names_a_refusal(&said), "{round}: {said}");

            let again = covenant(&proxy.kubeconfig, &arguments, input);
            assert_eq!(again.code, *code, "{round}: {}{}", again.out, again.err);
            assert!(again.out.contains(result), "{round}: {}{}", again.out, again.err);
        }
    });
}
