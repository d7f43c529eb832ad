//! The demo's script: a refusal, a contract, a database, a rotation and a scan. It leaves every object Ready.

use super::scene::{Scene, refuses, shows};

pub(super) const SCENES: &[Scene] = &[
    refuses(
        "kubectl apply --dry-run=server -f manifests/samples/refused/contract-five-faults.yaml",
        &[
            "The SecretContract \"five-faults\" is invalid:",
            "\n* spec.requiredKeys[0].envName: Invalid value: \"9-USERNAME\": ",
            "\n* spec.requiredKeys[2].envName: Duplicate value: \"DB_PASSWORD\"",
            "\n* spec.requiredKeys[3].maxLength: Invalid value: 32: ",
            "\n* spec.requiredKeys[4].pattern: Invalid value: \"(https\": ",
            "\n* spec.externalSecretRef: Required value: ",
        ],
    )
    .under(
        "A contract says what a Secret must contain. The webhook refuses this one, and names all five errors",
    ),
    shows("kubectl apply -f manifests/samples/accepted/contract.yaml", &["secrets.codepop.tech/web created"])
        .under("This contract is valid, and its Secret meets every rule"),
    shows("kubectl wait --for=condition=Ready secretcontract/web", &["condition met"]),
    shows("kubectl patch secret web -p '{\"stringData\":{\"password\":\"short\"}}'", &["patched"]).under(
        "A change breaks the Secret. Covenant says what is wrong, without showing the Secret's values",
    ),
    shows("kubectl wait --for=condition=Ready=False secretcontract/web", &["condition met"]),
    refuses("covenant status secretcontract/web", &["KeysInvalid", "password"]),
    shows("kubectl apply -f manifests/samples/accepted/contract.yaml", &["secret/web configured"])
        .under("The team restores the Secret"),
    shows("kubectl apply -f postgresql-server.yaml -f payroll.yaml", &["/main created", "/payroll created"])
        .under("The platform team registers a PostgreSQL server, and a team asks for a database"),
    shows("kubectl wait --for=condition=Ready pgt/payroll --timeout=2m", &["condition met"]),
    shows("kubectl get secret main-payroll-postgresql -o jsonpath='{.data.uri}' | base64 -d >first-uri", &[]),
    shows("psql \"$(cat first-uri)\" -Atc 'SELECT current_database()'", &["payroll"]),
    shows("covenant rotate pgt/payroll 2>/dev/null", &["main-payroll-postgresql"])
        .under("The team rotates the password. The old one works while a Pod may need it"),
    shows("psql \"$(cat first-uri)\" -Atc 'SELECT current_database()'", &["payroll"]),
    shows("kubectl delete pod/payroll", &["deleted"])
        .under("The last Pod with the old password ends, and Covenant disables the old role"),
    shows("kubectl wait --for=condition=RotationComplete pgt/payroll --timeout=2m", &["condition met"]),
    refuses(
        "psql \"$(cat first-uri)\" -Atc 'SELECT current_database()'",
        &["password authentication failed"],
    ),
    refuses("covenant scan shop.yaml", &["takes the key \"login\" of Secret \"mail\"", "1 error"])
        .under("A scan needs no cluster. It finds a key that a Pod needs, but that no manifest provides"),
    shows("covenant status -A", &["4 objects: all Ready"]).under("In the cluster, everything is Ready"),
];
