//! Tests `.ci/publish` with a real registry on loopback. The tests need Debian's `binutils`, `buildah`, `docker-registry`, `jq` and
//! `skopeo`.

mod publishing;
mod rehearsal;

use std::time::Duration;
use std::{env, fs};

use covenant::controlplane::{Output, Processes, free_port};
use harness::environment::Command;
use rustix::process::Signal;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The password of the registry's user `publisher`.
const PASSWORD: &str = "password-of-the-registry";

/// The line that `htpasswd -B` writes for that user.
const HTPASSWD: &str = "publisher:$2b$04$uu3jWexMa43aSxswp57ywez4tSVhPSLa9MHeuWOVnf9tkFWYL8VzK\n";

/// Shell functions that write input for the script into `built`.
const FAKES: &str = r#"
fake_tool() { # OS-ARCH [PROGRAM]
    mkdir -p fake-tool/licenses
    cp "${2:-/bin/true}" fake-tool/covenant
    echo "fake for $1" >fake-tool/licenses/crates.txt
    tar -cC fake-tool covenant licenses | gzip --fast >"built/covenant-$VERSION-$1.tar.gz"
}
fake_image() { # FILE ARCH VERSION CONTENT
    local buildah=(buildah --root "$PWD/buildah" --runroot "$PWD/buildah-run" --storage-driver vfs) container
    echo "$4" >fake
    container=$("${buildah[@]}" from scratch)
    "${buildah[@]}" copy --quiet "$container" fake /fake
    "${buildah[@]}" config --arch "$2" --label "org.opencontainers.image.version=$3" "$container"
    rm -f "built/$1"
    "${buildah[@]}" commit --quiet --rm "$container" "docker-archive:built/$1:covenant:$2"
}
"#;

/// A registry, and a folder in which a release is made. It has a copy of what the script reads in `checkout`, the script's
/// input in `built`, and its output in `release`.
struct Release {
    processes: Processes,
    /// The registry's host and port.
    host: String,
    /// The address at which a rehearsal serves the folder `release`.
    downloads: String,
    /// A `PATH` with Helm and kubectl.
    path: String,
}

impl Release {
    /// Starts a registry that is open to everyone.
    fn new() -> Self {
        Self::start("")
    }

    /// Starts a registry that asks for [`PASSWORD`].
    fn with_password() -> Self {
        Self::start("auth: {htpasswd: {realm: test, path: htpasswd}}")
    }

    fn start(settings: &str) -> Self {
        let helm = format!("kubernetes-helm={}", env::var("COVENANT_TEST_HELM").as_deref().unwrap_or("4"));
        // A rehearsal has no network, so these must be the packages that `tests/node/cluster` has fetched.
        let kubernetes =
            ["kubernetes-server=1.34", "kubernetes-node=1.34", "kubernetes-client=1.34", "etcd>=3.4,<3.8"];
        let release = Self {
            processes: Processes::new().unwrap(),
            host: format!("127.0.0.1:{}", free_port().unwrap()),
            downloads: format!("http://127.0.0.1:{}", free_port().unwrap()),
            path: format!("{}:{}:{}", fetch(&[&helm]), fetch(&kubernetes), env::var("PATH").unwrap()),
        };
        release.write("htpasswd", HTPASSWD);
        release.sh(r#"type buildah curl docker-registry jq readelf skopeo
            mkdir built checkout storage
            (cd "$REPOSITORY"; cp -R --parents .ci/publish CHANGELOG.md Cargo.toml manifests "$HOME/checkout")"#);
        release.serve_registry(settings);
        release
    }

    fn serve_registry(&self, settings: &str) {
        let host = &self.host;
        self.write(
            "registry.yaml",
            &format!(
                "version: 0.1\nhttp: {{addr: '{host}'}}\nstorage: {{filesystem: {{rootdirectory: ./storage}}}}\n{settings}"
            ),
        );
        self.serve("registry", &["docker-registry", "serve", "registry.yaml"], host);
    }

    /// Starts the registry again with the same content, and open to everyone.
    fn make_public(&self) {
        self.processes.stop("registry", Signal::KILL, Duration::ZERO).unwrap();
        self.serve_registry("");
    }

    /// Starts a server, and waits until it answers at `address`.
    fn serve(&self, name: &str, words: &[&str], address: &str) {
        let mut command = Command::new(words[0]);
        command.args(&words[1..]);
        self.processes.start(name, command).unwrap();
        self.sh(&format!(
            "curl -sS --retry 240 --retry-delay 1 --retry-connrefused {address} || ! cat {name}.log"
        ));
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.processes.folder().join(name), text).unwrap();
    }

    /// Runs a shell script in the folder. The script sees no login and no proxy of the person who runs the tests.
    fn run(&self, script: &str) -> Output {
        let folder = self.processes.folder();
        let mut command = Command::new("bash");
        command.args(["-euo", "pipefail", "-c", &format!("{FAKES}{script}")]).current_dir(folder).env_clear();
        command.env("PATH", &self.path).env("HOME", folder).env("XDG_RUNTIME_DIR", folder);
        command.env("REPOSITORY", env!("CARGO_MANIFEST_DIR")).env("VERSION", VERSION).env("HOST", &self.host);
        let output = self.processes.output(command, "").unwrap();
        assert!(!output.stdout.contains(PASSWORD), "{output:?}");
        assert!(!output.stderr.contains(PASSWORD), "{output:?}");
        output
    }

    /// Like [`Self::run`], but panics if the script fails. Returns its stdout.
    #[track_caller]
    fn sh(&self, script: &str) -> String {
        let output = self.run(script);
        assert!(output.is_success(), "{script}\n{}{}", output.stdout, output.stderr);
        output.stdout.trim().to_owned()
    }

    /// The command that publishes for three platforms. An option that is appended replaces the one in it.
    fn command(&self) -> String {
        format!(
            "checkout/.ci/publish --tag v{VERSION} --registry {}/team --platforms linux/amd64,linux/arm64,darwin/arm64 \
             --downloads {} --sources https://sources.invalid/v{VERSION} --input built --output release --plain-http",
            self.host, self.downloads
        )
    }

    fn image(&self) -> String {
        format!("{}/team/covenant:{VERSION}", self.host)
    }

    /// Writes fake input for all platforms of [`Self::command`].
    fn build_fakes(&self) {
        self.sh("for arch in amd64 arm64; do fake_image image-$arch.tar $arch $VERSION first; done
                 for platform in linux-amd64 linux-arm64 darwin-arm64; do fake_tool $platform; done");
    }
}

fn fetch(packages: &[&str]) -> String {
    let output = Command::downloading("tests/fetch").args(packages).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}
