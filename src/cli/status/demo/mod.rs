//! `syncnetctl demo`: runs the bundled cluster configuration on this machine until Ctrl-C. Clients find these servers
//! by default.

mod tour;
mod watchdog;

use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, DirBuilder, File};
use std::io::IsTerminal;
use std::net::TcpListener;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use super::health::{Health, ServerRow};
use super::query::{StatusClient, survey};
use super::report::ClusterReport;
use crate::cli::commands::time::now_ms;
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::Target;
use crate::config;
use crate::tls::trust::{TlsConnector, TlsMode};
use crate::types::{ServerId, Span};
use crate::util::text::shell;
use tour::ROOM;
use watchdog::Watchdog;

const CONFIG: &str = include_str!("demo.toml");
/// How long to wait for the cluster to become healthy before showing its status anyway.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Span = Span::from_ms(1_000);
/// How long a killed server stays down, so that the user can see the cluster work without it.
const RESTART_DELAY: Duration = Duration::from_secs(10);

/// A running demo. Dropping it kills the servers and removes their directory.
struct Demo {
    directory: PathBuf,
    servers: BTreeMap<ServerId, Child>,
    watchdog: Option<Watchdog>,
}

/// Runs the demo until a signal arrives, passing all output to `print`. `default_servers` are the addresses that
/// clients use by default. If the demo's addresses differ, the example commands include `-s`. If stdout is a terminal, the
/// demo also posts a tour, and restarts a server that is killed.
///
/// # Errors
/// Returns a message if the servers fail to start.
pub fn run(default_servers: &[String], print: impl FnMut(&str)) -> Result<(), String> {
    run_with(default_servers, Lobby::Empty, print)
}

/// What the demo's lobby has at the start.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lobby {
    Empty,
    WithSamples,
}

pub(crate) fn run_with(default_servers: &[String], lobby: Lobby, mut print: impl FnMut(&str)) -> Result<(), String> {
    // Handle SIGHUP too, or closing the terminal would leave the servers running.
    let mut signals =
        Signals::new([SIGINT, SIGTERM, SIGHUP]).map_err(|error| format!("cannot install signal handler: {error}"))?;
    let config = config::parse(CONFIG, Path::new(config::LOCAL_CONFIG)).map_err(|error| error.to_string())?.config;
    let addresses: Vec<String> = config.servers.iter().map(|server| server.address(server.client_port)).collect();
    for address in &addresses {
        // Make sure that the port is free. Otherwise a server that is already running would be mistaken for the demo's.
        TcpListener::bind(address)
            .map_err(|error| format!("{address}: {error}; is a cluster already running on this machine?"))?;
    }
    let mut demo = Demo::create().map_err(|error| format!("cannot create the demo directory: {error}"))?;
    for server in &config.servers {
        demo.launch(server.id)?;
    }
    print(&format!("Starting {} servers; logs are in {}\n", addresses.len(), demo.directory.display()));
    let deadline = Instant::now() + STARTUP_TIMEOUT;
    let report = loop {
        let report = ClusterReport::new(survey(&addresses, TIMEOUT, &StatusClient::guest(TlsConnector::off())));
        if report.verdict.health == Health::Healthy || Instant::now() > deadline {
            break report;
        }
        if signals.pending().next().is_some() {
            return Ok(());
        }
        demo.check()?;
        std::thread::sleep(POLL_INTERVAL);
    };
    let http = config.servers.iter().find_map(|server| Some(server.address(server.http_port?))).unwrap_or_default();
    let is_default = addresses == default_servers && !Path::new(config::SYSTEM_CONFIG).exists();
    let options = client_options(addresses.first().filter(|_| !is_default));
    let program = daemon_path()?.with_file_name("syncnet");
    let sender = tour::Sender { program: &program, directory: &demo.directory, server: &addresses[0] };
    if lobby == Lobby::WithSamples {
        sender.post_samples()?;
    }
    if std::io::stdout().is_terminal() {
        print(&sender.post_tour().err().map(|error| error + "\n").unwrap_or_default());
        print(&demo.guide(&report, &options, &http));
        return demo.restart_killed_servers(&mut signals, print);
    }
    let hints = demo.hints(&report, &options, &http);
    print(&format!(
        "\n{}\nTry in a second terminal:\n{hints}\nOpen the web UI:\n\n    http://{http}/\n\n\
         Ctrl-C stops the servers and removes their data.\n",
        report.table(now_ms())
    ));
    signals.forever().next();
    Ok(())
}

/// Returns the options that direct a client to the demo, also if this machine is set up for another cluster.
fn client_options(server: Option<&String>) -> String {
    let servers = Vec::from_iter(server.cloned());
    let options: String = servers.iter().map(|server| format!(" -s {server}")).collect();
    let target =
        Target::resolve(&ExplicitSettings { servers, ..ExplicitSettings::default() }, &Environment::from_process());
    options + if target.is_ok_and(|target| target.settings.tls != TlsMode::Off) { " --tls off" } else { "" }
}

/// Returns the directory of the programs, which are installed together, unless this one was found in `PATH`.
fn program_directory() -> Option<PathBuf> {
    let has_path = std::env::args_os().next().is_some_and(|invoked_as| invoked_as.as_encoded_bytes().contains(&b'/'));
    Some(std::env::current_exe().ok().filter(|_| has_path)?.parent()?.to_path_buf())
}

/// Returns a shell word that runs the program `name` in any directory.
fn program_path(name: &str) -> String {
    program_directory().map_or_else(|| name.to_string(), |directory| shell::quote(directory.join(name)))
}

/// Returns the path of the `syncnetd` next to this executable.
///
/// # Errors
/// Fails if there is none.
pub fn daemon_path() -> Result<PathBuf, String> {
    let program = std::env::current_exe().map_err(|error| format!("cannot locate the current executable: {error}"))?;
    let daemon = program.with_file_name("syncnetd");
    if daemon.exists() {
        Ok(daemon)
    } else {
        Err(format!("{} not found: it must be in the same directory as this program", daemon.display()))
    }
}

impl Demo {
    fn create() -> std::io::Result<Demo> {
        let name = format!("syncnet-demo-{}-{:x}", std::process::id(), getrandom::u64().unwrap_or(0));
        let directory = std::env::temp_dir().join(name);
        DirBuilder::new().mode(0o700).create(&directory)?;
        let demo = Demo { watchdog: Watchdog::start(&directory), directory, servers: BTreeMap::new() };
        fs::write(demo.directory.join("cluster.toml"), CONFIG)?;
        Ok(demo)
    }

    fn log(&self, id: ServerId) -> PathBuf {
        self.directory.join(format!("{id}.log"))
    }

    /// Starts a server, and returns its process ID.
    fn launch(&mut self, id: ServerId) -> Result<u32, String> {
        let daemon = daemon_path()?;
        let child = File::options().create(true).append(true).open(self.log(id)).and_then(|log| {
            Command::new(&daemon)
                .current_dir(&self.directory)
                .args(["--config", "cluster.toml", "--server-id", id.as_str(), "--data-dir", id.as_str()])
                .stdin(Stdio::null())
                .stdout(Stdio::null())
                .stderr(log)
                .spawn()
        });
        let child = child.map_err(|error| format!("{}: {error}", daemon.display()))?;
        let process = child.id();
        self.servers.insert(id, child);
        self.update_watchdog();
        Ok(process)
    }

    fn update_watchdog(&mut self) {
        self.watchdog.iter_mut().for_each(|watchdog| watchdog.watch(self.servers.values().map(Child::id)));
    }

    /// Removes the servers that have exited, and returns them.
    fn reap(&mut self) -> Vec<ServerId> {
        let exited = self.servers.extract_if(.., |_, child| child.try_wait().is_ok_and(|status| status.is_some()));
        let exited = Vec::from_iter(exited.map(|(id, _)| id));
        if !exited.is_empty() {
            self.update_watchdog();
        }
        exited
    }

    /// Fails if a server has exited, quoting the last line of its log.
    fn check(&mut self) -> Result<(), String> {
        let Some(&id) = self.reap().first() else { return Ok(()) };
        let log = fs::read_to_string(self.log(id)).unwrap_or_default();
        Err(format!("{id} exited: {}", log.lines().last().unwrap_or("its log is empty")))
    }

    /// Returns example commands, one per line.
    fn hints(&self, report: &ClusterReport, options: &str, http: &str) -> String {
        let program = |name: &str| program_path(name) + options;
        let mut hints = vec![
            (program("syncnet") + " lobby", "chat (/help lists the commands, /quit exits)"),
            (program("syncnet") + " send lobby 'hello'", "send a message"),
            (format!("curl -d 'backup done' {http}/lobby"), "send a message over HTTP"),
            (program("syncnetctl") + " watch", "show cluster status every 5 seconds"),
        ];
        if let Some((_, child)) = self.leader(report) {
            hints.push((format!("kill -9 {}", child.id()), "kill the leader; the chat keeps working"));
        }
        aligned(&hints)
    }

    fn leader<'a>(&self, report: &'a ClusterReport) -> Option<(&'a ServerRow, &Child)> {
        let leader = report.survey.rows.iter().find_map(|row| row.answer.as_ref()?.leader)?;
        report.survey.rows.iter().find(|row| row.id() == Some(leader)).zip(self.servers.get(&leader))
    }

    /// Returns what to try, for a person. Its chat names a server, so that the suggested command kills the one in use.
    fn guide(&self, report: &ClusterReport, options: &str, http: &str) -> String {
        let mut hints = Vec::new();
        if let Some((leader, child)) = self.leader(report) {
            let chat = format!("syncnet{} {ROOM}", client_options(Some(&leader.address)));
            hints.push((chat, format!("take the tour, connected to {}", leader.name)));
            hints.push((format!("kill -9 {}", child.id()), format!("kill {}; the chat keeps working", leader.name)));
        }
        hints.push((format!("syncnetctl{options} watch"), "watch the servers; q quits".to_string()));
        hints.push((format!("syncnet{options} send {ROOM} 'hello'"), "post from a script".to_string()));
        hints.push((format!("curl -d 'backup done' {http}/{ROOM}"), "post over HTTP".to_string()));
        let path = program_directory().map(|directory| format!("  export PATH={}:$PATH\n", shell::quote(directory)));
        let processes = Vec::from_iter(self.servers.iter().map(|(id, child)| format!("{id} is {}", child.id())));
        format!(
            "\n{}\nProcess IDs: {}\n\nTry in other terminals:\n\n{}{}\nOpen the web UI:  http://{http}/\n\n\
             A killed server starts again after {} seconds.\nCtrl-C stops the servers and removes their data.\n",
            report.verdict,
            processes.join(", "),
            path.unwrap_or_default(),
            aligned(&hints),
            RESTART_DELAY.as_secs()
        )
    }

    /// Runs until a signal arrives.
    fn restart_killed_servers(&mut self, signals: &mut Signals, mut print: impl FnMut(&str)) -> Result<(), String> {
        let mut stopped: VecDeque<(ServerId, Instant)> = VecDeque::new();
        loop {
            // Ctrl-C also ends the servers, so look at them before looking for the signal.
            let exited = self.reap();
            if signals.pending().next().is_some() {
                return Ok(());
            }
            for id in exited {
                print(&format!("{id} has stopped; starting it again in {} seconds\n", RESTART_DELAY.as_secs()));
                stopped.push_back((id, Instant::now()));
            }
            if let Some((id, _)) = stopped.pop_front_if(|(_, since)| since.elapsed() >= RESTART_DELAY) {
                let process = self.launch(id)?;
                print(&format!("{id} is running again; `kill -9 {process}` kills it\n"));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

/// Formats commands with their descriptions as comments.
fn aligned(hints: &[(String, impl std::fmt::Display)]) -> String {
    let width = hints.iter().map(|(command, _)| command.len()).max().unwrap_or(0);
    hints.iter().map(|(command, description)| format!("  {command:width$}  # {description}\n")).collect()
}

impl Drop for Demo {
    fn drop(&mut self) {
        for child in self.servers.values_mut() {
            let _ = child.kill();
            let _ = child.wait();
        }
        let _ = fs::remove_dir_all(&self.directory);
    }
}
