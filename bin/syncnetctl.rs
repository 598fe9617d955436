//! The `syncnetctl` binary: cluster status, administration, benchmarks, data directory inspection and a local demo.

mod commit;

use std::io::{BufWriter, ErrorKind, IsTerminal, Write};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use syncnet::chat::authorization::AUDIT_ROOM;
use syncnet::cli::args::accounts::AdminCommand;
use syncnet::cli::args::syncnetctl::{Args, Command, StatusFormat, parse};
use syncnet::cli::args::{Parsed, UsageError};
use syncnet::cli::benchmark;
use syncnet::cli::commands::render::{Style, sanitize};
use syncnet::cli::commands::time::{LocalClock, now_ms, rfc3339};
use syncnet::cli::commands::{accounts, stdout_is_closed, tail};
use syncnet::cli::setup;
use syncnet::cli::status::demo;
use syncnet::cli::status::query::{QueryError, StatusClient, Survey, cluster_events, survey, transfer_leadership};
use syncnet::cli::status::report::{ClusterReport, format_events};
use syncnet::client::core::calls::Options;
use syncnet::client::key;
use syncnet::client::settings::ExplicitSettings;
use syncnet::client::settings::{Environment, Settings};
use syncnet::config::{Config, find_config, load};
use syncnet::model::KeySecret;
use syncnet::protocol::wire::auth::operator_key;
use syncnet::storage::log::disk::read_only::ReadOnlyDisk;
use syncnet::storage::maintenance::offline::dump::{DumpRange, dump};
use syncnet::storage::maintenance::offline::verify::verify;
use syncnet::storage::maintenance::offline::{OfflineDirectory, OfflineError, open};
use syncnet::tls::trust::{TlsConnector, TlsMode};
use syncnet::types::{Seq, ServerId, Span};

/// Exit code if the output cannot be written: UNKNOWN in the monitoring plugin convention.
const EXIT_WRITE_FAILED: u8 = 3;

fn main() -> ExitCode {
    commit::register();
    let args = match parse(std::env::args_os().skip(1)) {
        Ok(Parsed::Run(args)) => args,
        Ok(Parsed::Print(text)) => return exit_code(print(&text), 0),
        Err(UsageError { text, code }) => return fail(&text, code),
    };
    match &args.command {
        Command::Verify { directory, json } => return log_verify(directory, *json),
        Command::Dump { directory, json, from, to } => {
            return log_dump(directory, *json, &DumpRange { from: *from, to: *to });
        }
        Command::Cert { config, out, json } => {
            return finish_setup(setup::cert(config.as_deref(), out.as_deref(), *json));
        }
        Command::Setup(command) => return finish_setup(setup::run(command)),
        Command::Status { .. }
        | Command::Watch { .. }
        | Command::Lead { .. }
        | Command::Demo
        | Command::Bench(_)
        | Command::Admin { .. } => {}
    }
    let given =
        ExplicitSettings { servers: args.servers.clone(), tls: args.tls.clone(), ..ExplicitSettings::default() };
    let loaded = Settings::resolve(&given, &Environment::from_process());
    let (settings, trust) = match loaded.and_then(|settings| settings.trust().map(|trust| (settings, trust))) {
        Ok(loaded) => loaded,
        Err(e) => {
            let code = if matches!(args.command, Command::Status { .. }) { 3 } else { 2 };
            return fail(&format!("syncnetctl: {e}"), code);
        }
    };
    match args.command {
        Command::Status { form: output_format } => status(&args, &status_client(&settings, trust), output_format),
        Command::Watch { interval } => watch(&args, status_client(&settings, trust), interval),
        Command::Lead { server } => lead(&args, &status_client(&settings, trust), server),
        Command::Demo => {
            let report = |text: &str| {
                // Keep the cluster running until a signal arrives, even if stdout is closed.
                let _ = print(text);
            };
            match demo::run(&settings.servers, report) {
                Ok(()) => ExitCode::SUCCESS,
                Err(error) => fail(&format!("syncnetctl: {error}"), 1),
            }
        }
        Command::Admin { admin, json, config } => {
            let (options, trust) = match operator_options(&settings, trust, config.as_deref()) {
                Ok(found) => found,
                Err(text) => return fail(&format!("syncnetctl: {text}"), 2),
            };
            administer(options, trust, admin, json, Duration::from_micros(args.timeout.0))
        }
        Command::Bench(ref bench) => ExitCode::from(benchmark::run(bench, &settings, args.timeout, trust)),
        // Handled above; these commands do not contact a server.
        Command::Verify { .. } | Command::Dump { .. } | Command::Cert { .. } | Command::Setup(_) => ExitCode::SUCCESS,
    }
}

/// Resolves the servers, credentials and TLS trust. Uses the cluster configuration if it and its secret are readable,
/// and falls back to the client settings otherwise. The configuration is ignored if the target servers belong to a
/// different cluster, because the operator key must never be sent to them.
fn operator_options(
    settings: &Settings,
    trust: TlsConnector,
    given: Option<&Path>,
) -> Result<(Options, TlsConnector), String> {
    let path = find_config(given);
    let config = match load(&path) {
        Ok(config) => Some(config),
        Err(error) if given.is_some() => return Err(error.to_string()),
        // Without `--config`, the file need not exist or be readable by this user.
        Err(_) => None,
    };
    let servers = |config: &Config| -> Vec<String> {
        config.servers.iter().map(|server| server.address(server.client_port)).collect()
    };
    let is_target = |config: &Config| {
        let client_key = servers(config);
        given.is_some() || settings.is_local || settings.servers.iter().any(|server| client_key.contains(server))
    };
    let config = config.filter(is_target);
    let client_key = settings.token.map(|token| token.0).or_else(|| key::existing(settings.key_file.as_deref()));
    let key = match (&config, client_key) {
        (Some(config), _) if settings.token.is_none() => operator_key(&config.name, config.secrets.first()),
        (_, Some(key)) => key,
        _ => {
            return Err(format!(
                "authentication required: run `syncnet login`, or run this command as a user who can read {}",
                path.display()
            ));
        }
    };
    // If the configuration names the servers' certificate, pin its key so that no CA is needed.
    let certificate =
        config.as_ref().and_then(|config| config.tls.files.as_ref()).filter(|_| settings.tls == TlsMode::Off);
    let trust = match certificate {
        Some(files) => TlsConnector::new(&TlsMode::from_certificate(&files.certificate)?)?,
        None => trust,
    };
    let options = Options {
        servers: config
            .filter(|_| settings.is_local)
            .map_or_else(|| settings.servers.clone(), |config| servers(&config)),
        in_order: settings.explicit,
        only: false,
        name: String::new(),
        is_guess: true,
        key,
        shows_key: true,
        secret: key::session_secret(),
        agent: concat!("syncnetctl ", env!("CARGO_PKG_VERSION")).to_string(),
    };
    Ok((options, trust))
}

/// Returns the servers to query for status, with credentials for clusters that reject unauthenticated queries.
fn status_client(settings: &Settings, trust: TlsConnector) -> (Vec<String>, StatusClient) {
    match operator_options(settings, trust.clone(), None) {
        Ok((options, trust)) => (options.servers, StatusClient { trust, key: KeySecret(options.key) }),
        Err(_) => (settings.servers.clone(), StatusClient::guest(trust)),
    }
}

/// Runs an administration command.
fn administer(options: Options, trust: TlsConnector, admin: AdminCommand, json: bool, timeout: Duration) -> ExitCode {
    if let AdminCommand::Audit { last, follow } = admin {
        let begin = last.map_or(tail::StartPosition::After(Seq(0)), tail::StartPosition::Last);
        return ExitCode::from(tail::run(
            options,
            trust,
            tail::TailOptions {
                room: AUDIT_ROOM.to_string(),
                begin,
                count: None,
                follow,
                wait: follow,
                stale: false,
                events: false,
                until: None,
                markdown: false,
                json,
                clock: std::io::stdout().is_terminal().then(LocalClock::local),
                style: Style::new(false, None),
                timeout: (!follow).then_some(timeout),
            },
        ));
    }
    match accounts::administer(&options, &trust, admin, json, timeout) {
        Ok(lines) => exit_code(print(&lines.iter().map(|line| format!("{line}\n")).collect::<String>()), 0),
        Err((code, text)) => fail(&format!("syncnetctl: {text}"), code),
    }
}

/// Opens a data directory and warns if a server is using it.
fn open_data_dir(directory: &Path) -> Result<OfflineDirectory<ReadOnlyDisk>, ExitCode> {
    match open(directory) {
        Ok((offline, false)) => Ok(offline),
        Ok((offline, true)) => {
            eprintln_quietly(&format!(
                "syncnetctl: {}: syncnetd is using this data directory; concurrent writes may appear torn \
                     or corrupt",
                directory.display()
            ));
            Ok(offline)
        }
        Err(error @ OfflineError::Damaged(_)) => Err(fail(&format!("syncnetctl: {error}"), 1)),
        Err(error @ OfflineError::Unreadable(_)) => Err(fail(&format!("syncnetctl: {error}"), 3)),
    }
}

fn log_verify(directory: &Path, json: bool) -> ExitCode {
    let offline = match open_data_dir(directory) {
        Ok(offline) => offline,
        Err(code) => return code,
    };
    let mut printed = Ok(());
    let summary = verify(&offline, &mut |finding| {
        let line = if json { finding.fields().json() } else { finding.line() };
        // Keep verifying if stdout is closed, because the exit code still matters.
        if printed.is_ok() {
            printed = print(&(line + "\n"));
        }
    });
    if printed.is_ok() {
        let text = if json { summary.fields().json() + "\n" } else { summary.text() };
        printed = print(&text);
    }
    exit_code(printed, summary.exit_code())
}

fn log_dump(directory: &Path, json: bool, range: &DumpRange) -> ExitCode {
    let offline = match open_data_dir(directory) {
        Ok(offline) => offline,
        Err(code) => return code,
    };
    let mut out = BufWriter::new(std::io::stdout().lock());
    let mut written = Ok(());
    let dumped = dump(&offline, range, &mut |fields| {
        let line = if json { fields.json() } else { fields.line() };
        written = writeln!(out, "{line}");
        written.is_ok()
    });
    let printed = check_write(written.and_then(|()| out.flush()));
    match dumped {
        Ok(()) => exit_code(printed, 0),
        Err(error) => fail(&format!("syncnetctl: {error}"), 3),
    }
}

fn finish_setup(result: Result<setup::Report, setup::SetupError>) -> ExitCode {
    match result {
        Ok(report) => {
            let printed = print(&report.text);
            report.warnings.iter().for_each(|warning| eprintln_quietly(&format!("syncnetctl: warning: {warning}")));
            exit_code(printed, 0)
        }
        Err(error) => fail(&format!("syncnetctl: {error}"), error.code()),
    }
}

fn status(args: &Args, (servers, client): &(Vec<String>, StatusClient), output_format: StatusFormat) -> ExitCode {
    let survey = survey(servers, args.timeout, client);
    if output_format != StatusFormat::Check {
        report_failures(&survey);
    }
    let report = ClusterReport::new(survey);
    let text = match output_format {
        StatusFormat::Table => report.table(now_ms()),
        StatusFormat::Json => report.json() + "\n",
        StatusFormat::Simple => report.simple(),
        StatusFormat::Check => report.check(),
    };
    exit_code(print(&text), report.verdict.health.exit_code())
}

fn lead(args: &Args, (servers, client): &(Vec<String>, StatusClient), server: ServerId) -> ExitCode {
    let survey = survey(servers, args.timeout, client);
    if survey.cluster.is_none() {
        report_failures(&survey);
        return ExitCode::from(3);
    }
    match transfer_leadership(&survey, server, args.timeout, client) {
        Ok(()) => exit_code(print(&format!("{server} is the leader\n")), 0),
        Err(error @ QueryError::Refused(_)) => fail(&format!("syncnetctl: {error}"), 1),
        Err(error) => fail(&format!("syncnetctl: no response from the leader: {error}"), 3),
    }
}

/// Prints to stderr the query failures that the status table cannot show. If no server responded, prints all failures.
/// Otherwise, prints only the failures for addresses that are not cluster members.
fn report_failures(survey: &Survey) {
    for (address, error) in &survey.failures {
        let has_row = survey.rows.iter().any(|row| row.address == *address);
        if survey.cluster.is_none() || !has_row {
            eprintln_quietly(&sanitize(&format!("syncnetctl: {address}: {error}")));
        }
    }
    let is_rejected = survey.failures.iter().any(|(_, error)| matches!(error, QueryError::Refused(_)));
    if survey.cluster.is_none() {
        eprintln_quietly(if is_rejected {
            "syncnetctl: authentication required: run `syncnet login`, or use sudo to read the cluster \
                 configuration"
        } else {
            "syncnetctl: no server is reachable; specify a different server with -s HOST:PORT"
        });
    }
}

fn watch(args: &Args, (servers, client): (Vec<String>, StatusClient), interval: Span) -> ExitCode {
    if let Err(e) = exit_on_signal() {
        return fail(&format!("syncnetctl: cannot install signal handler: {e}"), 3);
    }
    let terminal = std::io::stdout().is_terminal() && std::env::var_os("TERM").is_none_or(|term| term != "dumb");
    let mut previous: Option<ClusterReport> = None;
    let mut last_event_ms = now_ms();
    loop {
        let started = Instant::now();
        let mut addresses = servers.clone();
        // Also query discovered servers, in case the configured ones go down.
        addresses.extend(previous.iter().flat_map(ClusterReport::addresses));
        let report = ClusterReport::next(survey(&addresses, args.timeout, &client), previous.as_ref());
        let text = if terminal {
            // Move the cursor home and clear below it, which redraws without flicker.
            let clear = if previous.is_none() { "\x1b[2J\x1b[H" } else { "\x1b[H\x1b[J" };
            let events = cluster_events(&report.survey, 0, args.timeout, &client);
            clear.to_string() + &report.table(now_ms()) + &format_events(&events)
        } else {
            let time = rfc3339(now_ms());
            let lines = report.changes(previous.as_ref()).into_iter();
            let events = cluster_events(&report.survey, last_event_ms, args.timeout, &client);
            last_event_ms = events.last().map_or(last_event_ms, |event| event.at_ms);
            let events = events
                .iter()
                .map(|event| format!("{} event {} {}\n", rfc3339(event.at_ms), event.server, sanitize(&event.text)));
            events.chain(lines.map(|line| format!("{time} {line}\n"))).collect()
        };
        if let Err(code) = print(&text) {
            // A closed pipe is a normal way to stop.
            return exit_code(Err(code), 0);
        }
        // Check for a closed pipe explicitly. While the cluster is unchanged, nothing is written, so no write would
        // fail.
        if stdout_is_closed() {
            return ExitCode::SUCCESS;
        }
        previous = Some(report);
        std::thread::sleep(Duration::from_micros(interval.0).saturating_sub(started.elapsed()));
    }
}

/// Exits with 0 on SIGINT or SIGTERM, the normal way to stop `watch`.
fn exit_on_signal() -> std::io::Result<()> {
    let signals = [signal_hook::consts::SIGINT, signal_hook::consts::SIGTERM];
    let mut signals = signal_hook::iterator::Signals::new(signals)?;
    let wait = move || {
        if signals.forever().next().is_some() {
            std::process::exit(0);
        }
    };
    std::thread::Builder::new().name("signals".to_string()).spawn(wait).map(drop)
}

/// Writes to stdout. Returns `Err(true)` for a closed pipe, which is not a failure, and `Err(false)` for any other
/// error, after reporting it.
fn print(text: &str) -> Result<(), bool> {
    let mut out = std::io::stdout().lock();
    check_write(out.write_all(text.as_bytes()).and_then(|()| out.flush()))
}

/// Converts the result of a write as described for [`print`].
fn check_write(result: std::io::Result<()>) -> Result<(), bool> {
    result.map_err(|e| {
        let is_closed = e.kind() == ErrorKind::BrokenPipe;
        if !is_closed {
            eprintln_quietly(&format!("syncnetctl: cannot write to stdout: {e}"));
        }
        is_closed
    })
}

fn exit_code(printed: Result<(), bool>, code: u8) -> ExitCode {
    ExitCode::from(if printed == Err(false) { EXIT_WRITE_FAILED } else { code })
}

fn fail(text: &str, code: u8) -> ExitCode {
    eprintln_quietly(text);
    ExitCode::from(code)
}

/// Like `eprintln!`, but does not panic if stderr is closed.
fn eprintln_quietly(text: &str) {
    let _ = writeln!(std::io::stderr(), "{text}");
}
