//! A temporary checkout in which the manual's commands run as printed, with the shipped configuration and its ports.
//! Private namespaces hide the ports and the configuration of any cluster that this machine has.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use super::cluster::current_build;
use super::environment::isolated;
use super::package_dir;
use super::skip::{Skip, skip};

/// Replaces `cargo build --profile PROFILE`, so that the tests need no second build. It provides the test's programs.
const CARGO: &str = r#"#!/bin/sh
[ "$1 $2" = 'build --profile' ] && { [ "$3" = release ] || grep -qx "\[profile.$3\]" Cargo.toml; } || exit 101
mkdir -p "target/$3"
for program in syncnet syncnetctl syncnetd; do
    [ -e "target/$3/$program" ] || ln "$PROGRAMS/$program" "target/$3" 2>/dev/null || cp "$PROGRAMS/$program" "target/$3"
done
"#;

const FILES: [&str; 6] = [
    "scripts/demo.sh",
    "scripts/common.sh",
    "scripts/start_all_servers.sh",
    "scripts/stop_all_servers.sh",
    "conf/cluster.toml",
    "Cargo.toml",
];

/// Prepares the namespaces, and runs its arguments.
const ENTER: &str =
    r#"ip link set lo up && { [ ! -d /etc/syncnet ] || mount -t tmpfs none /etc/syncnet; } && exec "$@""#;

/// Copies what the scripts need of a checkout, and adds the substitute for Cargo in `tools`.
pub fn copy_checkout(root: &Path) {
    for name in ["scripts", "conf", "tools"] {
        fs::create_dir_all(root.join(name)).expect("a writable directory");
    }
    // The scripts find the checkout by resolving their own path, so they must be copies.
    for file in FILES {
        fs::copy(package_dir().join(file), root.join(file)).expect("a writable directory");
    }
    fs::write(root.join("tools/cargo"), CARGO).expect("a writable directory");
    fs::set_permissions(root.join("tools/cargo"), fs::Permissions::from_mode(0o755)).expect("our own file");
}

pub struct Checkout {
    /// A path that needs quoting.
    pub root: PathBuf,
    _directory: TempDir,
}

impl Checkout {
    /// Reports that the test is skipped, and returns `None`, if namespaces cannot be created.
    pub fn create() -> Option<Checkout> {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a directory");
        let root = directory.path().join("ann's checkout");
        copy_checkout(&root);
        for name in ["home", "tmp"] {
            fs::create_dir(root.join(name)).expect("a writable directory");
        }
        let checkout = Checkout { root, _directory: directory };
        if !checkout.command(&["true"]).output().is_ok_and(|output| output.status.success()) {
            skip(Skip::NoNamespaces);
            return None;
        }
        Some(checkout)
    }

    /// Returns a command that runs `words` in the checkout. Its child processes end with it.
    pub fn command(&self, words: &[&str]) -> Command {
        let mut command = isolated("unshare");
        command.args(["-rnpf", "--mount-proc", "--kill-child", "sh", "-c", ENTER, "sh"]).args(words);
        self.with_environment(command)
    }

    /// Returns a command that runs a shell line in the namespaces of the running [`Checkout::command`] with this process ID.
    pub fn beside(&self, process: u32, line: &str) -> Command {
        let mut command = isolated("nsenter");
        let processes = format!("--pid=/proc/{process}/ns/pid_for_children");
        command.args([
            "-t",
            &process.to_string(),
            "-U",
            "-n",
            "-m",
            "--preserve-credentials",
            &processes,
            "bash",
            "-c",
            line,
        ]);
        self.with_environment(command)
    }

    fn with_environment(&self, mut command: Command) -> Command {
        let path = format!("{}:{}", self.root.join("tools").display(), std::env::var("PATH").expect("a PATH"));
        command.current_dir(&self.root).env("PATH", path).env("PROGRAMS", current_build()).env("USER", "ann");
        command.env("HOME", self.root.join("home")).env("TMPDIR", self.root.join("tmp"));
        command
    }
}
