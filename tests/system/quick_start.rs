//! Runs the demo, and the commands that it suggests, in a temporary checkout.

use std::fs;
use std::path::Path;

use crate::support::checkout::Checkout;
use crate::support::run::{Running, spawn};
use crate::support::skip::has_curl;
use crate::support::terminal::{STANDARD, Terminal as Window};
use crate::support::{read, wait_until};

const DEMO: &str = "scripts/demo.sh";
const WEB_UI: &str = "http://127.0.0.1:8010/";

/// Runs each input line, and prints its exit status after it.
const SHELL: &str = r#"trap 'kill $! 2>/dev/null' EXIT
while read -r line; do eval "$line" </dev/null 2>&1; printf '\n[exit %s]\n' $?; done"#;

/// A shell in a temporary checkout.
struct Terminal {
    shell: Running,
    commands: usize,
    checkout: Checkout,
}

impl Terminal {
    fn open() -> Option<Terminal> {
        let checkout = has_curl().then(Checkout::create)??;
        Some(Terminal { shell: spawn(checkout.command(&["bash", "-c", SHELL])), commands: 0, checkout })
    }

    /// Runs a command, and returns its output and exit status.
    #[track_caller]
    fn try_run(&mut self, line: &str) -> (String, String) {
        let before = self.shell.output().len();
        self.shell.write_stdin(&format!("{line}\n"));
        self.commands += 1;
        wait_until(line, || self.shell.output().matches("\n[exit ").count() == self.commands);
        let output = self.shell.output().split_off(before);
        let (text, status) = output.rsplit_once("\n[exit ").expect("an exit status");
        (text.to_string(), status.trim_end_matches("]\n").to_string())
    }

    #[track_caller]
    fn run(&mut self, line: &str) -> String {
        let (output, status) = self.try_run(line);
        assert_eq!(status, "0", "{line}\n{output}");
        output
    }

    /// Starts the demo in the background, and returns what it prints.
    fn start_demo(&mut self) -> String {
        self.run(&format!("{DEMO} >demo.log 2>&1 &"));
        let log = || fs::read_to_string(self.checkout.root.join("demo.log")).unwrap_or_default();
        wait_until("the demo starts or fails", || log().contains("Ctrl-C stops") || log().contains("syncnetctl:"));
        let output = log();
        assert!(output.contains("HEALTHY") && output.lines().any(|line| line.trim() == WEB_UI), "{output}");
        output
    }
}

fn is_empty(directory: &Path) -> bool {
    fs::read_dir(directory).expect("a readable directory").next().is_none()
}

#[test]
fn the_demo_serves_the_web_ui_and_leaves_no_files() {
    let Some(mut terminal) = Terminal::open() else { return };
    terminal.start_demo();
    assert!(terminal.run(&format!("curl -fsS -H 'Accept: text/html' {WEB_UI}")).contains("<html"));
    terminal.run("kill -INT $! && wait $!");
    assert!(is_empty(&terminal.checkout.root.join("tmp")), "temporary files were left behind");
}

#[test]
fn the_hints_of_the_demo_work_and_its_servers_end_with_it() {
    let Some(mut terminal) = Terminal::open() else { return };
    // The hints must override the settings for another cluster, and work in any directory.
    terminal.run("export SYNCNET_SERVERS=127.0.0.1:1 SYNCNET_TLS=sha256:$(printf %064d 0)");
    let output = terminal.start_demo();
    terminal.run("cd home");
    let hints: Vec<&str> = output.lines().filter(|line| line.contains("  # ")).collect();
    let [chat, send, curl, watch, kill] = hints[..] else { panic!("{output}") };
    terminal.run(send);
    terminal.run(curl);
    assert!(terminal.run(&watch.replace("  # ", " | head -n 1 # ")).contains("server1"));
    terminal.run(kill);
    terminal.run(&format!("echo 'after the failover' | {chat}"));
    let lobby = terminal.run("curl -fsS '127.0.0.1:8010/lobby/raw?poll=1'");
    assert_eq!(lobby.lines().collect::<Vec<_>>(), ["hello", "backup done", "after the failover"]);

    terminal.run("kill -KILL $!");
    wait_until("the demo's directory is removed", || is_empty(&terminal.checkout.root.join("tmp")));
    for port in [8010, 8011, 8012] {
        // curl exits with 7 if it cannot connect.
        wait_until("the servers exit", || terminal.try_run(&format!("curl -s 127.0.0.1:{port}/healthz")).1 == "7");
    }
}

#[test]
#[ignore = "CI: waits for the demo to restart a server"]
fn on_a_terminal_the_demo_has_a_tour_and_restarts_the_server_in_use() {
    let Some(checkout) = Checkout::create() else { return };
    let window = |words: &[&str]| Window::with_size(checkout.command(words).env("TERM", "xterm"), STANDARD);
    let mut demo = window(&[DEMO]);
    demo.expect_text("Ctrl-C stops");
    assert!(demo.screen().iter().any(|row| row.starts_with("HEALTHY")), "{demo:?}");
    let [path, chat, kill] = ["export PATH=", "take the tour", "  kill -9"].map(|text| demo.expect_text(text));
    let open = |line: &str| Window::with_size(checkout.beside(demo.id(), line).env("TERM", "xterm"), STANDARD);
    let mut chat = open(&format!("{path}; exec {chat}"));
    chat.expect_text("guide: Welcome!");
    chat.expect_text("open alert: db1 (/take db1)");
    let server = kill.split(['#', ';']).nth(1).and_then(|comment| comment.split_whitespace().last()).unwrap();
    assert_eq!(open(&kill).wait_for_exit(), Some(0));
    chat.expect_text(&format!("connection to {server} lost"));
    chat.enter("/take db1");
    chat.expect_text("you took");
    demo.expect_text(&format!("{server} has stopped"));
    demo.expect_text(&format!("{server} is running again"));
    demo.send_keys("\x03");
    assert_eq!(demo.wait_for_exit(), Some(0), "{demo:?}");
    assert!(is_empty(&checkout.root.join("tmp")), "temporary files were left behind");
}

/// Running the README's test command from a test would recurse, so only check that CI runs the same command.
#[test]
fn ci_runs_the_test_command_of_the_readme() {
    assert!(read("README.md").contains("\n$ cargo test\n"));
    assert!(read("scripts/check").contains("tests cargo test --locked --no-fail-fast\n"));
    assert!(read(".ci/run").contains("scripts/check"));
}
