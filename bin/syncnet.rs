//! The `syncnet` binary: parses arguments, loads settings and runs the chat or a subcommand.

use std::io::{IsTerminal, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use syncnet::agent::calls::Options;
use syncnet::cli::Line;
use syncnet::cli::accounts::Own;
use syncnet::cli::syncnet::{Args, Begin, Command, parse};
use syncnet::client::key;
use syncnet::client::settings::Common;
use syncnet::client::settings::{Environment, Settings};
use syncnet::programs::chat::terminal;
use syncnet::programs::render::Style;
use syncnet::programs::search;
use syncnet::programs::send;
use syncnet::programs::tail;
use syncnet::programs::time::Clock;
use syncnet::programs::{self, Out, accounts, complain};
use syncnet::talk::{AccountAsk, KeySecret};
use syncnet::tls::trust::Trust;

/// The room to join if none is given.
const LOBBY: &str = "lobby";
/// Default timeout for non-interactive commands, such as the wait for an acknowledgment in `send`.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);

fn main() -> ExitCode {
    let args = match parse(std::env::args_os().skip(1)) {
        Ok(Line::Run(args)) => args,
        Ok(Line::Print(text)) => {
            // A closed stdout is not an error.
            let _ = std::io::stdout().write_all(text.as_bytes());
            return ExitCode::SUCCESS;
        }
        Err(misuse) => {
            // Not `eprintln!`, which panics if stderr is closed.
            let _ = writeln!(std::io::stderr(), "{}", misuse.text);
            return ExitCode::from(misuse.code);
        }
    };
    ExitCode::from(run(args))
}

fn run(args: Args) -> u8 {
    let environment = Environment::of_process();
    let (options, trust, source) = match options(&args, &environment) {
        Ok(found) => found,
        Err(error) => {
            complain(&error);
            return programs::MISUSED;
        }
    };
    let common = args.common;
    let terminal = std::io::stdout().is_terminal();
    let draws = terminal && std::env::var_os("TERM").is_none_or(|term| term != "dumb");
    let style = Style::new(draws, std::env::var_os("NO_COLOR").as_deref());
    if matches!(source, KeySource::Token) && !matches!(args.command, Command::Own(_)) {
        let timeout = programs::timeout(common.timeout, Some(SEND_TIMEOUT));
        if let Err((code, text)) = accounts::check_token(&options, &trust, timeout) {
            complain(&text);
            return code;
        }
    }
    let context = Context { options, trust, common, is_terminal: terminal, style };
    match args.command {
        Command::Own(own) => run_account(context, own, &source),
        Command::Chat { room } => run_chat(context, room, environment),
        Command::Send { room, to, text, id, replace, create } => {
            let (json, timeout) = (context.common.json, context.timeout(Some(SEND_TIMEOUT)));
            send::run(context.options, context.trust, send::Send { room, to, text, id, replace, create, json, timeout })
        }
        Command::Search { words, count } => run_search(context, &words, count),
        Command::Tail { room, from, count, follow, wait, stale, events, until, markdown } => {
            let (begin, until) = match moments(from, until.as_deref()) {
                Ok(moments) => moments,
                Err(text) => {
                    complain(&text);
                    return programs::MISUSED;
                }
            };
            let tail = tail::Tail {
                room,
                begin,
                until,
                markdown,
                count,
                follow,
                wait,
                stale,
                events,
                json: context.common.json,
                clock: (terminal && !markdown).then(Clock::local),
                style,
                timeout: context.timeout((!follow).then_some(SEND_TIMEOUT)),
            };
            tail::run(context.options, context.trust, tail)
        }
    }
}

/// What every subcommand needs to connect and to print.
struct Context {
    options: Options,
    trust: Trust,
    common: Common,
    /// Whether stdout is a terminal.
    is_terminal: bool,
    style: Style,
}

impl Context {
    /// Returns the `--timeout` value, or `default` if the option is absent. `None` means no limit.
    fn timeout(&self, default: Option<Duration>) -> Option<Duration> {
        programs::timeout(self.common.timeout, default)
    }
}

fn run_account(context: Context, own: Own, source: &KeySource) -> u8 {
    let timeout = context.timeout(Some(SEND_TIMEOUT));
    let Context { options, trust, common, .. } = context;
    let machine = syncnet::machine::name();
    let user = Some(&*options.name).filter(|name| !name.is_empty());
    let asked = accounts::own(own, KeySecret(options.key), user, &machine);
    let told = asked.and_then(|(ask, said)| {
        let told = match (&ask, source) {
            (AccountAsk::Login { .. } | AccountAsk::Register { .. }, KeySource::File(Some(path))) => {
                accounts::log_in(options, trust, ask, path, timeout)?
            }
            (AccountAsk::Login { .. } | AccountAsk::Register { .. } | AccountAsk::Logout, KeySource::Token) => {
                complain("SYNCNET_TOKEN is set: this command acts on that token, not on the key file");
                accounts::ask(options, trust, ask, timeout)?
            }
            _ => accounts::ask(options, trust, ask, timeout)?,
        };
        Ok(accounts::show(&told, &said, common.json))
    });
    match told {
        Ok(lines) => {
            let mut out = Out::default();
            let printed = lines.iter().try_for_each(|line| out.line(line)).and_then(|()| out.flush());
            printed.map_or_else(|stop| stop.code(), |()| programs::OK)
        }
        Err((code, text)) => {
            complain(&text);
            code
        }
    }
}

fn run_chat(context: Context, room: Option<String>, environment: Environment) -> u8 {
    let room = room.unwrap_or_else(|| LOBBY.to_string());
    let (json, timeout) = (context.common.json, context.timeout(None));
    // With `--json` and redirected output, a program reads the result, even if a user is typing.
    if terminal::is_there() && (context.is_terminal || !json) {
        let history = environment.state_home.map(|home| home.join("syncnet/history"));
        return terminal::run(context.options, context.trust, room, context.style, history);
    }
    let send = send::Send { room, to: Vec::new(), text: None, id: None, replace: None, create: false, json, timeout };
    send::run(context.options, context.trust, send)
}

fn run_search(context: Context, words: &[String], count: u64) -> u8 {
    let search = match search::read(words, &Clock::local(), jiff::Timestamp::now()) {
        Ok(search) => search,
        Err(text) => {
            complain(&text);
            return programs::MISUSED;
        }
    };
    let clock = context.is_terminal.then(Clock::local);
    let form = search::Form { count, json: context.common.json, clock, style: context.style };
    let timeout = context.timeout(Some(SEND_TIMEOUT));
    search::run(context.options, context.trust, &search, form, timeout)
}

/// Resolves the start and end of `tail` in the local time zone.
fn moments(from: Begin, until: Option<&str>) -> Result<(tail::Begin, Option<u64>), String> {
    let (clock, now) = (Clock::local(), jiff::Timestamp::now());
    let moment = |text: &str, after| {
        let moment = clock.moment(text, now, after);
        moment.ok_or_else(|| format!("invalid time {text:?}; use 02:10, 2026-12-20T02:10, or 10m for ten minutes ago"))
    };
    let begin = match from {
        Begin::After(seq) => tail::Begin::After(seq),
        Begin::Last(count) => tail::Begin::Last(count),
        Begin::Since(text) => tail::Begin::Since(moment(&text, None)?),
    };
    let after = if let tail::Begin::Since(since) = begin { Some(since) } else { None };
    let until = until.map(|until| moment(until, after)).transpose()?;
    Ok((begin, until))
}

enum KeySource {
    Token,
    File(Option<PathBuf>),
}

/// Resolves the servers, user name, TLS trust and client key from the arguments, environment and config file.
fn options(args: &Args, environment: &Environment) -> Result<(Options, Trust, KeySource), String> {
    let settings = Settings::gather(&args.common, environment).map_err(|error| error.to_string())?;
    let trust = settings.trust().map_err(|error| error.to_string())?;
    // A read-only client claims no name and needs no key.
    let reads = matches!(args.command, Command::Tail { .. });
    let source = if settings.token.is_some() { KeySource::Token } else { KeySource::File(settings.key_file.clone()) };
    let (key, note) = match settings.token {
        Some(token) => (token.0, None),
        None if reads => (key::existing(settings.key_file.as_deref()).unwrap_or_default(), None),
        None => key::load(settings.key_file.as_deref()),
    };
    if let Some(note) = note {
        if matches!(args.command, Command::Send { id: Some(_), .. }) {
            // The next run would use a different key and post everything again.
            return Err(format!("{note}; --id requires a persistent key: set SYNCNET_KEY_FILE to a writable path"));
        }
        if matches!(args.command, Command::Own(_)) {
            return Err(format!("{note}; accounts require a persistent key: set SYNCNET_KEY_FILE to a writable path"));
        }
        complain(&note);
    }
    let name = match settings.user {
        Some(name) => name,
        None if reads || matches!(args.command, Command::Own(_)) => String::new(),
        None => return Err("cannot determine a user name; specify one with -u NAME".to_string()),
    };
    let options = Options {
        servers: settings.servers,
        in_order: settings.explicit,
        only: settings.only,
        name,
        is_guess: settings.is_guess,
        key,
        // Private rooms are visible only to clients that authenticate as a member.
        shows_key: matches!(
            args.command,
            Command::Own(_) | Command::Tail { .. } | Command::Search { .. } | Command::Send { create: false, .. }
        ),
        secret: key::session_secret(),
        agent: concat!("syncnet ", env!("CARGO_PKG_VERSION")).to_string(),
    };
    Ok((options, trust, source))
}
