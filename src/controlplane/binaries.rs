//! Finds the binaries of a Kubernetes release, in `KUBEBUILDER_ASSETS` or in the user's cache folder.
//!
//! Missing binaries are added to the cache. They are downloaded from conda-forge where it has them, and otherwise built with Go.

use std::fmt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Once;
use std::time::Duration;

use super::machine::{self, Missing, Remedy};
use super::{Error, cache};

/// The programs of a control plane.
pub(super) const PROGRAMS: [&str; 4] = ["etcd", "kube-apiserver", "kube-controller-manager", "kubectl"];
/// Helm's package on conda-forge.
pub(super) const HELM: &str = "kubernetes-helm";
/// The lines of etcd that have been tried. This names no exact build, because a mirror may lack it.
const ETCD_PACKAGE: &str = "etcd>=3.4,<3.8";
/// The Go modules that Kubernetes and etcd are built from.
const MODULES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/assets/kubernetes");
/// How long the build of one program may take.
const BUILD_LIMIT: Duration = Duration::from_hours(2);

/// A Kubernetes release 1.x.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Version {
    /// The minor version. All patches of a minor version have the same API.
    pub minor: u16,
    /// The patch version to use when Kubernetes is built from source.
    pub patch: u16,
}

/// The supported Kubernetes versions. Each has a Go module under `tests/assets/kubernetes/`.
pub const SUPPORTED: [Version; 4] = [
    Version { minor: 34, patch: 4 },
    Version { minor: 35, patch: 4 },
    Version { minor: 36, patch: 3 },
    Version { minor: 37, patch: 2 },
];

/// The default Kubernetes version, which conda-forge packages.
const DEFAULT: Version = Version { minor: 34, patch: 4 };

impl Version {
    /// Parses `1.34`, `v1.34` or the full version `1.34.4`. Fails unless it is in [`SUPPORTED`].
    pub fn parse(text: &str) -> Result<Self, String> {
        let plain = text.trim().trim_start_matches('v');
        let is_asked =
            |version: &Self| plain == format!("1.{}", version.minor) || plain == version.to_string();
        SUPPORTED.into_iter().find(is_asked).ok_or_else(|| {
            let supported = SUPPORTED.map(|version| format!("1.{} ({version})", version.minor)).join(", ");
            format!("Kubernetes version {text:?} is not supported; supported are {supported}")
        })
    }

    /// Runs the `kube-apiserver` in `folder` to find its version. `None` if it is missing or the version is not supported.
    fn in_folder(folder: &Path) -> Option<Self> {
        let text = machine::version_text(&folder.join("kube-apiserver"), &["--version"])?;
        SUPPORTED.into_iter().find(|version| text.starts_with(&format!("Kubernetes v1.{}.", version.minor)))
    }
}

impl fmt::Display for Version {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "1.{}.{}", self.minor, self.patch)
    }
}

/// The paths of the binaries that a local control plane needs.
#[derive(Clone, Debug)]
pub struct Binaries {
    /// The Kubernetes release of these binaries.
    pub version: Version,
    /// The path of `etcd`.
    pub etcd: PathBuf,
    /// The path of `kube-apiserver`.
    pub kube_apiserver: PathBuf,
    /// The path of `kube-controller-manager`, which is needed for garbage collection, namespace deletion and ClusterRole
    /// aggregation.
    pub kube_controller_manager: PathBuf,
    /// The path of the `kubectl` that came with the servers. The one on the `PATH` may be too old, or a shim that fails.
    pub kubectl: PathBuf,
}

impl Binaries {
    /// Finds the binaries of the Kubernetes version `asked`, and downloads or builds any that are missing. If `asked` is
    /// `None`, uses the version that is installed in the folder `$KUBEBUILDER_ASSETS`, and falls back to 1.34.
    pub fn obtain(asked: Option<Version>) -> Result<Self, Error> {
        let release = Release::select(asked);
        Ok(Self {
            version: release.version,
            etcd: release.obtain("etcd")?,
            kube_apiserver: release.obtain("kube-apiserver")?,
            kube_controller_manager: release.obtain("kube-controller-manager")?,
            kubectl: release.obtain("kubectl")?,
        })
    }
}

/// The path of `kubectl`, for a caller that needs no control plane.
pub fn kubectl() -> Result<PathBuf, Error> {
    Release::select(None).obtain("kubectl")
}

/// The path of `helm` in this major version, which is downloaded on first use.
pub fn helm(major: u32) -> Result<PathBuf, Error> {
    Ok(cache::from_conda_forge(HELM, &major.to_string())?.join("helm"))
}

/// Reports a Kubernetes version if one of its `programs` does not run, or is not installed and cannot be downloaded or built.
pub(super) fn missing(asked: Option<Version>, programs: &[&str]) -> Option<Missing> {
    let release = Release::select(asked);
    if let Some(broken) = programs.iter().find_map(|name| release.broken(name)) {
        return Some(broken);
    }

    let lacking: Vec<_> = programs.iter().copied().filter(|name| release.installed(name).is_none()).collect();
    if lacking.is_empty() || cache::has(&release.cache_entry()) {
        return None;
    }
    let missing = Toolbox::detect().source(release.version).err()?;
    if release.assets.is_none() {
        return Some(missing);
    }

    // The variable is set already. The usual folder is that of envtest, which has no kube-controller-manager.
    let names = lacking.join(" and ");
    let name = format!("{names} of {}", missing.name);
    Some(Missing::new(&name, missing.remedy).or(&format!("add {names} to the folder in KUBEBUILDER_ASSETS")))
}

/// The Kubernetes version to run, and the user's own folder with its programs.
struct Release {
    version: Version,
    assets: Option<PathBuf>,
}

impl Release {
    fn select(asked: Option<Version>) -> Self {
        static NOTICE: Once = Once::new();
        let assets = machine::variable("KUBEBUILDER_ASSETS");
        let own = assets.as_deref().and_then(Version::in_folder);
        if assets.is_some() && own.is_none() {
            NOTICE.call_once(|| {
                cache::say("KUBEBUILDER_ASSETS is ignored: it has no kube-apiserver of a supported version");
            });
        }
        let version = asked.or(own).unwrap_or(DEFAULT);
        let assets = if own == Some(version) { assets } else { None };
        Self { version, assets }
    }

    fn installed(&self, name: &str) -> Option<PathBuf> {
        let path = self.assets.as_ref()?.join(name);
        machine::is_program(&path).then_some(path)
    }

    fn broken(&self, name: &str) -> Option<Missing> {
        match self.installed(name) {
            Some(program) => Missing::if_broken(&program, "replace it, or unset KUBEBUILDER_ASSETS"),
            None => cache::broken(&self.cache_entry(), name),
        }
    }

    fn cache_entry(&self) -> String {
        format!("kubernetes-1.{}", self.version.minor)
    }

    fn obtain(&self, name: &str) -> Result<PathBuf, Error> {
        if let Some(program) = self.installed(name) {
            return Ok(program);
        }
        Ok(cache::programs(&self.cache_entry(), |folder| fetch(self.version, folder))?.join(name))
    }
}

/// Where the programs of a control plane come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    CondaForge,
    Go,
}

/// What a machine has for getting Kubernetes.
#[derive(Clone, Copy, Debug)]
struct Toolbox {
    /// The operating system and the processor.
    platform: (&'static str, &'static str),
    has_conda: bool,
    has_go: bool,
    has_modules: bool,
}

impl Toolbox {
    fn detect() -> Self {
        Self {
            platform: (std::env::consts::OS, std::env::consts::ARCH),
            has_conda: machine::conda().is_some(),
            has_go: machine::go().is_some(),
            has_modules: Path::new(MODULES).is_dir(),
        }
    }

    const fn can_build(self) -> bool {
        self.has_go && self.has_modules
    }

    fn source(self, version: Version) -> Result<Source, Missing> {
        // On other platforms, conda-forge lacks etcd or the servers of Kubernetes.
        let is_packaged = version == DEFAULT && self.platform == ("linux", "x86_64");
        if is_packaged && self.has_conda {
            return Ok(Source::CondaForge);
        }
        if self.can_build() {
            return Ok(Source::Go);
        }

        let assets = "set KUBEBUILDER_ASSETS to a folder with etcd, kube-apiserver, kube-controller-manager and kubectl";
        let missing = |remedy| Missing::new(&format!("Kubernetes 1.{}", version.minor), remedy).or(assets);
        Err(match (is_packaged, self.has_modules) {
            (true, true) => missing(Remedy::InstallMicromamba).or(&format!("{assets}, or install Go")),
            (true, false) => missing(Remedy::InstallMicromamba),
            (false, true) => missing(Remedy::InstallGo),
            (false, false) => missing(Remedy::RunInClone),
        })
    }
}

/// Downloads or builds the programs of a Kubernetes version into `folder/bin`.
fn fetch(version: Version, folder: &Path) -> Result<(), Error> {
    let toolbox = Toolbox::detect();
    if toolbox.source(version)? == Source::CondaForge {
        // Skip the dependencies of these packages: only a Kubernetes node needs them.
        let packages = ["--no-deps", "kubernetes-server=1.34", "kubernetes-client=1.34", ETCD_PACKAGE];
        match cache::install("Kubernetes 1.34", &packages, folder) {
            // A mirror of conda-forge may lack a package.
            Err(error) if toolbox.can_build() => cache::say(&error.to_string()),
            result => return result,
        }
    }
    build(version, &folder.join("bin"))
}

/// Builds the binaries into `folder`, from the Go modules in `tests/assets/kubernetes`. Their `go.sum` files pin all sources.
fn build(version: Version, folder: &Path) -> Result<(), Error> {
    let modules = Path::new(MODULES);
    let release = modules.join(format!("v{version}"));
    // Pass the version to the linker. Kubernetes' own build takes it from git, but a Go module has no git history.
    let variable = "k8s.io/component-base/version.git";
    let link = format!(
        "-s -w -X {variable}Version=v{version} -X {variable}Major=1 -X {variable}Minor={}",
        version.minor
    );

    cache::say(&format!("building Kubernetes {version} with Go, which takes about 15 minutes on two cores"));
    for (module, package, name) in [
        (&modules.join("etcd"), "go.etcd.io/etcd/server/v3", "etcd"),
        (&release, "k8s.io/kubernetes/cmd/kube-apiserver", "kube-apiserver"),
        (&release, "k8s.io/kubernetes/cmd/kube-controller-manager", "kube-controller-manager"),
        (&release, "k8s.io/kubernetes/cmd/kubectl", "kubectl"),
    ] {
        cache::say(&format!("building {name}"));
        cache::run(&format!("{name} {version}"), BUILD_LIMIT, || {
            let mut command = Command::new("go");
            // Ignore any enclosing Go workspace.
            command.current_dir(module).env("GOWORK", "off");
            command
                .args(["build", "-mod=readonly", "-trimpath", "-ldflags", &link, "-o"])
                .arg(folder.join(name))
                .arg(package);
            command
        })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::controlplane::Processes;

    #[test]
    fn a_release_is_named_by_its_minor_version_or_in_full() {
        for text in ["1.34", "v1.34", " 1.34.4 "] {
            assert_eq!(Version::parse(text).unwrap(), DEFAULT);
        }
        for text in ["", "1", "1.33", "1.34.1", "newest"] {
            let expected =
                "is not supported; supported are 1.34 (1.34.4), 1.35 (1.35.4), 1.36 (1.36.3), 1.37 (1.37.2)";
            assert_eq!(Version::parse(text).unwrap_err(), format!("Kubernetes version {text:?} {expected}"));
        }
    }

    #[test]
    fn go_builds_what_conda_forge_lacks() {
        let source = |toolbox: Toolbox, version| toolbox.source(version).map_err(|missing| missing.remedy);
        let full =
            Toolbox { platform: ("linux", "x86_64"), has_conda: true, has_go: true, has_modules: true };
        assert_eq!(source(full, DEFAULT), Ok(Source::CondaForge));
        assert_eq!(source(full, SUPPORTED[3]), Ok(Source::Go));
        assert_eq!(source(Toolbox { has_conda: false, ..full }, DEFAULT), Ok(Source::Go));
        let empty = Toolbox { has_conda: false, has_go: false, ..full };
        assert_eq!(source(empty, DEFAULT), Err(Remedy::InstallMicromamba));
        for platform in [("linux", "aarch64"), ("macos", "aarch64"), ("macos", "x86_64")] {
            let full = Toolbox { platform, ..full };
            assert_eq!(source(full, DEFAULT), Ok(Source::Go));
            assert_eq!(source(Toolbox { has_go: false, ..full }, DEFAULT), Err(Remedy::InstallGo));
            assert_eq!(source(Toolbox { has_modules: false, ..full }, DEFAULT), Err(Remedy::RunInClone));
        }
    }

    #[test]
    fn every_supported_release_can_be_built() {
        for version in SUPPORTED {
            let module =
                Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/assets/kubernetes/v{version}"));
            let sums = std::fs::read_to_string(module.join("go.sum")).unwrap();
            assert!(sums.contains(&format!("k8s.io/kubernetes v{version} h1:")), "{version}");
        }
    }

    #[test]
    fn folder_version_comes_from_kube_apiserver() {
        use std::os::unix::fs::PermissionsExt as _;

        let work = Processes::new().unwrap();
        let program = work.folder().join("kube-apiserver");
        assert_eq!(Version::in_folder(work.folder()), None);
        for (version, expected) in [("1.36.1", Some(36)), ("1.31.0", None)] {
            // Let a subprocess write the fake kube-apiserver, to avoid ETXTBSY when the file is run. That error occurs while
            // any process has the file open for writing. If this process opened the file, a child forked by another test
            // could inherit the descriptor.
            let mut command = Command::new("/bin/sh");
            command.args(["-c", "printf '#!/bin/sh\\necho Kubernetes v%s' \"$1\" >\"$0\"; chmod 755 \"$0\""]);
            command.arg(&program).arg(version);
            assert!(work.output(command, "").unwrap().is_success());
            assert_eq!(program.metadata().unwrap().permissions().mode() & 0o777, 0o755);
            assert_eq!(Version::in_folder(work.folder()).map(|version| version.minor), expected);
        }
    }
}
