//! Runs a temporary PostgreSQL server on loopback, with TLS and SCRAM as in production. The server stops when the process
//! that started it exits.

use std::fs::{self, Permissions};
use std::ops::RangeInclusive;
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use rustix::process::Signal;

use super::machine::{self, Missing, runs_as_root};
use super::parts::{LocalCa, write_private};
use super::start::retry;
use super::{Error, Output, Processes, cache, free_port};

/// The major versions that Covenant supports.
pub const MAJORS: RangeInclusive<u32> = 14..=18;

/// The name of the server's binary, and the name under which [`Processes`] tracks it.
const SERVER: &str = "postgres";
/// The programs that an installation must have.
const PROGRAMS: [&str; 3] = [SERVER, "initdb", "psql"];
/// The admin role for Covenant to log in as. Its credentials go into the Secret of a PostgreSQLInstance.
const ADMINISTRATOR: &str = "administrator";
/// The UID and GID of `nobody`. If this process is root, the server runs as `nobody`, because PostgreSQL refuses to run as
/// root.
const NOBODY: u32 = 65534;

/// How long a fast shutdown may take.
const STOP_GRACE: Duration = Duration::from_secs(30);
/// The interval between readiness checks.
const POLL: Duration = Duration::from_millis(20);

/// Looks for installed PostgreSQL binaries in `$PG_PREFIXES/<major>/bin`, and then on the `PATH`. The default prefix is that
/// of Debian's packages.
fn find(major: u32) -> Option<PathBuf> {
    static ON_PATH: LazyLock<Vec<(u32, PathBuf)>> =
        LazyLock::new(|| machine::all_on_path(SERVER).into_iter().filter_map(installation).collect());
    let prefixes = machine::variable("PG_PREFIXES").unwrap_or_else(|| "/usr/lib/postgresql".into());
    let folder = prefixes.join(major.to_string()).join("bin");
    if is_complete(&folder) {
        return Some(folder);
    }
    ON_PATH.iter().find(|(found, _)| *found == major).map(|(_, folder)| folder.clone())
}

/// The major version and the folder of the installation that the program `server` belongs to, if it is usable.
fn installation(server: PathBuf) -> Option<(u32, PathBuf)> {
    // Often only some of the programs are linked into a folder of the `PATH`.
    let folder = server.canonicalize().ok()?.parent()?.to_owned();
    let is_public = |folder: &Path| folder.metadata().is_ok_and(|it| it.permissions().mode() & 0o001 != 0);
    let is_out_of_reach_for_nobody = runs_as_root() && !folder.ancestors().all(is_public);
    if !is_complete(&folder) || is_out_of_reach_for_nobody {
        return None;
    }
    let version = machine::version_text(&server, &["--version"])?;
    Some((machine::number_after("postgres (PostgreSQL) ", &version)?, folder))
}

fn is_complete(folder: &Path) -> bool {
    PROGRAMS.iter().all(|name| machine::is_program(&folder.join(name)))
}

/// Reports a major version that [`obtain`] cannot get, or whose programs do not run.
pub(super) fn missing(major: u32) -> Option<Missing> {
    if let Some(folder) = find(major) {
        let advice = format!("install PostgreSQL {major} again");
        return PROGRAMS.iter().find_map(|name| Missing::if_broken(&folder.join(name), &advice));
    }
    if let Some(broken) = PROGRAMS.iter().find_map(|name| cache::broken(&format!("postgresql-{major}"), name))
    {
        return Some(broken);
    }
    let missing = cache::missing("PostgreSQL", "postgresql", &major.to_string())?;
    Some(missing.or(&format!("put the programs of PostgreSQL {major} on the PATH")))
}

/// Returns the folder with the binaries of a PostgreSQL major version. Downloads them if they are not installed.
pub fn obtain(major: u32) -> Result<PathBuf, Error> {
    find(major).map_or_else(|| cache::from_conda_forge("postgresql", &major.to_string()), Ok)
}

/// Returns the newest installed major version. If none is installed, returns the newest supported one.
pub fn newest() -> u32 {
    MAJORS.rev().find(|major| find(*major).is_some()).unwrap_or(*MAJORS.end())
}

/// The options for [`PostgreSql::start`].
#[derive(Clone, Debug)]
pub struct Options {
    /// Extra lines for `postgresql.conf`, such as `log_statement = all`.
    pub settings: String,
    /// If true, the server requires TLS. If false, it does not offer TLS at all.
    pub tls: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self { settings: String::new(), tls: true }
    }
}

/// A running temporary PostgreSQL server. Dropping this value stops the server and removes its data.
pub struct PostgreSql {
    /// The port on 127.0.0.1; the server's certificate is for that address and for `localhost`.
    pub port: u16,
    /// The CA certificate that signed the server's certificate, in PEM.
    pub authority: String,
    /// The name of an admin role that has LOGIN, CREATEDB and CREATEROLE, but is not a superuser.
    pub administrator: String,
    /// The password of the `administrator` role.
    pub administrator_password: String,
    /// The password of the superuser `postgres`.
    pub superuser_password: String,
    tls: bool,
    programs: PathBuf,
    processes: Processes,
}

impl PostgreSql {
    /// Starts a server of the given major version, and waits until it is ready. Downloads the binaries if necessary.
    pub fn start(major: u32, options: Options) -> Result<Self, Error> {
        let programs = obtain(major)?;
        retry(|| {
            let server = Self::prepare(&programs, &options, password()?, password()?, Self::initialize)?;
            server.launch()?;
            server.create_administrator()?;
            Ok(server)
        })
    }

    /// Starts a copy of this server, which must be stopped. That is much cheaper than [`Self::start`], but the copy has the
    /// same system identifier and passwords.
    pub fn start_copy(&self, options: Options) -> Result<Self, Error> {
        let copy_data = |copy: &Self| {
            let mut cp = as_server(Path::new("cp"));
            cp.arg("-Rp").arg(self.data().join(".")).arg(copy.data());
            copy.processes.output(cp, "")?.or_fail("copying the data folder").map(drop)
        };
        retry(|| {
            let administrator = self.administrator_password.clone();
            let superuser = self.superuser_password.clone();
            let server = Self::prepare(&self.programs, &options, administrator, superuser, copy_data)?;
            server.launch()?;
            Ok(server)
        })
    }

    /// Creates a server that does not run yet. `fill` puts a database cluster into its empty data folder.
    fn prepare(
        programs: &Path,
        options: &Options,
        administrator_password: String,
        superuser_password: String,
        fill: impl FnOnce(&Self) -> Result<(), Error>,
    ) -> Result<Self, Error> {
        let authority = LocalCa::new("covenant-postgresql")?;
        let server = Self {
            port: free_port()?,
            authority: authority.cert_pem(),
            administrator: ADMINISTRATOR.to_owned(),
            administrator_password,
            superuser_password,
            tls: options.tls,
            programs: programs.to_owned(),
            processes: Processes::new()?,
        };

        let folder = server.processes.folder();
        let data = server.data();
        fs::create_dir(&data).map_err(Error::file(&data))?;
        chown_to_server(&data)?;
        if runs_as_root() {
            // The server will run as `nobody`. Let that user traverse the folder, but not list it.
            fs::set_permissions(folder, Permissions::from_mode(0o711)).map_err(Error::file(folder))?;
        }

        fill(&server)?;
        server.configure(&authority, &options.settings)?;
        Ok(server)
    }

    /// Runs `initdb`.
    fn initialize(&self) -> Result<(), Error> {
        let folder = self.processes.folder();
        let password = folder.join("password");
        write_for_server(&password, &self.superuser_password)?;

        let mut initdb = self.program("initdb");
        initdb.arg("--pgdata").arg(self.data()).arg("--pwfile").arg(&password).current_dir(folder);
        initdb.args([
            "--username=postgres",
            "--auth=scram-sha-256",
            "--encoding=UTF8",
            "--locale=C",
            "--no-sync",
        ]);
        self.processes.output(initdb, "")?.or_fail("initdb")?;

        fs::remove_file(&password).map_err(Error::file(&password))
    }

    /// Writes the server's certificate and configuration into the data folder.
    fn configure(&self, authority: &LocalCa, settings: &str) -> Result<(), Error> {
        let pair = authority.server("localhost")?;
        let (ssl, connections) = if self.tls { ("on", "hostssl") } else { ("off", "host") };

        self.write("ca.crt", &self.authority)?;
        self.write("server.crt", &pair.cert_pem)?;
        self.write("server.key", pair.key_pem.pem())?;
        self.write("pg_hba.conf", &format!("{connections} all all 127.0.0.1/32 scram-sha-256\n"))?;
        self.write(
            "postgresql.conf",
            &format!(
                "listen_addresses = '127.0.0.1'\nport = {}\nunix_socket_directories = ''\nfsync = off\n\
                 lc_messages = 'C'\npassword_encryption = 'scram-sha-256'\nssl = {ssl}\n{settings}\n",
                self.port
            ),
        )
    }

    /// Builds a command for a PostgreSQL binary such as `initdb`. If this process is root, the command runs as `nobody`.
    pub fn program(&self, name: &str) -> Command {
        as_server(&self.programs.join(name))
    }

    /// Starts the server's process and waits until it is ready.
    fn launch(&self) -> Result<(), Error> {
        let mut server = self.program(SERVER);
        server.arg("-D").arg(self.data());
        let pid = self.processes.start(SERVER, server)?.to_string();
        let blocker = || Ok((!self.is_ready(&pid)).then(|| "it is still starting".to_owned()));
        self.processes.wait_until_ready(&[SERVER], POLL, blocker)
    }

    /// Checks readiness as `pg_ctl` does, from `postmaster.pid`: the first line is the server's PID, and the eighth is its
    /// state.
    fn is_ready(&self, pid: &str) -> bool {
        let text = fs::read_to_string(self.data().join("postmaster.pid")).unwrap_or_default();
        let mut lines = text.lines();
        lines.next() == Some(pid) && lines.nth(6).is_some_and(|state| state.trim() == "ready")
    }

    fn create_administrator(&self) -> Result<(), Error> {
        // Turn off statement logging first, so that the password stays out of the log even if the options enable logging.
        let statements = format!(
            "SET log_statement = 'none'; SET log_min_duration_statement = -1;\n\
             CREATE ROLE {} LOGIN CREATEDB CREATEROLE PASSWORD '{}';",
            self.administrator, self.administrator_password
        );
        self.psql("postgres", &statements).or_fail("creating the administrator's role").map(drop)
    }

    /// Runs SQL statements with `psql` as the superuser, in autocommit mode, and stops at the first error. The output has
    /// one row per line, with `|` between the columns. Errors include their SQLSTATE.
    pub fn psql(&self, database: &str, statements: &str) -> Output {
        self.psql_as("postgres", &self.superuser_password, database, statements)
    }

    /// Like [`Self::psql`], but logs in as `user`.
    pub fn psql_as(&self, user: &str, password: &str, database: &str, statements: &str) -> Output {
        let mut psql = Command::new(self.programs.join("psql"));
        psql.args(["--no-psqlrc", "--quiet", "--no-align", "--tuples-only"]);
        psql.args(["--set=ON_ERROR_STOP=1", "--set=VERBOSITY=verbose"]);

        // Connect to 127.0.0.1, but verify the certificate against the name `localhost`. Before version 15, libpq ignores
        // the IP addresses in a certificate.
        psql.env_clear().env("PGHOST", "localhost").env("PGHOSTADDR", "127.0.0.1");
        psql.env("PGPORT", self.port.to_string()).env("PGCONNECT_TIMEOUT", "120");
        psql.env("PGUSER", user).env("PGPASSWORD", password).env("PGDATABASE", database);
        psql.env("PGSSLMODE", if self.tls { "verify-full" } else { "disable" });
        psql.env("PGSSLROOTCERT", self.data().join("ca.crt")).env("PGCLIENTENCODING", "UTF8");

        self.processes.output(psql, statements).unwrap_or_else(|error| Output {
            code: None,
            stdout: String::new(),
            stderr: error.to_string(),
        })
    }

    /// The server's log so far.
    pub fn log(&self) -> String {
        String::from_utf8_lossy(&fs::read(self.processes.log_file(SERVER)).unwrap_or_default()).into_owned()
    }

    /// Writes a file in the data folder, such as `pg_hba.conf`, `server.crt` or `server.key`. Call [`Self::restart`] to
    /// apply it. To change a setting, use `ALTER SYSTEM` instead.
    pub fn write(&self, name: &str, content: &str) -> Result<(), Error> {
        write_for_server(&self.data().join(name), content)
    }

    /// The folder with `psql` and the other programs.
    pub fn programs(&self) -> &Path {
        &self.programs
    }

    /// The server's data directory (`PGDATA`).
    pub fn data(&self) -> PathBuf {
        self.processes.folder().join("data")
    }

    /// Disconnects all clients and stops the server. The data is kept, and [`Self::restart`] starts the server again on the
    /// same port.
    pub fn stop(&self) -> Result<(), Error> {
        // SIGINT requests a fast shutdown. On SIGTERM, PostgreSQL would wait for its clients to disconnect.
        self.processes.stop(SERVER, Signal::INT, STOP_GRACE).map(|_| ())
    }

    /// Stops the server if it runs, starts it on the same port with the same data, and waits until it is ready.
    pub fn restart(&self) -> Result<(), Error> {
        self.stop()?;
        self.launch()
    }
}

impl Drop for PostgreSql {
    fn drop(&mut self) {
        // Shut the server down cleanly first. Dropping `processes` sends SIGKILL, which would leak PostgreSQL's shared
        // memory.
        let _ = self.stop();
    }
}

/// Builds a command that runs as the server's user.
fn as_server(program: &Path) -> Command {
    if !runs_as_root() {
        return Command::new(program);
    }
    let mut command = Command::new("setpriv");
    let nobody = NOBODY.to_string();
    command.args(["--reuid", &nobody, "--regid", &nobody, "--clear-groups"]).arg(program);
    command
}

/// Writes a file that only the server's user can read.
fn write_for_server(path: &Path, content: &str) -> Result<(), Error> {
    write_private(path, content)?;
    chown_to_server(path)
}

/// Gives a file or folder to `nobody` if this process is root, because the server then runs as `nobody`.
fn chown_to_server(path: &Path) -> Result<(), Error> {
    if runs_as_root() {
        chown(path, Some(NOBODY), Some(NOBODY)).map_err(Error::file(path))?;
    }
    Ok(())
}

/// Generates a random password of 32 hexadecimal digits.
fn password() -> Result<String, Error> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| Error::Failed("no random numbers".to_owned()))?;
    Ok(format!("{:032x}", u128::from_ne_bytes(bytes)))
}
