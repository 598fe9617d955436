//! Uses the cluster of the start scripts from a shell on a terminal: the chat, alerts, a cron job, settings and backups.

use std::fs;

use crate::support::checkout::Checkout;
use crate::support::package_dir;
use crate::support::skip::has_curl;
use crate::support::terminal::Terminal;

const START: &str = "scripts/start_all_servers.sh";
const ALERTS: &str = "curl -s 127.0.0.1:8010/api/v1/alerts";
const NO_ALERTS: &str = r#""alerts":[]"#;

/// Runs each typed line, and prints its exit status after it. Like an interactive shell, it survives Ctrl-C.
const SHELL: &str = r#"trap : INT; while read -r line; do echo '[start]'; eval "$line"; echo "[exit $?]"; done"#;

struct Shell {
    terminal: Terminal,
    commands: usize,
    _checkout: Checkout,
}

impl Shell {
    fn open() -> Option<Shell> {
        let checkout = Checkout::create()?;
        let terminal =
            Terminal::start(checkout.command(&["bash", "-c", SHELL]).env("TERM", "xterm").env("NO_COLOR", "1"));
        Some(Shell { terminal, commands: 0, _checkout: checkout })
    }

    fn with_cluster() -> Option<Shell> {
        let mut shell = Shell::open()?;
        shell.run(&format!("{START} && export PATH=$PWD/target/release:$PATH"), 0, &["HEALTHY"]);
        Some(shell)
    }

    /// Runs a command while `user` operates it. Checks its exit status and output, and returns the output.
    #[track_caller]
    fn operate(&mut self, line: &str, user: impl FnOnce(&mut Terminal), status: u8, expected: &[&str]) -> String {
        self.terminal.send_keys(format!("{line}\n"));
        self.commands += 1;
        user(&mut self.terminal);
        self.terminal.wait_until(line, |it| it.raw().matches("[exit ").count() == self.commands);
        let output = self.terminal.raw().rsplit("[start]").next().expect("some output").to_string();
        for text in expected.iter().chain([&format!("[exit {status}]").as_str()]) {
            assert!(output.contains(text), "expected {text:?} from {line}\n{output}");
        }
        output
    }

    #[track_caller]
    fn run(&mut self, line: &str, status: u8, expected: &[&str]) -> String {
        self.operate(line, |_| (), status, expected)
    }
}

#[test]
fn messages_and_alerts_survive_a_leader_kill_and_a_restart() {
    if !has_curl() {
        return;
    }
    let Some(mut shell) = Shell::open() else { return };
    // The quick start has built the demo, and nothing may build again.
    shell.run("cargo build --profile demo && echo 'exit 1' >tools/cargo", 0, &[]);
    shell.run("export SYNCNET_BIN=$PWD/target/demo PATH=$PWD/target/demo:$PATH", 0, &[]);
    // Under multicast, all servers receive heartbeats on the group's port.
    shell.run(START, 0, &["HEALTHY", "8002/8020"]);
    let user = |terminal: &mut Terminal| {
        terminal.expect_text("you are in lobby");
        terminal.enter("hello");
        terminal.enter_last("/quit");
    };
    shell.operate("syncnet lobby", user, 0, &[]);
    shell.run("df -h / | syncnet send --multiline ops", 0, &[]);
    shell.run("syncnet send --replace db1-disk --priority 5 --title db1 ops 'the disk is full'", 0, &[]);
    shell.run("until syncnetctl status | grep 'server3  online  server3'; do sleep 0.1; done", 0, &[]);
    shell.run("kill -9 $(cat run/server3.pid)", 0, &[]);
    let user = |terminal: &mut Terminal| {
        terminal.wait_until("there is a new leader", |it| it.raw().contains("DEGRADED - server3 is offline"));
        terminal.send_keys("\x03");
    };
    shell.operate("syncnetctl watch", user, 0, &[]);
    shell.run(ALERTS, 0, &[r#""state":"firing""#, r#""title":"db1""#]);
    shell.run("syncnet send --replace db1-disk --tag resolved ops 'db1 has space again'", 0, &[]);
    shell.run(ALERTS, 0, &[NO_ALERTS]);
    shell.run("syncnet tail --no-follow ops", 0, &["ann: Filesystem", "\n         | ", "#resolved"]);
    shell.run("scripts/stop_all_servers.sh", 0, &["server1 stopped", "server2 stopped"]);
    shell.run(&format!("{START} && syncnet tail --no-follow lobby"), 0, &["ann: hello"]);
}

#[test]
fn the_crontab_line_of_the_manual_works_under_cron_through_a_leader_kill() {
    if !has_curl() {
        return;
    }
    let Some(mut shell) = Shell::with_cluster() else { return };
    let page = fs::read_to_string(package_dir().join("docs/connect/job-monitors.md")).unwrap();
    let line = page
        .lines()
        .find_map(|line| line.trim().strip_circumfix("30 2 * * * ", "./backup.sh"))
        .expect("a crontab line");
    let cron = |command: &str| format!(r#": | env -i HOME="$HOME" LOGNAME=ann PATH="$PATH" {line} {command}"#);
    // The leader posts a monitor's alert after the ping was acknowledged.
    let await_alerts = |text: &str| format!("until {ALERTS} | grep -F '{text}'; do sleep 0.1; done");
    shell.run(&cron("ls /missing"), 2, &[]);
    shell.run(&await_alerts("backup has failed"), 0, &["exited with 2", "/missing"]);
    shell.run(&format!("kill -9 $(cat run/server3.pid); {}", cron("false")), 1, &[]);
    shell.run(&cron("true"), 0, &[]);
    shell.run(&await_alerts(NO_ALERTS), 0, &[]);
    shell.run(&cron(r#"sh -c 'printf "caf\351"; false'"#), 1, &[]);
    shell.run(&await_alerts("caf"), 0, &[r#""first_seq":3,"#, r#""count":1"#]);
}

#[test]
fn settings_and_backups_work_on_the_cluster_of_the_start_scripts() {
    let Some(mut shell) = Shell::with_cluster() else { return };
    let set = "syncnetctl config set failure_timeout 10s && syncnetctl config set election lcr && syncnetctl status";
    let output = shell.run(set, 0, &["failure_timeout = 10s"]);
    assert!(!output.contains("in force"), "{output}");

    shell.run("syncnet send ops kept", 0, &[]);
    let error = shell.run("syncnetctl backup create backup", 2, &["stop all servers and start them again"]);
    let [_, command, _, setting, _] = error.split('`').collect::<Vec<_>>()[..] else { panic!("{error}") };
    shell.run(command, 0, &[]);
    shell.run(&format!(r"sed -i '/^\[cluster]/a {setting}' conf/cluster.toml"), 0, &[]);
    shell.run(&format!("scripts/stop_all_servers.sh && {START}"), 0, &["HEALTHY"]);
    shell.run("syncnetctl backup create backup && syncnetctl backup verify backup", 0, &["1 readable message"]);

    // The start script still gets the status of a closed cluster, in any directory.
    shell.run("SYNCNET_PASSWORD='correct horse' syncnetctl user add bob && syncnetctl config set auth closed", 0, &[]);
    shell.run(&format!("(cd home && ../{START})"), 0, &["HEALTHY"]);
}
