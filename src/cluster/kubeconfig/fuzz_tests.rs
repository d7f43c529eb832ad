//! Fuzzes the reading of kubeconfigs. No client is built, so nothing connects and no plugin runs.

use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::{check_user, file, of_context, unusable};
use crate::cluster::proxy;
use crate::fuzz::{check, samples};

const USERS: [&str; 5] = [
    "token: CANARY",
    "username: shop\n    password: CANARY",
    "client-certificate: tls.crt\n    client-key-data: CANARY",
    "auth-provider: {name: oidc, config: {id-token: CANARY}}",
    "exec:\n      command: bin/login\n      args: [CANARY]\n      interactiveMode: Never\n      \
     env: [{name: KEY, value: CANARY}]\n      provideClusterInfo: true",
];

/// A kubeconfig for each way to log in, as YAML and as JSON.
fn kubeconfigs() -> Vec<Vec<u8>> {
    let ca = STANDARD.encode(&samples("tests/assets/version-1.crt")[0]);
    let mut files = Vec::new();
    for user in USERS {
        for trust in
            [format!("certificate-authority-data: {ca}"), "insecure-skip-tls-verify: true".to_owned()]
        {
            let text = format!(
                "apiVersion: v1
kind: Config
current-context: shop
contexts: [{{name: shop, context: {{cluster: main, user: dev, namespace: shop}}}}]
clusters:
- name: main
  cluster:
    server: https://api.invalid:6443
    proxy-url: socks5://proxy.invalid:1080
    {trust}
users:
- name: dev
  user:
    {user}
"
            );
            files.push(serde_saphyr::from_str::<Value>(&text).unwrap().to_string().into_bytes());
            files.push(text.into_bytes());
        }
    }
    files
}

#[test]
fn a_mutated_kubeconfig_is_parsed_or_refused_without_its_credential() {
    check(1_000, &kubeconfigs(), |bytes| {
        let mut parsed = match file::parse(&String::from_utf8_lossy(bytes), Path::new("home")) {
            Ok(parsed) => parsed,
            Err(error) => {
                let message = unusable(None, error).to_string();
                assert!(!message.contains("CANARY"), "{message}");
                return false;
            }
        };

        // `of_context` would open this path.
        for cluster in parsed.clusters.iter_mut().filter_map(|named| named.cluster.as_mut()) {
            cluster.certificate_authority = None;
        }

        let Ok((config, cluster)) = of_context(&parsed, None) else { return false };
        check_user(&config.auth_info).is_ok()
            && proxy::choose(&config.cluster_url, cluster.proxy_url.as_deref(), |_| None).is_ok()
    });
}
