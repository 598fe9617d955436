//! Cleans up a temporary cluster if this process dies without doing so itself, for example from SIGKILL.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// Reads lists of process IDs until the pipe closes, which the kernel does when this process dies.
const SCRIPT: &str = r#"pids=; while read -r line; do pids=$line; done; kill -KILL $pids; rm -rf -- "$1""#;

/// A shell that outlives this process. Dropping it ends the shell without any cleanup.
pub(in crate::cli::status) struct Watchdog(Child);

impl Watchdog {
    /// Starts a watchdog that removes `directory`. Returns `None` on a system without a shell.
    pub fn start(directory: &Path) -> Option<Watchdog> {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", SCRIPT, "syncnet-watchdog"]).arg(directory);
        // In its own process group, it survives a signal to ours.
        shell.process_group(0).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        shell.spawn().ok().map(Watchdog)
    }

    /// Sets the processes to kill. Call it again soon after reaping one, because its ID can then be reused.
    pub fn watch(&mut self, processes: impl Iterator<Item = u32>) {
        if let Some(pipe) = &mut self.0.stdin {
            let list = String::from_iter(processes.map(|id| format!("{id} ")));
            let _ = pipe.write_all((list + "\n").as_bytes());
        }
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
