//! A temporary checkout in which the manual's commands run as printed, with the shipped configuration and its ports.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tempfile::TempDir;

use super::cluster::current_build;
use super::package_dir;

/// Replaces `cargo build --profile PROFILE`, so that the tests need no second build. It provides the test's programs.
const CARGO: &str = r#"#!/bin/sh
[ "$1 $2" = 'build --profile' ] && { [ "$3" = release ] || grep -qx "\[profile.$3\]" Cargo.toml; } || exit 101
mkdir -p "target/$3"
for program in syncnet syncnetctl syncnetd; do
    [ -e "target/$3/$program" ] || ln "$PROGRAMS/$program" "target/$3" 2>/dev/null || cp "$PROGRAMS/$program" "target/$3"
done
"#;

const STOP: &str = "scripts/stop_all_servers.sh";
const FILES: [&str; 6] =
    ["scripts/demo.sh", "scripts/common.sh", "scripts/start_all_servers.sh", STOP, "conf/cluster.toml", "Cargo.toml"];
const UNSHARE: [&str; 3] = ["-rnpf", "--mount-proc", "--kill-child"];

static FIXED_PORTS: Mutex<()> = Mutex::new(());

pub struct Checkout {
    /// A path that needs quoting.
    pub root: PathBuf,
    /// Held if there are no private namespaces, because only one cluster can then run at a time.
    ports: Option<MutexGuard<'static, ()>>,
    _directory: TempDir,
}

impl Checkout {
    pub fn create() -> Checkout {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a directory");
        let root = directory.path().join("ann's checkout");
        for name in ["scripts", "conf", "tools", "home", "tmp"] {
            fs::create_dir_all(root.join(name)).expect("a writable directory");
        }
        // The scripts find the checkout by resolving their own path, so they must be copies.
        for file in FILES {
            fs::copy(package_dir().join(file), root.join(file)).expect("a writable directory");
        }
        fs::write(root.join("tools/cargo"), CARGO).expect("a writable directory");
        fs::set_permissions(root.join("tools/cargo"), fs::Permissions::from_mode(0o755)).expect("our own file");
        let is_isolated = succeeds(Command::new("unshare").args(UNSHARE).args(["ip", "link", "set", "lo", "up"]));
        let ports = (!is_isolated).then(|| FIXED_PORTS.lock().unwrap_or_else(PoisonError::into_inner));
        Checkout { root, ports, _directory: directory }
    }

    /// Returns a command that runs `words` in the checkout, in private namespaces if possible.
    pub fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new("env");
        if self.ports.is_none() {
            command.arg("unshare").args(UNSHARE).args(["sh", "-c", r#"ip link set lo up && exec "$@""#, "sh"]);
        }
        let path = format!("PATH={}:{}", self.root.join("tools").display(), std::env::var("PATH").expect("a PATH"));
        command.args(["env", &path]).args(words).current_dir(&self.root);
        // Keep the user's own settings, keys and proxies out of the test.
        command.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
        command.env("PROGRAMS", current_build()).env("USER", "ann");
        command.env("HOME", self.root.join("home")).env("TMPDIR", self.root.join("tmp"));
        command
    }
}

impl Drop for Checkout {
    fn drop(&mut self) {
        if self.ports.is_some() {
            let _ = self.command(&[STOP]).output();
        }
    }
}

fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}

/// Returns whether curl is installed, and otherwise says that the test is skipped.
pub fn has_curl() -> bool {
    let is_installed = succeeds(Command::new("curl").arg("--version"));
    if !is_installed {
        crate::support::skip_outside_ci("curl is not installed");
    }
    is_installed
}

/// Returns the text under a second-level heading of a page.
pub fn section(page: &str, heading: &str) -> String {
    let text = fs::read_to_string(package_dir().join(page)).expect("a page of the manual");
    let (_, rest) = text.split_once(&format!("\n## {heading}\n")).unwrap_or_else(|| panic!("{page} lacks {heading}"));
    rest.split("\n## ").next().unwrap_or(rest).to_string()
}

/// Returns the commands that follow a prompt in that section.
pub fn commands(page: &str, heading: &str) -> Vec<String> {
    section(page, heading).lines().filter_map(|line| line.strip_prefix("$ ")).map(str::to_string).collect()
}
