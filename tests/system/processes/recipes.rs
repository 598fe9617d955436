//! Runs the commands of `docs/connect/scripts.md` and `docs/connect/job-monitors.md` as they are printed, in the environment of a cron job.

use std::fs;

use super::inbox_topic::new_account;
use super::jobs::write_program;
use super::monitors::{list, server};
use crate::support::cluster::{Cluster, current_build};
use crate::support::environment::isolated;
use crate::support::package_dir;
use crate::support::run::{RunOutput, run};
use crate::support::skip::has_curl;

/// Returns the scripts of a page, in order: its `console`, `sh` and `crontab` blocks, and the commands in its task tables.
fn scripts(page: &str) -> Vec<String> {
    let mut scripts = Vec::new();
    for (n, part) in fs::read_to_string(package_dir().join(page)).unwrap().split("```").enumerate() {
        let (language, body) = if n % 2 == 1 { part.split_once('\n').unwrap() } else { ("prose", part) };
        let body = body.replace("\\\n", "");
        match language {
            "sh" => scripts.push(body),
            "console" => {
                scripts.push(Vec::from_iter(body.lines().filter_map(|line| line.strip_prefix("$ "))).join("\n"))
            }
            "crontab" => {
                // Cron would cut the command at a percent sign.
                assert!(!body.contains('%'), "{body}");
                let (variables, jobs): (Vec<_>, Vec<_>) =
                    body.lines().partition(|line| line.starts_with(char::is_uppercase));
                let exports: String = variables.iter().map(|line| format!("export {line}\n")).collect();
                scripts.extend(jobs.iter().map(|line| exports.clone() + line.splitn(6, ' ').last().unwrap()));
            }
            "prose" => {
                let tables = body.split("\n\n").filter(|table| table.starts_with("| Task |"));
                let spans = tables.flat_map(|table| table.split('`').skip(1).step_by(2));
                let is_command = |span: &&str| span.contains("syncnet");
                scripts.extend(spans.filter(is_command).map(|span| span.replace("\\|", "|")));
            }
            _ => {}
        }
    }
    scripts
}

/// Runs a script as cron does: with `sh` in a new session, few variables and an empty pipe as stdin. A command that follows a
/// room is stopped after a second.
fn cron(cluster: &Cluster, script: &str) -> RunOutput {
    let stops = ["--no-follow", "--until", "--around", "--thread", "--pinned", "--export"];
    let follows = script.contains("tail ") && !stops.iter().any(|option| script.contains(option));
    let script = script.replace("10.0.0.1:8010", &cluster.http("server1"));
    let mut command = isolated("setsid");
    command.args(if follows { &["timeout", "1"][..] } else { &[] }).args(["/bin/sh", "-ec", &script]);
    let path = format!("{}:{}:/usr/bin:/bin", cluster.path("").display(), current_build().display());
    command.current_dir(cluster.path(""));
    command.env("PATH", path).env("HOME", cluster.path("")).env("LOGNAME", "bob").env("SHELL", "/bin/sh");
    let output = run(command, "");
    // Cron mails any output, so a recipe that works must not warn. The two users whom it puts on call have no destination.
    let expected = ["created the public room", "warning: ann has no", "warning: ann, bob have no", "no messages found"];
    let is_expected = |line: &str| expected.iter().any(|it| line.contains(it));
    assert!(output.stderr.lines().all(is_expected), "{output:?}");
    output.code(if follows { 124 } else { 0 })
}

/// Returns a cluster at which the Unix user has logged in, with the rooms and files that the pages take for granted.
fn prepare() -> Cluster {
    let cluster = server();
    new_account(&cluster, "ann");
    for name in ["make", "journalctl", "backup.sh", "report.sh"] {
        write_program(&cluster, name, "#!/bin/sh\necho done\n");
    }
    // Any other result would fail the script.
    write_program(&cluster, "logger", "#!/bin/sh\nexit 1\n");
    let login =
        format!("SYNCNET_PASSWORD='correct horse' syncnet login --new -s {} bob 2>&1", cluster.address("server1"));
    cron(&cluster, &login);
    cron(
        &cluster,
        "seq 20 | syncnet send ops; syncnet send logs hello; seq 3 | tee app.log >build.log; mkdir incoming",
    );
    cluster
}

#[test]
fn the_scripting_page_works_under_cron() {
    let cluster = prepare();
    let scripts = scripts("docs/connect/scripts.md");
    assert!(scripts.len() > 30, "{scripts:?}");
    for script in &scripts {
        cron(&cluster, script);
    }
    let titles = Vec::from_iter(list(&cluster, "alerts", "").into_iter().map(|alert| alert["title"].clone()));
    assert_eq!(titles, ["web2 is down"]);
    let history = cluster.messages("server1", "ops");
    for text in ["backup.sh has succeeded", "db1 has space again", "\"ci [bot]\"", "db1.log"] {
        assert!(history.stdout.contains(text), "{text}: {history:?}");
    }
    assert!(fs::read_to_string(cluster.path("ops.jsonl")).unwrap().contains("3 of 5 hosts"));
}

#[test]
fn the_monitors_page_works_under_cron() {
    let cluster = prepare();
    if !has_curl() {
        return;
    }
    cron(&cluster, "syncnet token new --scope post --room ops cron > syncnet.token");
    let scripts = scripts("docs/connect/job-monitors.md");
    assert!(scripts.len() > 8, "{scripts:?}");
    let (reports, changes): (Vec<_>, Vec<_>) = scripts.iter().partition(|script| !script.contains("syncnetctl"));
    for script in &reports {
        cron(&cluster, script);
        assert!(list(&cluster, "monitors", "").iter().all(|monitor| monitor["state"] == "up"), "{script}");
    }
    assert_eq!(list(&cluster, "monitors", "").len(), 2);
    write_program(&cluster, "backup.sh", "#!/bin/sh\necho disk full\nexit 3\n");
    cron(&cluster, &format!("{} || [ $? = 3 ]", reports[0]));
    assert_eq!(
        super::monitors::await_alert(&cluster)["text"],
        format!("The job exited with 3. Pinged by cron [bot] of bob on {}.\ndisk full", super::jobs::host())
    );
    changes.iter().for_each(|script| drop(cron(&cluster, script)));
    assert_eq!(list(&cluster, "monitors", "").len(), 1);
}
