//! Chooses the proxy for an API server by kubectl's rules.

use std::net::IpAddr;

use http::Uri;
use ipnet::IpNet;

use crate::process::exit::StartError;

/// Returns the proxy to reach `server` through, or `None` for a direct connection. `configured` is the kubeconfig's
/// `proxy-url`, which always applies. `environment` reads a variable.
pub(super) fn choose(
    server: &Uri,
    configured: Option<&str>,
    environment: impl Fn(&str) -> Option<String>,
) -> Result<Option<Uri>, StartError> {
    if let Some(url) = configured {
        return parse("proxy-url in the kubeconfig", url).map(Some);
    }
    let variable = |name: &'static str| Some((name, environment(name).filter(|value| !value.is_empty())?));
    let (_, exceptions) = variable("NO_PROXY").or_else(|| variable("no_proxy")).unwrap_or_default();
    if server.scheme_str() != Some("https") || is_exempt(server, &exceptions) {
        return Ok(None);
    }
    let proxy = variable("HTTPS_PROXY").or_else(|| variable("https_proxy"));
    proxy.map(|(name, url)| parse(name, &url)).transpose()
}

/// Parses the URL of a proxy. The error names only its `source`, because the URL may hold a password.
fn parse(source: &str, url: &str) -> Result<Uri, StartError> {
    let invalid = || {
        let remedy = "write it as http://HOST:PORT, https://HOST:PORT or socks5://HOST:PORT";
        StartError::configuration(format!("{source} is not the URL of a proxy"), remedy)
    };
    let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
    let scheme = match scheme {
        "http" | "https" | "socks5" => scheme,
        // The `h` asks that the proxy resolve names, which it always does.
        "socks5h" => "socks5",
        _ => return Err(invalid()),
    };
    format!("{scheme}://{rest}").parse().map_err(|_| invalid())
}

/// Whether `server` is on this machine, or matches one of the comma-separated `exceptions`.
fn is_exempt(server: &Uri, exceptions: &str) -> bool {
    let host = server.host().unwrap_or_default().to_lowercase();
    let port = server.port_u16().unwrap_or(443);
    let is_local = host == "localhost" || address(&host).is_some_and(|address| address.is_loopback());
    is_local || exceptions.to_lowercase().split(',').any(|entry| matches(entry.trim(), &host, port))
}

/// Whether one entry of `NO_PROXY` matches. A malformed entry matches nothing.
fn matches(entry: &str, host: &str, port: u16) -> bool {
    if entry == "*" {
        return true;
    }

    let entry = match entry.rsplit_once(':') {
        Some((name, only)) if address(entry).is_none() && only.parse() == Ok(port) => name,
        _ => entry,
    };
    if let Some(host) = address(host) {
        return address(entry) == Some(host) || entry.parse().is_ok_and(|range: IpNet| range.contains(&host));
    }
    match entry.strip_prefix("*.").or_else(|| entry.strip_prefix('.')) {
        Some(domain) => is_below(host, domain),
        None => host == entry || is_below(host, entry),
    }
}

fn is_below(host: &str, domain: &str) -> bool {
    !domain.is_empty() && host.ends_with(&format!(".{domain}"))
}

fn address(host: &str) -> Option<IpAddr> {
    host.trim_matches(['[', ']']).parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(server: &str, configured: Option<&str>, variables: &[(&str, &str)]) -> Option<String> {
        let environment =
            |name: &str| variables.iter().find(|(set, _)| *set == name).map(|(_, value)| (*value).to_owned());
        choose(&server.parse().unwrap(), configured, environment).unwrap().map(|url| url.to_string())
    }

    #[test]
    fn no_proxy_is_compared_with_the_server() {
        for (server, exceptions, is_direct) in [
            ("api.example", "", false),
            ("api.example", "proxy.test", false),
            ("api.example", "*", true),
            ("api.example", "<local>,, API.example ,", true),
            ("api.example", "example", true),
            ("api.example", "ample", false),
            ("api.example", ".example", true),
            ("api.example", "*.example", true),
            ("api.example", ".api.example", false),
            ("api.example", "api.example:443", true),
            ("api.example:6443", "api.example:443", false),
            ("192.0.2.7", "192.0.2.7", true),
            ("192.0.2.7", "2.7", false),
            ("192.0.2.7:6443", "192.0.2.7:6443", true),
            ("192.0.2.7", "192.0.2.0/29", true),
            ("192.0.2.8", "192.0.2.0/29", false),
            ("[2001:db8::443]", "2001:db8::443", true),
            ("[2001:db8::1]", "[2001:db8::1]:443", true),
            ("[2001:db8::1]", "2001:db8::/32", true),
            ("[2001:db8::1]", "0.0.0.0/0", false),
            ("localhost", "", true),
            ("127.0.0.2", "", true),
            ("[::1]", "", true),
        ] {
            let variables = [("HTTPS_PROXY", "http://proxy.test"), ("no_proxy", exceptions)];
            let proxy = chosen(&format!("https://{server}"), None, &variables);
            assert_eq!(proxy.is_none(), is_direct, "{server} with NO_PROXY={exceptions}");
        }
    }

    #[test]
    fn kubeconfig_overrides_the_variables() {
        let variables = [("HTTPS_PROXY", "http://other.test"), ("NO_PROXY", "*")];
        let proxy = chosen("https://localhost", Some("socks5h://proxy.test:1080"), &variables);
        assert_eq!(proxy.unwrap(), "socks5://proxy.test:1080/");
    }

    #[test]
    fn variable_needs_no_scheme_and_applies_only_to_https() {
        let variables = [("HTTPS_PROXY", ""), ("https_proxy", "proxy.test:3128")];
        assert_eq!(chosen("https://api.example", None, &variables).unwrap(), "http://proxy.test:3128/");
        assert_eq!(chosen("http://api.example", None, &variables), None);
    }

    #[test]
    fn invalid_url_is_not_quoted() {
        for url in ["ftp://me:canary@proxy.test", "http://me:canary@proxy test", "http://"] {
            let text = parse("HTTPS_PROXY", url).unwrap_err().to_string();
            assert!(text.starts_with("HTTPS_PROXY is not"), "{text}");
            assert!(!text.contains("canary"), "{text}");
        }
    }
}
