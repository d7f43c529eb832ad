//! Installs what is shipped with `kubectl apply -k`, as people do. The manifests are in the program.

use std::fs;
use std::path::PathBuf;

use include_dir::{Dir, include_dir};

use crate::controlplane::{ControlPlane, Error};

/// The parts of `manifests/` that this needs. Not the whole: a certificate's key may lie in the folder of an overlay.
static MANIFESTS: [(&str, Dir<'_>); 8] = [
    ("crds", include_dir!("$CARGO_MANIFEST_DIR/manifests/crds")),
    ("injection", include_dir!("$CARGO_MANIFEST_DIR/manifests/injection")),
    ("namespace", include_dir!("$CARGO_MANIFEST_DIR/manifests/namespace")),
    ("policies", include_dir!("$CARGO_MANIFEST_DIR/manifests/policies")),
    ("rbac", include_dir!("$CARGO_MANIFEST_DIR/manifests/rbac")),
    ("restarts", include_dir!("$CARGO_MANIFEST_DIR/manifests/restarts")),
    ("samples", include_dir!("$CARGO_MANIFEST_DIR/manifests/samples")),
    ("webhook", include_dir!("$CARGO_MANIFEST_DIR/manifests/webhook")),
];

/// Writes the manifests beside the control plane's files, and applies them for a webhook on this port of this machine.
/// Returns their folder.
pub fn install(plane: &ControlPlane, port: u16) -> Result<PathBuf, Error> {
    let folder = plane.folder().join("manifests");
    write(&folder, port).map_err(Error::file(&folder))?;
    plane.kubectl(&["apply", "-k", &folder.to_string_lossy()], None)?.or_fail("installing the manifests")?;
    Ok(folder)
}

fn write(folder: &std::path::Path, port: u16) -> std::io::Result<()> {
    for (name, manifests) in &MANIFESTS {
        fs::create_dir_all(folder.join(name))?;
        manifests.extract(folder.join(name))?;
    }
    // This component is applied by itself, so the overlay does not reach it.
    let injection = folder.join("injection/mutating-webhook-configuration.yaml");
    fs::write(&injection, fs::read_to_string(&injection)?.replace("port: 443", &format!("port: {port}")))?;
    let overlay = include_str!("kustomization.yaml").replace("8443", &port.to_string());
    fs::write(folder.join("kustomization.yaml"), overlay)
}
