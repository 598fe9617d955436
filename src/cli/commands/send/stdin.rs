//! Finds out what stdin is, and who else uses it.

use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::fs::{FileType, fstat};
use rustix::process::{getpid, getsid};

use crate::limits;

/// How many milliseconds a running parent gets to close its ends of the pipe. A shell does that just after it has
/// started the last command of a pipeline.
const PARENT_CHECKS: usize = 200;

pub(super) fn is_file() -> bool {
    fstat(io::stdin()).is_ok_and(|stat| FileType::from_raw_mode(stat.st_mode).is_file())
}

/// Returns whether stdin is a pipe of which the caller holds neither end, as in `job | syncnet send`. In a
/// `while read` loop the caller reads from it, and under ssh it writes to it. A caller that cannot be inspected counts as
/// holding it.
pub(super) fn is_own_pipe() -> bool {
    let pipe = std::fs::read_link("/proc/self/fd/0").ok().filter(|link| link.to_string_lossy().starts_with("pipe:"));
    let Some(pipe) = pipe else { return false };
    let parent = caller();
    for _ in 0..PARENT_CHECKS {
        let stat = std::fs::read_to_string(parent.join("stat")).unwrap_or_default();
        let is_waiting = stat.rsplit_once(") ").is_some_and(|(_, state)| state.starts_with('S'));
        let Ok(descriptors) = std::fs::read_dir(parent.join("fd")) else { return false };
        let is_pipe = |path: &Path| match std::fs::read_link(path) {
            Ok(link) => link == pipe,
            Err(error) => error.kind() != io::ErrorKind::NotFound,
        };
        if !descriptors.flatten().any(|entry| is_pipe(&entry.path())) {
            return true;
        }
        if is_waiting || is_pipe(&parent.join("fd/0")) {
            break;
        }
        std::thread::sleep(Duration::from_millis(1));
    }
    false
}

/// Returns the directory in `/proc` of the nearest ancestor that is not a wrapper such as `timeout` or `flock`. A wrapper's
/// command line ends with that of this process, and it holds the pipe without ever reading it.
fn caller() -> PathBuf {
    let own = [&b"\0"[..], &std::fs::read("/proc/self/cmdline").unwrap_or_default()].concat();
    let parent_of = |process: &PathBuf| {
        let status = std::fs::read_to_string(process.join("status")).ok()?;
        Some(Path::new("/proc").join(status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim()))
    };
    let is_wrapper = |process: &PathBuf| std::fs::read(process.join("cmdline")).is_ok_and(|line| line.ends_with(&own));
    let parent = Path::new("/proc").join(std::os::unix::process::parent_id().to_string());
    std::iter::successors(Some(parent.clone()), parent_of).find(|process| !is_wrapper(process)).unwrap_or(parent)
}

/// Returns whether this process leads its session, which no command of a pipeline does.
pub(super) fn leads_session() -> bool {
    getsid(None).is_ok_and(|leader| leader == getpid())
}

/// Lets the producer finish instead of ending it with SIGPIPE.
pub(super) fn discard() {
    let _ = io::copy(&mut io::stdin().take(limits::CLIENT_DISCARDED_BYTES_MAX), &mut io::sink());
}
