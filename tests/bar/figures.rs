//! Helpers for measurements: percentiles, unit conversions, and a process's memory and CPU time from `/proc`.

use std::time::Duration;

/// Returns a percentile of the sorted durations. `share` is a fraction, such as 0.99 for p99.
pub(crate) fn percentile(sorted: &[Duration], share: f64) -> Duration {
    if sorted.is_empty() {
        return Duration::ZERO;
    }
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "few values"
    )]
    let rank = ((sorted.len() as f64 * share).ceil() as usize).clamp(1, sorted.len());
    sorted[rank - 1]
}

pub(crate) fn median(mut times: Vec<Duration>) -> Duration {
    times.sort_unstable();
    percentile(&times, 0.5)
}

pub(crate) fn millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1000.0
}

#[expect(clippy::cast_precision_loss, reason = "memory of a process")]
pub(crate) fn mib(bytes: u64) -> f64 {
    bytes as f64 / f64::from(1 << 20)
}

/// Lists all processes.
pub(crate) fn pids() -> impl Iterator<Item = u32> {
    std::fs::read_dir("/proc").unwrap().filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
}

/// Reads a memory field of `/proc/PID/status`, such as `VmRSS`, and converts it to bytes.
pub(crate) fn memory(pid: u32, line: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let value = status.lines().find_map(|text| text.strip_prefix(line)?.strip_prefix(':'));
    let kilobytes = value.and_then(|text| text.trim().strip_suffix(" kB")?.trim().parse::<u64>().ok());
    kilobytes.unwrap_or_default() * 1024
}

/// Reads fields of `/proc/PID/stat`, numbered as in `man 5 proc`. They are zero if the process is gone.
fn stat<const N: usize>(pid: u32, numbers: [usize; N]) -> [u64; N] {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    // The second field is the program's name in parentheses, and may contain spaces.
    let fields: Vec<&str> = stat.rsplit_once(')').map_or("", |(_, rest)| rest).split_whitespace().collect();
    numbers.map(|number| fields.get(number - 3).and_then(|text| text.parse().ok()).unwrap_or_default())
}

/// Assumes 100 clock ticks per second, as Linux reports.
const fn from_ticks(ticks: u64) -> Duration {
    Duration::from_millis(ticks * 10)
}

/// Returns the user and system CPU time that a process has used so far.
pub(crate) fn cpu(pid: u32) -> Duration {
    let [user, system] = stat(pid, [14, 15]);
    from_ticks(user + system)
}

/// Returns the CPU time of the children that a process has waited for.
pub(crate) fn cpu_of_ended_children(pid: u32) -> Duration {
    let [user, system] = stat(pid, [16, 17]);
    from_ticks(user + system)
}

/// Returns the CPU time of a process and its children, whether they run or have ended.
pub(crate) fn cpu_with_children(pid: u32) -> Duration {
    let is_child = |other: &u32| stat(*other, [4]) == [u64::from(pid)];
    loop {
        let ended = cpu_of_ended_children(pid);
        let running: Duration = pids().filter(is_child).map(cpu).sum();
        // A child that has ended meanwhile may be in neither sum.
        if cpu_of_ended_children(pid) == ended {
            return cpu(pid) + ended + running;
        }
    }
}

/// Runs `work`, and also returns the share of the machine's CPU time that was idle meanwhile.
pub(crate) fn with_idle_share<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let read = || {
        let text = std::fs::read_to_string("/proc/stat").unwrap();
        let ticks: Vec<u64> = text.split_whitespace().skip(1).take(8).map(|n| n.parse().unwrap()).collect();
        // The fifth column is the idle time during which a process waited for the disk.
        (from_ticks(ticks[3] + ticks[4]), from_ticks(ticks.iter().sum()))
    };
    let (idle_before, all_before) = read();
    let output = work();
    let (idle, all) = read();
    (output, idle.saturating_sub(idle_before).div_duration_f64(all.saturating_sub(all_before)))
}

/// The number in the environment variable `name`, with which a check can be tried at another size.
pub(crate) fn size(name: &str, default: u32) -> u32 {
    std::env::var(name).map_or(default, |text| text.parse().expect(name))
}
