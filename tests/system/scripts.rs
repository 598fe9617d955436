//! Tests the start and stop scripts in a copy of the source tree with its own ports.

use std::fs;
use std::io::Write;
use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

use crate::support::cluster::{Cluster, Options, current_build};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::terminal::{WIDE, spawn_on_terminal};
use crate::support::{package_dir, wait_until};

/// A copy of the scripts, with the configuration of a cluster that is not running.
struct Tree {
    cluster: Cluster,
    root: PathBuf,
}

impl Tree {
    fn new() -> Tree {
        let cluster = Cluster::configured(Options::default());
        let root = cluster.path("tree");
        fs::create_dir_all(root.join("scripts")).expect("a writable directory");
        fs::create_dir_all(root.join("conf")).expect("a writable directory");
        for entry in fs::read_dir(package_dir().join("scripts")).expect("the scripts") {
            let from = entry.expect("a script").path();
            if from.is_dir() {
                continue;
            }
            let name = from.file_name().expect("a file");
            fs::copy(&from, root.join("scripts").join(name)).expect("a writable directory");
        }
        fs::copy(cluster.path("cluster.toml"), root.join("conf/cluster.toml")).expect("a writable directory");
        Tree { cluster, root }
    }

    fn command(&self, script: &str, args: &[&str]) -> Command {
        let mut command = isolated(self.root.join("scripts").join(script));
        // The scripts must work from any directory.
        command.args(args).current_dir("/").env("SYNCNET_BIN", current_build());
        command
    }

    #[track_caller]
    fn run(&self, script: &str, args: &[&str]) -> RunOutput {
        run(self.command(script, args), "")
    }

    fn log(&self, id: &str) -> String {
        fs::read_to_string(self.root.join(format!("logs/{id}.log"))).unwrap_or_default()
    }

    fn pid(&self, id: &str) -> String {
        fs::read_to_string(self.root.join(format!("run/{id}.pid"))).unwrap_or_default().trim().to_string()
    }
}

impl Drop for Tree {
    fn drop(&mut self) {
        let _ = self.command("stop_all_servers.sh", &[]).output();
    }
}

#[test]
fn starting_and_stopping_are_idempotent() {
    let tree = Tree::new();
    let started = tree.run("start_all_servers.sh", &["--wait", "60"]).code(0);
    assert!(started.stdout.contains("HEALTHY"), "{started:?}");
    tree.cluster.status(&[]).code(0);
    let pids = ["server1", "server2", "server3"].map(|id| tree.pid(id));

    let again = tree.run("start_all_servers.sh", &[]).code(0);
    assert!(again.stdout.contains(&format!("server1 is already running (pid {})", pids[0])), "{again:?}");
    tree.run("start_server1.sh", &[]).code(3);
    assert_eq!(["server1", "server2", "server3"].map(|id| tree.pid(id)), pids);

    // Restart one server in the foreground, and stop it with the same script.
    tree.run("stop_all_servers.sh", &["server1"]).code(0);
    tree.cluster.status(&[]).code(1);
    let foreground = spawn(tree.command("start_server1.sh", &[]));
    wait_until("server1 is back", || tree.cluster.status(&[]).status.success());
    tree.run("stop_all_servers.sh", &["server1"]).code(0);
    let ended = foreground.wait().code(0);
    assert!(ended.stderr.contains("server1 stopped"), "{ended:?}");

    let stopped = tree.run("stop_all_servers.sh", &[]).code(0);
    assert_eq!(stopped.lines(), ["server2 stopped", "server3 stopped"]);
    let nothing = tree.run("stop_all_servers.sh", &[]).code(0);
    assert!(nothing.stdout.starts_with("Nothing to stop"), "{nothing:?}");
    for id in ["server1", "server2", "server3"] {
        let log = tree.log(id);
        assert!(log.contains(&format!("{id} stopped")), "{log}");
        assert!(tree.root.join(format!("data/{id}/identity")).exists());
    }
}

#[test]
fn server_ids_in_single_quotes_are_recognized() {
    let tree = Tree::new();
    let file = tree.root.join("conf/cluster.toml");
    let text = fs::read_to_string(&file).expect("a readable file").replace('"', "'");
    fs::write(&file, text).expect("a writable directory");
    let output = tree.run("start_server.sh", &[]).code(2);
    assert!(output.stderr.contains("server1 server2 server3"), "{output:?}");
}

#[test]
fn the_scripts_work_through_a_symlink() {
    let tree = Tree::new();
    let link = tree.cluster.path("stop");
    symlink(tree.root.join("scripts/stop_all_servers.sh"), &link).expect("a writable directory");
    let mut command = isolated(link);
    command.env("CDPATH", tree.cluster.path(""));
    let ran = run(command, "").code(0);
    assert!(ran.stdout.starts_with("Nothing to stop"), "{ran:?}");
    assert!(tree.root.join("run/lock").exists());
}

#[test]
fn a_failed_start_is_rolled_back_and_reported() {
    let tree = Tree::new();
    let _taken = TcpListener::bind(("127.0.0.1", tree.cluster.servers[1].client_port)).expect("a free port");
    let failed = tree.run("start_all_servers.sh", &[]).code(1);
    assert!(failed.stderr.contains("server2 exited with code 3"), "{failed:?}");
    assert!(failed.stderr.contains("last lines of logs/server2.log"), "{failed:?}");
    let nothing = tree.run("stop_all_servers.sh", &[]).code(0);
    assert!(nothing.stdout.starts_with("Nothing to stop"), "{nothing:?}");
}

#[test]
fn a_stale_pid_file_does_not_kill_an_unrelated_process() {
    let tree = Tree::new();
    let mut bystander = isolated("sleep").arg("60").spawn().expect("sleep");
    fs::create_dir_all(tree.root.join("run")).expect("a writable directory");
    fs::write(tree.root.join("run/server1.pid"), bystander.id().to_string()).expect("a writable directory");
    tree.run("stop_all_servers.sh", &[]).code(0);
    let is_alive = bystander.try_wait().expect("a valid child process").is_none();
    let _ = bystander.kill();
    let _ = bystander.wait();
    assert!(is_alive);
    tree.run("start_server.sh", &["server9"]).code(2);
    tree.run("stop_all_servers.sh", &["../etc"]).code(2);
}

#[test]
fn another_cluster_on_the_same_ports_is_not_reported_as_started() {
    let mut tree = Tree::new();
    tree.cluster.launch_all();
    tree.cluster.await_healthy();
    let failed = tree.run("start_all_servers.sh", &["--wait", "60"]).code(1);
    assert!(failed.stderr.contains("exited with code 3") && !failed.stdout.contains("HEALTHY"), "{failed:?}");
}

#[test]
fn closing_the_terminal_stops_only_a_foreground_server_without_nohup() {
    for (line, stops) in [
        ("scripts/start_server3.sh", true),
        ("exec scripts/start_server3.sh", true),
        ("nohup scripts/start_server3.sh", false),
        ("scripts/start_all_servers.sh", false),
    ] {
        let tree = Tree::new();
        // The tests themselves may run under nohup.
        let mut shell = isolated("env");
        shell.args(["--default-signal=HUP", "bash", "--norc", "-i"]).current_dir(&tree.root);
        let (mut shell, mut terminal) =
            spawn_on_terminal(shell.env("SYNCNET_BIN", current_build()).env("HOME", &tree.root), WIDE);
        writeln!(terminal, "{line}").unwrap();
        wait_until(line, || tree.log("server3").contains("listening on"));
        let survives_a_reload = || {
            let reloads = || tree.log("server3").matches("reopened the log file").count();
            let before = reloads();
            kill_process(Pid::from_raw(tree.pid("server3").parse().unwrap()).unwrap(), Signal::HUP).unwrap();
            wait_until("the reload is logged", || reloads() > before);
            // The script checks its terminal five times a second.
            std::thread::sleep(Duration::from_millis(500));
            let response = tree.cluster.http_request("server3", "GET /livez HTTP/1.0\r\n");
            assert!(response.starts_with("HTTP/1.1 200"), "{line}: {response}");
        };
        survives_a_reload();
        drop(terminal);
        wait_until("the shell exits", || shell.try_wait().unwrap().is_some());
        match stops {
            true => wait_until(line, || tree.log("server3").contains("server3 stopped")),
            false => survives_a_reload(),
        }
    }
}
