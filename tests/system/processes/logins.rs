//! Tests what logins say, switching between clusters, and how access ends.

use std::fs;

use super::accounts::operator;
use super::remembered::{Laptop, configure_secure, launch_with_ann};
use crate::support::terminal::Terminal;
use crate::support::wait_until;

#[test]
fn clusters_are_named_listed_selected_and_forgotten() {
    let [first, second] = [(); 2].map(|()| launch_with_ann(configure_secure(true)));
    let (laptop, [one, two]) = (Laptop::new(), [&first, &second].map(|cluster| cluster.address("server1")));
    laptop.log_in(&first);
    assert!(laptop.log_in(&second).stderr.contains(&format!("is now test ({two}) instead of test ({one})")));
    let listed = || {
        Vec::from_iter(
            laptop.run("syncnet login --list --json").code(0).json().iter().map(|it| it["servers"][0].clone()),
        )
    };
    assert_eq!(listed(), [&*two, &*one]);
    assert!(laptop.run("syncnet login --select test").code(2).stderr.contains("several clusters"));
    laptop.run(&format!("syncnet login --select {one}")).code(0);
    Terminal::start(laptop.command("syncnet login ann").env_remove("SYNCNET_PASSWORD"))
        .expect_text(&format!("Password for ann at test ({one}):"));
    assert!(laptop.run("syncnet login bob").code(1).stderr.contains("as ann; run `syncnet logout` first"));
    assert!(laptop.run("syncnet send -u bob lobby hi").code(0).stderr.contains("ignoring the name bob"));
    assert!(
        laptop.run_with("SYNCNET_TOKEN", "", "syncnetctl user list").code(0).stderr.contains("SYNCNET_TOKEN is empty")
    );
    let [token, _] = [(); 2].map(|()| laptop.run("syncnet token new ci").code(0).stdout);
    let error = laptop
        .run_with(
            "SYNCNET_TOKEN",
            &token,
            &format!("syncnet send -s {} lobby x", two.replace("127.0.0.1", "localhost")),
        )
        .stderr;
    assert!(error.contains("the token belongs to the cluster") && !error.contains("sha256:"), "{error}");
    assert!(laptop.run("syncnet token revoke ci").code(0).stderr.contains("all 2 keys"));
    let forgotten = laptop.run("syncnet login --forget 1").code(0);
    assert!(forgotten.stdout.contains(&format!("default cluster is test ({two})")));
    assert!(forgotten.stderr.contains("tokens stay valid"));
    assert!(listed() == [&*two] && !laptop.state("key").exists());
    assert_eq!(laptop.run("syncnet tail --no-follow lobby").code(0).stdout, "");
}

#[test]
fn a_key_file_that_two_clusters_share_is_not_overwritten_and_its_copy_stays_logged_out() {
    let clusters = [(); 2].map(|()| launch_with_ann(configure_secure(true)));
    let [one, two] =
        clusters.each_ref().map(|it| format!("-s {} --tls {}", it.address("server1"), it.path("tls/ca.crt").display()));
    let laptop = Laptop::new();
    let shared = |line: &str, at: &str| laptop.run_with("SYNCNET_KEY_FILE", "shared", &format!("syncnet {line} {at}"));
    for (line, at) in [("login ann", &one), ("login ann", &two), ("logout", &one)] {
        shared(line, at).code(0);
    }
    let copy = laptop.0.path().join("copy");
    fs::copy(laptop.0.path().join("shared"), &copy).unwrap();
    assert!(shared("login ann", &one).code(0).stderr.contains("another cluster may use"));
    for (at, code_of_copy) in [(&one, 5), (&two, 0)] {
        shared("token list", at).code(0);
        laptop.run_with("SYNCNET_KEY_FILE", "copy", &format!("syncnet token list {at}")).code(code_of_copy);
    }
}

#[test]
fn a_running_chat_continues_with_the_next_login_and_undoes_only_its_own_messages() {
    let (cluster, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new());
    laptop.log_in(&cluster);
    let token = laptop.run("syncnet token new script").code(0).stdout;
    let mut chat = Terminal::start(laptop.command("syncnet lobby").env("TERM", "xterm"));
    chat.expect_text("you are in lobby");
    laptop.run("syncnet logout").code(0);
    chat.expect_text("authentication required");
    laptop.run("syncnet login ann").code(0);
    chat.wait_until("it has joined again", |chat| chat.count("you are in lobby") == 2);
    let texts = || laptop.run("syncnet tail --no-follow --json lobby").code(0).texts("text");
    chat.enter("my typo");
    wait_until("the line is stored", || texts().len() == 1);
    laptop.run_with("SYNCNET_TOKEN", &token, "syncnet send lobby alert").code(0);
    chat.expect_text("ann: alert");
    chat.enter("/undo");
    chat.expect_text("ann deleted");
    assert_eq!(texts(), ["alert"]);

    operator(&cluster, &["user", "password", "ann", "--password-file", "password"]).code(0);
    chat.expect_text("gave ann another password");
    chat.enter("/join ann & account notices");
    chat.expect_text("you are in ann & account notices");

    laptop.run("syncnet token revoke script").code(0);
    for line in ["syncnet token list", "syncnet send lobby x", "syncnetctl user list", "syncnetctl status"] {
        let output = laptop.run_with("SYNCNET_TOKEN", &token, line);
        assert!(output.stderr.contains("revoked") && !format!("{output:?}").contains("syncnet login"), "{output:?}");
    }
}

#[test]
fn a_former_administrator_leaves_no_invitation_and_cannot_hide_a_password_reset() {
    let (cluster, [ann, bob]) = (launch_with_ann(configure_secure(true)), [(); 2].map(|()| Laptop::new()));
    ann.log_in(&cluster);
    let link = ann.run("syncnetctl invite new --uses 100 --json").code(0).texts("link").remove(0);
    let listed = ann.run("syncnetctl invite list --json").code(0);
    assert_eq!(listed.texts("issuer"), ["ann"]);
    bob.run(&format!("syncnet login --invitation {link} bob")).code(0);
    ann.run("syncnetctl user password bob").code(0);
    let inbox = bob.run("syncnet tail --inbox --no-follow --json").code(0);
    assert_eq!([inbox.texts("user"), inbox.texts("text")].concat(), ["ann", "gave bob another password"]);
    operator(&cluster, &["user", "delete", "ann"]).code(0);
    operator(&cluster, &["user", "delete", "ann"]).code(1);
    Laptop::new().run(&format!("syncnet login --invitation {link} ann")).code(5);
    for text in [&format!("and the invitation {}", listed.texts("id")[0]), ": ann: gave bob another password"] {
        wait_until("the server's log has the audit entry", || cluster.log("server1").contains(text));
    }
}
