//! The machines on which transcripts run. Each has its own network, processes and system directories, and an unprivileged
//! user. The scripts in `tools/` replace `sudo`, `systemctl` and the like.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use crate::shell::Shell;
use crate::support::checkout::copy_checkout;
use crate::support::cluster::current_build;
use crate::support::environment::isolated;
use crate::support::namespace::Namespace;
use crate::support::run::{Running, spawn};
use crate::support::{package_dir, wait_until};

pub const HOSTS: [&str; 5] = ["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4", "laptop"];
pub const DEFAULT_HOST: &str = HOSTS[0];
const SERVERS: &[&str] = HOSTS.split_at(3).0;
pub const PASSWORD: &str = "correct horse battery";

const PLACE_PACKAGE: &str = concat!("touch syncnet_", env!("CARGO_PKG_VERSION"), "-1_amd64.deb");
const INSTALLED_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// Has a substitute for Cargo, and lacks SyncNet's programs.
const CHECKOUT_PATH: &str = "/home/ann/tools:/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin";

/// What a transcript finds when it starts.
#[derive(Clone, Copy, PartialEq)]
pub enum Setup {
    /// The machines have the programs.
    Machines,
    /// Three of the machines also run a closed TLS cluster with two accounts and the room `ops`.
    Cluster,
    /// The home directory of one machine is a checkout.
    Checkout,
}

impl Setup {
    pub fn parse(name: &str) -> Setup {
        match name {
            "machines" => Setup::Machines,
            "cluster" => Setup::Cluster,
            "checkout" => Setup::Checkout,
            _ => panic!("unknown setup: {name}"),
        }
    }
}

pub struct Machine {
    pub name: &'static str,
    /// The directory with the machine's files.
    pub root: PathBuf,
    search_path: &'static str,
    /// All processes of the machine end with this one.
    init: Running,
    _network: Namespace,
}

impl Machine {
    fn boot(name: &'static str, network: Namespace, directory: &Path, search_path: &'static str) -> Machine {
        let mut command = network.host(name).command(Path::new("unshare"));
        command.args(["--mount", "--uts", "--pid", "--fork", "--mount-proc", "--kill-child"]);
        command.arg(package_dir().join("tests/manual/tools/boot")).arg(directory).arg(name);
        command.env("PACKAGE", package_dir()).env("PROGRAMS", current_build());
        let init = spawn(command);
        wait_until("the machine boots", || init.output().contains("booted") || !init.errors().is_empty());
        assert_eq!(init.errors(), "");
        Machine { name, root: directory.join("machines").join(name), search_path, init, _network: network }
    }

    /// Returns a command that ann runs in her home directory.
    pub fn command(&self, words: &[&str]) -> Command {
        let init = self.init.id();
        let mut command = isolated("nsenter");
        command.args([format!("--target={init}"), format!("--pid=/proc/{init}/ns/pid_for_children")]);
        command.args(["--net", "--mount", "--uts", "setpriv", "--reuid=1000", "--regid=1000", "--clear-groups"]);
        command.args([
            "env",
            "-i",
            "--chdir=/home/ann",
            "HOME=/home/ann",
            "USER=ann",
            "LOGNAME=ann",
            "SHELL=/bin/bash",
        ]);
        command.args(["TERM=xterm", "LANG=C.UTF-8", "PROGRAMS=/usr/local/bin"]);
        command.arg(format!("PATH={}", self.search_path)).args(words);
        command
    }
}

pub struct Site {
    shells: BTreeMap<&'static str, Shell>,
    /// Terminals in which a command keeps running.
    occupied: Vec<Shell>,
    machines: Vec<Machine>,
    _directory: TempDir,
}

impl Site {
    /// Reports that the test is skipped, and returns `None`, without the permission to create namespaces.
    pub fn create(setup: Setup) -> Option<Site> {
        let hosts = if setup == Setup::Checkout { &HOSTS[..1] } else { &HOSTS };
        let networks: Vec<Namespace> = hosts.iter().map(|_| Namespace::create()).collect::<Option<_>>()?;
        if let [servers @ .., laptop] = &networks[..] {
            laptop.ip("link add lan type bridge\naddr add 10.0.0.100/24 dev lan\nlink set lan up");
            for (n, (network, host)) in servers.iter().zip(hosts).enumerate() {
                let pid = &network.pid;
                laptop.ip(&format!("link add m{n} type veth peer name eth0 netns {pid}\nlink set m{n} master lan up"));
                network.ip(&format!("addr add {host}/24 dev eth0\nlink set eth0 up"));
            }
        }
        let directory = tempfile::tempdir().expect("a temporary directory");
        // Keeps this machine's own user 1000 away from the commands that root runs.
        fs::set_permissions(directory.path(), fs::Permissions::from_mode(0o700)).expect("our own directory");
        let search_path = if setup == Setup::Checkout { CHECKOUT_PATH } else { INSTALLED_PATH };
        let boot = |(name, network): (&&'static str, _)| Machine::boot(name, network, directory.path(), search_path);
        let machines = hosts.iter().zip(networks).map(boot).collect();
        let mut site = Site { shells: BTreeMap::new(), occupied: Vec::new(), machines, _directory: directory };
        match setup {
            Setup::Machines => site.run(&[DEFAULT_HOST], PLACE_PACKAGE),
            Setup::Cluster => site.install_cluster(),
            Setup::Checkout => {
                copy_checkout(&site.machines[0].root.join("home/ann"));
                site.run(&[DEFAULT_HOST], "sudo chown -R ann: . && sudo rmdir /etc/syncnet");
            }
        }
        Some(site)
    }

    fn install_cluster(&mut self) {
        let first = &[DEFAULT_HOST];
        self.run(first, PLACE_PACKAGE);
        self.run(first, &format!("syncnetctl init --out cluster {} && cp cluster/ca.crt .", SERVERS.join(" ")));
        self.run(first, "scp -r cluster ca.crt 10.0.0.2: && scp -r cluster ca.crt 10.0.0.3: && scp ca.crt laptop:");
        self.run(SERVERS, "sudo syncnetctl install cluster");
        self.run(first, "eventually sh -c 'sudo syncnetctl status | grep \"server3  *online  *server3\"'");
        self.run(first, "sudo syncnetctl user add ann --admin && sudo syncnetctl user add bob && syncnet login ann");
        self.run(first, "syncnet send ops 'good morning' && eventually sudo syncnetctl check");
    }

    pub fn machine(&self, host: &str) -> &Machine {
        self.machines.iter().find(|machine| machine.name == host).unwrap_or_else(|| panic!("no machine {host}"))
    }

    /// Returns the terminal in which the reader types on that machine.
    pub fn shell(&mut self, host: &str) -> &mut Shell {
        let machine = self.machine(host);
        if !self.shells.contains_key(host) {
            self.shells.insert(machine.name, Shell::open(machine));
        }
        self.shells.get_mut(host).expect("an open shell")
    }

    /// Leaves a machine's terminal to its running command. The next command opens another terminal.
    pub fn leave_running(&mut self, host: &str) {
        self.occupied.extend(self.shells.remove(host));
    }

    /// Returns the last lines that each machine's services have logged.
    pub fn logs(&self) -> String {
        let log = |machine: &Machine| {
            let output = machine.command(&["sh", "-c", "tail -qn 4 /run/*.log"]).output().ok()?;
            output
                .status
                .success()
                .then(|| format!("--- {}\n{}", machine.name, String::from_utf8_lossy(&output.stdout)))
        };
        self.machines.iter().filter_map(log).collect()
    }

    /// Runs a command that must succeed on each of the machines.
    #[track_caller]
    pub fn run(&mut self, hosts: &[impl AsRef<str>], command: &str) {
        for host in hosts.iter().map(AsRef::as_ref) {
            let finished = self.shell(host).run(command);
            assert!(
                finished.status == "0",
                "on {host}, exit status {}: {command}\n{}",
                finished.status,
                finished.output
            );
        }
    }
}
