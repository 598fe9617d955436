//! Runs the commands of the README's quick start, in a temporary directory and on free ports.

mod support;

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::Command;

use support::cluster::{Cluster, Options, current_build};
use support::package_dir;
use support::run::{RunOutput, run};

const START: &str = "scripts/start_all_servers.sh";
const STOP: &str = "scripts/stop_all_servers.sh";

/// The quick start's commands, in order. Each entry has the command's prefix and the strings that its standard output
/// must contain.
const STEPS: &[(&str, &[&str])] = &[
    (START, &["server1 started", "server2 started", "server3 started", "HEALTHY"]),
    ("export PATH=", &[]),
    ("syncnet send ", &[]),
    ("curl ", &[r#""message":"backup done""#]),
    ("syncnet tail ", &["the disk of db1 is full", "backup done"]),
    ("syncnet search ", &["the disk of db1 is full"]),
    ("syncnetctl status", &["3/3 servers online", "HEALTHY"]),
    (STOP, &["server1 stopped", "server2 stopped", "server3 stopped"]),
];

fn read(path: &str) -> String {
    fs::read_to_string(package_dir().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns the commands in the first code block of the quick start.
fn quick_start_commands(readme: &str) -> Vec<&str> {
    let (_, section) = readme.split_once("\n## Quick start\n").expect("a quick start section");
    let block = section.split("```").nth(1).expect("a code block");
    block.lines().filter_map(|line| line.strip_prefix("$ ")).collect()
}

/// Returns the HTTP address of the first server in the shipped configuration.
fn default_http_address() -> String {
    let config = read("conf/cluster.toml");
    let port = config.lines().find_map(|line| line.strip_prefix("http_port = ")?.split(' ').next());
    format!("127.0.0.1:{}", port.expect("an http_port"))
}

/// A stand-in for a built checkout: the real scripts, the test's binaries, and a configuration with free ports.
/// Dropping it stops its servers.
struct Checkout {
    cluster: Cluster,
    root: PathBuf,
    /// The `export` commands run so far. Each command runs in a new shell, so these are replayed first.
    exports: String,
}

impl Checkout {
    fn new() -> Checkout {
        let cluster = Cluster::configured(Options { unicast: true, slow_timing: true, ..Options::default() });
        let root = cluster.path("checkout");
        for directory in ["scripts", "conf", "target", "home"] {
            fs::create_dir_all(root.join(directory)).expect("a writable directory");
        }
        // The scripts find the checkout by resolving their own path, so they must be copies.
        for entry in fs::read_dir(package_dir().join("scripts")).expect("a readable directory") {
            let script = entry.expect("a directory entry");
            if script.path().is_file() {
                fs::copy(script.path(), root.join("scripts").join(script.file_name())).expect("a writable directory");
            }
        }
        fs::copy(cluster.path("cluster.toml"), root.join("conf/cluster.toml")).expect("a writable directory");
        symlink(current_build(), root.join("target/release")).expect("a writable directory");
        Checkout { cluster, root, exports: String::new() }
    }

    fn shell(&self, line: &str) -> Command {
        let servers: Vec<String> =
            self.cluster.servers.iter().map(|server| format!("127.0.0.1:{}", server.client_port)).collect();
        let mut shell = Command::new("bash");
        shell.args(["-e", "-c", &format!("{}{line}", self.exports)]).current_dir(&self.root);
        // Keep the user's own settings, keys and proxies out of the test.
        shell.env_clear().env("PATH", std::env::var_os("PATH").expect("a PATH"));
        shell.env("HOME", self.root.join("home")).env("USER", "ann");
        shell.env("SYNCNET_BIN", self.root.join("target/release")).env("SYNCNET_SERVERS", servers.join(","));
        shell
    }

    /// Runs a command against this checkout's ports, and asserts that it succeeds.
    #[track_caller]
    fn run(&mut self, line: &str) -> RunOutput {
        let default_address = default_http_address();
        assert!(
            !line.replace(&default_address, "").contains("127.0.0.1"),
            "not an address of the first server: {line}"
        );
        let line = line.replace(&default_address, &self.cluster.http("server1"));
        let output = run(self.shell(&line), "").code(0);
        if line.starts_with("export ") {
            self.exports += &format!("{line}\n");
        }
        output
    }

    fn server_pids(&self) -> Vec<String> {
        let pid = |id: &str| fs::read_to_string(self.root.join(format!("run/{id}.pid"))).expect("a PID file");
        self.cluster.servers.iter().map(|server| pid(&server.id).trim().to_string()).collect()
    }
}

impl Drop for Checkout {
    fn drop(&mut self) {
        let _ = self.shell(STOP).output();
    }
}

#[test]
fn the_quick_start_works() {
    if Command::new("curl").arg("--version").output().is_err() {
        assert!(std::env::var("CI").as_deref() != Ok("true"), "curl is required in CI");
        eprintln!("skipped: curl is not installed");
        return;
    }
    let readme = read("README.md");
    let commands = quick_start_commands(&readme);
    assert_eq!(commands.len(), STEPS.len(), "update STEPS to match the README: {commands:#?}");
    let web_ui = format!("http://{}/", default_http_address());
    assert!(readme.contains(&format!("<{web_ui}>")), "README.md does not link to {web_ui}");

    let mut checkout = Checkout::new();
    let mut pids = Vec::new();
    for (command, (prefix, expected)) in commands.iter().zip(STEPS) {
        assert!(command.starts_with(prefix), "update STEPS to match the README: {command}");
        let output = checkout.run(command);
        for text in *expected {
            assert!(output.stdout.contains(text), "expected {text:?} in the output{output:?}");
        }
        if *prefix == START {
            pids = checkout.server_pids();
            let page = checkout.run(&format!("curl -fsS -H 'Accept: text/html' {web_ui}"));
            assert!(page.stdout.contains("<html"), "{page:?}");
        }
    }
    for pid in pids {
        // A process that has exited but has not been reaped has an empty command line.
        let command_line = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        assert!(command_line.is_empty(), "server process {pid} is still running");
    }
}

/// Running the README's test command from a test would recurse, so only check that CI runs the same command.
#[test]
fn ci_runs_the_test_command_of_the_readme() {
    assert!(read("README.md").contains("| Run the tests | `cargo test` |"));
    assert!(read("scripts/check").contains("step tests cargo test"));
    assert!(read(".ci/run").contains("scripts/check"));
}
