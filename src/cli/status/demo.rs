//! `syncnetctl demo`: runs the bundled cluster configuration on this machine until Ctrl-C. Clients find these servers
//! by default.

use std::fs::{self, DirBuilder, File};
use std::net::TcpListener;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use super::health::Health;
use super::query::{StatusClient, survey};
use super::report::ClusterReport;
use super::watchdog::Watchdog;
use crate::cli::commands::time::now_ms;
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::Target;
use crate::config;
use crate::tls::trust::{TlsConnector, TlsMode};
use crate::types::{ServerId, Span};
use crate::util::shell;

const CONFIG: &str = include_str!("demo.toml");
/// How long to wait for the cluster to become healthy before showing its status anyway.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Span = Span::from_ms(1_000);

/// A running demo. Dropping it kills the servers and removes their directory.
struct Demo {
    directory: PathBuf,
    servers: Vec<(ServerId, Child)>,
    watchdog: Option<Watchdog>,
}

/// Runs the demo until a signal arrives, passing all output to `print`. `default_servers` are the addresses that
/// clients use by default. If the demo's addresses differ, the example commands include `-s`.
///
/// # Errors
/// Returns a message if the servers fail to start.
pub fn run(default_servers: &[String], mut print: impl FnMut(&str)) -> Result<(), String> {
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
    let hints = demo.hints(&report, &client_options(&addresses, default_servers), &http);
    print(&format!(
        "\n{}\nTry in a second terminal:\n{hints}\nOpen the web UI:\n\n    http://{http}/\n\n\
         Ctrl-C stops the servers and removes their data.\n",
        report.table(now_ms())
    ));
    signals.forever().next();
    Ok(())
}

/// Returns the options that direct a client to the demo's `addresses` if this machine is set up for another cluster.
fn client_options(addresses: &[String], default_servers: &[String]) -> String {
    let is_default = addresses == default_servers && !Path::new(config::SYSTEM_CONFIG).exists();
    let servers: Vec<String> = addresses.iter().take(usize::from(!is_default)).cloned().collect();
    let options: String = servers.iter().map(|server| format!(" -s {server}")).collect();
    let target =
        Target::resolve(&ExplicitSettings { servers, ..ExplicitSettings::default() }, &Environment::from_process());
    options + if target.is_ok_and(|target| target.settings.tls != TlsMode::Off) { " --tls off" } else { "" }
}

/// Returns a shell word that runs the program `name` in any directory. All the programs are installed together, so the
/// name is enough if this one was found in `PATH`.
fn program_path(name: &str) -> String {
    let has_path = std::env::args_os().next().is_some_and(|invoked_as| invoked_as.as_encoded_bytes().contains(&b'/'));
    match std::env::current_exe() {
        Ok(program) if has_path => shell::quote(program.with_file_name(name)),
        _ => name.to_string(),
    }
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
        let demo = Demo { watchdog: Watchdog::start(&directory), directory, servers: Vec::new() };
        fs::write(demo.directory.join("cluster.toml"), CONFIG)?;
        Ok(demo)
    }

    fn log(&self, id: ServerId) -> PathBuf {
        self.directory.join(format!("{id}.log"))
    }

    fn launch(&mut self, id: ServerId) -> Result<(), String> {
        let daemon = daemon_path()?;
        let child = File::create(self.log(id)).and_then(|log| {
            Command::new(&daemon)
                .current_dir(&self.directory)
                .args(["--config", "cluster.toml", "--server-id", id.as_str(), "--data-dir", id.as_str()])
                .stdin(Stdio::null())
                .stdout(Stdio::null())
                .stderr(log)
                .spawn()
        });
        let child = child.map_err(|error| format!("{}: {error}", daemon.display()))?;
        if let Some(watchdog) = &mut self.watchdog {
            watchdog.watch(&child);
        }
        self.servers.push((id, child));
        Ok(())
    }

    /// Fails if a server has exited, quoting the last line of its log.
    fn check(&mut self) -> Result<(), String> {
        let mut exited = self.servers.iter_mut().filter_map(|(id, child)| child.try_wait().ok()?.map(|_| *id));
        let Some(id) = exited.next() else { return Ok(()) };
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
        let leader = report.survey.rows.iter().find_map(|row| row.answer.as_ref()?.leader);
        if let Some((_, child)) = self.servers.iter().find(|(id, _)| Some(*id) == leader) {
            hints.push((format!("kill -9 {}", child.id()), "kill the leader; the chat keeps working"));
        }
        let width = hints.iter().map(|(command, _)| command.len()).max().unwrap_or(0);
        hints.iter().map(|(command, description)| format!("  {command:width$}  # {description}\n")).collect()
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        for (_, child) in &mut self.servers {
            let _ = child.kill();
            let _ = child.wait();
        }
        let _ = fs::remove_dir_all(&self.directory);
    }
}
