//! The controller as a process that logs everything.

use std::fs::File;
use std::path::PathBuf;
use std::process::Child;

use super::World;
use crate::binary;
use crate::environment::Command;
use crate::health::{ask, free_port};

/// The `covenant-controller` binary, running with `--log-level=trace`. The process is killed on drop.
pub struct TracedController {
    process: Child,
    port: u16,
    log: PathBuf,
}

impl TracedController {
    pub fn start(world: &World) -> Self {
        let (port, kubeconfig) = (free_port(), &world.lab.proxy.kubeconfig);
        let log = kubeconfig.with_extension("trace.log");
        let file = File::create(&log).unwrap();
        crate::report::add_file(&log);
        let process = Command::new(binary("covenant-controller"))
            .args(["--leader-elect=false", "--certificates=external", "--log-level=trace"])
            .arg(format!("--metrics-listen=127.0.0.1:{port}"))
            .arg(format!("--kubeconfig={}", kubeconfig.display()))
            .stdout(file.try_clone().unwrap())
            .stderr(file)
            .spawn();
        Self { process: process.expect("the controller"), port, log }
    }

    pub fn answers(&self) -> bool {
        ask(self.port, "/livez").is_some()
    }

    /// Returns the controller's log so far, followed by its current metrics.
    pub fn output(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap() + &ask(self.port, "/metrics").expect("the metrics").body
    }
}

impl Drop for TracedController {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
