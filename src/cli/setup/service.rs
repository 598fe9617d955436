//! Controls the installed server through systemd.

use std::path::Path;
use std::process::Command;

/// This is the test that sd_booted(3) documents.
pub(super) fn has_systemd() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

/// Runs `systemctl ACTION syncnetd`.
pub(super) fn run(action: &str) -> Result<(), String> {
    let cause = match Command::new("systemctl").args([action, "--quiet", "syncnetd.service"]).status() {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    };
    Err(format!("`systemctl {action} syncnetd` failed ({cause}); see `journalctl -u syncnetd`"))
}
