//! A cache of downloaded and built binaries, in `covenant/` under the user's cache folder.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use super::machine::{self, Missing, Remedy};
use super::{Error, Processes};
use crate::format::shell;

/// How long one download may take.
const DOWNLOAD_LIMIT: Duration = Duration::from_mins(20);

/// The delays between download attempts.
const PAUSES: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(15)];

/// The marker file that is created in a cache entry after the entry has been filled completely.
const COMPLETE: &str = ".complete";

/// Returns the `bin` folder of the cache entry `name`. If the entry is missing, calls `fill` to create it, while holding a
/// file lock against other processes.
pub(super) fn programs(name: &str, fill: impl FnOnce(&Path) -> Result<(), Error>) -> Result<PathBuf, Error> {
    programs_in(&folder()?, name, fill)
}

fn programs_in(
    cache: &Path,
    name: &str,
    fill: impl FnOnce(&Path) -> Result<(), Error>,
) -> Result<PathBuf, Error> {
    let folder = cache.join(name);
    if !folder.join(COMPLETE).exists() {
        fs::create_dir_all(cache).map_err(Error::file(cache))?;
        let path = cache.join(format!(".{name}.lock"));
        let lock = File::create(&path).map_err(Error::file(&path))?;
        if lock.try_lock().is_err() {
            say(&format!("waiting for another process that makes {}", folder.display()));
            lock.lock().map_err(Error::file(&path))?;
        }
        if !folder.join(COMPLETE).exists() {
            // A process that failed or was killed may have left an incomplete entry. Remove it.
            let _ = fs::remove_dir_all(&folder);
            fill(&folder)?;
            File::create(folder.join(COMPLETE)).map_err(Error::file(&folder))?;
        }
    }
    Ok(folder.join("bin"))
}

/// Returns Covenant's cache folder.
fn folder() -> Result<PathBuf, Error> {
    let missing = "no folder to cache programs in: set XDG_CACHE_HOME or HOME";
    crate::process::cache::folder().ok_or_else(|| Error::Missing(missing.to_owned()))
}

/// Whether the cache entry `name` is complete.
pub(super) fn has(name: &str) -> bool {
    folder().is_ok_and(|cache| cache.join(name).join(COMPLETE).exists())
}

/// Reports `program` if the cache entry `name` is complete, but that program does not run.
pub(super) fn broken(name: &str, program: &str) -> Option<Missing> {
    if !has(name) {
        return None;
    }
    let entry = folder().ok()?.join(name);
    let remedy = format!(
        "delete its folder, so that it is fetched again:\n    rm -rf {}",
        shell::quote(&entry.to_string_lossy())
    );
    Missing::if_broken(&entry.join("bin").join(program), &remedy)
}

/// Reports a conda-forge package, under `title`, if it is not cached and cannot be downloaded.
pub(super) fn missing(title: &str, package: &str, version: &str) -> Option<Missing> {
    if has(&format!("{package}-{version}")) || machine::conda().is_some() {
        return None;
    }
    Some(Missing::new(&format!("{title} {version}"), Remedy::InstallMicromamba))
}

/// Returns the `bin` folder of a conda-forge package. Downloads the package unless it is already cached.
pub fn from_conda_forge(package: &str, version: &str) -> Result<PathBuf, Error> {
    let fetch =
        |folder: &Path| install(&format!("{package} {version}"), &[&format!("{package}={version}")], folder);
    programs(&format!("{package}-{version}"), fetch)
}

/// Installs packages from conda-forge into `folder`. Do not move the folder afterwards: some programs have its path built
/// in.
pub(super) fn install(what: &str, packages: &[&str], folder: &Path) -> Result<(), Error> {
    let tool = machine::conda().ok_or_else(|| Missing::new(what, Remedy::InstallMicromamba))?;
    say(&format!("fetching {what} from conda-forge"));
    run(what, DOWNLOAD_LIMIT, || {
        // Remove the leftovers of a failed attempt.
        let _ = fs::remove_dir_all(folder);
        let mut create = Command::new(&tool);
        create.args(["create", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix"]);
        create.arg(folder).args(packages);
        create
    })
}

/// Runs a download or build command, with retries. The command is killed after `limit`, or when this process exits.
pub(super) fn run(what: &str, limit: Duration, command: impl Fn() -> Command) -> Result<(), Error> {
    let mut pauses = PAUSES.into_iter();
    loop {
        let command = command();
        let program = command.get_program().display().to_string();
        let output = Processes::new()?.output_within(&format!("getting {what}"), command, limit)?;
        if output.is_success() {
            return Ok(());
        }
        let Some(pause) = pauses.next() else {
            say(output.stderr.trim_end());
            return Err(Error::Missing(format!("no {what}: {program} failed, and says why above")));
        };
        say(&format!("{program} failed; trying again in {} s", pause.as_secs()));
        std::thread::sleep(pause);
    }
}

/// Prints a progress message to standard error. `eprintln!` is not used, because the test runner would hide its output.
pub(super) fn say(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[test]
    fn entry_is_filled_once_concurrently_and_again_after_a_failure() {
        let work = Processes::new().unwrap();
        let made = AtomicU32::new(0);
        let fill = |folder: &Path| {
            // This checks that the folder of the first, failed attempt was removed. Otherwise `create_dir` fails.
            fs::create_dir(folder).unwrap();
            if made.fetch_add(1, Ordering::Relaxed) == 0 { Err(Error::Failed("no".into())) } else { Ok(()) }
        };
        assert!(programs_in(work.folder(), "some", fill).is_err());
        std::thread::scope(|scope| {
            for _ in 0..3 {
                scope.spawn(|| programs_in(work.folder(), "some", fill).unwrap());
            }
        });
        assert_eq!(made.into_inner(), 2);
    }
}
