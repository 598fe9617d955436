//! Jobs that report with `send --run` or `--tee` behave as they do without SyncNet, and a ping never claims a false success.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::ExitStatusExt;
use std::process::Command;

use rustix::process::Signal;
use serde_json::Value;

use super::inbox_topic::{as_user, new_account};
use super::monitors::{await_alert, await_no_alert, list, server};
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::wait_until;

/// Returns a command that runs a script in the cluster's directory, with its programs in `PATH`.
pub fn shell(cluster: &Cluster, program: &str, script: &str) -> Command {
    let client = cluster.command("syncnet", &[]);
    let mut command = isolated(program);
    command.args(["-c", script]).current_dir(cluster.path(""));
    command.envs(client.get_envs().filter_map(|(name, value)| Some((name, value?))));
    command.env("PATH", format!("{}:/usr/bin:/bin", crate::support::cluster::current_build().display()));
    command
}

pub fn sh(cluster: &Cluster, script: &str) -> RunOutput {
    run(shell(cluster, "bash", script), "")
}

pub fn write_program(cluster: &Cluster, name: &str, text: &str) {
    // A child of another test could inherit an open descriptor of this file, which makes it busy.
    fs::write(cluster.path("program.new"), text).unwrap();
    fs::set_permissions(cluster.path("program.new"), fs::Permissions::from_mode(0o755)).unwrap();
    sh(cluster, &format!("cp -p program.new {name}")).code(0);
}

pub fn host() -> String {
    fs::read_to_string("/proc/sys/kernel/hostname").unwrap().trim().to_string()
}

/// Returns shell code that waits for a file, or for the end of the test.
pub fn await_file(name: &str) -> String {
    format!("while [ ! -e {name} ] && [ -e cluster.toml ]; do sleep 0.02; done")
}

/// Each job, with the end of its output as an alert shows it.
const JOBS: [(&str, &str, &str); 6] = [
    ("silent", "true", ""),
    ("noisy", r"for n in $(seq 200); do echo out @nobody$n; printf '\033[1m%s%%\r' $n >&2; done; cat", ""),
    ("binary", r"head -c 100000 /bin/sh; printf '\377\0 caf\351'; exit 9", "caf"),
    ("huge", "seq -f %0999g 20000; echo the end; exit 1", "the end"),
    ("failing", "echo no space left >&2; exit 3", "no space left"),
    ("killed", "echo working; kill -KILL $$", "working\nKilled by SIGKILL."),
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Condition {
    Healthy,
    FailingOver,
    Down,
    Revoked,
}

fn jobs_are_unharmed(condition: Condition) {
    let mut cluster = Cluster::start(Options::default());
    let token = new_account(&cluster, "ann").token;
    as_user(&cluster, "ann", &["send", "ops", "hello"]);
    match condition {
        Condition::Down => cluster.kill_all(),
        Condition::Revoked => drop(as_user(&cluster, "ann", &["token", "revoke", "phone"])),
        _ => {}
    }
    let is_up = matches!(condition, Condition::Healthy | Condition::FailingOver);
    let timeout = if is_up { "" } else { "--timeout 1" };
    for (name, job, end) in JOBS {
        // The job waits at its start, where the leader can be killed.
        write_program(&cluster, name, &format!("#!/bin/sh\ntouch started; {}\n{job}\n", await_file("go")));
        fs::write(cluster.path("go"), "").unwrap();
        let expected = run(shell(&cluster, "bash", &format!("exec ./{name} >expected")), "input\n");
        let expected_code = expected.status.code().unwrap_or(137);
        for line in [
            format!("exec syncnet send {timeout} --run ops -- ./{name} >actual"),
            format!("exec syncnet send {timeout} --run --monitor {name} --every 1h ops -- ./{name} >actual"),
            format!("./{name} | syncnet send {timeout} --tee log >actual; exit ${{PIPESTATUS[0]}}"),
        ] {
            ["go", "started"].iter().for_each(|file| fs::remove_file(cluster.path(file)).unwrap());
            let mut command = shell(&cluster, "bash", &line);
            command.env("SYNCNET_TOKEN", &token);
            let mut running = spawn(command);
            running.write_stdin("input\n");
            wait_until("the job has started", || cluster.path("started").exists());
            if condition == Condition::FailingOver {
                cluster.kill("server3");
            }
            fs::write(cluster.path("go"), "").unwrap();
            let actual = running.wait();
            let [left, right] = ["expected", "actual"].map(|file| fs::read(cluster.path(file)).unwrap());
            assert!(left == right, "{name}: {} bytes instead of {}: {actual:?}", right.len(), left.len());
            if line.contains("--tee") {
                assert_eq!(actual.status.code(), Some(expected_code), "{actual:?}");
                assert!(is_up || left.is_empty() || actual.stderr.contains("syncnet: "), "{actual:?}");
            } else {
                assert_eq!(actual.status, expected.status, "{actual:?}");
                assert_eq!(without_notes(&actual.stderr), expected.stderr, "{actual:?}");
                assert_eq!(actual.stderr.contains("was not reported"), !is_up, "{actual:?}");
                assert!(condition != Condition::Healthy || actual.stderr == expected.stderr, "{actual:?}");
            }
            if condition == Condition::FailingOver {
                cluster.launch("server3");
                cluster.await_leader("server3");
            }
        }
        if is_up {
            check_reports(&cluster, name, expected_code, end);
        }
    }
}

/// Removes SyncNet's own lines, which may interrupt a line of the job.
fn without_notes(stderr: &str) -> String {
    let mut parts = stderr.split("syncnet: ");
    let first = parts.next().unwrap_or_default();
    parts.map(|part| part.split_once('\n').map_or("", |(_, rest)| rest)).fold(first.to_string(), |all, rest| all + rest)
}

/// Checks that a failure has one alert as a message and one from its monitor, and that a success has none.
fn check_reports(cluster: &Cluster, name: &str, code: i32, end: &str) {
    let monitors = list(cluster, "monitors", "");
    let state = &monitors.iter().find(|monitor| monitor["name"] == name).unwrap()["state"];
    assert_eq!(state, if code == 0 { "up" } else { "down" });
    let is_about = |message: &Value| message["title"].as_str().is_some_and(|title| title.contains(name));
    let messages = || Vec::from_iter(cluster.messages("server1", "ops").json().into_iter().filter(is_about));
    wait_until("the reports are posted", || messages().len() == if code == 0 { 1 } else { 2 });
    for message in messages() {
        let text = message["text"].as_str().unwrap();
        assert!(text.starts_with(&format!("The job exited with {code}")) && text.contains(end), "{message}");
        assert!(text.lines().next().unwrap().ends_with(&format!(" on {}.", host())), "{message}");
        assert_eq!(message["priority"], if code == 0 { 3 } else { 4 });
    }
}

#[test]
fn jobs_are_unharmed_by_a_healthy_cluster() {
    jobs_are_unharmed(Condition::Healthy);
}

#[test]
#[ignore = "CI: restarts the leader 18 times"]
fn jobs_are_unharmed_by_a_failover() {
    jobs_are_unharmed(Condition::FailingOver);
}

#[test]
fn jobs_are_unharmed_by_an_outage() {
    jobs_are_unharmed(Condition::Down);
}

#[test]
fn jobs_are_unharmed_by_a_revoked_token() {
    jobs_are_unharmed(Condition::Revoked);
}

#[test]
fn a_signal_reaches_the_job_and_its_death_is_reported() {
    let cluster = server();
    let job = "trap 'echo reloaded' USR1; echo ready; while [ -e cluster.toml ]; do sleep 0.05; done";
    let line = format!("exec nohup syncnet send --run --monitor job --every 1h ops -- sh -c \"{job}\"");
    let running = spawn(shell(&cluster, "sh", &line));
    let has_started = || list(&cluster, "monitors", "").first().is_some_and(|monitor| monitor["state"] == "started");
    wait_until("the start is reported", || running.output() == "ready\n" && has_started());
    running.signal(Signal::HUP);
    running.signal(Signal::USR1);
    wait_until("the job has handled the signal", || running.output().ends_with("reloaded\n"));
    running.signal(Signal::TERM);
    let ended = running.wait();
    assert_eq!(ended.status.signal(), Some(Signal::TERM.as_raw()), "{ended:?}");
    assert_eq!(
        await_alert(&cluster)["text"],
        format!("The job exited with 143. Pinged by ann on {}.\nready\nreloaded\nKilled by SIGTERM.", host())
    );
    sh(&cluster, "syncnet send --run --monitor job ops -- true").code(0);
    await_no_alert(&cluster);
    // `timeout` signals its child, and then the whole group.
    sh(&cluster, "timeout 1 syncnet send --run --monitor job ops -- sleep 60").code(124);
    await_alert(&cluster);
}

#[test]
fn a_job_runs_as_it_would_from_a_shell() {
    let cluster = server();
    sh(&cluster, "syncnet send ops hello; touch data").code(0);
    write_program(&cluster, "plain", "echo \"$@\"\n");
    for (line, code, stdout) in [
        ("--run ops -- ./plain --json -- -u 'a  b'", 0, "--json -- -u a  b\n"),
        (r"--run ops -- printf %s $'\xff' | od -An -tx1", 0, " ff\n"),
        ("--run ops -- sh -c 'for n in 1 2 3; do echo $n; echo e$n >&2; done' 2>&1", 0, "1\ne1\n2\ne2\n3\ne3\n"),
        ("--run ops -- yes | head -1; exit ${PIPESTATUS[0]}", 141, "y\n"),
        ("--run ops -- echo lost >/dev/full", 1, ""),
        ("--run ops -- ./missing", 127, ""),
        ("--run ops -- ./data", 126, ""),
        ("--run --monitor unknown ops -- echo ran", 0, "ran\n"),
        ("--run --monitor job --every 1s ops -- echo ran", 0, "ran\n"),
        ("--run --config missing.toml ops -- echo ran", 0, "ran\n"),
        // The command returns while the process that its job has left behind keeps writing.
        (&format!("--run ops -- sh -c '({}; echo late) &'; echo back; touch go", await_file("go")), 0, "back\nlate\n"),
        ("--run --id 1 ops -- echo ran", 2, ""),
        ("--run --monitor job --every daily ops -- echo ran 2>&1 | tail -1", 0, "syncnet: the command was not run\n"),
        ("--run ops echo ran", 2, ""),
        ("--run ops text -- echo ran", 2, ""),
        ("--run --json ops -- echo ran", 2, ""),
        ("ops -- echo ran", 0, ""),
        ("ops --run -- echo ran", 2, ""),
        ("--quiet ops hello", 2, ""),
    ] {
        assert_eq!(sh(&cluster, &format!("syncnet send {line}")).code(code).stdout, stdout, "{line}");
    }
    // What passes on the output of a background process holds no lock of the script.
    let job = format!("sh -c '({}) 9>&- &'", await_file("unlocked"));
    let line = format!("(flock 9; syncnet send --run ops -- {job}) 9>lock; flock -n lock echo free; touch unlocked");
    assert_eq!(sh(&cluster, &line).code(0).stdout, "free\n");
    let titles = Vec::from_iter(list(&cluster, "alerts", "").into_iter().map(|alert| alert["title"].clone()));
    assert_eq!(titles, ["yes", "echo", "missing", "data"].map(|name| format!("{name} has failed")));
    sh(&cluster, "syncnet send --run --replace job -p 5 -t nightly other -- false").code(1);
    assert_eq!(list(&cluster, "alerts", "?room=other")[0]["priority"], 5);
    sh(&cluster, "syncnet send --run --replace job -p 5 --tag firing -t nightly other -- true").code(0);
    assert!(list(&cluster, "alerts", "?room=other").is_empty());
}

#[test]
fn a_report_has_the_output_that_the_job_logs_through_another_process() {
    let cluster = server();
    write_program(
        &cluster,
        "job",
        "#!/bin/bash\nexec > >(read -r line; sleep 0.05; echo $line)\necho disk full\nexit 1\n",
    );
    sh(&cluster, "syncnet send --run --monitor job --every 1h ops -- ./job").code(1);
    assert_eq!(
        await_alert(&cluster)["text"],
        format!("The job exited with 1. Pinged by ann on {}.\ndisk full", host())
    );
}

#[test]
fn a_daemon_keeps_its_output_when_the_callers_process_group_is_killed() {
    let cluster = server();
    let daemon = format!("touch started; {}; echo late", await_file("go"));
    write_program(
        &cluster,
        "job",
        &format!("PATH=/usr/bin:/bin\nsetsid sh -c '{daemon}' &\n{}\n", await_file("started")),
    );
    let caller = "PATH=${PATH%%:*} syncnet send --run ops -- ./job; kill -TERM 0";
    assert_eq!(sh(&cluster, &format!("setsid -w sh -c '{caller}'; touch go")).stdout, "late\n");
}

#[test]
fn a_schedule_that_cannot_be_set_does_not_cost_a_job_its_alert() {
    let mut cluster = Cluster::configured(Options { single_server: true, ..Options::default() });
    cluster.launch_under("server1", &["env", "SYNCNETD_MAX_LEVEL=8"]);
    cluster.await_serving("server1");
    wait_until("the monitor exists", || sh(&cluster, "syncnet send --monitor job --every 1h ops").status.success());
    for (zone, timing, cause) in [
        ("UTC", "--schedule @daily", "SYNCNETD_MAX_LEVEL"),
        ("CET-1", "--schedule @daily", "the local time zone has no name"),
        ("UTC", "--every 1s", "between 10 seconds and 366 days"),
    ] {
        let line = format!("TZ={zone} syncnet send --run --monitor job {timing} ops --");
        let stderr = sh(&cluster, &format!("{line} false")).code(1).stderr;
        assert!(stderr.contains("schedule was not set") && stderr.contains(cause), "{stderr}");
        await_alert(&cluster);
        sh(&cluster, &format!("{line} true")).code(0);
        await_no_alert(&cluster);
    }
}

#[test]
fn a_failed_job_opens_an_alert_even_without_its_monitor() {
    let cluster = server();
    for (options, cause) in [
        // The room does not exist at first.
        ("--monitor dump", "add --every"),
        ("--monitor dump", "add --every"),
        ("--monitor dump --every 1s", "between 10 seconds and 366 days"),
        ("--monitor dump --schedule @daily --tz Berlin", "unknown time zone"),
        ("--monitor 'no name' --every 1h", "name"),
    ] {
        let line = format!("syncnet send --run {options} ops -- sh -c");
        let stderr = sh(&cluster, &format!("{line} 'echo no space; exit 7'")).code(7).stderr;
        assert_eq!(stderr.matches("got no ping").count(), 1, "{stderr}");
        let text = await_alert(&cluster)["text"].as_str().unwrap().to_string();
        assert!([cause, "exited with 7", &host()].iter().all(|part| text.contains(part)), "{text}");
        sh(&cluster, &format!("{line} true")).code(0);
        await_no_alert(&cluster);
    }
    // The user corrects the command after the failure.
    sh(&cluster, "syncnet send --run --monitor dump ops -- false").code(1);
    await_alert(&cluster);
    let corrected = "syncnet send --run --monitor dump --every 1h ops -- true";
    assert_eq!(sh(&cluster, corrected).code(0).stderr, "");
    await_no_alert(&cluster);
    let last = || cluster.messages("server1", "ops").numbers("seq").pop();
    let resolution = last();
    sh(&cluster, corrected).code(0);
    assert_eq!(last(), resolution, "a ping posts no message");
}

#[test]
fn a_quiet_job_prints_its_output_only_if_it_fails() {
    let cluster = server();
    sh(&cluster, "syncnet send ops hello").code(0);
    let job =
        |end: &str| sh(&cluster, &format!("syncnet send --run --quiet ops -- sh -c 'echo out; echo err >&2; {end}'"));
    for (end, code, stdout, stderr) in [("true", 0, "", ""), ("exit 3", 3, "out\n", "err\n")] {
        let ended = job(end).code(code);
        assert_eq!((&*ended.stdout, &*ended.stderr), (stdout, stderr));
    }
    let long = job("seq 1000000; false").code(1).stdout;
    assert!(
        long.starts_with("out\n1\n") && long.contains("[…]") && long.ends_with("\n1000000\n") && long.len() < 4 << 20
    );
}

#[test]
fn a_ping_neither_takes_a_command_for_text_nor_ends_its_producer() {
    let cluster = server();
    let ping = "syncnet send --monitor job --every 1h";
    sh(&cluster, "syncnet send ops hello; mkdir bin").code(0);
    ["backup.sh", "bin/nightly.sh", "backup"].iter().for_each(|name| write_program(&cluster, name, "touch ran\n"));
    for text in ["backup.sh", "./backup --all", "'./backup --all'", "/bin/true", "nightly.sh"] {
        let sent = sh(&cluster, &format!("PATH=$PATH:$PWD/bin {ping} ops -- {text}")).code(2);
        assert!(sent.stderr.contains("add --run"), "{sent:?}");
    }
    assert!(list(&cluster, "monitors", "").is_empty());
    for text in ["-- test passed", "-- missing.sh", "-- /tmp is fine", "./backup.sh"] {
        assert!(sh(&cluster, &format!("{ping} ops {text}")).code(0).stderr.contains("the text is ignored"), "{text}");
    }
    assert_eq!(sh(&cluster, &format!("{ping} --exit-code 0 ops -- ./backup.sh")).code(0).stderr, "");
    assert!(!cluster.path("ran").exists());

    for program in ["sh", "bash"] {
        let script = |line: &str| run(shell(&cluster, program, line), "").code(0);
        let piped = script(&format!("{{ sleep 0.3; seq 100000 && touch {program}.done; }} | {ping} ops"));
        assert!(
            cluster.path(&format!("{program}.done")).exists() && piped.stderr.contains("exit code is unknown"),
            "{piped:?}"
        );
        for (n, wrapper) in ["", "timeout 60", "flock lock timeout 60"].into_iter().enumerate() {
            script(&format!("{{ sleep 0.3; seq 100000 && touch {program}{n}; }} | {wrapper} {ping} ops"));
            assert!(cluster.path(&format!("{program}{n}")).exists(), "the job was cut off behind {wrapper:?}");
            let looped = script(&format!("seq 3 | while read -r n; do {wrapper} {ping} ops; echo $n; done"));
            assert_eq!((&*looped.stdout, &*looped.stderr), ("1\n2\n3\n", ""));
        }
    }
    // Like ssh, this process keeps the pipe open.
    let mut held = cluster.spawn_syncnet(&["send", "--monitor", "job", "ops"]);
    let stdin = held.stdin.take();
    assert_eq!(held.wait().code(0).stderr, "");
    drop(stdin);
}
