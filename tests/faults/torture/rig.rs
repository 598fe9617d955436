//! A virtual network with one namespace for each server and one for the clients, connected by a bridge in a separate
//! namespace. The host's namespace is untouched. `nft` rules on the bridge drop packets.
//!
//! All resources are named `syncnet-rig-PID-N…`, so that leftovers from a killed run can be distinguished from the
//! resources of a run in progress.

use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};

use rustix::fs::{Mode, OFlags, open};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use crate::support::cluster::Host;
use crate::support::environment::isolated;

/// The prefix of all resource names.
const PREFIX: &str = "syncnet-rig-";
/// The subnet. Rigs are isolated, so all use the same one.
const NETWORK: &str = "10.83.78";
/// The last octet of the IP address that the clients and the relay share.
const CLIENTS: u8 = 100;

/// The ordered `nft` rules for the bridge's forward chain.
#[derive(Clone, Default)]
pub struct Rules(String);

impl Rules {
    /// Returns the `nft` script.
    fn text(&self) -> String {
        format!(
            "add table bridge rig\ndelete table bridge rig\nadd table bridge rig\n\
             add chain bridge rig forward {{ type filter hook forward priority 0; }}\n{}",
            self.0
        )
    }

    fn add(&mut self, rule: &str) {
        let _ = writeln!(self.0, "add rule bridge rig forward {rule}");
    }

    /// Drops all packets from one server to another.
    pub fn one_way(mut self, from: usize, to: usize) -> Rules {
        self.add(&format!("iifname s{from} oifname s{to} counter drop"));
        self
    }

    /// Drops all packets between two servers.
    pub fn between(self, a: usize, b: usize) -> Rules {
        self.one_way(a, b).one_way(b, a)
    }

    /// Drops all packets between a server and the clients.
    pub fn without_clients(mut self, server: usize) -> Rules {
        self.add(&format!("iifname s{server} oifname c counter drop"));
        self.add(&format!("iifname c oifname s{server} counter drop"));
        self
    }

    /// Drops TCP traffic between servers to and from one port.
    pub fn tcp_port(mut self, port: u16) -> Rules {
        self.add(&format!("iifname \"s*\" oifname \"s*\" tcp dport {port} counter drop"));
        self.add(&format!("iifname \"s*\" oifname \"s*\" tcp sport {port} counter drop"));
        self
    }

    /// Drops TCP traffic between one server and the others, whichever side has dialed.
    pub fn tcp_links(mut self, server: usize) -> Rules {
        self.add(&format!("iifname s{server} oifname \"s*\" ip protocol tcp counter drop"));
        self.add(&format!("iifname \"s*\" oifname s{server} ip protocol tcp counter drop"));
        self
    }

    /// Drops all datagrams between servers.
    pub fn datagrams(mut self) -> Rules {
        self.add("iifname \"s*\" oifname \"s*\" ip protocol udp counter drop");
        self
    }

    /// Drops a percentage of all packets, including those of clients.
    pub fn loss(mut self, percent: u64) -> Rules {
        self.add(&format!("numgen random mod 100 < {percent} counter drop"));
        self
    }
}

/// Runs a system program to completion.
fn run(program: &str, args: &[&str], stdin: &str) -> Result<Output, String> {
    let shown = format!("{program} {}", args.join(" "));
    let child =
        isolated(program).args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut child = child.map_err(|error| format!("{shown}: {error}"))?;
    if let Some(mut input) = child.stdin.take() {
        // If the program has already exited, its error output explains why.
        let _ = input.write_all(stdin.as_bytes());
    }
    let output = child.wait_with_output().map_err(|error| format!("{shown}: {error}"))?;
    if output.status.success() {
        return Ok(output);
    }
    // Keep only the first line of the error. The remaining lines only echo the input.
    let stderr = String::from_utf8_lossy(&output.stderr);
    Err(format!("{shown}: {}", stderr.lines().next().unwrap_or_default()))
}

/// Runs a system program, and panics if it fails.
pub fn must_run(program: &str, args: &[&str], stdin: &str) {
    run(program, args, stdin).unwrap_or_else(|error| panic!("{error}"));
}

/// Runs a system program, and returns its error if it fails.
pub fn try_run(program: &str, args: &[&str]) -> Result<(), String> {
    run(program, args, "").map(|_| ())
}

/// Returns the reason why no rig can be created here, if there is one. The result is cached.
pub fn skip_reason() -> Option<&'static str> {
    static SKIP_REASON: OnceLock<Option<String>> = OnceLock::new();
    let find = || {
        remove_leftovers();
        let loses = |rig: Rig| rig.nft("hub", &Rules::default().loss(1).text()).map(|_| ());
        Rig::try_new(2).and_then(loses).err()
    };
    SKIP_REASON.get_or_init(find).as_deref()
}

/// A virtual network with servers 1 to N and a host for the clients. The network is removed on drop.
pub struct Rig {
    name: String,
    servers: usize,
}

impl Rig {
    /// Creates the namespaces, links and bridge.
    pub fn new(servers: usize) -> Rig {
        Rig::try_new(servers).unwrap_or_else(|error| panic!("{error}"))
    }

    fn try_new(servers: usize) -> Result<Rig, String> {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let number = COUNT.fetch_add(1, Ordering::Relaxed);
        let rig = Rig { name: format!("{PREFIX}{}-{number}", std::process::id()), servers };
        let hub = rig.namespace("hub");
        let mut commands = String::new();
        for namespace in rig.namespaces() {
            let _ = writeln!(commands, "netns add {namespace}");
        }
        run("ip", &["-batch", "-"], &commands)?;
        // Disable multicast snooping, so that multicast reaches every bridge port.
        let mut commands = "link add bridge type bridge mcast_snooping 0\nlink set bridge up\n".to_string();
        for (port, _) in rig.ports() {
            let _ = writeln!(commands, "link add {port} type veth peer name eth0 netns {}", rig.namespace(&port));
            let _ = writeln!(commands, "link set {port} master bridge up");
        }
        run("ip", &["-netns", &hub, "-batch", "-"], &commands)?;
        for (port, address) in rig.ports() {
            let commands = format!(
                "link set lo up\naddr add {address}/24 dev eth0\nlink set eth0 up\nroute add 224.0.0.0/4 dev eth0\n"
            );
            run("ip", &["-netns", &rig.namespace(&port), "-batch", "-"], &commands)?;
        }
        Ok(rig)
    }

    fn namespace(&self, port: &str) -> String {
        format!("{}-{port}", self.name)
    }

    /// Returns the bridge's ports and their hosts' addresses.
    fn ports(&self) -> Vec<(String, String)> {
        let servers = (1..=self.servers).map(|n| (format!("s{n}"), format!("{NETWORK}.{n}")));
        let clients = ("c".to_string(), format!("{NETWORK}.{CLIENTS}"));
        servers.chain([clients]).collect()
    }

    fn namespaces(&self) -> Vec<String> {
        let ports = self.ports().into_iter().map(|(port, _)| self.namespace(&port));
        ports.chain([self.namespace("hub")]).collect()
    }

    /// Returns the servers' hosts, in order.
    pub fn servers(&self) -> Vec<Host> {
        let mut hosts = self.hosts();
        hosts.pop();
        hosts
    }

    /// Returns the clients' host.
    pub fn clients(&self) -> Host {
        self.hosts().pop().expect("the clients come last")
    }

    fn hosts(&self) -> Vec<Host> {
        let host = |(port, address): (String, String)| Host { address, namespace: Some(self.namespace(&port)) };
        self.ports().into_iter().map(host).collect()
    }

    /// Returns a directory that is removed with the rig.
    pub fn dir(&self) -> PathBuf {
        std::env::temp_dir().join(&self.name)
    }

    /// Replaces the packet filter rules.
    pub fn set(&self, rules: &Rules) {
        self.nft("hub", &rules.text()).unwrap_or_else(|error| panic!("{error}"));
    }

    /// Removes all packet filter rules.
    pub fn heal(&self) {
        self.set(&Rules::default());
    }

    /// Redirects the servers' outgoing traffic. Each entry is `(protocol, address, port, to, to_port)`, and an empty
    /// list restores direct routing.
    ///
    /// Packets are rewritten statelessly in both directions. Kernel NAT is not used because it relies on connection
    /// tracking and would not affect existing connections.
    pub fn redirect(&self, redirects: &[(&str, String, u16, String, u16)]) {
        let mut ruleset = "add table ip relay\ndelete table ip relay\n".to_string();
        if !redirects.is_empty() {
            ruleset += "add table ip relay\nadd chain ip relay there { type route hook output priority 0; }\n\
                        add chain ip relay back { type filter hook prerouting priority 0; }\n";
        }
        for (protocol, address, port, to, to_port) in redirects {
            let _ = writeln!(
                ruleset,
                "add rule ip relay there ip daddr {address} {protocol} dport {port} {protocol} dport set {to_port} ip daddr set {to}\n\
                 add rule ip relay back ip saddr {to} {protocol} sport {to_port} {protocol} sport set {port} ip saddr set {address}"
            );
        }
        for server in 1..=self.servers {
            let done = self.nft(&format!("s{server}"), &ruleset);
            done.unwrap_or_else(|error| panic!("{error}"));
        }
    }

    fn nft(&self, port: &str, ruleset: &str) -> Result<String, String> {
        let namespace = format!("--net=/run/netns/{}", self.namespace(port));
        let ran = run("nsenter", &[&namespace, "--", "nft", "-f", "-"], ruleset)?;
        Ok(String::from_utf8_lossy(&ran.stdout).into_owned())
    }

    /// Returns the number of packets that the current rules have dropped.
    pub fn dropped(&self) -> u64 {
        let listed = self.nft("hub", "list table bridge rig\n");
        let listed = listed.unwrap_or_else(|error| panic!("{error}"));
        let counts = listed.split("counter packets ").skip(1);
        counts.filter_map(|rest| rest.split(' ').next()?.parse::<u64>().ok()).sum()
    }
}

/// Moves the calling thread into a host's namespace, where its new sockets are then created.
pub fn enter_namespace(host: &Host) {
    let Some(namespace) = &host.namespace else { return };
    let path = Path::new("/run/netns").join(namespace);
    let file = open(&path, OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty());
    let file = file.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    move_into_link_name_space(std::os::fd::AsFd::as_fd(&file), Some(LinkNameSpaceType::Network))
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
}

impl Drop for Rig {
    fn drop(&mut self) {
        remove(&self.name, &self.namespaces());
    }
}

/// Removes a rig's processes, mounts, namespaces and files.
fn remove(name: &str, namespaces: &[String]) {
    for namespace in namespaces {
        let Ok(pids) = run("ip", &["netns", "pids", namespace], "") else {
            continue;
        };
        let own = std::process::id().to_string();
        for pid in String::from_utf8_lossy(&pids.stdout).split_whitespace() {
            // Do not kill the test process, which is listed if one of its threads is in the namespace.
            if pid != own {
                let _ = run("kill", &["-KILL", pid], "");
            }
        }
    }
    let dir = std::env::temp_dir().join(name);
    let mounts = fs::read_to_string("/proc/mounts").unwrap_or_default();
    for at in mounts.lines().filter_map(|line| line.split(' ').nth(1)) {
        if Path::new(at).starts_with(&dir) {
            // A frozen file system cannot be unmounted. Most are not frozen, so ignore errors.
            let _ = run("fsfreeze", &["--unfreeze", at], "");
            let _ = run("umount", &["--lazy", at], "");
        }
    }
    let _ = fs::remove_dir_all(&dir);
    for namespace in namespaces {
        let _ = run("ip", &["netns", "delete", namespace], "");
    }
}

/// Removes the leftovers of killed runs.
fn remove_leftovers() {
    let names = |dir: &Path| -> Vec<String> {
        let entries = fs::read_dir(dir).into_iter().flatten().flatten();
        entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
    };
    let mut all = names(Path::new("/run/netns"));
    all.extend(names(&std::env::temp_dir()));
    // A name consists of the prefix and `PID-N`. Namespace names also end with the name of the bridge port.
    let rig = |name: &String| -> Option<String> {
        let mut parts = name.strip_prefix(PREFIX)?.splitn(3, '-');
        let (pid, number) = (parts.next()?.parse::<u32>().ok()?, parts.next()?.parse::<u32>().ok()?);
        (!Path::new(&format!("/proc/{pid}")).exists()).then(|| format!("{PREFIX}{pid}-{number}"))
    };
    let mut dead: Vec<String> = all.iter().filter_map(rig).collect();
    dead.sort();
    dead.dedup();
    for name in dead {
        let mine = |namespace: &&String| rig(namespace).as_ref() == Some(&name);
        let namespaces: Vec<String> = all.iter().filter(mine).filter(|n| **n != name).cloned().collect();
        eprintln!("removing leftovers of {name}, whose process has exited");
        remove(&name, &namespaces);
    }
}
