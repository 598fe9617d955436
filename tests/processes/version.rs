//! Tests that `--version` identifies the build.

use std::process::Command;

use crate::support::cluster::current_build;
use crate::support::package_dir;
use crate::support::run::run;

#[test]
fn every_program_reports_its_version_commit_and_optimization() {
    let git = |args: &[&str]| {
        let output =
            Command::new("git").args(["--git-dir", ".git"]).args(args).current_dir(package_dir()).output().ok()?;
        String::from_utf8(output.stdout).ok().filter(|text| output.status.success() && !text.is_empty())
    };
    let head = git(&["reflog", "-1"]).and_then(|_| git(&["rev-parse", "HEAD"]));
    let commit = option_env!("SYNCNET_COMMIT").or(head.as_deref()).and_then(|commit| commit.get(..7));
    let details = match (commit, cfg!(unoptimized)) {
        (Some(commit), true) => format!(" ({commit}, unoptimized)"),
        (Some(commit), false) => format!(" ({commit})"),
        (None, true) => " (unoptimized)".to_string(),
        (None, false) => String::new(),
    };
    for program in ["syncnet", "syncnetctl", "syncnetd"] {
        let mut command = Command::new(current_build().join(program));
        command.arg("--version");
        assert_eq!(run(command, "").code(0).stdout, format!("{program} {}{details}\n", env!("CARGO_PKG_VERSION")));
    }
}
