//! What `syncnetctl room` and `syncnetctl audit` tell their user.

use std::fs;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::terminal::Terminal;
use crate::support::wait_until;

#[test]
fn errors_and_audit_entries_name_the_right_things() {
    let cluster = Cluster::start(Options { secret: true, single_server: true, ..Options::default() });
    let ctl = |line: &str| run(cluster.command("syncnetctl", &Vec::from_iter(line.split(' '))), "");
    let operate = |line: &str| ctl(&format!("{line} --config cluster.toml")).code(0);
    assert!(ctl("room delete ops").code(5).stderr.contains("authentication required"));

    fs::write(cluster.path("password"), "correct horse battery\n").unwrap();
    operate("user add ann --password-file password");
    operate("user add bob --password-file password");
    cluster.syncnet(&["login", "--password-file", "password"], "").code(0);
    let denied = ctl("audit").stderr;
    assert!(denied.starts_with("syncnetctl: "), "{denied}");

    let mut chat = Terminal::start(&cluster.command("syncnet", &["lobby"]));
    chat.expect_text("lobby");
    chat.send_keys("/msg bob hello\r");
    wait_until("the direct message exists", || ctl("room list").stdout.contains("direct"));
    let rooms = ctl("room list --json").code(0).json();
    let direct = rooms.iter().find(|room| room["visibility"] == "direct").unwrap()["name"].as_str().unwrap();
    let rejected = run(cluster.command("syncnetctl", &["room", "delete", direct]), "");
    assert!(rejected.stderr.contains("direct messages cannot be deleted"), "{rejected:?}");

    let key = operate("token list ann --json").texts("id").remove(0);
    operate(&format!("token revoke ann {key}"));
    assert!(operate("audit").stdout.contains(&format!("took 1 key from ann ({key})")));
}
