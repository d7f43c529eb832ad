//! Measures child processes, with the help of `/proc`.

use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};

/// What a piece of work cost.
pub struct Cost {
    /// Seconds of CPU time, of all child processes and theirs.
    pub cpu: f64,
    pub elapsed: f64,
}

pub fn cost_of(work: impl FnOnce()) -> Cost {
    let started = Instant::now();
    let before = seconds_of_children();
    work();
    Cost { cpu: seconds_of_children() - before, elapsed: started.elapsed().as_secs_f64() }
}

/// Runs `command`. Returns its cost, its peak memory in MiB without that of its children, and how it ended.
pub fn measure(command: &mut Command) -> (Cost, f64, ExitStatus) {
    let mut peak: f64 = 0.0;
    let mut status = ExitStatus::default();
    let cost = cost_of(|| {
        let mut child = command.spawn().expect("it starts");
        while child.try_wait().expect("it runs").is_none() {
            peak = peak.max(peak_of(child.id()).unwrap_or_default());
            std::thread::sleep(Duration::from_millis(2));
        }
        status = child.wait().expect("it ends");
    });
    (cost, peak, status)
}

/// Returns the peak memory of a running process, in MiB.
fn peak_of(process: u32) -> Option<f64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    Some(line.trim().trim_end_matches(" kB").parse::<f64>().ok()? / 1024.0)
}

/// Returns the total CPU time of all finished child processes, in seconds. It adds the fields `cutime` and `cstime` of
/// `/proc/self/stat`, which are in hundredths of a second.
fn seconds_of_children() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("Linux");
    let (_, fields) = stat.rsplit_once(") ").expect("a name");
    fields.split(' ').skip(13).take(2).map(|ticks| ticks.parse::<f64>().expect("a number")).sum::<f64>()
        / 100.0
}
