//! Runs Helm once, with limits on its time, memory and output. Helm has no such limits of its own.

use std::io;
use std::process::{Output, Stdio};
use std::time::Duration;

use rustix::process::Pid;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::Command;

use super::error::{Cause, RenderError};
use super::workspace::{Running, Workspace};

/// The limit on elapsed time. It is generous, so that a busy machine does not change the result.
const MAX_TIME: Duration = Duration::from_mins(2);
const MAX_OUTPUT_BYTES: usize = 32 << 20;

pub async fn run(mut command: Command, input: &[u8], workspace: &Workspace) -> Result<Output, RenderError> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut running = workspace.spawn(command).map_err(not_run)?;
    // Helm reads its values before it loads the chart, so the limits apply before any template runs.
    limit_resources(running.pid).map_err(not_run)?;
    match tokio::time::timeout(MAX_TIME, communicate(&mut running, input)).await {
        Ok(result) => result,
        Err(_) => Err(Cause::TooSlow.into()),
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
    const MAX_MEMORY_BYTES: u64 = 1 << 30;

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
