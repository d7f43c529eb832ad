//! Finds the binaries of a Kubernetes release, in `KUBEBUILDER_ASSETS` or in the user's cache folder.
//!
//! Missing binaries are added to the cache. Kubernetes 1.34 is downloaded from conda-forge if a conda tool is installed. In
//! all other cases the binaries are built from source.

use std::fmt;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::{Error, cache};

/// A Kubernetes release 1.x.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Version {
    /// The minor version. All patches of a minor version have the same API.
    pub minor: u16,
    /// The patch version to use when Kubernetes is built from source.
    pub patch: u16,
}

/// The supported Kubernetes versions. Each has a Go module under `tests/kubernetes/`.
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
        let output = Command::new(folder.join("kube-apiserver")).arg("--version").output().ok()?;
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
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
    /// The path of `kubectl`. If the `PATH` has a `kubectl`, that one is used.
    pub kubectl: PathBuf,
}

impl Binaries {
    /// Finds the binaries of the Kubernetes version `asked`, and downloads or builds any that are missing. If `asked` is
    /// `None`, uses the version that is installed in the folder `$KUBEBUILDER_ASSETS`, and falls back to 1.34.
    pub fn obtain(asked: Option<Version>) -> Result<Self, Error> {
        let assets = cache::variable("KUBEBUILDER_ASSETS");
        let own = assets.as_deref().and_then(Version::in_folder);
        let version = asked.or(own).unwrap_or(DEFAULT);
        let assets = assets.filter(|_| own == Some(version));
        let program = |name: &str| {
            let on_path = cache::on_path(name).filter(|_| name == "kubectl");
            let own = || Some(assets.as_ref()?.join(name)).filter(|path| path.is_file());
            on_path.or_else(own).map_or_else(|| Ok(fetch(version)?.join(name)), Ok::<_, Error>)
        };
        Ok(Self {
            version,
            etcd: program("etcd")?,
            kube_apiserver: program("kube-apiserver")?,
            kube_controller_manager: program("kube-controller-manager")?,
            kubectl: program("kubectl")?,
        })
    }
}

/// Returns the cache folder with the binaries of a Kubernetes version. Downloads or builds them on first use.
fn fetch(version: Version) -> Result<PathBuf, Error> {
    let name = format!("kubernetes-1.{}", version.minor);
    cache::programs(&name, |folder| {
        if version == DEFAULT && cache::conda().is_some() {
            // Skip the dependencies of these packages: only a Kubernetes node needs them.
            let packages = ["--no-deps", "kubernetes-server=1.34", "kubernetes-client=1.34", "etcd"];
            cache::install("Kubernetes 1.34", &packages, folder)
        } else {
            build(version, &folder.join("bin"))
        }
    })
}

/// Builds the binaries into `folder`, from the Go modules in `tests/kubernetes`. Their `go.sum` files pin all sources.
fn build(version: Version, folder: &Path) -> Result<(), Error> {
    let modules = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/kubernetes");
    let release = modules.join(format!("v{version}"));
    let missing = |reason: &str| Error::Missing(format!("no Kubernetes 1.{}: {reason}", version.minor));
    let go = cache::on_path("go").ok_or_else(|| {
        missing("set KUBEBUILDER_ASSETS to a folder that has it, or install micromamba for 1.34, or Go to build it")
    })?;
    if !release.is_dir() {
        return Err(missing(
            "it is built from Covenant's source tree; run `cargo demo` there, or set KUBEBUILDER_ASSETS",
        ));
    }
    // Pass the version to the linker. Kubernetes' own build takes it from git, but a Go module has no git history.
    let variable = "k8s.io/component-base/version.git";
    let link = format!(
        "-s -w -X {variable}Version=v{version} -X {variable}Major=1 -X {variable}Minor={}",
        version.minor
    );
    cache::say(&format!(
        "building Kubernetes {version} from source, which takes about 15 minutes on two cores"
    ));
    for (module, package, name) in [
        (&modules.join("etcd"), "go.etcd.io/etcd/server/v3", "etcd"),
        (&release, "k8s.io/kubernetes/cmd/kube-apiserver", "kube-apiserver"),
        (&release, "k8s.io/kubernetes/cmd/kube-controller-manager", "kube-controller-manager"),
        (&release, "k8s.io/kubernetes/cmd/kubectl", "kubectl"),
    ] {
        cache::say(&format!("building {name}"));
        cache::run(&format!("{name} {version}"), || {
            let mut command = Command::new(&go);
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
    fn every_supported_release_can_be_built() {
        for version in SUPPORTED {
            let module = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/kubernetes/v{version}"));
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
