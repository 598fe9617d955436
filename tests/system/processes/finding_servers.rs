//! Tests how clients find servers: through the configuration on their machine, mapped ports and DNS names.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use rustix::process::Signal;

use super::accounts::operator;
use super::remembered::{Laptop, SECURE, configure_secure, launch_with_ann};
use crate::support::cluster::{Cluster, Host, Options};
use crate::support::environment::isolated;
use crate::support::ports::tcp_port;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;

/// Runs a command without privileges and with a directory mounted on `/etc`.
fn with_etc(etc: &Path, inner: &Command) -> Command {
    let script = "mount --bind \"$0\" /etc && exec setpriv --bounding-set=-all --inh-caps=-all \"$@\"";
    let mut command = isolated("unshare");
    command.args(["-rm", "sh", "-c", script]).arg(etc).arg(inner.get_program()).args(inner.get_args());
    command.envs(inner.get_envs().filter_map(|(name, value)| Some((name, value?)))).env("PATH", "/usr/bin:/bin");
    command.current_dir(inner.get_current_dir().unwrap_or(etc));
    command
}

fn private_etc() -> Option<tempfile::TempDir> {
    let etc = tempfile::tempdir().unwrap();
    let works = with_etc(etc.path(), &isolated("true")).output().is_ok_and(|tried| tried.status.success());
    if !works {
        skip(Skip::NoNamespaces);
    }
    works.then_some(etc)
}

pub fn edit_configuration(cluster: &Cluster, edit: impl FnOnce(String) -> String) {
    let path = cluster.path("cluster.toml");
    fs::write(&path, edit(fs::read_to_string(&path).unwrap())).unwrap();
}

/// Makes the servers advertise addresses at which nothing listens, and returns them.
pub fn advertise_unreachable(cluster: &Cluster) -> Vec<String> {
    let advertise = |port: u16| {
        let (line, public) = (format!("client_port = {port}\n"), format!("127.0.0.1:{}", tcp_port()));
        edit_configuration(cluster, |text| text.replace(&line, &format!("{line}public_client_address = {public:?}\n")));
        public
    };
    cluster.servers.iter().map(|server| advertise(server.client_port)).collect()
}

#[test]
#[ignore = "CI: needs root"]
fn a_user_on_a_server_needs_only_the_readable_part_of_its_configuration() {
    let Some(etc) = private_etc() else { return };
    let cluster = configure_secure(false);
    let public = advertise_unreachable(&cluster);
    let (mut cluster, user) = (launch_with_ann(cluster), Laptop::new());
    std::os::unix::fs::symlink(cluster.path(""), etc.path().join("syncnet")).unwrap();
    let on_server = |line: &str| run(with_etc(etc.path(), &user.command(line)), "");
    on_server(&format!("syncnetctl user list -s {}", public[0])).code(0);

    fs::set_permissions(cluster.path("cluster.secret"), fs::Permissions::from_mode(0o000)).unwrap();
    assert!(on_server("syncnetctl user list").code(2).stderr.contains("run `syncnet login`"));
    let said = on_server("syncnet login ann").code(0).stderr;
    assert!(said.starts_with("syncnet: the default cluster is now test (") && said.lines().count() == 1, "{said}");
    cluster.kill("server3");
    on_server("syncnet send ops hello").code(0);
    assert!(on_server("syncnetctl check").code(1).stdout.starts_with("SYNCNET WARNING - server3"));
    assert_eq!(on_server("syncnetctl user list --json").code(0).texts("name"), ["ann"]);
}

#[test]
fn a_broken_configuration_is_reported_with_its_file_and_line() {
    let settings = "[http]\ntoken_file = \"http.tokens\"";
    let cluster = Cluster::configured(Options { cluster: settings, single_server: true, ..Options::default() });
    fs::write(cluster.path("http.tokens"), "# comment\nshort\n").unwrap();
    fs::set_permissions(cluster.path("http.tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    std::os::unix::fs::symlink(".", cluster.path("conf")).unwrap();
    let ctl = |args: &[&str]| run(cluster.bare_command("syncnetctl", args), "");
    let expect = |parts: [&str; 2]| {
        let has_parts = |text: &str| parts.iter().all(|part| text.contains(part));
        let check = ctl(&["check"]).code(3);
        assert!(check.stdout.starts_with("SYNCNET UNKNOWN - ") && has_parts(check.lines()[0]), "{check:?}");
        let named = ctl(&["check", "-s", &cluster.address("server1")]).code(3);
        assert!(has_parts(&named.stdout) && named.stderr.is_empty(), "{named:?}");
        for (args, code) in [(&["status"][..], 3), (&["watch"], 2), (&["lead", "server1"], 2), (&["user", "list"], 2)] {
            for output in [ctl(args), ctl(&[args, &["--config", "conf/cluster.toml"]].concat())] {
                assert!(has_parts(&output.code(code).stderr), "{args:?}");
            }
        }
    };
    expect(["http.tokens", "line 2"]);
    edit_configuration(&cluster, |text| text.replace("token_file", "token_fiel"));
    expect(["conf/cluster.toml:4: ", "token_fiel"]);
}

#[test]
fn a_redirect_reaches_the_leader_at_the_address_that_the_user_gave() {
    let mut cluster = Cluster::configured(Options { cluster: "routing = \"redirect\"", ..Options::default() });
    advertise_unreachable(&cluster);
    cluster.launch_all();
    cluster.await_leader("server3");
    let [one, two, three] = ["server1", "server2", "server3"].map(|id| cluster.address(id));
    for servers in [[&one, &two, &three], [&two, &one, &three]] {
        let given = ["-s", servers[0], "-s", servers[1], "-s", servers[2]];
        for only in [&[][..], &["--only"]] {
            let sent =
                cluster.syncnet(&[&["send", "--timeout", "20"], &given[..], only, &["lobby", "hi"]].concat(), "");
            assert_eq!(sent.code(0).stderr, "");
        }
    }
}

#[test]
#[ignore = "CI: needs root"]
fn a_name_with_several_addresses_is_a_list_of_servers() {
    let Some(etc) = private_etc() else { return };
    let hosts = [1, 2, 3].map(|n| Host { address: format!("127.0.7.{n}"), namespace: None });
    let options = Options { cluster: SECURE, secret: true, unicast: true, ..Options::default() };
    let mut cluster = Cluster::configured_on(options, &hosts, Host::localhost(), &std::env::temp_dir());
    let port = cluster.servers[0].client_port;
    for at in 0..3 {
        let own = std::mem::replace(&mut cluster.servers[at].client_port, port);
        edit_configuration(&cluster, |text| {
            text.replace(&format!("client_port = {own}"), &format!("client_port = {port}"))
        });
    }
    edit_configuration(&cluster, |text| {
        text.replace("[chat]\nauth = \"closed\"", "routing = \"redirect\"\n[http]\nnames = [\"chat.test\"]")
    });
    operator(&cluster, &["cert"]).code(0);
    cluster.launch_all();
    cluster.await_leader("server3");
    let lines = hosts.map(|host| format!("{} chat.test other.test\n", host.address));
    fs::write(etc.path().join("hosts"), lines.concat()).unwrap();
    fs::write(etc.path().join("host.conf"), "multi on\n").unwrap();
    fs::write(etc.path().join("nsswitch.conf"), "hosts: files\n").unwrap();
    let client = |cluster: &Cluster, name: &str, args: &[&str]| {
        let server = format!("{name}:{port}");
        let options = ["--only", "-s", &server, "--tls", "tls/ca.crt"];
        with_etc(etc.path(), &cluster.bare_command("syncnet", &[args, &options].concat()))
    };
    let send = |cluster: &Cluster, name: &str| run(client(cluster, name, &["send", "ops", "hi"]), "");
    send(&cluster, "chat.test").code(0);
    assert!(send(&cluster, "other.test").code(3).stderr.contains("not valid for other.test"));

    // Readers are not redirected, so they stay where they first connect.
    let mut used = BTreeSet::new();
    wait_until("readers have connected to every server", || {
        let reader = spawn(client(&cluster, "chat.test", &["tail", "ops"]));
        wait_until("the reader has connected", || !reader.output().is_empty());
        let connected = format!(":{port:04X} 01 ");
        let sockets = fs::read_to_string("/proc/net/tcp").unwrap();
        used.extend(
            sockets.lines().filter_map(|line| Some(line.split_once(&connected)?.0.rsplit(' ').next()?.to_string())),
        );
        used.len() == 3
    });
    cluster.kill("server3");
    for _ in 0..6 {
        assert_eq!(send(&cluster, "chat.test").code(0).stderr, "");
    }
}

fn add_user(cluster: &Cluster, timeout: &str) -> RunOutput {
    operator(cluster, &["user", "add", "bob", "--password-file", "password", "--timeout", timeout])
}

#[test]
fn user_add_waits_for_the_cluster_to_form_and_admits_an_unknown_outcome() {
    let mut cluster = Cluster::configured(Options { slow_timing: true, ..Options::default() });
    fs::write(cluster.path("password"), "correct horse").unwrap();
    let add = ["user", "add", "ann", "--password-file", "password", "--config", "cluster.toml"];
    let early = spawn(cluster.bare_command("syncnetctl", &add));
    cluster.launch("server1");
    wait_until("the lone server reports that it has no quorum", || add_user(&cluster, "0.5").status.code() == Some(4));
    // Outlast the timeout of other commands.
    std::thread::sleep(std::time::Duration::from_secs(3));
    cluster.launch("server2");
    cluster.launch("server3");
    early.wait().code(0);

    // The remaining server cannot know yet that its quorum is gone.
    cluster.await_leader("server3");
    for id in ["server1", "server2"] {
        cluster.signal(id, Signal::STOP);
    }
    let late =
        ["user", "add", "bob", "--password-file", "password", "--timeout", "1", "-s", &cluster.address("server3")];
    assert!(operator(&cluster, &late).code(6).stderr.contains("may have been made"));
}
