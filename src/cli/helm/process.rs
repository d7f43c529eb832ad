//! Runs Helm once, with limits on its time, memory and output. Helm has no such limits of its own.

use std::process::{Output, Stdio};
use std::time::Duration;
use std::{fs, io};

use rustix::process::Pid;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::Command;
use tokio::time::sleep;

use super::error::{Cause, RenderError};
use super::workspace::{Running, Workspace};

/// The limit on elapsed time. It is generous, so that a busy machine does not change the result.
const MAX_TIME: Duration = Duration::from_mins(2);
const MAX_OUTPUT_BYTES: usize = 32 << 20;
const MAX_MEMORY_BYTES: u64 = 1 << 30;
const MEMORY_CHECK_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) async fn run(
    mut command: Command,
    input: &[u8],
    workspace: &Workspace,
) -> Result<Output, RenderError> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut running = workspace.spawn(command).map_err(not_run)?;
    // Helm reads its values before it loads the chart, so the limits apply before any template runs.
    limit_resources(running.pid).map_err(not_run)?;
    let pid = running.pid;
    tokio::select! {
        biased;
        output = communicate(&mut running, input) => output,
        () = sleep(MAX_TIME) => Err(Cause::TooSlow.into()),
        () = exceeds_memory(pid) => Err(Cause::TooMuchMemory.into()),
    }
}

/// Returns when a process holds more than the limit. The kernel's limit is not enough: it lets Go make one allocation of
/// any size. Without `/proc`, this never returns.
async fn exceeds_memory(pid: Pid) {
    let resident_kibibytes = || {
        let status = fs::read_to_string(format!("/proc/{}/status", pid.as_raw_nonzero())).ok()?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
        line.trim().trim_end_matches(" kB").parse::<u64>().ok()
    };
    loop {
        sleep(MEMORY_CHECK_INTERVAL).await;
        if resident_kibibytes().is_some_and(|size| size > MAX_MEMORY_BYTES / 1024) {
            return;
        }
    }
}

async fn communicate(running: &mut Running<'_>, input: &[u8]) -> Result<Output, RenderError> {
    let child = &mut running.child;
    let stdin = child.stdin.take();
    let write = async {
        if let Some(mut stdin) = stdin {
            // If Helm exits before it has read everything, its exit status says why.
            let _ = stdin.write_all(input).await;
        }
        Ok(())
    };
    let ((), stdout, stderr) = tokio::try_join!(write, read(child.stdout.take()), read(child.stderr.take()))?;
    let status = child.wait().await.map_err(not_run)?;
    Ok(Output { status, stdout, stderr })
}

async fn read(pipe: Option<impl AsyncRead + Unpin>) -> Result<Vec<u8>, RenderError> {
    let mut bytes = Vec::new();
    if let Some(pipe) = pipe {
        pipe.take(MAX_OUTPUT_BYTES as u64 + 1).read_to_end(&mut bytes).await.map_err(not_run)?;
    }
    if bytes.len() > MAX_OUTPUT_BYTES { Err(Cause::TooMuchOutput.into()) } else { Ok(bytes) }
}

fn not_run(error: io::Error) -> RenderError {
    Cause::NotRun(error.kind()).into()
}

/// Has the kernel limit Helm's processor time and memory. These limits hold even if Covenant is killed.
#[cfg(target_os = "linux")]
fn limit_resources(pid: Pid) -> io::Result<()> {
    use rustix::io::Errno;
    use rustix::process::{Resource, Rlimit, getrlimit, prlimit};

    const MAX_CPU_SECONDS: u64 = 20;

    for (resource, limit) in
        [(Resource::Cpu, MAX_CPU_SECONDS), (Resource::Data, MAX_MEMORY_BYTES), (Resource::Core, 0)]
    {
        let limit = Some(getrlimit(resource).current.map_or(limit, |own| own.min(limit)));
        match prlimit(Some(pid), resource, Rlimit { current: limit, maximum: limit }) {
            Ok(_) | Err(Errno::SRCH) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// Only Linux can set the limits of another process.
#[cfg(not(target_os = "linux"))]
#[expect(clippy::unnecessary_wraps, reason = "the same signature as on Linux")]
fn limit_resources(_: Pid) -> io::Result<()> {
    Ok(())
}
