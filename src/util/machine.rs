//! Operating system queries and settings for this process: CPU time, memory, CPU affinity and file descriptors.

use std::net::{IpAddr, UdpSocket};

use rustix::process::{Resource, getrlimit, setrlimit};
use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
use rustix::time::{ClockId, clock_gettime};

use crate::types::Usage;

/// Returns this process's resource usage so far, and the CPU that the calling thread is running on.
#[must_use]
pub fn usage() -> Usage {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    let total_us = time.tv_sec.unsigned_abs() * 1_000_000 + time.tv_nsec.unsigned_abs() / 1000;
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let [user, pages] = parse_stat(&stat).unwrap_or_default();
    // User time is only available in clock ticks, but total CPU time is available in nanoseconds. System time is
    // computed as the difference.
    let tick_us = 1_000_000 / rustix::param::clock_ticks_per_second().max(1);
    let user_us = (user * tick_us).min(total_us);
    Usage {
        user_us,
        system_us: total_us - user_us,
        resident_bytes: pages * rustix::param::page_size() as u64,
        processors: processors(),
        processor: u16::try_from(sched_getcpu()).unwrap_or(u16::MAX),
        turn_most_us: 0,
        turn_longest_us: 0,
        is_unoptimized: super::build::IS_UNOPTIMIZED,
    }
}

/// Parses the user CPU time (in clock ticks) and the resident set size (in pages) from `/proc/PID/stat`. See
/// proc_pid_stat(5).
fn parse_stat(stat: &str) -> Option<[u64; 2]> {
    // The program name is in parentheses and may contain anything, including parentheses.
    let (_, rest) = stat.rsplit_once(')')?;
    let fields: Vec<&str> = rest.split_whitespace().collect();
    let number = |n: usize| fields.get(n - 3).and_then(|field| field.parse().ok());
    Some([number(14)?, number(24)?])
}

/// Returns the CPUs that the calling thread may run on.
#[must_use]
pub fn processors() -> Vec<u16> {
    let Ok(set) = sched_getaffinity(None) else {
        return Vec::new();
    };
    let max = u16::try_from(CpuSet::MAX_CPU).unwrap_or(u16::MAX);
    (0..max).filter(|n| set.is_set(usize::from(*n))).collect()
}

/// Pins the calling thread, and threads that it spawns later, to the given CPUs.
///
/// # Errors
/// Fails if none of the CPUs exists or is permitted.
pub fn pin(processors: &[u16]) -> std::io::Result<()> {
    let mut set = CpuSet::new();
    for n in processors.iter().filter(|n| usize::from(**n) < CpuSet::MAX_CPU) {
        set.set(usize::from(*n));
    }
    Ok(sched_setaffinity(None, &set)?)
}

/// Lowers the priority of the calling thread, for background work. The thread must not hold a contended lock for long.
/// Contrary to POSIX, niceness is per thread on Linux; see sched(7).
pub fn lower_thread_priority() {
    // Ignore errors. If this is not permitted, the thread just keeps its priority.
    let _ = rustix::process::nice(10);
}

/// Raises the open file limit to `wanted`, as far as the system allows, and returns the resulting limit.
#[must_use]
pub fn raise_descriptors(wanted: u64) -> u64 {
    let mut limit = getrlimit(Resource::Nofile);
    if let (Some(current), maximum) = (limit.current, limit.maximum)
        && current < wanted
    {
        limit.current = Some(maximum.map_or(wanted, |maximum| maximum.min(wanted)));
        if let Err(error) = setrlimit(Resource::Nofile, limit) {
            log::warn!("cannot raise the open file limit above {current}: {error}");
            limit.current = Some(current);
        }
    }
    limit.current.unwrap_or(u64::MAX)
}

/// Returns the host name, or an empty string if it is not set.
#[must_use]
pub fn hostname() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Returns whether `ip` is an address of this machine. Sends nothing.
pub(crate) fn has_address(ip: IpAddr) -> bool {
    // With `ip_nonlocal_bind`, any address can be bound, but only an assigned one can be the source of a connection.
    UdpSocket::bind((ip, 0)).and_then(|socket| socket.connect(socket.local_addr()?)).is_ok()
}

/// Returns whether the kernel supports IPv6 sockets.
pub(crate) fn has_ipv6() -> bool {
    UdpSocket::bind((std::net::Ipv6Addr::UNSPECIFIED, 0)).is_ok()
}

/// Returns the name and id of each user in `/etc/passwd`.
pub(crate) fn users() -> Vec<(String, u32)> {
    let parse = |line: &str| {
        let mut fields = line.split(':');
        Some((fields.next()?.to_string(), fields.nth(1)?.parse().ok()?))
    };
    std::fs::read_to_string("/etc/passwd").unwrap_or_default().lines().filter_map(parse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lowering_priority_affects_only_the_calling_thread() {
        let nice = || rustix::process::nice(0).unwrap();
        let before = nice();
        let worker = std::thread::spawn(move || {
            lower_thread_priority();
            nice()
        });
        assert_eq!(worker.join().unwrap(), (before + 10).min(19));
        assert_eq!(nice(), before);
    }

    #[test]
    fn program_name_cannot_forge_stat_fields() {
        let rest = "S 1 2 3 4 5 6 7 8 9 10 700 80 0 0 20 0 9 0 22 23 2400 25";
        let stat = format!("4711 (a) 1 (b) {rest}\n");
        assert_eq!(parse_stat(&stat), Some([700, 2400]));
        assert_eq!(parse_stat("4711 (a) S 1 2"), None);
        assert_eq!(parse_stat(""), None);
    }

    #[test]
    fn reports_nonzero_usage() {
        let before = usage();
        let mut sum = 0_u64;
        while usage().user_us + usage().system_us < before.user_us + before.system_us + 1000 {
            sum = sum.wrapping_add(1);
        }
        let after = usage();
        assert!(after.user_us + after.system_us > before.user_us + before.system_us, "{sum}");
        assert!(after.resident_bytes > 100_000, "{after:?}");
        assert!(!after.processors.is_empty());
    }

    #[test]
    fn thread_can_be_pinned() {
        let pinned = std::thread::spawn(|| {
            let first = processors()[0];
            pin(&[first]).unwrap();
            (processors(), first, usage().processor)
        });
        let (processors, first, current) = pinned.join().unwrap();
        assert_eq!((processors, current), (vec![first], first));
        assert!(pin(&[]).is_err());
    }
}
