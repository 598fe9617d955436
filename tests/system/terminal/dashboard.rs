//! Tests `syncnetctl watch` on a terminal.

use rustix::process::Signal;

use super::has_color;
use crate::support::cluster::{Cluster, Options};
use crate::support::terminal::{SMALL, STANDARD, Size, Terminal};

/// Starts `watch` from a shell script, which prints a line before and after it.
fn start(cluster: &Cluster, interval: &str, size: Size) -> Terminal {
    let script = format!(r#"echo before; "$0" watch -i {interval}; echo "exit $?""#);
    let mut command = cluster.command("/bin/sh", &["-c", &script, env!("CARGO_BIN_EXE_syncnetctl")]);
    Terminal::with_size(command.env("TERM", "xterm"), size)
}

#[track_caller]
fn expect_verdict(watch: &Terminal, verdict: &str) {
    watch.wait_until(&format!("the first row has {verdict:?}"), |watch| watch.screen()[0].starts_with(verdict));
}

#[test]
fn the_verdict_the_servers_and_the_remedy_stay_visible_through_an_outage() {
    let mut cluster = Cluster::start(Options::default());
    let watches = [STANDARD, SMALL].map(|size| start(&cluster, "0.2", size));
    watches.iter().for_each(|watch| expect_verdict(watch, "test: HEALTHY"));
    watches[0].expect_text(&format!("server3  {}  online  leader", cluster.address("server3")));

    cluster.signal("server3", Signal::STOP);
    let event = watches[0].expect_text("became the leader after");
    let mut words = event.split(' ').skip_while(|word| *word != "after").skip(1);
    let (number, unit) = (words.next().unwrap().parse::<u64>().unwrap(), words.next());
    assert!(unit != Some("ms") || number >= 300, "the time until the hang was detected counts: {event}");
    ["server3", "server2"].into_iter().for_each(|id| cluster.kill(id));
    for watch in &watches {
        expect_verdict(watch, "test: NO QUORUM - Only 1 of 3");
        watch.expect_text("Remedy:  start or restart server2, server3");
        watch
            .wait_until("the table is complete", |watch| watch.count("  OFFLINE") == 2 && watch.count("online  ") == 1);
        assert!(watch.screen().last().unwrap().starts_with("q quits") && has_color(&watch.raw()), "{watch:?}");
    }
    watches[0].expect_text("Problem: no messages can be stored since ");
    for (mut watch, key) in watches.into_iter().zip(["q", "Q"]) {
        watch.send_keys(key);
        watch.expect_text("exit 0");
        assert_eq!(watch.rows(), ["before", "exit 0"], "the screen and the scrollback are as they were");
    }
}

#[test]
fn a_resize_redraws_at_once() {
    let cluster = Cluster::start(Options::default());
    let watch = start(&cluster, "3600", STANDARD);
    watch.expect_text("Clients");
    watch.resize(Size { columns: 30, rows: 7 });
    watch.wait_until("the footer has moved", |watch| {
        watch.screen()[6].starts_with("q quits") && watch.count("Clients") == 0
    });
    expect_verdict(&watch, "test: ");
}

#[test]
fn ctrl_c_restores_the_screen_and_other_terminals_get_plain_text() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let mut command = cluster.command("syncnetctl", &["watch"]);
    let mut watch = Terminal::start(command.env("TERM", "xterm").env("NO_COLOR", "1"));
    watch.expect_text("HEALTHY");
    assert!(!has_color(&watch.raw()), "{:?}", watch.raw());
    watch.send_keys("\x03");
    assert_eq!(watch.wait_for_exit(), Some(0), "{watch:?}");
    watch.wait_until("the screen is restored", |watch| watch.rows().is_empty());
    let plain = Terminal::start(command.env("TERM", "dumb"));
    plain.expect_text("health HEALTHY");
    assert!(!plain.raw().contains('\x1b'), "{:?}", plain.raw());
}
