//! Setting up a cluster with `syncnetctl init`, `install`, `secret` and `cert`. `scripts/test_install.sh` covers the
//! package and systemd.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use crate::support::RENEWAL_WARNING;
use crate::support::cluster::current_build;
use crate::support::environment::isolated;
use crate::support::namespace::Namespace;
use crate::support::ports::tcp_port;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::wait_until;

/// A working directory and home directory.
struct Machine(TempDir);

impl Machine {
    fn new() -> Machine {
        Machine(tempfile::tempdir().unwrap())
    }

    fn path(&self, relative: &str) -> PathBuf {
        self.0.path().join(relative)
    }

    /// Returns a shell command with a strict umask, which must not affect the modes of installed files.
    fn command(&self, line: &str) -> Command {
        let mut command = isolated("/bin/sh");
        command.args(["-c", &format!("umask 077; exec {line}")]).current_dir(self.0.path());
        command.env("HOME", self.0.path()).env("PATH", format!("{}:/usr/bin:/bin", current_build().display()));
        command
    }

    #[track_caller]
    fn run(&self, line: &str) -> RunOutput {
        run(self.command(line), "")
    }

    /// Runs a command that must fail with this code and message.
    #[track_caller]
    fn fails(&self, line: &str, code: i32, message: &str) {
        let ran = self.run(line).code(code);
        assert!(ran.stderr.contains(message), "{ran:?}");
    }

    /// Returns the mode and contents of each file in a directory.
    fn files(&self, directory: &str) -> BTreeMap<String, (u32, Vec<u8>)> {
        let entries = fs::read_dir(self.path(directory)).unwrap().map(Result::unwrap);
        let read = |path: &Path| (mode(path), fs::read(path).unwrap());
        entries.map(|entry| (entry.file_name().into_string().unwrap(), read(&entry.path()))).collect()
    }

    /// Creates the root directory `root`, and returns the service user's ID in it.
    fn create_root(&self) -> u32 {
        let own = fs::metadata(self.0.path()).unwrap();
        let (user, group) = if own.uid() == 0 { (990, 991) } else { (own.uid(), own.gid()) };
        fs::create_dir_all(self.path("root/etc")).unwrap();
        let users = format!("root:x:0:0::/root:/bin/sh\nsyncnet:x:{user}:{group}::/var/lib/syncnet:/bin/false\n");
        fs::write(self.path("root/etc/passwd"), users).unwrap();
        user
    }
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().mode() & 0o777
}

/// Returns the printed commands that start with `prefix`.
fn printed<'o>(output: &'o RunOutput, prefix: &str) -> Vec<&'o str> {
    output.stdout.lines().filter_map(|line| line.strip_prefix("  ")).filter(|line| line.starts_with(prefix)).collect()
}

#[test]
fn the_printed_steps_lead_to_a_closed_cluster_with_an_administrator() {
    let machine = Machine::new();
    // Other tests use 127.0.0.1, so the ports next to this one are free here.
    let (host, port) = ("127.0.77.1", tcp_port());
    let init = machine.run(&format!("syncnetctl init --out \"ann's chat\" --port {port} {host},{host} {host}")).code(0);
    assert_eq!(init.stderr, "");
    let start = |line: &str| spawn(machine.command(line.trim_end_matches('&')));
    let servers: Vec<_> = printed(&init, "syncnetd").into_iter().map(start).collect();
    assert_eq!(servers.len(), 3, "{init:?}");
    fs::write(machine.path("password"), "correct horse battery\n").unwrap();
    let step = |prefix| machine.run(&format!("{} --password-file password", printed(&init, prefix)[0]));
    wait_until("the administrator exists", || step("syncnetctl user add").status.success());
    let connect = format!("-s {host}:{port} --tls \"ann's chat/ca.crt\"");
    machine.run(&format!("syncnet send {connect} -u guest ops hello")).code(5);
    step("syncnet login").code(0);
    machine.run(&format!("syncnet send {connect} ops hello")).code(0);
    assert!(machine.run(&format!("syncnetctl user list {connect}")).code(0).stdout.contains("ann"));
}

#[test]
#[ignore = "CI: needs root"]
fn servers_with_host_names_form_a_cluster_and_join_it_over_either_ip_family() {
    for (address, disables_ipv6) in [("fd77::1", 0), ("10.77.0.1", 0), ("10.77.0.1", 1)] {
        let (Some(namespace), machine) = (Namespace::create(), Machine::new()) else { return };
        namespace.ip(&format!("address add {address} dev lo"));
        namespace.enter(|| fs::write("/proc/sys/net/ipv6/conf/all/disable_ipv6", disables_ipv6.to_string()).unwrap());
        fs::write(machine.path("hosts"), format!("{address} chat.test\n")).unwrap();
        let start = |line: &str| {
            let line = format!("unshare --mount sh -c 'mount --bind hosts /etc/hosts && exec {line}'");
            namespace.enter(|| spawn(machine.command(&line)))
        };
        start("syncnetctl init --out c chat.test chat.test chat.test").wait().code(0);
        let all = fs::read_to_string(machine.path("c/cluster.toml")).unwrap();
        fs::write(machine.path("c/first.toml"), all.rsplit_once("[[server]]").unwrap().0).unwrap();
        let server =
            |n, config| start(&format!("syncnetd --server-id server{n} --data-dir data{n} --config c/{config}"));
        // A server that joins early must not keep the others from forming the cluster.
        let early = [server(2, "first.toml"), server(3, "cluster.toml --join chat.test:8000")];
        wait_until("the joining server is linked", || early[0].errors().contains("link to server3 established"));
        let _late = server(1, "first.toml");
        wait_until(&format!("all servers vote over {address}"), || {
            start("syncnetctl member list --config c/cluster.toml").wait().stdout.contains("3 voters")
        });
    }
}

#[test]
fn init_prints_commands_for_the_real_hosts_that_leave_the_ca_key_behind() {
    let machine = Machine::new();
    let init = machine.run("syncnetctl init --out c 203.0.113.1 2001:db8::2 chat3.example 203.0.113.4").code(0);
    assert!(init.stderr.contains("warning: 4 servers tolerate no more failures than 3"), "{init:?}");
    let copies = printed(&init, "scp");
    let copy = machine.run(&copies[1].replacen("scp", "echo", 1)).code(0);
    assert_eq!(copy.stdout, "c/cluster.secret c/cluster.toml c/server.crt c/server.key [2001:db8::2]:\n");
    assert_eq!(copies.len(), 4);
    assert_eq!(printed(&init, "ssh")[2], "ssh -t chat3.example sudo syncnetctl install . --server-id server3");
    let files = machine.files("c");
    assert_eq!(["ca.key", "cluster.secret", "server.key"].map(|name| files[name].0), [0o600; 3]);
}

#[test]
fn init_never_overwrites_and_leaves_nothing_after_a_failure() {
    let machine = Machine::new();
    for (arguments, cause) in [
        ("--out c", "HOST is missing"),
        ("10.0.0.1", "--out is missing"),
        ("--out c 10.0.0.1:8000", "must not have a port"),
        ("--out c --name '' 10.0.0.1", "name must be"),
        ("--out c --public-url chat 10.0.0.1", "public_url"),
        ("--out c a b c d e f g h i j k l", "the maximum is"),
    ] {
        machine.fails(&format!("syncnetctl init {arguments}"), 2, cause);
    }
    // No file can grow, as on a full disk.
    machine.fails("sh -c \"trap '' XFSZ; ulimit -f 0; syncnetctl init --out c localhost\"", 1, "too large");
    assert!(machine.files(".").is_empty());

    machine.run("syncnetctl init --out c localhost").code(0);
    for name in ["cluster.toml", "cluster.secret", "server.crt", "server.key", "browser-ca.crt", "ca.crt", "ca.key"] {
        let before = machine.files("c");
        machine.fails("syncnetctl init --out c localhost", 1, &format!("{name} already exists"));
        assert_eq!(machine.files("c"), before);
        fs::remove_file(machine.path("c").join(name)).unwrap();
    }
}

#[test]
fn cert_renews_what_init_wrote_and_warns_about_a_second_ca() {
    let machine = Machine::new();
    let options = "--cert-name Chat.example --cert-name 2001:db8::9 --public-url https://www.example/chat";
    let init = machine.run(&format!("syncnetctl init --out c {options} 203.0.113.1")).code(0);
    for renew in ["syncnetctl cert --json --config c/cluster.toml", "env -C c syncnetctl cert --json"] {
        let before = machine.files("c");
        let renewed = machine.run(renew).code(0);
        let after = machine.files("c");
        assert_eq!(after.keys().filter(|name| before[*name] != after[*name]).collect::<Vec<_>>(), ["server.crt"]);
        assert!(renewed.stderr == RENEWAL_WARNING && init.stdout.contains(&renewed.texts("pin")[0]), "{renewed:?}");
        for name in ["203.0.113.1", "chat.example", "2001:db8::9", "www.example"] {
            assert!(renewed.json()[0]["names"].as_array().unwrap().contains(&name.into()), "{name}: {renewed:?}");
        }
    }
    // A server has the certificate but not the CA.
    machine.run("rm c/ca.crt c/ca.key").code(0);
    machine.fails("syncnetctl cert --config c/cluster.toml", 1, "cannot renew c/server.crt: there is no ca.key in");
    assert!(!machine.path("c/tls").exists());
    for warning in ["a new CA was created", "has another key"] {
        let ran = machine.run("syncnetctl cert --config c/cluster.toml --out new").code(0);
        assert!(ran.stderr.contains(warning) && ran.stderr.contains("c/server.crt"), "{ran:?}");
    }
}

#[test]
fn secret_creates_a_private_file_once() {
    let machine = Machine::new();
    machine.run("syncnetctl secret one").code(0);
    machine.run("syncnetctl secret two").code(0);
    let created = machine.files(".");
    assert_eq!((created.len(), created["one"].0), (2, 0o600));
    assert_ne!(created["one"], created["two"]);
    machine.run("syncnetctl secret one").code(0);
    assert_eq!(machine.files("."), created);
    fs::write(machine.path("two"), "notes").unwrap();
    machine.fails("syncnetctl secret two", 1, "left unchanged");
    assert_eq!(machine.files(".")["two"].1, b"notes");
    machine.fails("syncnetctl secret missing/three", 1, "cannot create missing/three");
}

/// Runs `init` for three hosts, of which only the second is this machine.
fn init_with_second_server_here(machine: &Machine) {
    machine.run("syncnetctl init --out c 203.0.113.1 203.0.113.2 203.0.113.3").code(0);
    machine.run("sed -i '/^host = \"203.0.113.2\"/a listen = \"127.0.0.1\"' c/cluster.toml").code(0);
}

#[test]
fn a_server_finds_itself_by_address_and_accepts_group_readable_keys() {
    let machine = Machine::new();
    init_with_second_server_here(&machine);
    let identity = || machine.run("syncnetd --config c/cluster.toml --check-config").code(0).stdout;
    fs::set_permissions(machine.path("c/server.key"), Permissions::from_mode(0o640)).unwrap();
    fs::set_permissions(machine.path("c/cluster.secret"), Permissions::from_mode(0o440)).unwrap();
    assert!(identity().ends_with("this server: server2\n"));
    machine.run("sed -i '/^listen/d; s/203.0.113.2/127.0.0.2/; s/203.0.113.3/127.0.0.3/' c/cluster.toml").code(0);
    assert!(identity().contains("select one with --server-id"));
}

#[test]
fn install_copies_only_the_server_files_and_replaces_nothing() {
    let machine = Machine::new();
    init_with_second_server_here(&machine);
    let user = machine.create_root();
    let install = "syncnetctl install --root root c";
    machine.run(install).code(0);
    let installed = machine.files("root/etc/syncnet");
    let modes: Vec<_> = installed.iter().map(|(name, (mode, _))| format!("{name} {mode:o}")).collect();
    assert_eq!(modes, ["cluster.secret 600", "cluster.toml 644", "server.crt 644", "server.key 600"]);
    assert_eq!(mode(&machine.path("root/etc/syncnet")), 0o755);
    for name in ["cluster.secret", "server.key"] {
        assert_eq!(fs::metadata(machine.path("root/etc/syncnet").join(name)).unwrap().uid(), user);
    }
    assert_eq!(machine.files("root/etc/default")["syncnetd"].1, b"SYNCNETD_OPTIONS=--server-id=server2\n");
    machine.run("syncnetd --config root/etc/syncnet/cluster.toml --check-config").code(0);

    // An interrupted run is completed.
    fs::remove_file(machine.path("root/etc/syncnet/cluster.toml")).unwrap();
    machine.run(install).code(0);
    assert_eq!(machine.files("root/etc/syncnet"), installed);

    fs::remove_file(machine.path("root/etc/syncnet/cluster.secret")).unwrap();
    machine.run("sed -i '$a # changed' c/cluster.toml").code(0);
    machine.fails(install, 1, "cluster.toml already exists with different contents");
    assert_eq!(machine.files("root/etc/syncnet").len(), 3);
}

#[test]
fn a_joiner_gets_a_certificate_from_the_same_ca_and_is_installed_with_its_flags() {
    let machine = Machine::new();
    machine.run("syncnetctl init --out c 203.0.113.1").code(0);
    let (before, first) = (machine.files("c"), fs::read_to_string(machine.path("c/cluster.toml")).unwrap());
    let joiner = "[[server]]\nid = \"new\"\nring_position = 7\nhost = \"203.0.113.7\"\nlisten = \"127.0.0.1\"\n\
                  client_port = 8000\nheartbeat_port = 8020\npeer_port = 8030\n";
    fs::write(machine.path("c/cluster.toml"), first.clone() + joiner).unwrap();
    let warning = machine.run("syncnetctl cert --config c/cluster.toml").code(0).stderr;
    assert!(warning.contains("must import the new browser-ca.crt") && warning.contains("203.0.113.7"), "{warning}");
    assert_eq!(machine.run("syncnetctl cert --config c/cluster.toml").code(0).stderr, RENEWAL_WARNING);
    assert!(["ca.crt", "server.key"].iter().all(|name| machine.files("c")[*name] == before[*name]));

    machine.create_root();
    let install = "syncnetctl install --root root --server-id new --join 203.0.113.1 --replica c";
    for _ in 0..2 {
        assert!(!machine.run(install).code(0).stderr.contains("not valid for"));
    }
    let options = "SYNCNETD_OPTIONS=\"--server-id=new --join=203.0.113.1:8000 --replica\"\n";
    assert_eq!(fs::read_to_string(machine.path("root/etc/default/syncnetd")).unwrap(), options);
    fs::write(machine.path("root/etc/default/syncnetd"), "SYNCNETD_OPTIONS=--server-id=new\n").unwrap();
    machine.fails(install, 1, "does not join the cluster");

    fs::write(machine.path("c/cluster.toml"), first).unwrap();
    let narrowed = machine.run("syncnetctl cert --config c/cluster.toml").code(0);
    assert!(narrowed.stderr.contains("not valid for 203.0.113.7;"), "{narrowed:?}");
}

#[test]
fn install_keeps_a_certificate_private_if_it_contains_the_key() {
    let machine = Machine::new();
    init_with_second_server_here(&machine);
    machine.create_root();
    machine.run("cat c/server.key >> c/server.crt").code(0);
    machine.run("syncnetctl install --root root c").code(0);
    assert_eq!(mode(&machine.path("root/etc/syncnet/server.crt")), 0o600);
}

#[test]
fn install_checks_everything_before_the_first_change() {
    let machine = Machine::new();
    init_with_second_server_here(&machine);
    machine.create_root();
    machine.run("syncnetctl init --out other localhost").code(0);
    for (change, code, cause) in [
        ("rm d/cluster.toml", 2, "does not exist"),
        ("rm d/cluster.secret", 2, "cluster.secret"),
        ("cp other/server.crt d", 2, "does not match the key"),
        ("sed -i /^listen/d d/cluster.toml", 2, "--server-id"),
        ("sed -i s,cluster.secret,../c/cluster.secret, d/cluster.toml", 2, "cannot install ../c/cluster.secret"),
        ("sed -i s/server[.]/ca./ d/cluster.toml", 2, "cannot install ca.key"),
        ("sed -i '$a [chat]' d/cluster.toml", 2, "the table [chat] is defined twice"),
        ("sed -i /^syncnet/d r/etc/passwd", 1, "useradd"),
        ("mkdir r/etc/default; echo 'SYNCNETD_OPTIONS=\"--server-id server3\"' >r/etc/default/syncnetd", 1, "server2"),
    ] {
        run(machine.command("sh -e"), &format!("rm -rf d r; cp -a c d; cp -a root r; {change}")).code(0);
        machine.fails("syncnetctl install --root r d", code, cause);
        assert!(!machine.path("r/etc/syncnet").exists(), "{change}");
    }
    machine.fails("syncnetctl install --root root --server-id server1 c", 2, "not an address of this machine");
}
