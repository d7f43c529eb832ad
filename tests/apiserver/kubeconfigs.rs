//! The three programs read kubeconfigs as kubectl does, and never print a secret from one.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::path::PathBuf;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use covenant::controlplane::Processes;
use harness::environment::Command;
use harness::program::{Run, run};
use harness::{cluster, eventually};
use serde_json::{Value, json};

const SECRET: &str = "made-up-secret";
const SERVERS: [(&str, &str); 2] = [
    (
        env!("CARGO_BIN_EXE_covenant-webhook"),
        "--metrics-listen=127.0.0.1:0 --listen=127.0.0.1:0 --tls-secret=a/b",
    ),
    (env!("CARGO_BIN_EXE_covenant-controller"), "--metrics-listen=127.0.0.1:0"),
];

/// A folder of kubeconfigs for the test's cluster.
struct Laptop {
    folder: PathBuf,
    plain: Value,
    token: String,
}

impl Laptop {
    fn new(id: &str) -> Self {
        let folder = cluster().folder().join(id);
        fs::create_dir_all(&folder).unwrap();
        let account = cluster().kubeconfig_of("covenant-system", "covenant-webhook");
        let plain: Value = serde_saphyr::from_slice(&fs::read(account).unwrap()).unwrap();
        let token = plain["users"][0]["user"]["token"].as_str().unwrap().to_owned();
        Self { folder, plain, token }
    }

    fn file(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.folder.join(name), content).unwrap();
    }

    fn variant(&self, name: &str, pointer: &str, value: Value) {
        let mut config = self.plain.clone();
        *config.pointer_mut(pointer).unwrap() = value;
        self.file(name, config.to_string());
    }

    fn user(&self, name: &str, user: Value) {
        self.variant(name, "/users/0/user", user);
    }

    /// A kubeconfig whose plugin runs `script`, which finds an ExecCredential with `status` in `$OUTPUT`.
    fn plugin(&self, name: &str, script: &str, status: Value) {
        let version = "client.authentication.k8s.io/v1beta1";
        let output = json!({"apiVersion": version, "kind": "ExecCredential", "status": status}).to_string();
        let variables = json!([{"name": "KEY", "value": SECRET}, {"name": "OUTPUT", "value": output}]);
        let plugin =
            json!({"apiVersion": version, "command": "sh", "args": ["-c", script, SECRET], "env": variables});
        self.user(name, json!({"exec": plugin}));
    }

    fn command(&self, (program, line): (&str, &str), files: &str) -> std::process::Command {
        let mut command = Command::new(program);
        command.args(line.split(' ')).current_dir(&self.folder);
        command.env("KUBECONFIG", files).env("HOME", &self.folder);
        command
    }

    #[track_caller]
    fn run(&self, program: (&str, &str), files: &str, input: &str) -> Run {
        let result = run(&mut self.command(program, files), input);
        self.assert_no_secret_or_panic(&format!("{files}: {}{}", result.out, result.err));
        result
    }

    #[track_caller]
    fn assert_no_secret_or_panic(&self, output: &str) {
        assert!([SECRET, &self.token, "panicked"].iter().all(|text| !output.contains(text)), "{output}");
    }

    /// Asserts that kubectl and Covenant both log in with `files`. An anonymous request would be refused.
    #[track_caller]
    fn assert_works(&self, files: &str) {
        assert!(self.kubectl_works(files), "kubectl: {files}");
        let status = self.run(STATUS, files, "");
        assert!(status.code == 0, "{files}: {}", status.err);
    }

    fn kubectl_works(&self, files: &str) -> bool {
        let kubectl = cluster().kubectl_binary();
        run(&mut self.command((kubectl.to_str().unwrap(), "get --raw /apis"), files), "").code == 0
    }
}

const STATUS: (&str, &str) = (env!("CARGO_BIN_EXE_covenant"), "status pgt");
const PRINT: &str = r#"printf %s "$OUTPUT""#;

/// The user of the administrator's kubeconfig, who has a client certificate.
fn admin() -> Value {
    let file: Value = serde_saphyr::from_slice(&fs::read(cluster().kubeconfig()).unwrap()).unwrap();
    file["users"][0]["user"].clone()
}

/// The plugin `greedy` reads all of its stdin, and must not swallow the manifest that is piped to `check`.
#[test]
fn what_works_with_kubectl_works_here() {
    let laptop = Laptop::new("usable-kubeconfigs");
    laptop.file("plain", laptop.plain.to_string());
    laptop.file("no-context", "{apiVersion: v1, kind: Config, current-context: ''}");
    laptop.file("token", format!("{}\n", laptop.token));
    laptop.user("token-file", json!({"token": "", "tokenFile": "token"}));
    laptop.plugin(
        "greedy",
        &format!("cat >/dev/null; echo welcome >&2; {PRINT}"),
        json!({"token": laptop.token}),
    );
    let admin = admin();
    let [certificate, key] = ["client-certificate-data", "client-key-data"]
        .map(|field| String::from_utf8(STANDARD.decode(admin[field].as_str().unwrap()).unwrap()).unwrap());
    laptop.plugin("certificate", PRINT, json!({"clientCertificateData": certificate, "clientKeyData": key}));
    for files in ["absent:plain:absent", "no-context:plain", "token-file", "greedy", "certificate"] {
        laptop.assert_works(files);
    }

    let manifest = include_str!("../../manifests/samples/accepted/contract-of-existence.yaml");
    let check = laptop.run((env!("CARGO_BIN_EXE_covenant"), "check --server -"), "greedy", manifest);
    assert!(check.out.contains("1 admitted"), "{}{}", check.out, check.err);
    assert_eq!(check.err.matches("welcome").count(), 1, "{}", check.err);
}

#[test]
fn null_and_empty_fields_count_as_absent() {
    let laptop = Laptop::new("empty-fields");
    let mut config = laptop.plain.clone();
    let unused = [
        ("users", json!({"name": "gcp", "user": {"auth-provider": {"name": "gcp", "config": null}}})),
        ("users", json!({"name": "", "user": {}})),
        (
            "users",
            json!({"name": "plugin", "user": {"exec": {"command": "login", "args": null, "env": null,
            "interactiveMode": "", "provideClusterInfo": null}}}),
        ),
        ("contexts", json!({"name": "blank", "context": {"cluster": "", "user": ""}})),
        ("contexts", json!({"name": "partial", "context": {"namespace": "shop"}})),
    ];
    for (list, item) in unused {
        config[list].as_array_mut().unwrap().push(item);
    }
    laptop.file("unused", config.to_string());
    laptop.assert_works("unused");

    for (name, empty) in [("empty", json!("")), ("null", Value::Null)] {
        let mut config = laptop.plain.clone();
        for field in
            ["tokenFile", "client-certificate", "client-key", "client-key-data", "username", "password", "as"]
        {
            config["users"][0]["user"][field] = empty.clone();
        }
        for field in ["tls-server-name", "proxy-url", "certificate-authority"] {
            config["clusters"][0]["cluster"].as_object_mut().unwrap().entry(field).or_insert(empty.clone());
        }
        config["contexts"][0]["context"]["namespace"] = empty;
        laptop.file(name, config.to_string());
        laptop.assert_works(name);
    }
}

#[test]
fn line_breaks_and_encodings_are_read_as_in_kubectl() {
    let laptop = Laptop::new("encodings");
    let mut config = laptop.plain.clone();
    config["users"][0]["user"] = admin();
    for (pointer, line_break) in [
        ("/clusters/0/cluster/certificate-authority-data", "\n"),
        ("/users/0/user/client-certificate-data", "\n"),
        ("/users/0/user/client-key-data", "\r\n"),
    ] {
        let field = config.pointer_mut(pointer).unwrap();
        let lines = field.as_str().unwrap().as_bytes().chunks(64);
        *field = lines.map(|line| String::from_utf8_lossy(line) + line_break).collect::<String>().into();
    }
    laptop.file("wrapped", config.to_string());

    let text = format!("\u{FEFF}{}", serde_saphyr::to_string(&laptop.plain).unwrap().replace('\n', "\r\n"));
    laptop.file("utf-8", &text);
    laptop.file("utf-16le", text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());
    laptop.file("utf-16be", text.encode_utf16().flat_map(u16::to_be_bytes).collect::<Vec<_>>());
    for file in ["wrapped", "utf-8", "utf-16le", "utf-16be"] {
        laptop.assert_works(file);
    }
}

#[test]
fn of_two_credentials_the_same_one_counts_as_in_kubectl() {
    let laptop = Laptop::new("two-credentials");
    fs::create_dir_all(laptop.folder.join("below")).unwrap();
    laptop.file("below/token", &laptop.token);
    laptop.user("below/file-wins", json!({"token": SECRET, "tokenFile": "token"}));
    laptop.user("file-is-missing", json!({"token": laptop.token, "tokenFile": "absent"}));
    let mut user = admin();
    user["exec"] = json!({"apiVersion": "client.authentication.k8s.io/v1beta1", "command": "false"});
    laptop.user("certificate-wins", user);
    for file in ["below/file-wins", "file-is-missing", "certificate-wins"] {
        laptop.assert_works(file);
    }
}

/// Starts an OpenID provider that renews one token to `token`, and returns its URL.
fn issuer(token: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    // One answer serves as the discovery document and as the token response.
    let body = json!({"token_endpoint": url, "access_token": "unused", "id_token": token}).to_string();
    std::thread::spawn(move || {
        for stream in listener.incoming().take(2) {
            let mut stream = BufReader::new(stream.unwrap());
            let _ = (&mut stream).lines().find(|line| line.as_ref().unwrap().is_empty());
            let head = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json";
            write!(stream.get_mut(), "{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).unwrap();
            let _ = std::io::copy(&mut stream, &mut std::io::sink());
        }
    });
    url
}

#[test]
fn kubectl_renews_an_oidc_token_as_the_message_says() {
    let laptop = Laptop::new("oidc");
    let expired = format!("e30.{}.e30", URL_SAFE_NO_PAD.encode(r#"{"exp":1}"#));
    for token in [expired.as_str(), ""] {
        let config = json!({"idp-issuer-url": issuer(&laptop.token), "client-id": "kubectl", "id-token": token,
            "refresh-token": SECRET});
        laptop.user("oidc", json!({"auth-provider": {"name": "oidc", "config": config}}));
        let Run { code, err, .. } = laptop.run(STATUS, "oidc", "");
        assert_eq!(code, 2, "{err}");
        assert!(
            err.contains("renew the token by running any kubectl command that reaches the cluster"),
            "{err}"
        );
        laptop.assert_works("oidc");
    }
}

#[test]
fn a_certificate_from_another_ca_is_reported_as_not_trusted() {
    let laptop = Laptop::new("other-ca");
    let other = rcgen::generate_simple_self_signed(["other".to_owned()]).unwrap().cert.pem();
    laptop.variant(
        "other-ca",
        "/clusters/0/cluster/certificate-authority-data",
        STANDARD.encode(other).into(),
    );
    let Run { code, err, .. } = laptop.run(STATUS, "other-ca", "");
    assert_eq!(code, 2, "{err}");
    assert!(err.starts_with("covenant: the cluster's certificate is not trusted: "), "{err}");
    assert!(!laptop.kubectl_works("other-ca"));
}

#[test]
fn an_unusable_kubeconfig_is_one_line_in_every_program() {
    let laptop = Laptop::new("unusable-kubeconfigs");
    laptop.plugin("fails", "echo $KEY; exit 7", json!({}));
    laptop.plugin("babbles", "echo status: $KEY", json!({}));
    laptop.plugin("two-lines", PRINT, json!({"token": format!("{SECRET}\nmore")}));
    laptop.user(
        "missing",
        json!({"exec": {"apiVersion": "client.authentication.k8s.io/v1beta1",
        "command": "cloud-auth-plugin", "installHint": "Install it\nfirst."}}),
    );
    laptop.user("no-list", json!({"exec": {"command": "sh", "args": SECRET}}));
    laptop.user("line-break", json!({"token": format!("{SECRET}\nmore")}));
    laptop.user(
        "provider",
        json!({"auth-provider": {"name": "gcp", "config": {"cmd-path": "echo", "cmd-args": SECRET}}}),
    );

    let address = laptop.plain["clusters"][0]["cluster"]["server"].as_str().unwrap().replace("https://", "");
    laptop.variant("no-scheme", "/clusters/0/cluster", json!({"server": address}));
    laptop.file("utf-16", [0xFF, 0xFE, b'a']);
    laptop.file("key", rcgen::KeyPair::generate().unwrap().serialize_pem());
    laptop.file("certificate", include_str!("../assets/version-1.crt"));
    laptop.user("version-1", json!({"client-certificate": "certificate", "client-key": "key"}));

    for (file, part) in [
        ("fails", "plugin \"sh\" failed with exit code 7"),
        ("babbles", "did not print an ExecCredential"),
        ("two-lines", "gives no token"),
        (
            "missing",
            "\"cloud-auth-plugin\" cannot be run: No such file or directory (os error 2); Install it first.",
        ),
        ("no-list", "no usable kubeconfig"),
        ("plain:no-list", "no-list cannot be read"),
        ("line-break", "token has a line break"),
        ("provider", "not supported"),
        ("no-scheme", "https://HOST:PORT"),
        ("utf-16", "invalid UTF-16"),
        ("version-1", "X.509 version 1"),
        ("absent", "absent cannot be read"),
    ] {
        for program in [STATUS, SERVERS[0], SERVERS[1]] {
            let Run { code, err, .. } = laptop.run(program, file, "");
            assert_eq!(code, 2, "{program:?}, {file}: {err}");
            assert!(err.contains(part), "{program:?}, {file}: {err}");
            assert_eq!(err.lines().count(), 1, "{program:?}, {file}: {err}");
        }
    }

    for file in ["fails", "missing", "no-scheme", "provider"] {
        assert!(!laptop.kubectl_works(file), "{file}");
    }
}

#[test]
fn a_plugin_that_fails_at_a_renewal_is_named() {
    let laptop = Laptop::new("renewals");
    let message = "failed with exit code 7";
    // Each request needs a new token, and the plugin gives only two.
    let runs = laptop.folder.join("runs");
    let script = format!("echo >>'{0}'; {PRINT}; [ $(wc -l <'{0}') -le 2 ] || exit 7", runs.display());
    laptop.plugin(
        "expires",
        &script,
        json!({"token": laptop.token, "expirationTimestamp": "2020-01-01T00:00:00Z"}),
    );
    let status = laptop.run(STATUS, "expires", "");
    status.assert_code(2);
    assert_eq!(status.err.matches(message).count(), 1, "{}", status.err);

    // A token without an expiry is renewed when the API server refuses it.
    laptop.plugin("expires", &script, json!({"token": SECRET}));
    for server in SERVERS {
        laptop.file("runs", "\n");
        let processes = Processes::new().unwrap();
        processes
            .start("server", laptop.command(server, laptop.folder.join("expires").to_str().unwrap()))
            .unwrap();
        let log = eventually("a warning", || {
            Some(processes.last_lines("server")).filter(|log| log.contains(message))
        });
        laptop.assert_no_secret_or_panic(&log);
    }
}

#[test]
#[ignore = "slow"]
fn a_renewed_token_is_used_until_its_own_expiry() {
    let laptop = Laptop::new("renewed");
    // The first token has expired, and each later one expires in `year`.
    let runs_of_the_plugin = |year: u32| {
        let script = format!(
            "echo >>runs; if [ $(wc -l <runs) -eq 1 ]; then {PRINT}; else {PRINT} | sed s/2020-01-01T00:/{year}-01-01T00:/; fi"
        );
        let credential = json!({"token": laptop.token, "expirationTimestamp": "2020-01-01T00:00:00Z"});
        laptop.plugin("renews", &script, credential);
        laptop.file("runs", "");
        let status = laptop.run(STATUS, "renews", "");
        assert!(status.code == 0, "{}", status.err);
        fs::read_to_string(laptop.folder.join("runs")).unwrap().lines().count()
    };

    assert!(runs_of_the_plugin(2021) > 2, "an expired token must be renewed for each request");
    assert_eq!(runs_of_the_plugin(2999), 2);
}
