//! Tests that `syncnetctl` reveals nothing that is derived from the secret, and which configurations it trusts.

use std::fs;
use std::os::unix::fs::{PermissionsExt, chown, lchown, symlink};

use syncnet::protocol::wire::auth::operator_key;

use super::accounts::operator;
use super::remembered::{Laptop, configure_secure, launch_with_ann};
use crate::support::recorder::Recorder;
use crate::support::skip::{Skip, skip};

#[test]
fn the_operator_proves_the_secret_instead_of_sending_a_key() {
    let cluster = configure_secure(true);
    let recorder = Recorder::start(&cluster);
    let cluster = launch_with_ann(cluster);
    let ctl = |line: &str| {
        operator(&cluster, &[&line.split(' ').collect::<Vec<_>>()[..], &["-s", &recorder.address]].concat())
    };
    let key = || operator_key("test", syncnet::config::load(&cluster.path("cluster.toml")).unwrap().secrets.first());
    for line in ["status", "check", "member list", "user list", "token list --all", "audit", "config get", "room list"]
    {
        ctl(line).code(0);
    }
    assert!(ctl("invite new").code(0).stderr.contains(&recorder.pin["sha256:".len()..]));
    assert!(
        recorder.has_received(syncnet::protocol::wire::operator::PREAMBLE.as_slice()) && !recorder.has_received(&key())
    );
    // A released program still authenticates with the key.
    let token = syncnet::model::KeySecret(key()).token();
    Laptop::new().run_with("SYNCNET_TOKEN", &token, &format!("syncnetctl user list -s {}", recorder.address)).code(0);
    assert!(recorder.has_received(&key()));

    fs::write(cluster.path("cluster.secret"), "ab".repeat(32)).unwrap();
    for (line, code) in [("user list", 5), ("status", 3)] {
        assert!(ctl(line).code(code).stderr.contains("the server has a different cluster secret"));
    }
    assert!(!recorder.has_received(&key()));
}

#[test]
#[ignore = "CI: needs root"]
fn an_implicit_configuration_of_another_user_is_refused_without_a_fallback() {
    let (cluster, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new());
    laptop.log_in(&cluster);
    let (link, file) = (laptop.0.path().join("conf"), cluster.path("cluster.toml"));
    symlink(cluster.path(""), &link).unwrap();
    let assert_refused = |cause: &str| {
        for (line, code) in
            [("user list", 2), ("status", 3), ("check", 3), ("ready", 1), ("cert", 2), ("backup create b", 2)]
        {
            let output = laptop.run(&format!("syncnetctl {line}")).code(code);
            let text = output.stdout + &output.stderr;
            assert!(text.contains(cause) && text.contains("--config"), "{line}: {text}");
        }
        laptop.run("syncnetctl user list --config conf/cluster.toml").code(0);
        laptop.run("syncnetd --check-config").code(0);
    };
    fs::set_permissions(&file, fs::Permissions::from_mode(0o666)).unwrap();
    assert_refused("world-writable");
    fs::set_permissions(&file, fs::Permissions::from_mode(0o664)).unwrap();
    laptop.run("syncnetctl user list").code(0);
    if chown(&file, Some(4711), None).is_err() {
        return skip(Skip::NotRoot);
    }
    assert_refused("another user (uid 4711)");
    laptop.run_with("SUDO_UID", "4711", "syncnetctl user list").code(0);
    chown(&file, Some(0), None).and(lchown(&link, Some(4712), None)).unwrap();
    assert_refused("another user (uid 4712)");
}
