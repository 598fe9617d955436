//! Linked accounts, pairings and the directory sync.

use std::fs;
use std::io::{self, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;

use serde_json::{Value, json};

use super::{Company, employee};
use crate::processes::accounts::operator;
use crate::processes::delivery::call;
use crate::processes::remembered::{Laptop, configure_secure, launch_with_ann};
use crate::support::ports::tcp_port;
use crate::support::provider::Provider;
use crate::support::terminal::Terminal;
use crate::support::wait_until;

#[test]
fn an_account_follows_its_subject_and_never_gets_a_password() {
    let company = Company::start(true);
    let ada = company.sign_on("ada", "admins");
    company.ctl("user add bob --password-file password").code(0);
    for (name, linkable) in [("BOB", Some("bob")), ("Ada", None), ("b\u{43e}b", None), ("b b", None)] {
        let response = &company.try_sign_on(employee(name, ""))["name_needed"];
        assert!(
            response["reason"].as_str().unwrap().contains(name) && response["linkable"].as_str() == linkable,
            "{response}"
        );
    }
    assert!(company.run_with(&ada, "syncnetctl user link bob id-x").code(1).stderr.contains("only an operator"));
    assert!(company.ctl("user link bob id-ada").code(1).stderr.contains("linked to another account"));
    company.ctl("user link bob id-bob").code(0);
    let bob = company.sign_on("bob", "");
    company.await_inbox(&bob, "linked bob to the subject");
    let renamed = json!({"sub": "id-bob", "preferred_username": "ada", "groups": "staff"});
    assert_eq!(company.try_sign_on(renamed)["logged_in"]["name"], "bob");

    let resets =
        ["--password-file password", "--password-file password --revoke-keys", "--link", "--link --revoke-keys"];
    let resets = resets.map(|options| company.ctl(&format!("user password bob {options}")));
    for output in resets.into_iter().chain([company.run_with(&bob, "syncnet password --password-file password")]) {
        assert!(output.code(1).stderr.contains("cannot have a password"));
    }
    assert!(company.accepts(&bob), "a rejected reset revokes nothing");
    let log_in = || company.cluster.syncnet(&["login", "bob", "--password-file", "password"], "");
    assert!(log_in().stderr.contains("single sign-on has no password"));

    company.ctl("user suspend bob").code(0);
    assert_eq!(company.try_sign_on(employee("bob", ""))["code"], "suspended");
    for line in ["user restore bob", "user unlink bob", "user password bob --password-file password"] {
        company.ctl(line).code(0);
    }
    log_in().code(0);
    assert_eq!(company.ctl("user links --json").texts("subject"), ["id-ada"]);
}

#[test]
fn a_pairing_link_logs_in_one_terminal_without_the_provider() {
    let company = Company::start(true);
    let [ada, bob] = [("ada", "admins"), ("bob", "")].map(|(name, group)| company.sign_on(name, group));
    let _hangs = company.provider.state();
    let pair = |token| company.run_with(token, "syncnet login --pair");
    let command = format!("syncnet login --invitation {}", pair(&bob).code(0).stdout.trim());
    let laptop = Laptop::new();
    assert!(laptop.run(&command).code(2).stderr.contains("logs in as bob; to confirm"));
    assert!(laptop.run(&format!("{command} ada")).code(2).stderr.contains("not as ada"));
    let mut terminal = Terminal::start(&laptop.command(&command));
    terminal.expect_text("Log in as bob at");
    terminal.send_keys("y\r");
    assert_eq!(terminal.wait_for_exit(), Some(0));
    laptop.run("syncnet send lobby paired").code(0);
    assert_eq!(laptop.run("syncnet tail --no-follow --json lobby").texts("user"), ["bob"]);
    company.await_inbox(&bob, "logged in another device by pairing");
    assert!(Laptop::new().run(&format!("{command} bob")).stderr.contains("was used"));

    let redeem = |link: &str| Laptop::new().run(&format!("syncnet login --invitation {} Bob", link.trim()));
    let orphan = laptop.run("syncnet login --pair").code(0).stdout;
    laptop.run("syncnet logout").code(0);
    assert!(redeem(&orphan).stderr.contains("was used"));
    let token = company.run_with(&bob, "syncnet token new --scope all script").code(0).stdout;
    assert!(pair(token.trim()).code(1).stderr.contains("a token cannot"));
    assert!(company.run_with(&ada, "syncnetctl user pair bob").code(1).stderr.contains("only an operator"));
    redeem(&company.ctl("user pair bob").code(0).stdout).code(0);
    company.await_inbox(&bob, "created a pairing link for bob");
    assert!(company.ctl("audit").stdout.contains("operator of server1"));
}

#[test]
fn a_sync_suspends_only_those_who_have_left_and_reports_their_integrations() {
    let company = Company::start(true);
    company.ctl("user add local --password-file password").code(0);
    let ada = company.sign_on("ada", "admins");
    let [bob, cy, dan] = ["bob", "cy", "dan"].map(|name| company.sign_on(name, ""));
    let [stopped, adopted] = [(&bob, "ci"), (&cy, "cron")]
        .map(|(key, bot)| company.run_with(key, &format!("syncnet token new --scope post {bot}")).code(0).stdout);
    let export = |users: &[(&str, Option<bool>)]| {
        let users = users.iter().map(|(name, admin)| json!({"subject": format!("id-{name}"), "admin": admin}));
        json!({"issuer": company.provider.issuer, "users": Value::from_iter(users)}).to_string()
    };
    let sync = |text: &str, options: &str| {
        fs::write(company.cluster.path("users.json"), text).unwrap();
        company.ctl(&format!("user sync users.json{options}"))
    };
    let without_bob = export(&[("ada", None), ("cy", None), ("dan", None), ("unknown", Some(true))]);
    for text in
        ["", "[]", "id-ada\n", &without_bob[..without_bob.len() - 2], &export(&[]), &without_bob.replace("https", "x")]
    {
        assert!(sync(text, " --force").code(2).stderr.contains("nothing was changed"));
    }
    assert!(sync(&export(&[("ada", None)]), "").code(1).stderr.contains("lacks 3 of 4"));
    assert!(sync(&without_bob, " --dry-run").code(0).stdout.starts_with("bob would be suspended"));
    let old = fs::File::open(company.cluster.path("users.json")).unwrap();
    old.set_modified(std::time::UNIX_EPOCH).unwrap();
    let mut redirected = company.cluster.command("syncnetctl", &["user", "sync", "-", "--config", "cluster.toml"]);
    assert!(String::from_utf8_lossy(&redirected.stdin(old).output().unwrap().stderr).contains("bob is skipped"));
    assert!([&ada, &bob, &cy, &dan].iter().all(|key| company.accepts(key)));

    assert!(sync(&without_bob, "").code(0).stdout.contains("ci [bot]: disabled"));
    company.await_inbox(&ada, "These have stopped: ci [bot].");
    assert!(!company.inbox(&dan).contains("stopped"));
    assert_eq!(sync(&without_bob, "").code(0).stdout, "");
    assert!(sync(&export(&[("dan", None)]), " --keep-bots").code(1).stderr.contains("ada keeps their access"));
    assert_eq!([stopped, adopted].map(|token| call(&company.cluster, token.trim(), "POST /lobby", "x").0), [403, 200]);
    sync(&export(&[("dan", Some(true)), ("bob", None)]), "").code(0);
    let active = company.ctl("user list --json").json().into_iter().filter(|it| it["suspended"] == false);
    assert_eq!(
        Value::from_iter(active.map(|it| json!([it["name"], it["rank"]]))),
        json!([["dan", "administrator"], ["local", "member"]])
    );
}

#[test]
fn a_linked_terminal_changes_its_trust_and_ends_other_access_without_a_password() {
    let cluster = configure_secure(true);
    Provider::start().configure(&cluster);
    let (cluster, [laptop, stolen]) = (launch_with_ann(cluster), [Laptop::new(), Laptop::new()]);
    [&laptop, &stolen].iter().for_each(|it| drop(it.log_in(&cluster)));
    operator(&cluster, &["user", "link", "ann", "id-ann"]).code(0);
    let link = laptop.run("syncnet login --pair").code(0).stdout;
    let pin = link.trim().split_once("&pin=").unwrap().1;
    let run = |line: &str| laptop.run_with("SYNCNET_PASSWORD", "", line);
    for options in ["--tls off".to_string(), format!("-s 127.0.0.1:{} --tls sha256:{pin}", tcp_port())] {
        assert!(run(&format!("syncnet login --keep-key {options}")).code(2).stderr.contains("no remembered login"));
    }
    run(&format!("syncnet login --keep-key --tls sha256:{pin}")).code(0);
    assert!(fs::read_to_string(laptop.state("clusters.toml")).unwrap().contains(&format!("tls = \"sha256:{pin}")));
    assert!(run("syncnet password").code(1).stderr.contains("cannot have a password"));
    run("syncnet password --end-other-access").code(0);
    assert_eq!([&laptop, &stolen].map(|it| it.run("syncnet token list").status.success()), [true, false]);
}

#[test]
fn ending_other_access_blocks_a_link_from_a_stolen_password() {
    for (user, error) in [("Bob", None), ("eve", Some("link_blocked"))] {
        let company = Company::start(true);
        company.ctl("user add bob --password-file password").code(0);
        company.cluster.syncnet(&["login", "bob", "--password-file", "password"], "").code(0);
        company.provider.state().overrides =
            json!({"start": {"link": ["bob", "correct horse"]}, "callback": {"link": "bob"}});
        let sign_on = || company.try_sign_on(employee(user, ""));
        assert_eq!(sign_on()["logged_in"]["name"], "bob");
        company.provider.state().overrides = Value::Null;
        assert!(company.ctl("user show bob").code(0).stdout.contains(&format!("as the subject id-{user}")));

        let report = company.cluster.syncnet(&["password", "--end-other-access"], "").code(0).stderr;
        assert_eq!((sign_on()["code"].as_str(), report.contains("blocked until")), (error, error.is_some()));
        assert!(company.ctl("user password bob --link").code(1).stderr.contains("cannot have a password"));
        company.ctl(&format!("user link bob id-{user}")).code(0);
        company.cluster.syncnet(&["password", "--end-other-access"], "").code(0);
        assert_eq!(sign_on()["logged_in"]["name"], "bob");
    }
}

#[test]
fn a_user_who_signs_on_during_a_sync_keeps_their_bots() {
    let company = Company::start(true);
    let [_, bob, cy] = ["ada", "bob", "cy"].map(|name| company.sign_on(name, ""));
    company.run_with(&cy, "syncnet token new --scope post cron").code(0);
    let export = json!({"issuer": company.provider.issuer, "users": [{"subject": "id-ada"}]});
    fs::write(company.cluster.path("users.json"), export.to_string()).unwrap();
    // A full output stops the sync after its first change.
    let (mut reader, mut output) = UnixStream::pair().unwrap();
    output.set_nonblocking(true).unwrap();
    while output.write(&[0]).is_ok() {}
    output.set_nonblocking(false).unwrap();
    let arguments = ["user", "sync", "--keep-bots", "users.json", "--config", "cluster.toml"];
    let mut sync = company.cluster.command("syncnetctl", &arguments).stdout(OwnedFd::from(output)).spawn().unwrap();
    wait_until("bob is suspended", || !company.accepts(&bob));
    company.sign_on("cy", "");
    io::copy(&mut reader, &mut io::sink()).unwrap();
    assert_eq!((sync.wait().unwrap().code(), company.accepts(&cy)), (Some(1), true));
    assert_eq!(company.ctl("integration list --json").texts("owner"), ["cy"]);
}
