//! Tests the `syncnetctl` binary without a cluster.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::process::{Command, Output, Stdio};

use syncnet::model::Response;
use syncnet::protocol::native::encode_response;

use crate::support::environment::isolated;

/// Returns a command that runs in `dir`, isolated from the user's settings.
fn syncnetctl(dir: &tempfile::TempDir, args: &[&str]) -> Command {
    let mut command = isolated(env!("CARGO_BIN_EXE_syncnetctl"));
    command.args(args).current_dir(dir).env("HOME", dir.path());
    command
}

fn run(args: &[&str]) -> Output {
    let dir = tempfile::tempdir().unwrap();
    syncnetctl(&dir, args).output().unwrap()
}

/// Returns an address that nothing listens on, by binding a port and releasing it.
fn unused_address() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.local_addr().unwrap().to_string()
}

#[track_caller]
fn expect(output: &Output, code: i32, stdout: &str, stderr: &str) {
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    let shown = format!("status {:?}\nstdout:\n{out}\nstderr:\n{err}", output.status.code());
    assert_eq!(output.status.code(), Some(code), "{shown}");
    assert!(out.contains(stdout) && err.contains(stderr), "{shown}");
}

#[test]
fn status_is_unknown_when_no_server_responds() {
    let address = unused_address();
    let expected = format!("{{\"cluster\":null,\"health\":\"unknown\",\"servers\":[{{\"id\":\"{address}\"");
    expect(&run(&["status", "--json", "-s", &address]), 3, &expected, &address);
    let output = run(&["status", "--simple", "-s", &address]);
    expect(&output, 3, &format!("{address} offline\n"), "-s HOST:PORT");
    let output = run(&["check", "-s", &address]);
    expect(&output, 3, &format!("SYNCNET UNKNOWN - No server answers\n{address}: no connection"), "");
    // Some monitoring programs merge stdout and stderr.
    assert!(output.stderr.is_empty());
    for bench in ["publish", "fanout", "idle"] {
        expect(&run(&["bench", bench, "-s", &address]), 3, "", "no server responded");
    }
    let output = run(&["status", "-s", &address]);
    expect(&output, 3, "Summary: 0/1 servers online, 0 leader(s)\n", &address);
}

#[test]
fn a_server_cannot_inject_escape_sequences() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let server = std::thread::spawn(move || {
        let text = "go\x1b[2J away".to_string();
        let mut bytes = Vec::new();
        encode_response(1, &Response::Fatal { text }, &mut bytes);
        let (mut stream, _) = listener.accept().unwrap();
        stream.write_all(&bytes).unwrap();
        // Read until the client disconnects: closing with unread input would reset the connection and discard the
        // response.
        let _ = stream.read_to_end(&mut bytes);
    });
    let output = run(&["status", "-s", &address]);
    expect(&output, 3, "", "go\u{FFFD}[2J away");
    server.join().unwrap();
}

#[test]
fn usage_errors_raise_no_alarm_and_point_to_the_help() {
    expect(&run(&["status", "--jsn"]), 3, "", "did you mean --json?; see syncnetctl status --help");
    expect(&run(&["status", "--json", "-s", "here:"]), 3, "", "\"here:\"");
    expect(&run(&["watch", "-i", "0"]), 2, "", "--interval must be greater than 0");
    expect(
        &run(&[]),
        2,
        "",
        "status, check, ready, watch, alert, monitor, oncall, test-endpoint, test-sso, user, invite, integration, token, ban, audit, room, lead, member, config, reset-time, backup, restore, retire, rejoin, log, init, install, secret, cert, demo, bench or completions",
    );
    expect(&run(&["bench"]), 2, "", "publish, fanout, failover or idle");
    expect(&run(&["bench", "publish", "--pin", "65000"]), 2, "", "--pin");
    let dir = tempfile::tempdir().unwrap();
    let output = syncnetctl(&dir, &["status"]).env("SYNCNET_SERVERS", "here:").output().unwrap();
    expect(&output, 3, "", "SYNCNET_SERVERS");
}

#[test]
fn send_with_an_id_needs_a_persistent_key() {
    let mut send = isolated(env!("CARGO_BIN_EXE_syncnet"));
    send.args(["send", "--id", "x", "--timeout", "0.1", "-u", "ann", "-s", &unused_address(), "ops", "hi"]);
    expect(&send.env("HOME", "/dev/null").output().unwrap(), 2, "", "SYNCNET_KEY_FILE");
}

#[test]
fn help_and_version_go_to_stdout() {
    expect(&run(&["--help"]), 0, "Usage: syncnetctl status", "");
    expect(&run(&["status", "--help"]), 0, "--simple", "");
    expect(&run(&["--version"]), 0, &format!("syncnetctl {}", env!("CARGO_PKG_VERSION")), "");
}

#[test]
fn a_closed_pipe_is_not_an_error() {
    let dir = tempfile::tempdir().unwrap();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let output = syncnetctl(&dir, &["--help"]).stdout(writer).stderr(Stdio::piped()).spawn().unwrap();
    expect(&output.wait_with_output().unwrap(), 0, "", "");

    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let args = ["watch", "-i", "0.1", "-s", &unused_address()];
    let mut watch = syncnetctl(&dir, &args).stdout(writer).spawn().unwrap();
    assert_eq!(watch.wait().unwrap().code(), Some(0));
}

#[test]
fn an_idle_program_exits_when_its_pipe_closes() {
    let dir = tempfile::tempdir().unwrap();
    let args = ["watch", "-i", "0.1", "-s", &unused_address()];
    let mut watch = syncnetctl(&dir, &args).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(watch.stdout.take().unwrap()).lines();
    assert!(lines.next().is_some());
    drop(lines);
    assert_eq!(watch.wait().unwrap().code(), Some(0));

    let mut tail = isolated(env!("CARGO_BIN_EXE_syncnet"));
    tail.args(["tail", "-s", &unused_address(), "ops"]);
    let mut tail = tail.stdout(Stdio::piped()).spawn().unwrap();
    drop(tail.stdout.take());
    assert_eq!(tail.wait().unwrap().code(), Some(0));
}

#[test]
fn watch_prints_changes_until_interrupted() {
    let dir = tempfile::tempdir().unwrap();
    let args = ["watch", "-i", "0.1", "-s", &unused_address()];
    let mut watch = syncnetctl(&dir, &args).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(watch.stdout.take().unwrap()).lines();
    for kind in ["server", "leader none", "health UNKNOWN - No server answers"] {
        let line = lines.next().unwrap().unwrap();
        assert!(line.split_once("Z ").unwrap().1.starts_with(kind), "{line}");
    }
    let pid = rustix::process::Pid::from_child(&watch);
    rustix::process::kill_process(pid, rustix::process::Signal::INT).unwrap();
    assert_eq!(watch.wait().unwrap().code(), Some(0));
    assert!(lines.next().is_none(), "nothing changed, so nothing more may be printed");
}
