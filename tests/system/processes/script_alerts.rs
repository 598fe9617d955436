//! Scripts open, resolve and manage alerts, whatever their output and their environment are.

use serde_json::json;

use super::inbox_topic::new_account;
use super::jobs::{sh, shell};
use super::monitors::{await_alert, await_no_alert, list, server};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;

fn last_text(cluster: &Cluster) -> String {
    cluster.syncnet(&["tail", "--json", "--last", "1", "--no-follow", "ops"], "").code(0).texts("text").remove(0)
}

#[test]
fn no_output_costs_an_alert_or_its_resolution() {
    let cluster = server();
    for (output, start, end) in [
        (r"printf '  0%%\r 50%%\rcurl: (22) 404\n'", "0%\n 50%", "curl: (22) 404"),
        (r"printf 'Gr\366\337e'", "Größe", "Größe"),
        (r"printf '\377\376o\0k\0'", "ok", "ok"),
        (r"printf 'a\033[31'", "a", "31"),
        ("head -c 1000 /dev/zero", "(unprintable", "output)"),
        ("seq 20000", "1\n2\n", "19999\n20000"),
        ("seq 2000000", "1\n2\n", "1999999\n2000000"),
        ("{ echo start; head -c 300000 /bin/bash; echo; echo end; }", "start", "end"),
    ] {
        for (options, alerts) in [("-p 5 -t db1", 1), ("--tag resolved", 0)] {
            sh(&cluster, &format!("set -o pipefail; {output} | syncnet send --multiline --replace k {options} ops"))
                .code(0);
            let text = last_text(&cluster);
            assert!(text.starts_with(start) && text.ends_with(end), "{output}: {text}");
            assert_eq!(list(&cluster, "alerts", "").len(), alerts, "{output}");
        }
    }
    for (line, code, start) in [
        (r"printf 'caf\351\n' | syncnet send -p 5 --replace k ops", 0, "café"),
        ("seq 1000000 | tr '\\n' '\\r' | syncnet send -p 5 --replace k ops", 0, "1\n2\n"),
        (r"syncnet send -p 5 -t $'\xe4' --replace k ops $'caf\xe9\r'", 0, "café"),
        ("syncnet send -p 5 --replace k --file missing.log ops failed", 1, "failed\nThe file is missing: "),
    ] {
        sh(&cluster, line).code(code);
        assert!(await_alert(&cluster)["text"].as_str().unwrap().starts_with(start), "{line}");
        sh(&cluster, "syncnet send --replace k --tag resolved ops </dev/null").code(0);
        assert!(list(&cluster, "alerts", "").is_empty(), "{line}");
    }
    assert_eq!(sh(&cluster, "syncnet send --replace k --tag resolved ops ''").code(0).stderr, "");
    sh(&cluster, "grep ERROR /dev/null | syncnet send --multiline -p 5 ops").code(0);
    assert!(list(&cluster, "alerts", "").is_empty());
    // An ordinary message is rejected as before, but its producer finishes.
    let long = sh(&cluster, "seq 500000 | syncnet send --multiline ops; echo ${PIPESTATUS[*]}");
    assert_eq!(long.stdout, "0 1\n");
}

#[test]
fn a_service_resolves_its_alert_or_is_told_that_it_cannot() {
    let cluster = server();
    let service = |environment: &str, options: &str| {
        sh(&cluster, &format!("env -u SYNCNET_KEY_FILE {environment} syncnet send --replace disk {options} ops text"))
    };
    for environment in ["-u HOME STATE_DIRECTORY=$PWD/state:/other", "HOME=/dev/null STATE_DIRECTORY=$PWD/state"] {
        service(environment, "-p 5").code(0);
        await_alert(&cluster);
        assert_eq!(service(environment, "--tag resolved").code(0).stderr, "");
        await_no_alert(&cluster);
    }
    service("HOME=/dev/null", "-p 5").code(0);
    assert!(service("HOME=/dev/null", "--tag resolved").code(2).stderr.contains("SYNCNET_TOKEN"));
    for options in ["--tag resolved", "-p 2"] {
        assert!(service("", options).code(0).stderr.contains("another author opened it"), "{options}");
    }
    await_alert(&cluster);
}

#[test]
fn syncnetctl_manages_alerts_monitors_and_on_call_through_a_failover() {
    let mut cluster = Cluster::start(Options::default());
    sh(&cluster, "syncnet send -p 5 -t 'db1 is full' --replace disk ops ''; syncnet send -p 4 dev $'a\\nb'").code(0);
    let token = new_account(&cluster, "ann").token;
    new_account(&cluster, "bob");
    cluster.kill("server3");
    let ctl = |line: &str| {
        let mut command = shell(&cluster, "sh", &format!("syncnetctl {line}"));
        command.env("SYNCNET_TOKEN", &token);
        run(command, "")
    };
    assert_eq!(ctl("alert list --json").code(0).json(), list(&cluster, "alerts", ""));
    let taken = ctl("alert take '#ops' disk").code(0);
    assert!(taken.stdout.starts_with("took \"db1 is full\" in ops\nquiet until "), "{taken:?}");
    let table = ctl("alert list ops").code(0);
    assert!(table.lines().len() == 2 && table.lines()[1].contains("taken by ann"), "{table:?}");
    ctl("alert release ops '#1'").code(0);
    assert_eq!(ctl("alert list --json").code(0).texts("state"), ["firing", "firing"]);
    assert_eq!(
        ctl("alert done --json dev 1").code(0).json(),
        [json!({"room": "dev", "first_seq": 1, "state": "done"})]
    );
    assert_eq!(await_alert(&cluster)["room"], "ops");

    for (line, state) in [("set --every 1h30m", "new"), ("pause", "paused"), ("resume", "new")] {
        ctl(&format!("monitor {line} ops backup")).code(0);
        let monitor = ctl("monitor list --json ops").code(0).json().remove(0);
        assert_eq!([&monitor["state"], &monitor["every_ms"]], [&json!(state), &json!(5_400_000)]);
    }
    assert!(ctl("monitor list").code(0).lines()[1].contains("90m"));
    ctl("monitor set --schedule '30 2 * * 1-5' --tz Europe/Berlin ops backup").code(0);
    ctl("monitor set --schedule '0 4 * * *' ops Backup").code(0);
    ctl("monitor set --grace 3h ops backup").code(0);
    assert!(ctl("monitor list").code(0).lines()[1].contains("0 4 * * * Europe/Berlin  3h"));
    ctl("monitor remove ops backup").code(0);
    assert_eq!(ctl("monitor list").code(0).stdout, "");

    assert!(ctl("oncall set ops @ann,bob").code(0).stderr.contains("warning"));
    let on_call = json!({"room": "ops", "on_call": ["ann", "bob"], "no_destination": ["ann", "bob"]});
    assert_eq!(ctl("oncall list --json").code(0).json(), [on_call]);
    for (line, code, cause) in [
        ("oncall set ops ''", 2, "NAME is missing"),
        ("oncall set ops zoe", 1, "zoe"),
        ("oncall list typo", 1, "does not exist"),
        ("alert done ops 7", 1, "no open alert"),
        ("alert close ops 1", 2, "expected one of"),
        ("monitor pause ops typo", 1, "no such monitor"),
        ("monitor set ops job", 2, "--every"),
        ("monitor set --every 1s ops job", 2, "10 seconds"),
        ("monitor pause --every 1h ops job", 2, "only to set"),
    ] {
        assert!(ctl(line).code(code).stderr.contains(cause), "{line}");
    }
    ctl("oncall clear ops").code(0);
    assert_eq!(ctl("oncall list").code(0).stdout, "");
    // The input ends before the missing room is reported, and then after it.
    for input in ["/dev/null", "<(sleep 1)"] {
        let mistaken = sh(&cluster, &format!("syncnet -u guest alerts < {input}"));
        assert_eq!(mistaken.stderr.matches("syncnetctl").count(), 1, "{mistaken:?}");
    }
    cluster.kill("server2");
    for line in ["alert list", "alert done ops disk", "oncall list"] {
        sh(&cluster, &format!("SYNCNET_TOKEN={token} syncnetctl {line} --timeout 5")).code(4);
    }
}
