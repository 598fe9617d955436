//! The `syncnetctl` binary: cluster status, administration, benchmarks, data directory inspection and a local demo.

use std::io::{BufWriter, ErrorKind, IsTerminal, Write};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use syncnet::agent::calls::Options;
use syncnet::bench;
use syncnet::chat::rights::RECORD;
use syncnet::cli::accounts::Admin;
use syncnet::cli::syncnetctl::{Args, Command, Form, parse};
use syncnet::cli::{Line, Misuse};
use syncnet::client::key;
use syncnet::client::settings::Common;
use syncnet::client::settings::{Environment, Settings};
use syncnet::config::{self, Config, find_config, load};
use syncnet::keep::offline::dump::{DumpRange, dump};
use syncnet::keep::offline::verify::verify;
use syncnet::keep::offline::{Closed, Offline, open};
use syncnet::log::disk::read_only::ReadOnly;
use syncnet::programs::render::{Style, clean};
use syncnet::programs::time::{Clock, now_ms, rfc3339};
use syncnet::programs::{accounts, reader_is_gone, tail};
use syncnet::status::ask::{AskError, Asker, Survey, hand_over, happenings, survey};
use syncnet::status::demo;
use syncnet::status::report::{Report, story};
use syncnet::talk::KeySecret;
use syncnet::tls::issue::issue;
use syncnet::tls::trust::{Trust, Verify};
use syncnet::types::{Seq, ServerId, Span};
use syncnet::wire::auth::operator_key;

/// Exit code if the output cannot be written: UNKNOWN in the monitoring plugin convention.
const UNPRINTABLE: u8 = 3;

fn main() -> ExitCode {
    let args = match parse(std::env::args_os().skip(1)) {
        Ok(Line::Run(args)) => args,
        Ok(Line::Print(text)) => return ended(print(&text), 0),
        Err(Misuse { text, code }) => return failed(&text, code),
    };
    match &args.command {
        Command::Verify { directory, json } => return log_verify(directory, *json),
        Command::Dump { directory, json, from, to } => {
            return log_dump(directory, *json, &DumpRange { from: *from, to: *to });
        }
        Command::Cert { config, out, json } => return cert(config.as_deref(), out.as_deref(), *json),
        Command::Status { .. }
        | Command::Watch { .. }
        | Command::Lead { .. }
        | Command::Demo
        | Command::Bench(_)
        | Command::Admin { .. } => {}
    }
    let given = Common { servers: args.servers.clone(), tls: args.tls.clone(), ..Common::default() };
    let gathered = Settings::gather(&given, &Environment::of_process());
    let (settings, trust) = match gathered.and_then(|settings| settings.trust().map(|trust| (settings, trust))) {
        Ok(gathered) => gathered,
        Err(e) => {
            let code = if matches!(args.command, Command::Status { .. }) { 3 } else { 2 };
            return failed(&format!("syncnetctl: {e}"), code);
        }
    };
    match args.command {
        Command::Status { form } => status(&args, &asker(&settings, trust), form),
        Command::Watch { interval } => watch(&args, asker(&settings, trust), interval),
        Command::Lead { server } => lead(&args, &asker(&settings, trust), server),
        Command::Demo => {
            let say = |text: &str| {
                // Keep the cluster running until a signal arrives, even if stdout is closed.
                let _ = print(text);
            };
            match demo::run(&settings.servers, say) {
                Ok(()) => ExitCode::SUCCESS,
                Err(error) => failed(&format!("syncnetctl: {error}"), 1),
            }
        }
        Command::Admin { admin, json, config } => {
            let (options, trust) = match operator(&settings, trust, config.as_deref()) {
                Ok(found) => found,
                Err(text) => return failed(&format!("syncnetctl: {text}"), 2),
            };
            administer(options, trust, admin, json, Duration::from_micros(args.timeout.0))
        }
        Command::Bench(ref bench) => ExitCode::from(bench::run(bench, &settings, args.timeout, trust)),
        // Handled above; these commands do not contact a server.
        Command::Verify { .. } | Command::Dump { .. } | Command::Cert { .. } => ExitCode::SUCCESS,
    }
}

/// Resolves the servers, credentials and TLS trust. Uses the cluster configuration if it and its secret are readable,
/// otherwise the client settings. The operator key must never be sent to the servers of another cluster.
fn operator(settings: &Settings, trust: Trust, given: Option<&Path>) -> Result<(Options, Trust), String> {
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
    let is_meant = |config: &Config| {
        let own = servers(config);
        given.is_some() || settings.is_local || settings.servers.iter().any(|server| own.contains(server))
    };
    let config = config.filter(is_meant);
    let own = settings.token.map(|token| token.0).or_else(|| key::existing(settings.key_file.as_deref()));
    let key = match (&config, own) {
        (Some(config), _) if settings.token.is_none() => operator_key(&config.name, config.secrets.first()),
        (_, Some(key)) => key,
        _ => {
            return Err(format!(
                "authentication required: run `syncnet login`, or run this command as a user who can read {}",
                path.display()
            ));
        }
    };
    // With access to the servers' own certificate, no CA is needed.
    let certificate =
        config.as_ref().and_then(|config| config.tls.files.as_ref()).filter(|_| settings.tls == Verify::Off);
    let trust = match certificate {
        Some(files) => Trust::new(&Verify::like(&files.certificate)?)?,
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
fn asker(settings: &Settings, trust: Trust) -> (Vec<String>, Asker) {
    match operator(settings, trust.clone(), None) {
        Ok((options, trust)) => (options.servers, Asker { trust, key: KeySecret(options.key) }),
        Err(_) => (settings.servers.clone(), Asker::guest(trust)),
    }
}

/// Runs an administration command.
fn administer(options: Options, trust: Trust, admin: Admin, json: bool, timeout: Duration) -> ExitCode {
    if let Admin::Audit { last, follow } = admin {
        let begin = last.map_or(tail::Begin::After(Seq(0)), tail::Begin::Last);
        return ExitCode::from(tail::run(
            options,
            trust,
            tail::Tail {
                room: RECORD.to_string(),
                begin,
                count: None,
                follow,
                wait: follow,
                stale: false,
                events: false,
                until: None,
                markdown: false,
                json,
                clock: std::io::stdout().is_terminal().then(Clock::local),
                style: Style::new(false, None),
                timeout: (!follow).then_some(timeout),
            },
        ));
    }
    match accounts::administer(&options, &trust, admin, json, timeout) {
        Ok(lines) => ended(print(&lines.iter().map(|line| format!("{line}\n")).collect::<String>()), 0),
        Err((code, text)) => failed(&format!("syncnetctl: {text}"), code),
    }
}

/// Opens a data directory and warns if a server is using it.
fn opened(directory: &Path) -> Result<Offline<ReadOnly>, ExitCode> {
    match open(directory) {
        Ok((offline, false)) => Ok(offline),
        Ok((offline, true)) => {
            eprintln_quietly(&format!(
                "syncnetctl: {}: a syncnetd is using this data directory; concurrent writes may appear torn \
                     or corrupt",
                directory.display()
            ));
            Ok(offline)
        }
        Err(error @ Closed::Damaged(_)) => Err(failed(&format!("syncnetctl: {error}"), 1)),
        Err(error @ Closed::Unreadable(_)) => Err(failed(&format!("syncnetctl: {error}"), 3)),
    }
}

fn log_verify(directory: &Path, json: bool) -> ExitCode {
    let offline = match opened(directory) {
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
    ended(printed, summary.exit_code())
}

fn log_dump(directory: &Path, json: bool, range: &DumpRange) -> ExitCode {
    let offline = match opened(directory) {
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
    let printed = told(written.and_then(|()| out.flush()));
    match dumped {
        Ok(()) => ended(printed, 0),
        Err(error) => failed(&format!("syncnetctl: {error}"), 3),
    }
}

fn cert(given: Option<&Path>, out: Option<&Path>, json: bool) -> ExitCode {
    let path = find_config(given);
    let parsed = match config::read(&path) {
        Ok(parsed) => parsed,
        Err(error) => return failed(&format!("syncnetctl: {error}"), 2),
    };
    let folder = out.map_or_else(|| path.with_file_name("tls"), Path::to_path_buf);
    match issue(&parsed.config, &folder, Timestamp::now()) {
        Ok(issued) => ended(print(&if json { issued.json() + "\n" } else { issued.text() }), 0),
        Err(error) => failed(&format!("syncnetctl: {error}"), 1),
    }
}

fn status(args: &Args, (servers, asker): &(Vec<String>, Asker), form: Form) -> ExitCode {
    let survey = survey(servers, args.timeout, asker);
    if form != Form::Check {
        explain(&survey);
    }
    let report = Report::new(survey);
    let text = match form {
        Form::Table => report.table(now_ms()),
        Form::Json => report.json() + "\n",
        Form::Simple => report.simple(),
        Form::Check => report.check(),
    };
    ended(print(&text), report.verdict.health.exit_code())
}

fn lead(args: &Args, (servers, asker): &(Vec<String>, Asker), server: ServerId) -> ExitCode {
    let survey = survey(servers, args.timeout, asker);
    if survey.cluster.is_none() {
        explain(&survey);
        return ExitCode::from(3);
    }
    match hand_over(&survey, server, args.timeout, asker) {
        Ok(()) => ended(print(&format!("{server} is the leader\n")), 0),
        Err(error @ AskError::Refused(_)) => failed(&format!("syncnetctl: {error}"), 1),
        Err(error) => failed(&format!("syncnetctl: no response from the leader: {error}"), 3),
    }
}

/// Prints to stderr the failures that the table cannot show: all of them if no server responded, otherwise those of
/// addresses outside the cluster.
fn explain(survey: &Survey) {
    for (address, error) in &survey.failures {
        let has_row = survey.rows.iter().any(|row| row.address == *address);
        if survey.cluster.is_none() || !has_row {
            eprintln_quietly(&clean(&format!("syncnetctl: {address}: {error}")));
        }
    }
    let is_refused = survey.failures.iter().any(|(_, error)| matches!(error, AskError::Refused(_)));
    if survey.cluster.is_none() {
        eprintln_quietly(if is_refused {
            "syncnetctl: authentication required: run `syncnet login`, or use sudo to read the cluster \
                 configuration"
        } else {
            "syncnetctl: no server is reachable; specify others with -s HOST:PORT"
        });
    }
}

fn watch(args: &Args, (servers, asker): (Vec<String>, Asker), interval: Span) -> ExitCode {
    if let Err(e) = end_on_signal() {
        return failed(&format!("syncnetctl: cannot install signal handler: {e}"), 3);
    }
    let terminal = std::io::stdout().is_terminal() && std::env::var_os("TERM").is_none_or(|term| term != "dumb");
    let mut before: Option<Report> = None;
    let mut told_ms = now_ms();
    loop {
        let begun = Instant::now();
        let mut addresses = servers.clone();
        // Also query discovered servers, in case the configured ones go down.
        addresses.extend(before.iter().flat_map(Report::addresses));
        let report = Report::next(survey(&addresses, args.timeout, &asker), before.as_ref());
        let text = if terminal {
            // Move the cursor home and clear below it, which redraws without flicker.
            let lead = if before.is_none() { "\x1b[2J\x1b[H" } else { "\x1b[H\x1b[J" };
            let events = happenings(&report.survey, 0, args.timeout, &asker);
            lead.to_string() + &report.table(now_ms()) + &story(&events)
        } else {
            let time = rfc3339(now_ms());
            let lines = report.changes(before.as_ref()).into_iter();
            let events = happenings(&report.survey, told_ms, args.timeout, &asker);
            told_ms = events.last().map_or(told_ms, |event| event.at_ms);
            let events = events
                .iter()
                .map(|event| format!("{} event {} {}\n", rfc3339(event.at_ms), event.server, clean(&event.text)));
            events.chain(lines.map(|line| format!("{time} {line}\n"))).collect()
        };
        if let Err(code) = print(&text) {
            // A closed pipe is a normal way to stop.
            return ended(Err(code), 0);
        }
        // If the cluster never changes, nothing is written and the closed pipe would go unnoticed.
        if reader_is_gone() {
            return ExitCode::SUCCESS;
        }
        before = Some(report);
        std::thread::sleep(Duration::from_micros(interval.0).saturating_sub(begun.elapsed()));
    }
}

/// Exits with 0 on SIGINT or SIGTERM, the normal way to stop `watch`.
fn end_on_signal() -> std::io::Result<()> {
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
    told(out.write_all(text.as_bytes()).and_then(|()| out.flush()))
}

/// Converts the result of a write as described for [`print`].
fn told(result: std::io::Result<()>) -> Result<(), bool> {
    result.map_err(|e| {
        let gone = e.kind() == ErrorKind::BrokenPipe;
        if !gone {
            eprintln_quietly(&format!("syncnetctl: cannot write to stdout: {e}"));
        }
        gone
    })
}

fn ended(printed: Result<(), bool>, code: u8) -> ExitCode {
    ExitCode::from(if printed == Err(false) { UNPRINTABLE } else { code })
}

fn failed(text: &str, code: u8) -> ExitCode {
    eprintln_quietly(text);
    ExitCode::from(code)
}

/// Like `eprintln!`, but does not panic if stderr is closed.
fn eprintln_quietly(text: &str) {
    let _ = writeln!(std::io::stderr(), "{text}");
}
