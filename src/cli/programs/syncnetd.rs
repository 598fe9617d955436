//! The `syncnetd` program, which runs one server of a SyncNet cluster. This file handles arguments, startup and exit
//! codes.

use std::io::{ErrorKind, Write};
use std::path::Path;
use std::process::ExitCode;

use crate::cli::args::{Parsed, help, syncnetd};
use crate::cli::setup::{self, SetupError};
use crate::config::{self, Config};
use crate::model::RoomOrdering;
use crate::server::event_loop::{Server, Watchdog};
use crate::server::workers::certificates;
use crate::server::workers::logging::Logging;
use crate::server::{ServerError, membership, startup, succession};
use crate::types::ServerId;
use crate::util::{build, dns};

/// Runs the program with the arguments of this process. `commit` is reported as part of its version.
pub fn main(commit: Option<&str>) -> ExitCode {
    if let Some(commit) = commit {
        build::set_commit(commit);
    }
    help::shorten_on_a_terminal();
    let line = match syncnetd::parse_line(std::env::args_os().skip(1), |name| std::env::var_os(name)) {
        Ok(Parsed::Run(line)) => line,
        Ok(Parsed::Print(text)) => {
            return exit_code(print(&text));
        }
        Err(usage_error) => {
            print_error(usage_error.text.trim_start_matches("syncnetd: "));
            return ExitCode::from(usage_error.code);
        }
    };
    let misspelled = syncnetd::misspelled_variables(std::env::vars_os().map(|(name, _)| name));
    line.warnings.iter().chain(&misspelled).for_each(|warning| print_error(warning));
    exit_code(run(&line))
}

fn exit_code(result: Result<(), ServerError>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            print_error(&failure.to_string());
            ExitCode::from(failure.code())
        }
    }
}

/// Prints an error without panicking. `eprintln!` panics if stderr is closed, which would change the exit code that
/// systemd relies on.
fn print_error(text: &str) {
    let _ = writeln!(std::io::stderr(), "syncnetd: {text}");
}

fn run(line: &syncnetd::CommandLine) -> Result<(), ServerError> {
    let (args, join) = (&line.args, line.join.as_ref());
    if args.init {
        let instructions = setup::ensure_configuration().map_err(|error| match error {
            SetupError::Invalid(text) => ServerError::Misconfigured(text),
            _ => ServerError::Taken(error.to_string()),
        })?;
        print(&instructions.unwrap_or_default())?;
    }
    let path = config::find_config(args.config.as_deref());
    if args.config.is_none() && !path.exists() {
        return Err(ServerError::Misconfigured(format!(
            "no configuration found at {} or {}: specify one with --config FILE, or run `syncnetctl demo` \
                 to try a local three-server cluster",
            config::LOCAL_CONFIG,
            path.display()
        )));
    }
    let config = config::load(&path).map_err(|error| ServerError::Misconfigured(error.to_string()))?;
    if join.is_some() && config.secrets.is_empty() {
        return Err(ServerError::Misconfigured(format!(
            "{}: --join requires the cluster's secret: copy it from a member, and set secret_file in [cluster]",
            path.display()
        )));
    }
    for server in &config.servers {
        dns::cache().read_from(&config::data_dir(&path, args.data_dir.as_deref(), server.id));
    }
    let me = match &config.servers[..] {
        // A file that was written for this joiner needs no --server-id.
        [only] if join.is_some() && args.server_id.is_none() => Ok(only.id),
        _ => config::find_own_server(&config, args.server_id.as_deref()),
    };
    if args.check_config {
        let warnings = config.warnings().into_iter().chain(certificates::warnings(&config, me.as_ref().ok().copied())?);
        let text = summarize(&config, warnings);
        let identity = match me {
            Ok(me) => {
                startup::check(&config, me)?;
                let data = config::data_dir(&path, args.data_dir.as_deref(), me);
                let differences = membership::compare_with_data(&config, me, &data, join.is_some());
                differences.iter().map(|line| format!("  {line}\n")).collect::<String>() + &format!("this server: {me}")
            }
            Err(text) if args.server_id.is_some() => return Err(ServerError::Misconfigured(text)),
            // The file is valid, but starting on this machine would require --server-id.
            Err(text) => text,
        };
        return print(&format!("{text}{identity}\n"));
    }
    let me = me.map_err(ServerError::Misconfigured)?;
    let data = config::data_dir(&path, args.data_dir.as_deref(), me);
    let data = std::path::absolute(&data).unwrap_or(data);
    let logging = Logging::start(args.log_level, args.log_file.as_deref()).map_err(|error| {
        let file = args.log_file.as_deref().unwrap_or(Path::new("standard error"));
        ServerError::Taken(format!("cannot write the log to {}: {error}", file.display()))
    })?;
    let result = startup::check_first_start(&config, me, &data, line.allows_second_cluster)
        .and_then(|()| serve(config, me, (&path, &data), line, logging.clone()));
    if let (Err(failure), true) = (&result, args.log_file.is_some()) {
        log::error!("{failure}");
    }
    logging.flush();
    result
}

/// Writes to standard output. A closed pipe is not an error.
fn print(text: &str) -> Result<(), ServerError> {
    let mut out = std::io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(ServerError::Taken(format!("cannot write to standard output: {error}")))
        }
        _ => Ok(()),
    }
}

fn serve(
    mut config: Config,
    me: ServerId,
    (path, data): (&Path, &Path),
    line: &syncnetd::CommandLine,
    logging: Logging,
) -> Result<(), ServerError> {
    let version = build::version();
    config.warnings().iter().for_each(|warning| log::warn!("{warning}"));
    log::info!("syncnetd {version} starting as {me}: configuration {}, data {}", path.display(), data.display());
    let watchdog = Watchdog::from_environment()
        .map_err(|error| ServerError::Failed(format!("cannot spawn watchdog thread: {error}")))?;
    let join = succession::effective_join(data, line.join.as_ref())?;
    let (options, mut restart) = ((join.as_ref(), line.max_level), None);
    loop {
        let start = Server::open(config.clone(), me, (path, data), options, restart.as_ref(), logging.clone())?;
        let Some(server) = start else { break };
        restart = server.serve(&watchdog)?;
        if restart.is_none() {
            break;
        }
        // Reload before restarting. The secrets and settings in `config` may have been replaced since startup.
        match config::load(path) {
            Ok(current) => config = config.reloaded(&current),
            Err(error) => {
                log::error!("{error}; cluster tokens are disabled until the next reload");
                config.http.tokens.clear();
            }
        }
    }
    log::info!("{me} stopped");
    Ok(())
}

/// Returns the configuration summary for `--check-config`.
fn summarize(config: &Config, warnings: impl Iterator<Item = String>) -> String {
    let mut text = format!("configuration is valid: {} servers in cluster \"{}\"\n", config.servers.len(), config.name);
    for server in &config.servers {
        text += &format!(
            "  {}  ring {}  clients {}  HTTP {}  peers {}  heartbeats {}\n",
            server.id,
            server.ring,
            server.address(server.client_port),
            server.http_port.map_or("none".to_string(), |port| server.address(port)),
            server.address(server.peer_port),
            config.multicast.map_or_else(|| server.address(server.heartbeat_port), |group| group.to_string()),
        );
        text.extend(server.describe_public_addresses().map(|addresses| format!("    {addresses}\n")));
    }
    text.extend(config.http.public_url.as_ref().map(|url| format!("  public URL: {url}\n")));
    for warning in warnings {
        text += &format!("  warning: {warning}\n");
    }
    let secret = match config.secrets.len() {
        0 => "no cluster secret",
        1 => "peer links encrypted with the cluster secret",
        _ => "peer links encrypted with the current or next cluster secret",
    };
    let ordering = if config.ordering == RoomOrdering::Home { ", ordering home" } else { "" };
    text + &format!(
        "  {secret}; election {:?}, leader {:?}, routing {:?}{ordering}\n",
        config.election, config.leader, config.routing
    )
    .to_lowercase()
}
