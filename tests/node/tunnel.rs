//! Follows the manual's recipe for a tunnel, as a team with the role `edit` in a `restricted` namespace.

use std::net::{Ipv4Addr, UdpSocket};
use std::{env, fs, thread};

use covenant::controlplane::postgresql::PostgreSql;
use harness::manual::{blocks, save};

use crate::helm;
use crate::steps::{address, apply, eventually, on_node, sh, start_postgresql};

const SERVICE_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 96, 0, 20);
/// The name server that the kubelet gives to Pods.
const DNS_ADDRESS: &str = "10.96.0.10";

/// Starts a name server that knows only `main.postgres.svc`, because the cluster has no DNS of its own.
fn start_fake_dns() {
    const QUESTION: &[u8] = b"\x04main\x08postgres\x03svc\0\0\x01\0\x01";
    // The question's name, the type A, the class IN, a lifetime of 60 seconds, and the length of an address.
    const RECORD: &[u8] = &[0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4];
    sh(&format!("ip address add {DNS_ADDRESS}/32 dev lo"));
    let socket = UdpSocket::bind((DNS_ADDRESS, 53)).unwrap();

    thread::spawn(move || {
        let mut query = [0; 512];
        while let Ok((length, client)) = socket.recv_from(&mut query) {
            // An answer repeats the query, with the flags of a success and the number of records in its header.
            let mut answer = query[..length].to_vec();
            answer[2..4].copy_from_slice(&[0x81, 0x80]);
            if answer.ends_with(QUESTION) {
                answer[7] = 1;
                answer.extend(RECORD);
                answer.extend(SERVICE_ADDRESS.octets());
            }
            socket.send_to(&answer, client).unwrap();
        }
    });
}

/// Starts a server that has the recipe's name and port, and registers it. Its certificate is not valid for `localhost`.
fn start_server_in_cluster() -> PostgreSql {
    let server = start_postgresql();
    let PostgreSql { port, administrator, administrator_password, .. } = &server;
    sh(&format!(
        "cd $TMPDIR
         openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout server.key -out server.crt \
             -subj /CN=main -CA ../ca.crt -CAkey ../ca.key -addext basicConstraints=CA:FALSE \
             -addext subjectAltName=DNS:main.postgres.svc,IP:{SERVICE_ADDRESS}
         kubectl -n platform create secret generic main-admin --from-file ../ca.crt \
             --from-literal username={administrator} --from-literal 'password={administrator_password}'"
    ));
    for file in ["server.crt", "server.key"] {
        server.write(file, &fs::read_to_string(env::temp_dir().join(file)).unwrap()).unwrap();
    }
    server.restart().unwrap();

    apply(
        &include_str!("objects/server-in-cluster.yaml")
            .replace("$SERVICE_ADDRESS", &SERVICE_ADDRESS.to_string())
            .replace("$SERVER_ADDRESS", &address())
            .replace("$SERVER_PORT", &port.to_string()),
    );
    server
}

/// Creates the team's namespace, and a folder with its kubeconfig and the recipe. Returns the lines that open its shell.
fn admit_team(server: &PostgreSql) -> String {
    sh(r#"kubectl create namespace shop
          kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted
          kubectl -n shop create serviceaccount developer
          kubectl -n shop create rolebinding developer --clusterrole edit --serviceaccount shop:developer
          token=$(kubectl -n shop create token developer)

          mkdir $TMPDIR/team
          cp manifests/recipes/tunnel.yaml $TMPDIR/team
          cp $KUBECONFIG $TMPDIR/team/kubeconfig
          export KUBECONFIG=$TMPDIR/team/kubeconfig
          kubectl config delete-user admin
          kubectl config set-credentials developer --token "$token"
          kubectl config set-context --current --user developer --namespace shop"#);

    let programs = server.programs().display();
    format!("cd $TMPDIR/team; export KUBECONFIG=$PWD/kubeconfig XDG_CACHE_HOME=$PWD PATH={programs}:$PATH")
}

/// The code blocks of `page` from `heading` on. A manifest becomes the command that saves it.
fn steps(page: &str, heading: &str) -> Vec<String> {
    let (_, rest) = page.split_once(heading).unwrap();
    let step = |text: &str| save(text).map_or_else(|| text.to_owned(), |(_, command)| command);
    blocks(rest).iter().map(|(_, text)| step(text)).collect()
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_team_works_and_copies_its_database_through_one_tunnel() {
        on_node(|| {
            let request = steps(include_str!("../../docs/databases/request.md"), "# Request a database");
            let recipe = steps(include_str!("../../docs/databases/connect.md"), "# Open a tunnel");
            let copy = steps(include_str!("../../docs/databases/copy.md"), "# Copy a database");

            helm::install("");
            start_fake_dns();
            let server = start_server_in_cluster();
            // The node cannot pull the recipe's image, so its own socat takes that name.
            sh("image=$(sed -n 's/^ *image: //p' manifests/recipes/tunnel.yaml)
                own=$(ctr --namespace k8s.io images list --quiet | grep /socat:test)
                ctr --namespace k8s.io images tag $own ${own%%/*}/$image");

            let shell = admit_team(&server);
            let team = |script: &str| sh(&format!("{shell}\n{script}"));
            eventually(&format!(
                "{shell}; kubectl auth can-i create pgt; kubectl get serviceaccount/default"
            ));
            team("! kubectl -n postgres auth can-i create pods --subresource portforward");
            team(&format!(
                "{}kubectl apply -f orders.yaml; covenant status pgt/orders --wait 3m",
                request[0]
            ));
            team(&format!("{}{}", copy[0], copy[1]));

            // The first terminal stays with `kubectl port-forward`.
            team(&format!("(\n{}) &>first-terminal &", recipe[0]));
            eventually(
                "cat $TMPDIR/team/first-terminal >&2; grep 'Forwarding from' $TMPDIR/team/first-terminal",
            );
            let connect = recipe[1].trim();
            team(&format!(r#"echo "CREATE TABLE items AS SELECT generate_series(1, 100000)" | {connect}"#));
            let second_session = team(&format!(r"echo '\! echo $PGHOST $PGSSLMODE' | {connect}"));
            team(&copy[2].replace(" -- ", " --address localhost:15432 -- "));

            assert_eq!(second_session, "main.postgres.svc verify-full");
            let count = format!(
                "{} -- psql -Atc 'SELECT count(*) FROM items'",
                connect.replace("orders", "orders-pr-42")
            );
            assert_eq!(team(&count), "100000");
        });
    }
}
