//! A cluster of real servers.

use std::fs::{self, OpenOptions};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddrV4, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use syncnet::config::Secret;
use syncnet::limits::TRANSFER_BACKOFF;
use syncnet::model::KeySecret;
use syncnet::protocol::wire::auth::operator_key;
use tempfile::TempDir;

use super::environment::isolated;
use super::ports::{tcp_port, udp_port};
use super::run::{RunOutput, Running, last_lines, run, spawn};
use super::{TIMEOUT, wait_at_most, wait_until};

/// The cluster secret used in tests, in hex.
pub const SECRET: &str = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";

pub struct Server {
    /// `server1`, `server2` …
    pub id: String,
    pub client_port: u16,
    pub http_port: u16,
    pub peer_port: u16,
    /// Used only with unicast heartbeats.
    pub heartbeat_port: u16,
    host: Host,
    child: Option<Child>,
    /// The configuration file, in the cluster's directory.
    pub config: String,
    /// Additional arguments for every start.
    pub arguments: Vec<String>,
}

impl Server {
    fn new(id: String, host: Host) -> Server {
        Server {
            id,
            client_port: tcp_port(),
            http_port: tcp_port(),
            peer_port: tcp_port(),
            heartbeat_port: udp_port(),
            host,
            child: None,
            config: "cluster.toml".to_string(),
            arguments: Vec::new(),
        }
    }

    /// Returns the server's `[[server]]` table.
    pub fn section(&self, ring: usize) -> String {
        format!(
            "[[server]]\nid = \"{}\"\nring_position = {ring}\nhost = \"{}\"\nclient_port = {}\nhttp_port = {}\n\
             heartbeat_port = {}\npeer_port = {}\n",
            self.id, self.host.address, self.client_port, self.http_port, self.heartbeat_port, self.peer_port
        )
    }
}

/// Where a server runs.
#[derive(Clone)]
pub struct Host {
    /// The address that other hosts use to reach this host.
    pub address: String,
    /// The name or absolute path of the network namespace, or `None` for that of the test process.
    pub namespace: Option<String>,
}

impl Host {
    /// Returns the loopback host.
    pub fn localhost() -> Host {
        Host { address: "127.0.0.1".to_string(), namespace: None }
    }

    /// Returns a command that runs a program on this host. The child's PID is that of the program.
    pub fn command(&self, program: &Path) -> Command {
        let Some(namespace) = &self.namespace else {
            return isolated(program);
        };
        let mut command = isolated("nsenter");
        command.arg(format!("--net={}", Path::new("/run/netns").join(namespace).display())).arg("--").arg(program);
        command
    }
}

/// A cluster in a temporary directory. Dropping it kills its processes.
pub struct Cluster {
    dir: TempDir,
    descriptor_limit: Option<u32>,
    /// The host on which clients run.
    clients: Host,
    /// The servers in ring order. The last one is the preferred leader.
    pub servers: Vec<Server>,
    pub multicast: SocketAddrV4,
    /// The directory that contains each server's disk mount, or `None` if the data directories are in the cluster's
    /// directory.
    pub disks: Option<PathBuf>,
    /// Directory of the binaries to start. Defaults to the current build; upgrade tests point it at a release.
    pub programs: PathBuf,
    /// The servers that run other programs.
    pub server_programs: Vec<(String, PathBuf)>,
    /// The user name of clients.
    pub user: &'static str,
    /// Operator token for `syncnetctl status`, if the configuration sets `auth`.
    token: Option<String>,
}

/// Returns the directory of the binaries built with this test.
pub fn current_build() -> PathBuf {
    let program = Path::new(env!("CARGO_BIN_EXE_syncnetd"));
    program.parent().expect("a file has a directory").to_path_buf()
}

/// Settings that differ from the default test cluster.
#[derive(Clone, Copy, Default)]
pub struct Options {
    /// Extra lines for `[cluster]`.
    pub cluster: &'static str,
    pub unicast: bool,
    pub secret: bool,
    /// One server instead of three.
    pub single_server: bool,
    /// File descriptor limit for each server.
    pub descriptor_limit: Option<u32>,
    /// Use timeouts long enough that a busy machine causes no false failure detection.
    pub slow_timing: bool,
}

impl Cluster {
    /// Writes the configuration for three servers (or one) without starting them.
    pub fn configured(options: Options) -> Cluster {
        let hosts = vec![Host::localhost(); if options.single_server { 1 } else { 3 }];
        Cluster::configured_on(options, &hosts, Host::localhost(), &std::env::temp_dir())
    }

    /// Writes the configuration for one server per host into a new directory in `parent`, without starting them.
    pub fn configured_on(options: Options, hosts: &[Host], clients: Host, parent: &Path) -> Cluster {
        let dir = TempDir::with_prefix_in("syncnet-test-", parent).expect("a temporary directory");
        let mut toml = "[cluster]\nname = \"test\"\n".to_string();
        if options.secret {
            use std::os::unix::fs::PermissionsExt;
            let file = dir.path().join("cluster.secret");
            fs::write(&file, SECRET).expect("a writable directory");
            fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).expect("a writable file");
            toml += "secret_file = \"cluster.secret\"\n";
        }
        // These lines may start new TOML tables, so they must come after the other `[cluster]` keys.
        toml += options.cluster;
        toml.push('\n');
        if !options.cluster.contains("[log]") {
            // A starting server fills two segments with zeros.
            toml += "[log]\nsegment_size = \"1MiB\"\n";
        }
        if options.slow_timing {
            toml += "[timing]\nheartbeat_interval = \"200ms\"\nfailure_timeout = \"20s\"\nelection_timeout = \"5s\"\n\
                     connect_timeout = \"600s\"\n";
        }
        let multicast = SocketAddrV4::new(Ipv4Addr::new(239, 255, 83, 78), udp_port());
        if !options.unicast {
            toml += &format!("[heartbeat]\nmulticast = \"{multicast}\"\n");
        }
        let mut servers = Vec::new();
        for (n, host) in hosts.iter().enumerate() {
            let server = Server::new(format!("server{}", n + 1), host.clone());
            toml += &server.section(n);
            servers.push(server);
        }
        fs::write(dir.path().join("cluster.toml"), toml).expect("a writable directory");
        let secret = options.secret.then(|| Secret(hex::decode(SECRET).expect("valid hex")));
        let token =
            options.cluster.contains("auth = ").then(|| KeySecret(operator_key("test", secret.as_ref())).token());
        let descriptors = options.descriptor_limit;
        Cluster {
            dir,
            descriptor_limit: descriptors,
            clients,
            servers,
            multicast,
            disks: None,
            programs: current_build(),
            server_programs: Vec::new(),
            user: "ann",
            token,
        }
    }

    /// Starts all servers and waits until the cluster is healthy.
    pub fn start(options: Options) -> Cluster {
        let mut cluster = Cluster::configured(options);
        cluster.launch_all();
        cluster.await_leader(if options.single_server { "server1" } else { "server3" });
        cluster
    }

    /// Returns a path in the cluster's directory.
    pub fn path(&self, relative: &str) -> PathBuf {
        self.dir.path().join(relative)
    }

    fn index(&self, id: &str) -> usize {
        let found = self.servers.iter().position(|server| server.id == id);
        found.unwrap_or_else(|| panic!("no server {id}"))
    }

    /// Returns a server's data directory, which may be relative to the cluster's directory.
    pub fn data_dir(&self, id: &str) -> PathBuf {
        match &self.disks {
            None => PathBuf::from(id),
            Some(disks) => disks.join(id).join("data"),
        }
    }

    pub fn server_command(&self, id: &str) -> Command {
        let Server { host, config, arguments, .. } = &self.servers[self.index(id)];
        let own = self.server_programs.iter().find(|(server, _)| server == id);
        let program = own.map_or(&self.programs, |(_, programs)| programs).join("syncnetd");
        let mut command = match self.descriptor_limit {
            None => host.command(&program),
            Some(descriptors) => {
                let mut command = host.command(Path::new("sh"));
                let line = format!("ulimit -n {descriptors} && exec \"$0\" \"$@\"");
                command.args(["-c", &line]).arg(program);
                command
            }
        };
        command
            .current_dir(self.dir.path())
            .args(["--config", config, "--server-id", id, "--data-dir"])
            .arg(self.data_dir(id))
            .args(arguments);
        command
    }

    /// Starts a server, appending to its log file.
    pub fn launch(&mut self, id: &str) {
        // `scripts/test/stalls.sh` sets the wrapper.
        match std::env::var("SYNCNET_SERVER_WRAPPER") {
            Ok(wrapper) => self.launch_under(id, &[&wrapper]),
            Err(_) => self.launch_as(id, self.server_command(id)),
        }
    }

    /// Runs every other server with the release whose programs are in the directory `SYNCNET_MIXED_WITH`, if that is set. It
    /// gets the odd servers and the even ones in turns, so that it leads and follows.
    pub fn mix_with_requested_release(&mut self) {
        static CLUSTERS: AtomicUsize = AtomicUsize::new(0);
        let Some(release) = std::env::var_os("SYNCNET_MIXED_WITH") else { return };
        let old = self.servers.iter().skip(CLUSTERS.fetch_add(1, Ordering::Relaxed) % 2).step_by(2);
        self.server_programs = old.map(|server| (server.id.clone(), PathBuf::from(&release))).collect();
    }

    pub fn server_mut(&mut self, id: &str) -> &mut Server {
        let at = self.index(id);
        &mut self.servers[at]
    }

    /// Adds a server that will join through the server `via`, without starting it. It gets the highest ring position,
    /// and the file `ID.toml`, which has the cluster's settings and only its own `[[server]]`. The cluster needs a secret.
    pub fn configure_joiner(&mut self, id: &str, via: &str, extra_args: &[&str]) {
        self.configure_joiner_on(Host::localhost(), id, via, extra_args);
    }

    /// Like [`Cluster::configure_joiner`], on another host.
    pub fn configure_joiner_on(&mut self, host: Host, id: &str, via: &str, extra_args: &[&str]) {
        let mut server = Server::new(id.to_string(), host);
        let shared = fs::read_to_string(self.path("cluster.toml")).expect("a readable file");
        let settings = shared.split("[[server]]").next().unwrap_or_default();
        server.config = format!("{id}.toml");
        fs::write(self.path(&server.config), settings.to_string() + &server.section(self.servers.len()))
            .expect("a writable directory");
        server.arguments = [&["--join", &self.address(via)], extra_args].concat().into_iter().map(Into::into).collect();
        self.servers.push(server);
    }

    /// Starts a new server with `--join`, and waits until it serves clients. `launch` restarts it with the same flags.
    #[track_caller]
    pub fn join(&mut self, id: &str, via: &str, extra_args: &[&str]) {
        self.configure_joiner(id, via, extra_args);
        self.launch(id);
        self.await_serving(id);
    }

    /// Waits until a server follows a leader and has caught up.
    #[track_caller]
    pub fn await_serving(&mut self, id: &str) {
        wait_until(&format!("{id} serves clients"), || {
            assert_eq!(self.exit_status(id), None, "{id} has exited");
            TcpStream::connect(self.http(id)).is_ok()
                && self.http_request(id, "GET /readyz HTTP/1.0\r\n").starts_with("HTTP/1.1 200 ")
        });
    }

    /// Waits until a server exits on its own, and returns its exit code.
    #[track_caller]
    pub fn await_exit(&mut self, id: &str) -> Option<i32> {
        let mut status = None;
        wait_until(&format!("{id} exits"), || {
            status = self.exit_status(id);
            status.is_some()
        });
        status?.code()
    }

    /// Starts a server through a wrapper command, which must `exec` it.
    pub fn launch_under(&mut self, id: &str, program: &[&str]) {
        let server = self.server_command(id);
        let mut command = isolated(program[0]);
        command.current_dir(self.dir.path()).args(&program[1..]);
        command.arg(server.get_program()).args(server.get_args());
        self.launch_as(id, command);
    }

    fn launch_as(&mut self, id: &str, mut command: Command) {
        let log = OpenOptions::new().create(true).append(true).open(self.path(&format!("{id}.log")));
        let log = log.expect("a writable directory");
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        let at = self.index(id);
        assert!(self.servers[at].child.is_none(), "{id} is already running");
        self.servers[at].child = Some(command.spawn().expect("syncnetd can be started"));
    }

    pub fn launch_all(&mut self) {
        let ids: Vec<String> = self.servers.iter().map(|server| server.id.clone()).collect();
        for id in ids {
            self.launch(&id);
        }
    }

    /// Kills a server with SIGKILL.
    pub fn kill(&mut self, id: &str) {
        let at = self.index(id);
        let mut child = self.servers[at].child.take().unwrap_or_else(|| panic!("{id} is not running"));
        child.kill().expect("a valid child process");
        child.wait().expect("a valid child process");
    }

    /// Returns the PID of a running server.
    pub fn process(&self, id: &str) -> Pid {
        let child = self.servers[self.index(id)].child.as_ref();
        Pid::from_child(child.unwrap_or_else(|| panic!("{id} is not running")))
    }

    /// Returns a server's resident memory in bytes.
    pub fn memory(&self, id: &str) -> u64 {
        let file = format!("/proc/{}/status", self.process(id).as_raw_nonzero());
        let status = fs::read_to_string(file).expect("a running process");
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
        let kib = line.and_then(|line| line.split_whitespace().next()).and_then(|kib| kib.parse::<u64>().ok());
        kib.expect("a VmRSS line") * 1024
    }

    /// Returns the number of file descriptors that a server has open.
    pub fn descriptors(&self, id: &str) -> usize {
        let directory = format!("/proc/{}/fd", self.process(id).as_raw_nonzero());
        fs::read_dir(directory).expect("a running process").count()
    }

    pub fn log(&self, id: &str) -> String {
        fs::read_to_string(self.path(&format!("{id}.log"))).unwrap_or_default()
    }

    /// Kills all running servers with SIGKILL.
    pub fn kill_all(&mut self) {
        for server in &mut self.servers {
            if let Some(mut child) = server.child.take() {
                // This also kills a server stopped with SIGSTOP.
                let _ = child.kill();
                let _ = child.wait();
            }
        }
    }

    /// Returns the exit status of a server that exited on its own, or `None` if it is running or was already reaped.
    pub fn exit_status(&mut self, id: &str) -> Option<ExitStatus> {
        let at = self.index(id);
        let status = self.servers[at].child.as_mut()?.try_wait().expect("a valid child process");
        if status.is_some() {
            self.servers[at].child = None;
        }
        status
    }

    pub fn signal(&self, id: &str, signal: Signal) {
        kill_process(self.process(id), signal).expect("a valid child process");
    }

    /// Returns a server's PID, if it is running.
    pub fn pid(&self, id: &str) -> Option<Pid> {
        self.servers[self.index(id)].child.as_ref().map(Pid::from_child)
    }

    /// Sends SIGTERM and waits for the server to exit. Returns its status and the time it took.
    pub fn stop(&mut self, id: &str) -> (ExitStatus, Duration) {
        self.signal(id, Signal::TERM);
        let start = Instant::now();
        let at = self.index(id);
        let mut child = self.servers[at].child.take().expect("a running server");
        while start.elapsed() < TIMEOUT {
            if let Some(status) = child.try_wait().expect("a valid child process") {
                return (status, start.elapsed());
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        let _ = child.kill();
        let _ = child.wait();
        panic!("{id} did not stop");
    }

    /// Returns the `host:port` of a server's client listener.
    pub fn address(&self, id: &str) -> String {
        let server = &self.servers[self.index(id)];
        format!("{}:{}", server.host.address, server.client_port)
    }

    /// Returns the `host:port` of a server's HTTP listener.
    pub fn http(&self, id: &str) -> String {
        let server = &self.servers[self.index(id)];
        format!("{}:{}", server.host.address, server.http_port)
    }

    /// Sends an HTTP request head, half-closes the connection and returns the whole response.
    #[track_caller]
    pub fn http_request(&self, id: &str, head: &str) -> String {
        String::from_utf8(self.http_bytes(id, head)).expect("a response in UTF-8")
    }

    /// Like [`Cluster::http_request`], for a response that may be binary.
    #[track_caller]
    pub fn http_bytes(&self, id: &str, head: &str) -> Vec<u8> {
        let mut stream = TcpStream::connect(self.http(id)).expect("connect to the HTTP listener");
        stream.set_read_timeout(Some(TIMEOUT)).expect("a nonzero timeout");
        stream.write_all(format!("{head}\r\n").as_bytes()).expect("write to the server");
        stream.shutdown(Shutdown::Write).expect("a connected socket");
        let mut response = Vec::new();
        stream.read_to_end(&mut response).expect("the server closes the connection");
        response
    }

    /// Sends a GET request that must succeed, and returns the body.
    #[track_caller]
    pub fn get(&self, id: &str, path: &str) -> String {
        let response = self.http_request(id, &format!("GET {path} HTTP/1.0\r\n"));
        let (head, body) = response.split_once("\r\n\r\n").unwrap_or_default();
        assert!(head.starts_with("HTTP/1.1 200 "), "{response}");
        body.to_string()
    }

    /// Returns a client command with an isolated home directory and the addresses of all servers.
    pub fn command(&self, program: &str, args: &[&str]) -> Command {
        let mut command = self.bare_command(program, args);
        let all: Vec<String> = self.servers.iter().map(|server| self.address(&server.id)).collect();
        command.env("SYNCNET_SERVERS", all.join(","));
        command
    }

    /// Returns a client command without server addresses.
    pub fn bare_command(&self, program: &str, args: &[&str]) -> Command {
        let mut command = self.clients.command(&self.programs.join(program));
        command
            .current_dir(self.dir.path())
            .args(args)
            .env("HOME", self.dir.path())
            .env("SYNCNET_KEY_FILE", self.path("key"))
            .env("SYNCNET_USER", self.user);
        command
    }

    /// Runs `syncnet` to completion.
    #[track_caller]
    pub fn syncnet(&self, args: &[&str], stdin: &str) -> RunOutput {
        run(self.command("syncnet", args), stdin)
    }

    /// Starts `syncnet` in the background.
    #[track_caller]
    pub fn spawn_syncnet(&self, args: &[&str]) -> Running {
        spawn(self.command("syncnet", args))
    }

    /// Reads all messages of a room from one server.
    #[track_caller]
    pub fn messages(&self, id: &str, room: &str) -> RunOutput {
        self.tail(id, room, 0, &[]).code(0)
    }

    /// Reads a room from one server, starting after sequence number `after`, with extra options.
    pub fn tail(&self, id: &str, room: &str, after: u64, extra_args: &[&str]) -> RunOutput {
        let (server, after) = (self.address(id), after.to_string());
        let mut args = vec!["tail", "--json", "--only", "-s", &server, "--after", &after, "--no-follow"];
        args.extend(extra_args);
        args.push(room);
        self.syncnet(&args, "")
    }

    /// Returns a room's messages from one server, retrying until the server confirms that it is up to date.
    pub fn history(&self, id: &str, room: &str) -> Vec<String> {
        let mut lines = Vec::new();
        wait_until(&format!("{id} shows all of {room}"), || {
            let tail = self.tail(id, room, 0, &[]);
            lines = tail.stdout.lines().map(str::to_string).collect();
            tail.status.success()
        });
        lines
    }

    #[track_caller]
    pub fn status(&self, args: &[&str]) -> RunOutput {
        let mut command = self.command("syncnetctl", &[&["status"], args].concat());
        command.envs(self.token.as_ref().map(|token| ("SYNCNET_TOKEN", token)));
        run(command, "")
    }

    /// Waits until the cluster is healthy with any leader, and has the highest feature level that all servers support. A
    /// new cluster raises its level shortly after the first election.
    #[track_caller]
    pub fn await_healthy(&self) {
        wait_until("the cluster is healthy", || self.healthy_leader().is_some());
    }

    /// Like [`Cluster::await_healthy`], for a test that depends on which server leads.
    #[track_caller]
    pub fn await_leader(&self, id: &str) {
        // A server that has lost leadership repeatedly, as it can on a busy machine, must wait before it leads again.
        let timeout = TIMEOUT + Duration::from_millis(TRANSFER_BACKOFF.1.as_ms());
        let description = format!("the cluster is healthy with leader {id}");
        wait_at_most(timeout, &description, || self.healthy_leader().is_some_and(|leader| leader == id));
    }

    fn healthy_leader(&self) -> Option<String> {
        let status = Some(self.status(&["--json"])).filter(|status| status.status.success())?;
        let rows = status.json()[0]["servers"].as_array()?.clone();
        let lowest = |field: &str| rows.iter().filter_map(|row| row[field].as_u64()).min();
        let has_level = lowest("feature_level") >= lowest("supported_level");
        rows[0]["leader"].as_str().filter(|_| has_level).map(str::to_string)
    }

    /// Waits until every running server has applied everything that is committed now. Call it between a write and a
    /// request that any server answers from its own state, such as a status, a search or a listing.
    #[track_caller]
    pub fn await_applied(&self) {
        let running = self.servers.iter().filter(|server| server.child.is_some()).count();
        let mut committed = None;
        wait_until("all servers have applied the committed entries", || {
            let report = self.status(&["--json"]).json().pop().unwrap_or_default();
            let rows = report["servers"].as_array().cloned().unwrap_or_default();
            let values = |field: &str| rows.iter().filter_map(|row| row[field].as_u64()).collect::<Vec<_>>();
            let applied = values("applied");
            applied.len() == running && {
                committed = committed.or(values("commit").into_iter().max());
                applied.into_iter().min() >= committed
            }
        });
    }

    /// Waits until a different server is the leader.
    #[track_caller]
    pub fn await_other_leader(&self, old_leader: &str) {
        wait_until(&format!("a server other than {old_leader} is the leader"), || {
            let status = self.status(&["--json", "--timeout", "1"]);
            let Some(report) = status.json().pop() else {
                return false;
            };
            let rows = report["servers"].as_array().cloned().unwrap_or_default();
            rows.iter().any(|row| row["role"] == "leader" && row["id"] != old_leader)
        });
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.kill_all();
        if std::thread::panicking() {
            for server in &self.servers {
                let log = fs::read_to_string(self.path(&format!("{}.log", server.id))).unwrap_or_default();
                eprintln!("--- end of the log of {}\n{}", server.id, last_lines(&log));
            }
        }
    }
}
