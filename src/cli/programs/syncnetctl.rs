//! The `syncnetctl` program: cluster status, administration, benchmarks, data directory inspection and a local demo.

use std::io::{BufWriter, ErrorKind, IsTerminal, Write};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use crate::chat::authorization::AUDIT_ROOM;
use crate::cli::args::accounts::AdminCommand;
use crate::cli::args::alerts::AlertCommand;
use crate::cli::args::bench::Bench;
use crate::cli::args::endpoint::EndpointTest;
use crate::cli::args::member::MemberCommand;
use crate::cli::args::syncnetctl::{Args, Command, Invocation, StatusFormat, parse_invocation};
use crate::cli::args::{Parsed, UsageError, help};
use crate::cli::commands::render::{Style, sanitize};
use crate::cli::commands::time::{LocalClock, now_ms};
use crate::cli::commands::{EXIT_AUTH, accounts, admin, connection, set_program_name, stdout_is_closed, tail};
use crate::cli::status::query::{QueryError, StatusClient, Survey, survey, transfer_leadership};
use crate::cli::status::report::ClusterReport;
use crate::cli::status::watch::{self, Watch, WatchFormat};
use crate::cli::status::{demo, endpoint_test, http_ports, members, ready, sso_test};
use crate::cli::{backup, benchmark, setup, tty};
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::{Operator, Target};
use crate::model::KeySecret;
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::storage::maintenance::offline::dump::{DumpRange, dump};
use crate::storage::maintenance::offline::verify::verify;
use crate::storage::maintenance::offline::{OfflineDirectory, OfflineError, open};
use crate::tls::trust::TlsConnector;
use crate::types::{Seq, ServerId, Span};
use crate::util::build;

/// Exit code if the output cannot be written: UNKNOWN in the monitoring plugin convention.
const EXIT_WRITE_FAILED: u8 = 3;

/// Runs the program with the arguments of this process. `commit` is reported as part of its version.
pub fn main(commit: Option<&str>) -> ExitCode {
    if let Some(commit) = commit {
        build::set_commit(commit);
    }
    help::shorten_on_a_terminal();
    set_program_name("syncnetctl");
    let Invocation { args, config, json, http, has_default_timeout, mut warnings } =
        match parse_invocation(std::env::args_os().skip(1)) {
            Ok(Parsed::Run(invocation)) => invocation,
            Ok(Parsed::Print(text)) => return exit_code(print(&text), 0),
            Err(UsageError { text, code }) => return fail(&text, code),
        };
    let is_check = args.command == Command::Status { form: StatusFormat::Check };
    if !is_check {
        warnings.drain(..).for_each(|warning| eprintln_quietly(&format!("syncnetctl: {warning}")));
    }
    crate::client::resolver::remember_addresses(&Environment::from_process());
    let given =
        ExplicitSettings { servers: args.servers.clone(), tls: args.tls.clone(), ..ExplicitSettings::default() };
    match &args.command {
        Command::Verify { directory, json } => return log_verify(directory, *json),
        Command::Dump { directory, json, from, to } => {
            return log_dump(directory, *json, &DumpRange { from: *from, to: *to });
        }
        Command::Cert { config, out, json } => {
            return finish_setup(setup::cert(config.as_deref(), out.as_deref(), *json));
        }
        Command::Setup(command) => return finish_setup(setup::run(command)),
        Command::Backup(command) => return ExitCode::from(backup::run(command, &args, config.as_deref())),
        Command::Alerts(command) => return run_as_user(&given, command.clone(), args.timeout, has_default_timeout),
        Command::Demo => return run_demo(demo::Lobby::Empty),
        Command::DemoWithSamples => return run_demo(demo::Lobby::WithSamples),
        Command::Ready { server_id } => {
            return match ready::check(config.as_deref(), server_id.as_deref(), args.timeout) {
                Ok(line) => exit_code(print(&(line + "\n")), 0),
                Err(text) => fail(&format!("syncnetctl: {text}"), 1),
            };
        }
        Command::Bench(bench) => return run_benchmark(bench, given, config.as_deref(), args.timeout),
        Command::Status { .. }
        | Command::Watch { .. }
        | Command::Lead { .. }
        | Command::TestEndpoint(_)
        | Command::TestSso
        | Command::Member(_)
        | Command::Config(_)
        | Command::Room(_)
        | Command::ResetTime { .. }
        | Command::Admin { .. } => {}
    }
    let found = Operator::resolve(&given, &Environment::from_process(), config.as_deref());
    let is_foreign = found.as_ref().is_ok_and(|operator| operator.target.check_credential().is_err());
    let (operator, mut trust) = match found.and_then(|operator| operator.connector().map(|trust| (operator, trust))) {
        Ok(found) => found,
        Err(e) if is_check => return exit_code(print(&format!("SYNCNET UNKNOWN - {}", plugin_line(&e.0))), 3),
        Err(e) => {
            let code = match args.command {
                Command::Status { .. } => 3,
                _ if is_foreign => EXIT_AUTH,
                _ => 2,
            };
            return fail(&format!("syncnetctl: {e}"), code);
        }
    };
    trust.has_default_timeout = has_default_timeout;
    warnings.extend_from_slice(&operator.target.warnings);
    // Some clusters report their status to guests, so only an administration command fails without a key.
    let key = operator.key().unwrap_or_else(|error| {
        if !matches!(
            args.command,
            Command::Admin { .. } | Command::Config(_) | Command::Room(_) | Command::ResetTime { .. }
        ) {
            warnings.push(error.0);
        }
        None
    });
    if !is_check {
        warnings.drain(..).for_each(|warning| eprintln_quietly(&format!("syncnetctl: {warning}")));
    }
    let servers = operator.target.settings.servers.clone();
    let client = (servers, StatusClient { trust: trust.clone(), key: KeySecret(key.unwrap_or_default()) });
    // With the secret, the servers are not verified as at the user's login.
    let secrets = trust.operator.clone();
    if secrets.is_none() {
        connection::keep_up_to_date(&operator.target);
    }
    let code = run_remote(args, &operator, client, &warnings, (json, http));
    if let Some(rejection) = secrets.as_ref().and_then(|it| it.rejection.get()).filter(|_| !is_check) {
        eprintln_quietly(&format!("syncnetctl: cannot authenticate as the operator at {rejection}"));
    }
    code
}

/// Runs a command that talks to a cluster.
fn run_remote(
    args: Args,
    operator: &Operator,
    client: (Vec<String>, StatusClient),
    warnings: &[String],
    (json, http): (bool, bool),
) -> ExitCode {
    let trust = client.1.trust.clone();
    match args.command {
        Command::Status { form: output_format } => status(&args, &client, output_format, http, warnings),
        Command::Watch { interval } => watch(&args, client, interval, json),
        Command::Lead { server } => lead(&args, &client, server),
        Command::TestEndpoint(ref test) => test_endpoint(&args, &client, test),
        Command::TestSso => test_sso(&args, &client),
        Command::Member(ref command) => member(&args, &client, command),
        Command::Admin { admin, json, .. } => {
            administer(operator, trust, admin, json, Duration::from_micros(args.timeout.0))
        }
        Command::Config(command) => {
            match admin::run_config(operator, trust, command, Duration::from_micros(args.timeout.0)) {
                Ok(report) => print_with_warnings(&report.text, &report.warnings),
                Err((code, text)) => fail(&format!("syncnetctl: {text}"), code),
            }
        }
        Command::Room(command) => {
            match admin::run_rooms(operator, trust, command, Duration::from_micros(args.timeout.0)) {
                Ok(text) => print_with_warnings(&text, &[]),
                Err((code, text)) => fail(&format!("syncnetctl: {text}"), code),
            }
        }
        Command::ResetTime { force } => {
            match admin::reset_time(operator, trust, force, Duration::from_micros(args.timeout.0)) {
                Ok(text) => print_with_warnings(&text, &[]),
                Err((code, text)) => fail(&format!("syncnetctl: {text}"), code),
            }
        }
        // Handled above.
        Command::Bench(_)
        | Command::Verify { .. }
        | Command::Dump { .. }
        | Command::Cert { .. }
        | Command::Setup(_)
        | Command::Backup(_)
        | Command::Alerts(_)
        | Command::Demo
        | Command::DemoWithSamples
        | Command::Ready { .. } => ExitCode::SUCCESS,
    }
}

/// Runs a command with the login or token that `syncnet` would use. The operator is no user, and cannot post.
fn run_as_user(given: &ExplicitSettings, command: AlertCommand, timeout: Span, is_default: bool) -> ExitCode {
    let target = Target::resolve(given, &Environment::from_process());
    let is_foreign = target.as_ref().is_ok_and(|target| target.check_credential().is_err());
    let found = target.and_then(|target| {
        let (mut trust, (key, warning)) = (target.trust()?, target.lasting_key()?);
        trust.has_default_timeout = is_default;
        target.warnings.iter().chain(&warning).for_each(|text| eprintln_quietly(&format!("syncnetctl: {text}")));
        connection::keep_up_to_date(&target);
        Ok((target.options(key, "syncnetctl"), trust))
    });
    match found {
        Ok((options, trust)) => {
            ExitCode::from(admin::run_alerts(options, trust, command, Duration::from_micros(timeout.0)))
        }
        Err(error) => fail(&format!("syncnetctl: {error}"), if is_foreign { EXIT_AUTH } else { 2 }),
    }
}

/// Formats text as one line of monitoring plugin output, in which `|` would start the performance data.
fn plugin_line(text: &str) -> String {
    sanitize(text).replace('|', "/") + "\n"
}

fn run_benchmark(bench: &Bench, given: ExplicitSettings, config: Option<&Path>, timeout: Span) -> ExitCode {
    let is_chosen = !given.servers.is_empty() || config.is_some();
    // Without fallbacks, the load goes only to the named servers.
    let given = ExplicitSettings { only: true, ..given };
    let find = || benchmark::ClusterAccess::of(Operator::resolve(&given, &Environment::from_process(), config));
    ExitCode::from(benchmark::run_on(bench, timeout, is_chosen, find))
}

fn run_demo(lobby: demo::Lobby) -> ExitCode {
    let report = |text: &str| {
        // Keep the cluster running until a signal arrives, even if stdout is closed.
        let _ = print(text);
    };
    let target = Target::resolve(&ExplicitSettings::default(), &Environment::from_process());
    let mut default_servers = target.map(|target| target.settings.servers).unwrap_or_default();
    default_servers.sort();
    match demo::run_with(&default_servers, lobby, report) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(&format!("syncnetctl: {error}"), 1),
    }
}

/// Runs an administration command.
fn administer(
    operator: &Operator,
    trust: TlsConnector,
    admin: AdminCommand,
    json: bool,
    timeout: Duration,
) -> ExitCode {
    if let AdminCommand::Audit { last, follow } = admin {
        let options = match operator.options() {
            Ok(options) => options,
            Err(e) => return fail(&format!("syncnetctl: {e}"), 2),
        };
        let begin = last.map_or(tail::StartPosition::After(Seq(0)), tail::StartPosition::Last);
        return ExitCode::from(tail::print_room(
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
            None,
        ));
    }
    match accounts::administer(operator, &trust, admin, json, timeout) {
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

fn print_with_warnings(text: &str, warnings: &[String]) -> ExitCode {
    let printed = print(text);
    warnings.iter().for_each(|warning| eprintln_quietly(&format!("syncnetctl: warning: {warning}")));
    exit_code(printed, 0)
}

fn finish_setup(result: Result<setup::Report, setup::SetupError>) -> ExitCode {
    match result {
        Ok(report) => print_with_warnings(&report.text, &report.warnings),
        Err(error) => fail(&format!("syncnetctl: {error}"), error.code()),
    }
}

fn status(
    args: &Args,
    (servers, client): &(Vec<String>, StatusClient),
    output_format: StatusFormat,
    probes_http: bool,
    warnings: &[String],
) -> ExitCode {
    let mut survey = survey(servers, args.timeout, client);
    if probes_http {
        http_ports::probe(&mut survey, args.timeout, client);
    }
    if output_format != StatusFormat::Check {
        report_failures(&survey);
    }
    let report = ClusterReport::new(survey);
    let text = match output_format {
        StatusFormat::Table => report.table(now_ms()),
        StatusFormat::Json => report.json() + "\n",
        StatusFormat::Simple => report.simple(),
        // Some monitoring programs merge stdout and stderr, and the status must stay on the first line.
        StatusFormat::Check => report.check() + &warnings.iter().map(|text| plugin_line(text)).collect::<String>(),
    };
    let printed = print(&text);
    // The verdict is that of the cluster that has taken over, and can be healthy without this machine.
    if output_format == StatusFormat::Table
        && args.servers.is_empty()
        && let Some(advice) = setup::rejoin_advice(&report.survey.awaited_servers())
    {
        eprintln_quietly(&format!("syncnetctl: warning: {advice}"));
    }
    exit_code(printed, report.verdict.health.exit_code())
}

/// Queries the servers, and reports why if none of them describes its cluster.
fn find_cluster(servers: &[String], args: &Args, client: &StatusClient) -> Option<Survey> {
    let survey = survey(servers, args.timeout, client);
    if survey.cluster.is_none() {
        report_failures(&survey);
    }
    survey.cluster.is_some().then_some(survey)
}

fn lead(args: &Args, (servers, client): &(Vec<String>, StatusClient), server: ServerId) -> ExitCode {
    let Some(survey) = find_cluster(servers, args, client) else { return ExitCode::from(3) };
    match transfer_leadership(&survey, server, args.timeout, client) {
        Ok(()) => exit_code(print(&format!("{server} is the leader\n")), 0),
        Err(error @ QueryError::Refused(_)) => fail(&format!("syncnetctl: {error}"), 1),
        Err(error) => fail(&format!("syncnetctl: no response from the leader: {error}"), 3),
    }
}

fn test_endpoint(args: &Args, (servers, client): &(Vec<String>, StatusClient), test: &EndpointTest) -> ExitCode {
    let Some(survey) = find_cluster(servers, args, client) else { return ExitCode::from(3) };
    let mut has_failed = false;
    let mut is_queued = false;
    let printed = endpoint_test::run(&survey, test, args.timeout, client).try_for_each(|(server, result)| {
        has_failed |= result.is_err();
        is_queued |= result.as_ref().is_ok_and(|accepted| accepted.is_queued);
        let text = result.map_or_else(|cause| format!("FAILED: {cause}"), |_| "accepted".to_string());
        print(&(sanitize(&format!("{server}: {text}")) + "\n"))
    });
    if is_queued {
        eprintln_quietly(
            "syncnetctl: the service has only queued the test, which can still fail; check that it arrives",
        );
    }
    exit_code(printed, has_failed.into())
}

fn test_sso(args: &Args, (servers, client): &(Vec<String>, StatusClient)) -> ExitCode {
    let Some(survey) = find_cluster(servers, args, client) else { return ExitCode::from(3) };
    let (lines, has_failed) = sso_test::run(&survey, args.timeout, client);
    exit_code(lines.iter().try_for_each(|line| print(&(sanitize(line) + "\n"))), has_failed.into())
}

fn member(args: &Args, (servers, client): &(Vec<String>, StatusClient), command: &MemberCommand) -> ExitCode {
    let mut progress = |text: &str| eprintln_quietly(&sanitize(&format!("syncnetctl: {text}")));
    match members::run(command, servers, args.timeout, client, &mut progress) {
        Ok(text) => exit_code(print(&text), 0),
        Err(error) => fail(&sanitize(&format!("syncnetctl: {error}")), error.exit_code()),
    }
}

fn report_failures(survey: &Survey) {
    survey.notes().iter().for_each(|note| eprintln_quietly(&sanitize(&format!("syncnetctl: {note}"))));
    if let Some(advice) = connection::take_address_advice().filter(|_| survey.is_silent()) {
        eprintln_quietly(&format!("syncnetctl: {advice}"));
    }
}

fn watch(args: &Args, (servers, client): (Vec<String>, StatusClient), interval: Span, json: bool) -> ExitCode {
    let mut watch = Watch::new(servers, client, args.timeout);
    if !json && std::io::stdout().is_terminal() && tty::can_draw() {
        let shown = watch::show_dashboard(watch, interval);
        return shown
            .map_or_else(|e| fail(&format!("syncnetctl: cannot show the dashboard: {e}"), 3), |()| ExitCode::SUCCESS);
    }
    if let Err(e) = exit_on_signal() {
        return fail(&format!("syncnetctl: cannot install signal handler: {e}"), 3);
    }
    let format = if json { WatchFormat::Json } else { WatchFormat::Changes };
    loop {
        let started = Instant::now();
        if let Err(code) = print(&watch.refresh(format)) {
            // A closed pipe is a normal way to stop.
            return exit_code(Err(code), 0);
        }
        // Check for a closed pipe explicitly. While the cluster is unchanged, nothing is written, so no write would
        // fail.
        if stdout_is_closed() {
            return ExitCode::SUCCESS;
        }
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
