//! Makes a server lose its last transactions, as a failover to an asynchronous standby does, or a restore from a physical
//! backup.

use std::fs;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};

use covenant::controlplane::postgresql::PostgreSql;

use crate::Finished as _;
use crate::environment::Command;
use crate::postgresql::Frozen;

/// A copy of a server's files that receives no further transactions. It has the same system identifier and OIDs.
pub struct Standby(PathBuf);

impl Standby {
    /// Copies the files of a running server. Its sessions stay connected.
    pub fn of(server: &PostgreSql) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let copy = server.data().with_file_name(format!("standby-{}", COUNT.fetch_add(1, Ordering::Relaxed)));
        server.psql("postgres", "CHECKPOINT").success();
        // The files of a paused server are as consistent as after a crash.
        let _frozen = Frozen::new(server);
        assert!(Command::new("cp").arg("-Rp").arg(server.data()).arg(&copy).status().unwrap().success());
        fs::remove_file(copy.join("postmaster.pid")).unwrap();
        Self(copy)
    }

    /// Ends all sessions, and restarts the server on the same port with the files of the copy.
    pub fn promote(self, server: &PostgreSql) {
        server.stop().unwrap();
        fs::remove_dir_all(server.data()).unwrap();
        fs::rename(self.0, server.data()).unwrap();
        server.restart().unwrap();
    }
}
