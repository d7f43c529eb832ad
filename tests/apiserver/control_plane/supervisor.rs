//! Checks that killing the process that started a test control plane also removes its servers and its folder. These tests
//! read `/proc`, so they only run on Linux.
#![cfg(target_os = "linux")]

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use covenant::controlplane::ControlPlane;
use harness::cluster::make_room;
use harness::environment::Command;
use harness::{binaries, eventually, wait_until};

/// The test starts a copy of itself with this variable set to the path of a file. That copy runs [`hold`].
const HOLDER: &str = "COVENANT_TEST_HOLDER";

/// Starts a control plane, writes the path of its folder to `file`, and blocks until the process is killed.
fn hold(file: PathBuf) {
    let cluster = ControlPlane::start(&binaries(), &[]).unwrap();
    let partial = file.with_extension("partial");
    std::fs::write(&partial, cluster.folder().to_str().unwrap()).unwrap();
    std::fs::rename(&partial, &file).unwrap();
    // Block in a kubectl watch, so that the parent can check that running kubectl commands are killed too.
    cluster.kubectl(&["get", "configmaps", "--watch"], None).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_control_plane_ends_with_the_process_that_started_it() {
    if let Some(file) = std::env::var_os(HOLDER) {
        return hold(file.into());
    }

    // Download the Kubernetes binaries now if they are missing, so that the download does not count against the timeouts
    // below.
    binaries();
    make_room();

    let file = std::env::temp_dir().join(format!("covenant-test-holder-{}", std::process::id()));
    let mut holder = Command::downloading(std::env::current_exe().unwrap());
    holder
        .args([std::thread::current().name().unwrap(), "--exact", "--include-ignored"])
        .env(HOLDER, &file)
        .stdout(Stdio::null());
    let mut holder = holder.spawn().unwrap();
    let folder = eventually("the holder tells its folder", || std::fs::read_to_string(&file).ok());
    std::fs::remove_file(file).unwrap();

    let watch = || {
        let commands = std::fs::read_dir("/proc").unwrap().flatten();
        let mut commands = commands.filter_map(|entry| std::fs::read(entry.path().join("environ")).ok());
        commands
            .any(|variables| String::from_utf8_lossy(&variables).contains(&format!("KUBECONFIG={folder}/")))
    };
    wait_until("the watch runs", watch);
    assert_eq!(processes_in(Path::new(&folder)).len(), 3, "etcd, kube-apiserver, kube-controller-manager");

    holder.kill().unwrap();
    holder.wait().unwrap();
    wait_until("the processes are gone", || processes_in(Path::new(&folder)).is_empty() && !watch());
    wait_until("the folder is gone", || !Path::new(&folder).exists());
    std::thread::sleep(Duration::from_millis(100));
    assert!(!Path::new(&folder).exists(), "a process has made it again");
}

/// Returns the PIDs of the processes whose working directory is `folder`, even if the folder has been deleted.
pub fn processes_in(folder: &Path) -> Vec<u32> {
    let folder = folder.to_str().unwrap();
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let is_inside = |entry: &std::fs::DirEntry| {
        let place = std::fs::read_link(entry.path().join("cwd")).unwrap_or_default();
        place.to_string_lossy().trim_end_matches(" (deleted)") == folder
    };
    processes.filter(is_inside).filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect()
}

/// Returns the IP addresses on which a process listens for TCP connections.
pub fn listening_addresses(pid: u32) -> BTreeSet<IpAddr> {
    let descriptors = std::fs::read_dir(format!("/proc/{pid}/fd")).unwrap().flatten();
    let links = descriptors.filter_map(|entry| std::fs::read_link(entry.path()).ok());
    let inodes: BTreeSet<String> = links
        .filter_map(|link| Some(link.to_str()?.strip_prefix("socket:[")?.strip_suffix(']')?.to_owned()))
        .collect();
    let mut addresses = BTreeSet::new();
    for table in ["tcp", "tcp6"] {
        for line in std::fs::read_to_string(format!("/proc/{pid}/net/{table}")).unwrap().lines().skip(1) {
            let fields: Vec<&str> = line.split_whitespace().collect();
            // The socket state `0A` means LISTEN.
            if fields[3] == "0A" && inodes.contains(fields[9]) {
                addresses.insert(address(fields[1].split_once(':').unwrap().0));
            }
        }
    }
    addresses
}

/// Decodes an IP address from `/proc/net/tcp` or `tcp6`, which write it as hexadecimal 32-bit words in native byte order.
fn address(text: &str) -> IpAddr {
    let word = |digits| u32::from_str_radix(std::str::from_utf8(digits).unwrap(), 16).unwrap();
    let words = text.as_bytes().chunks(8).map(word);
    let bytes: Vec<u8> = words.flat_map(u32::to_ne_bytes).collect();
    match <[u8; 4]>::try_from(bytes.as_slice()) {
        Ok(bytes) => Ipv4Addr::from(bytes).into(),
        Err(_) => Ipv6Addr::from(<[u8; 16]>::try_from(bytes).unwrap()).into(),
    }
}
