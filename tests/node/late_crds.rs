//! Tests a new controller that arrives before its CRDs.

use crate::steps::{eventually, on_node, sh, start_postgresql, wait_for_rollout};
use crate::{helm, team};

const CRD: &str = "postgresqltenants.database.ayatori.ddupan.top";
const FIELD: &str = "/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/credentialURL";

fn leader() -> String {
    sh("kubectl -n platform get lease covenant-controller -o jsonpath={.spec.holderIdentity}")
}

#[test]
#[ignore = "slow"]
fn the_old_controller_goes_on_revoking_until_the_crds_arrive() {
    on_node(|| {
        helm::install("--wait");
        let server = start_postgresql();
        team::move_in(&server, "platform");
        let revoke = || {
            let old =
                sh("kubectl get secret main-orders-postgresql -o jsonpath={.data.password} | base64 -d");
            sh("covenant revoke pgt/orders --yes");
            assert!(!server.psql_as("orders", &old, "orders", "SELECT 1").is_success());
            team::logs_in(&server);
        };
        let old_leader = leader();

        // Both Pods have the same image. A controller checks the CRDs only at its start, so only the new one misses the field.
        rename(FIELD, &format!("{FIELD}Earlier"));
        eventually("kubectl explain pgt.status.credentialURLEarlier");
        sh("kubectl -n platform rollout restart deployment/covenant-controller");
        eventually(
            "kubectl -n platform logs -l app.kubernetes.io/component=controller --tail -1 | grep 'from another version'",
        );
        sh(
            "(! kubectl -n platform rollout status deployment/covenant-controller --timeout 20s 2>&1) | grep 'timed out'",
        );
        revoke();
        assert_eq!(leader(), old_leader);

        rename(&format!("{FIELD}Earlier"), FIELD);
        wait_for_rollout("platform");
        revoke();
        assert_ne!(leader(), old_leader);
    });
}

fn rename(from: &str, to: &str) {
    sh(&format!(
        r#"kubectl patch crd {CRD} --type json -p '[{{"op": "move", "from": "{from}", "path": "{to}"}}]'"#
    ));
}
