//! Turns a context of a kubeconfig into the configuration of a client.
//!
//! `kube` can do this too, but it also chooses the proxy. It compares `NO_PROXY` with the proxy's address instead of the
//! server's, and fails on values that kubectl accepts, such as one with a trailing comma.

use std::path::Path;

use kube::Config;
use kube::config::{Cluster, ExecAuthCluster, Kubeconfig, KubeconfigError};

use super::proxy;
use crate::process::exit::StartError;

/// Loads the kubeconfig at `path`, or else `$KUBECONFIG` or `~/.kube/config`.
pub(super) fn load(path: Option<&Path>, context: Option<&str>) -> Result<Config, StartError> {
    let broken = |error| unusable(path, error);
    let file = path.map_or_else(Kubeconfig::read, Kubeconfig::read_from).map_err(broken)?;
    if let Some(name) = context.filter(|name| file.contexts.iter().all(|known| known.name != *name)) {
        let what = format!("--context {name}: the kubeconfig has no context of this name");
        return Err(StartError::configuration(what, "kubectl config get-contexts lists them"));
    }
    let (mut config, cluster) = of_context(&file, context).map_err(broken)?;
    let environment = |name: &str| std::env::var(name).ok();
    config.proxy_url = proxy::choose(&config.cluster_url, cluster.proxy_url.as_deref(), environment)?;
    Ok(config)
}

/// Returns the configuration of the context `name` without a proxy, and the context's cluster.
fn of_context<'a>(
    file: &'a Kubeconfig,
    name: Option<&str>,
) -> Result<(Config, &'a Cluster), KubeconfigError> {
    let name = name.or(file.current_context.as_deref()).ok_or(KubeconfigError::CurrentContextNotSet)?;
    let context = file.contexts.iter().find(|it| it.name == name).and_then(|it| it.context.as_ref());
    let context = context.ok_or_else(|| KubeconfigError::LoadContext(name.to_owned()))?;
    let cluster =
        file.clusters.iter().find(|it| it.name == context.cluster).and_then(|it| it.cluster.as_ref());
    let cluster = cluster.ok_or_else(|| KubeconfigError::LoadClusterOfContext(context.cluster.clone()))?;
    let user = file.auth_infos.iter().find(|it| Some(&it.name) == context.user.as_ref());

    let server = cluster.server.as_ref().ok_or(KubeconfigError::MissingClusterUrl)?;
    let mut config = Config::new(server.parse().map_err(KubeconfigError::ParseClusterUrl)?);
    if let Some(namespace) = &context.namespace {
        config.default_namespace.clone_from(namespace);
    }
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify == Some(true);
    config.tls_server_name.clone_from(&cluster.tls_server_name);
    config.auth_info = user.and_then(|user| user.auth_info.clone()).unwrap_or_default();

    // This conversion reads the CA, whether it is inline or in a file.
    let loaded = ExecAuthCluster::try_from(cluster)?;
    config.root_cert = loaded.certificate_authority_data.as_deref().map(certificates).transpose()?;
    if let Some(plugin) = config.auth_info.exec.as_mut().filter(|plugin| plugin.provide_cluster_info) {
        plugin.cluster = Some(loaded);
    }
    Ok((config, cluster))
}

/// The certificates of a PEM bundle, in DER.
fn certificates(bundle: &[u8]) -> Result<Vec<Vec<u8>>, KubeconfigError> {
    let blocks = pem::parse_many(bundle).map_err(KubeconfigError::ParseCertificates)?;
    Ok(blocks.into_iter().filter(|block| block.tag() == "CERTIFICATE").map(pem::Pem::into_contents).collect())
}

fn unusable(path: Option<&Path>, error: KubeconfigError) -> StartError {
    let why = match error {
        KubeconfigError::ReadConfig(cause, _) if path.is_some() => format!("cannot be read: {cause}"),
        KubeconfigError::ReadConfig(cause, file) => format!("{} cannot be read: {cause}", file.display()),
        // Keep only the first line: the parser quotes the lines around an error, and they may hold a token.
        other => other.to_string().lines().next().unwrap_or_default().trim_end_matches(':').to_owned(),
    };
    match path {
        Some(path) => StartError::configuration(
            format!("--kubeconfig {}: {why}", path.display()),
            "give a readable kubeconfig whose current context is complete",
        ),
        None => StartError::configuration(
            format!("no usable kubeconfig: {why}"),
            "give --kubeconfig, set KUBECONFIG or write ~/.kube/config",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn context_selects_its_cluster_and_user() {
        let file = Kubeconfig::from_yaml(
            "current-context: one
contexts: [{name: one, context: {cluster: a}}, {name: two, context: {cluster: b, user: u}}]
clusters:
- {name: a, cluster: {server: 'https://a.example'}}
- {name: b, cluster: {server: 'https://b.example', insecure-skip-tls-verify: true, tls-server-name: other}}
users: [{name: u, user: {exec: {command: login, provideClusterInfo: true}}}]",
        )
        .unwrap();
        let (one, _) = of_context(&file, None).unwrap();
        assert_eq!(one.cluster_url, "https://a.example/");
        assert!(!one.accept_invalid_certs && one.auth_info.exec.is_none());
        let (two, _) = of_context(&file, Some("two")).unwrap();
        assert!(two.accept_invalid_certs);
        assert_eq!(two.tls_server_name.unwrap(), "other");
        assert_eq!(two.auth_info.exec.unwrap().cluster.unwrap().server.unwrap(), "https://b.example");
    }
}
