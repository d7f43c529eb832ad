//! Gets the token of a kubeconfig's user from a credential plugin or a file, and renews it.
//!
//! `kube` can do this too, but its errors quote a plugin's output. It passes on either both standard input and standard error
//! or neither, and it keeps the line break at the end of a token file.

use std::io::{self, IsTerminal as _};
use std::process::Stdio;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::header::AUTHORIZATION;
use http::{HeaderValue, Request, Response, StatusCode};
use jiff::{SignedDuration, Timestamp};
use kube::Client;
use kube::client::Body;
use kube::config::{AuthInfo, ExecConfig, ExecInteractiveMode};
use serde::Deserialize;
use serde_json::json;
use tokio::process::Command;
use tokio::sync::Mutex;
use tower::BoxError;

use super::bounded;
use crate::process::clock::now;
use crate::process::exit::one_line;

/// How long a token from a file is used before the file is read again.
const FILE_LIFETIME: SignedDuration = SignedDuration::from_mins(1);
/// How long before its expiry a token is renewed, so that it is still valid when the request arrives.
const MARGIN: SignedDuration = SignedDuration::from_secs(5);

/// A token that can be renewed.
pub(super) struct Login {
    source: Source,
    header: HeaderValue,
    expiry: Option<Timestamp>,
    /// Reports a failed renewal. Most callers keep only the class of a request's error, and would hide the cause.
    warn: fn(&str),
    is_failing: bool,
}

enum Source {
    File(String),
    Plugin(Box<ExecConfig>),
}

#[derive(Deserialize)]
struct PluginOutput {
    status: Credential,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Credential {
    token: Option<String>,
    expiration_timestamp: Option<Timestamp>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
}

impl Login {
    /// Takes the token file and the plugin out of `user`, and gets the first credential. Returns `None` if there is no token to
    /// renew. A plugin's certificate is put into `user`.
    ///
    /// As in kubectl, a token file comes before an inline token, and a plugin runs only if there is no other credential.
    pub(super) async fn take(user: &mut AuthInfo, warn: fn(&str)) -> Result<Option<Self>, String> {
        let file = user.token_file.take();
        let plugin = user.exec.take();
        if user.password.is_some() || user.auth_provider.is_some() {
            return Ok(None);
        }

        if let Some(path) = file {
            let login = Self::first(Source::File(path), user, warn).await;
            if login.is_err() && user.token.is_some() {
                return Ok(None);
            }
            user.token = None;
            return login;
        }

        let has_certificate = user.client_certificate.is_some() || user.client_certificate_data.is_some();
        let has_key = user.client_key.is_some() || user.client_key_data.is_some();
        if user.token.is_some() || has_certificate && has_key {
            return Ok(None);
        }
        let Some(plugin) = plugin else { return Ok(None) };
        Self::first(Source::Plugin(plugin.into()), user, warn).await
    }

    async fn first(source: Source, user: &mut AuthInfo, warn: fn(&str)) -> Result<Option<Self>, String> {
        let credential = source.read().await?;
        let certificate = credential.client_certificate_data.as_ref().filter(|data| !data.is_empty());
        if let Some((certificate, key)) = certificate.zip(credential.client_key_data.as_ref()) {
            user.client_certificate_data = Some(STANDARD.encode(certificate));
            user.client_key_data = Some(STANDARD.encode(key).into());
            if credential.token.as_deref().is_none_or(str::is_empty) {
                return Ok(None);
            }
        }
        let header = source.header(&credential)?;
        Ok(Some(Self { source, header, expiry: credential.expiration_timestamp, warn, is_failing: false }))
    }

    /// The value of the `Authorization` header, with a new token if the last one has expired.
    async fn current(&mut self) -> Result<HeaderValue, String> {
        if self.expiry.is_some_and(|expiry| now().duration_until(expiry) < MARGIN) {
            let renewal = self.renew().await;
            if let Err(why) = &renewal
                && !self.is_failing
            {
                (self.warn)(why);
            }
            self.is_failing = renewal.is_err();
            // A file states no expiry, so its last token may still work.
            if matches!(self.source, Source::Plugin(_)) {
                renewal?;
            }
        }
        Ok(self.header.clone())
    }

    async fn renew(&mut self) -> Result<(), String> {
        let credential = self.source.read().await?;
        self.header = self.source.header(&credential)?;
        self.expiry = credential.expiration_timestamp;
        Ok(())
    }
}

/// Sends `request` with the current token. A token that the API server refuses is renewed for the next request.
pub(super) async fn send(
    client: Client,
    login: Arc<Mutex<Login>>,
    mut request: Request<Body>,
) -> Result<Response<Body>, BoxError> {
    // A plugin may take longer than the request may. In a task of its own, it finishes for the next request.
    let mut locked = login.clone().lock_owned().await;
    let header = tokio::spawn(async move { locked.current().await }).await??;
    request.headers_mut().insert(AUTHORIZATION, header.clone());
    let response = client.send(request).await?;
    if response.status() == StatusCode::UNAUTHORIZED {
        let mut login = login.lock().await;
        if login.header == header {
            login.expiry = Some(now());
        }
    }
    Ok(response)
}

impl Source {
    /// Names the source for a message. A plugin's arguments, variables and output are left out, because they may hold secrets.
    fn title(&self) -> String {
        match self {
            Self::File(path) => format!("the kubeconfig's token file {path:?}"),
            Self::Plugin(plugin) => {
                format!("the kubeconfig's login plugin {:?}", plugin.command.as_deref().unwrap_or_default())
            }
        }
    }

    async fn read(&self) -> Result<Credential, String> {
        let credential = match self {
            Self::File(path) => read_file(path).await,
            Self::Plugin(plugin) => run(plugin).await,
        };
        credential.map_err(|why| one_line(&format!("{} {why}", self.title())))
    }

    fn header(&self, credential: &Credential) -> Result<HeaderValue, String> {
        let token = credential.token.as_deref().unwrap_or_default().trim();
        match HeaderValue::from_str(&format!("Bearer {token}")) {
            Ok(mut header) if !token.is_empty() => {
                header.set_sensitive(true);
                Ok(header)
            }
            _ => Err(format!(
                "{} gives no token that can be used; the token must be one non-empty line of text",
                self.title()
            )),
        }
    }
}

async fn read_file(path: &str) -> Result<Credential, String> {
    let bytes = async { bounded::read(tokio::fs::File::open(path).await?).await }.await;
    let token =
        bytes.and_then(|bytes| String::from_utf8(bytes).map_err(|_| io::Error::other("invalid UTF-8")));
    Ok(Credential {
        token: Some(token.map_err(|error| format!("cannot be read: {error}; correct tokenFile"))?),
        expiration_timestamp: now().checked_add(FILE_LIFETIME).ok(),
        ..Credential::default()
    })
}

/// Runs a plugin. It gets standard input only if that is a terminal, so it cannot consume piped manifests.
async fn run(plugin: &ExecConfig) -> Result<Credential, String> {
    let is_interactive =
        io::stdin().is_terminal() && plugin.interactive_mode != Some(ExecInteractiveMode::Never);
    if !is_interactive && plugin.interactive_mode == Some(ExecInteractiveMode::Always) {
        return Err(
            "needs a terminal as standard input; run this command in a terminal without piped input, or set \
                interactiveMode to IfAvailable in the kubeconfig"
                .to_owned(),
        );
    }

    let input = json!({"apiVersion": plugin.api_version, "kind": "ExecCredential",
        "spec": {"interactive": is_interactive, "cluster": plugin.cluster}});
    let variables = plugin.env.iter().flatten().filter_map(|entry| entry.get("name").zip(entry.get("value")));
    let child = Command::new(plugin.command.as_deref().unwrap_or_default())
        .args(plugin.args.iter().flatten())
        .envs(variables)
        .env("KUBERNETES_EXEC_INFO", input.to_string())
        .stdin(if is_interactive { Stdio::inherit() } else { Stdio::null() })
        .stdout(Stdio::piped())
        .stderr(Stdio::inherit())
        .kill_on_drop(true)
        .spawn();

    let hint = plugin.install_hint.as_deref().unwrap_or("install it, or correct its command");
    let cannot_run = |error: io::Error| format!("cannot be run: {error}; {hint}");
    let mut child = child.map_err(cannot_run)?;
    let printed = match child.stdout.take() {
        Some(stdout) => bounded::read(stdout).await,
        None => Ok(Vec::new()),
    };
    let printed = printed
        .map_err(|error| format!("prints output that cannot be read: {error}; check its arguments"))?;

    match child.wait().await.map_err(cannot_run)?.code() {
        Some(0) => serde_saphyr::from_slice::<PluginOutput>(&printed)
            .map(|output| output.status)
            .map_err(|_| "did not print an ExecCredential; check its arguments".to_owned()),
        Some(code) => Err(format!("failed with exit code {code}; log in again")),
        None => Err("was ended by a signal; log in again".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_token_file_and_the_output_of_a_plugin_have_a_limit() {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().set_len(65 << 20).unwrap();
        let plugin = serde_json::from_value(json!({"command": "cat", "args": [file.path()]})).unwrap();

        for source in [Source::File(file.path().display().to_string()), Source::Plugin(plugin)] {
            let error = source.read().await.err().unwrap();
            assert!(error.contains("larger than 64 MiB"), "{error}");
        }
    }
}
