//! Reports the tests that cannot run on this machine. `scripts/check` counts the reports by reason.

use std::fmt;

use super::environment::isolated;
use super::print_uncaptured;

/// Why a test, or a part of it, does not run.
#[derive(Clone, Copy, Debug)]
pub enum Skip<'a> {
    /// This command has failed, which tests whether a program or a library is installed.
    NotInstalled(&'a str),
    NoNtfy,
    NotRoot,
    NoNamespaces,
    NoFuse,
    NoLoopDevice,
    InstalledCluster,
    /// The test is about a feature that the release under test lacks.
    NotInRelease,
}

impl Skip<'_> {
    /// Returns whether CI may skip a test for this reason. It must provide everything else.
    fn is_allowed_in_ci(self) -> bool {
        // Debian does not package ntfy, and containers have no loop devices.
        matches!(self, Skip::NoNtfy | Skip::NoLoopDevice | Skip::NotInRelease)
    }
}

impl fmt::Display for Skip<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Skip::NotInstalled(command) => write!(f, "`{command}` fails"),
            Skip::NoNtfy => f.write_str("ntfy is not installed; scripts/test/install_ntfy.sh installs it"),
            Skip::NotRoot => f.write_str("only root can run it"),
            Skip::NoNamespaces => {
                f.write_str("namespaces cannot be created, which needs `unshare`, `ip` and permission")
            }
            Skip::NoFuse => f.write_str("FUSE is unavailable, which needs /dev/fuse, and root or `fusermount3`"),
            Skip::NoLoopDevice => f.write_str("no loop device can be mounted and frozen"),
            Skip::InstalledCluster => f.write_str("this machine has a cluster in /etc/syncnet"),
            Skip::NotInRelease => f.write_str("the release lacks the feature"),
        }
    }
}

/// Reports that the current test, or a part of it, does not run. With `CI=true`, it fails unless the reason is allowed.
#[track_caller]
pub fn skip(reason: Skip<'_>) {
    let is_ci = std::env::var("CI").is_ok_and(|value| value == "true");
    assert!(!is_ci || reason.is_allowed_in_ci(), "CI must not skip this test: {reason}");
    print_uncaptured(&format!("SKIPPED {}: {reason}", std::thread::current().name().unwrap_or("a test")));
}

/// Returns whether a program succeeds with these arguments, and otherwise reports that the test is skipped.
#[track_caller]
pub fn is_installed(program: &str, args: &[&str]) -> bool {
    let runs = isolated(program).args(args).output().is_ok_and(|output| output.status.success());
    if !runs {
        skip(Skip::NotInstalled(&format!("{program} {}", args.join(" "))));
    }
    runs
}

#[track_caller]
pub fn has_curl() -> bool {
    is_installed("curl", &["--version"])
}
