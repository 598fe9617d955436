//! The `syncnet` program: parses arguments, loads settings and runs the chat or a subcommand.

use std::io::{IsTerminal, Write};
use std::process::ExitCode;
use std::time::Duration;

use crate::cli::args::accounts::AccountCommand;
use crate::cli::args::message::MessageOptions;
use crate::cli::args::syncnet::{Args, Command, CommandLine, Listing, TailStart, parse_line};
use crate::cli::args::{Parsed, help};
use crate::cli::commands::chat::terminal;
use crate::cli::commands::listing::{self, Format};
use crate::cli::commands::render::Style;
use crate::cli::commands::time::{LocalClock, time_warning};
use crate::cli::commands::{self, accounts, print_error};
use crate::cli::commands::{search, send, tail};
use crate::cli::tty;
use crate::client::core::calls::Options;
use crate::client::remembered::StateDirectory;
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::Target;
use crate::tls::trust::TlsConnector;
use crate::util::build;

/// The room to join if none is given.
const LOBBY: &str = "lobby";
/// Default timeout for non-interactive commands. For example, `send` waits this long for an acknowledgment.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);

/// Runs the program with the arguments of this process. `commit` is reported as part of its version.
pub fn main(commit: Option<&str>) -> ExitCode {
    if let Some(commit) = commit {
        build::set_commit(commit);
    }
    help::shorten_on_a_terminal();
    let CommandLine { args, message, rings } = match parse_line(std::env::args_os().skip(1)) {
        Ok(Parsed::Run(line)) => line,
        Ok(Parsed::Print(text)) => {
            // A closed stdout is not an error.
            let _ = std::io::stdout().write_all(text.as_bytes());
            return ExitCode::SUCCESS;
        }
        Err(error) => {
            // Not `eprintln!`, which panics if stderr is closed.
            let _ = writeln!(std::io::stderr(), "{}", error.text);
            if std::env::args_os().take_while(|word| word != "--").any(|word| word == "--run") {
                print_error("the command was not run");
            }
            return ExitCode::from(error.code);
        }
    };
    message.hints.iter().for_each(|hint| print_error(hint));
    ExitCode::from(run(args, message, rings))
}

fn run(mut args: Args, message: MessageOptions, rings: bool) -> u8 {
    let environment = Environment::from_process();
    crate::client::resolver::remember_addresses(&environment);
    match args.command.clone() {
        Command::Own(command) => return run_account(command, &args.common, &environment),
        Command::Send { room, to, text, id, replace, create } => {
            let (json, timeout) = (args.common.json, commands::timeout(args.common.timeout, Some(SEND_TIMEOUT)));
            let key_user = key_user(id.is_some(), replace.is_some() && message.is_resolution());
            let send = send::SendOptions { room, to, text, id, replace, create, json, timeout };
            let (files, has_default_timeout) = (args.files.clone(), args.common.timeout.is_none());
            let command = send::SendCommand { send, message, files, has_default_timeout };
            return command.run(move || find_cluster(&args, &environment, key_user));
        }
        _ => {}
    }
    let (options, trust) = match find_cluster(&args, &environment, None) {
        Ok(found) => found,
        Err(failure) => return commands::report(failure),
    };
    let common = args.common;
    let terminal = std::io::stdout().is_terminal();
    let style = Style::new(terminal && tty::can_draw(), std::env::var_os("NO_COLOR").as_deref());
    if commands::connection::uses_token() {
        let timeout = commands::timeout(common.timeout, Some(SEND_TIMEOUT));
        if let Err(failure) = accounts::check_token(&options, &trust, timeout) {
            return commands::report(failure);
        }
    }
    let context = Context { options, trust, common, is_terminal: terminal, style };
    if let Err(failure) = resolve_room(&context, &mut args.command, &mut args.listing) {
        return commands::report(failure);
    }
    if let Some(listing) = &args.listing {
        return run_listing(context, listing);
    }
    match args.command {
        // Handled above.
        Command::Own(_) | Command::Send { .. } => commands::EXIT_OK,
        Command::Chat { room } => run_chat(context, room, &environment, rings),
        Command::Search { words, count } => run_search(context, &words, count),
        Command::Tail { room, from, count, follow, wait, stale, events, until, markdown } => {
            let (begin, until) = match time_range(from, until.as_deref()) {
                Ok(range) => range,
                Err(text) => {
                    print_error(&text);
                    return commands::EXIT_USAGE;
                }
            };
            // Scripts rely on the defaults and the format of redirected output, so only a person who is watching is told.
            if !terminal && std::io::stderr().is_terminal() {
                if markdown && follow {
                    print_error(
                        "following the room until Ctrl-C; to export all of it and exit, use --after 0 --no-follow",
                    );
                } else if !markdown && !context.common.json {
                    print_error("times are in UTC; --json and --markdown also print dates");
                }
            }
            let tail = tail::TailOptions {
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
                clock: (terminal && !markdown).then(LocalClock::local),
                style,
                timeout: context.timeout((!follow).then_some(SEND_TIMEOUT)),
            };
            tail::print_room(context.options, context.trust, tail, args.files.download.as_deref())
        }
    }
}

/// The connection and output settings shared by all subcommands.
struct Context {
    options: Options,
    trust: TlsConnector,
    common: ExplicitSettings,
    /// Whether stdout is a terminal.
    is_terminal: bool,
    style: Style,
}

impl Context {
    /// Returns the `--timeout` value, or `default` if the option is absent. `None` means no limit.
    fn timeout(&self, default: Option<Duration>) -> Option<Duration> {
        commands::timeout(self.common.timeout, default)
    }
}

fn run_account(command: AccountCommand, given: &ExplicitSettings, environment: &Environment) -> u8 {
    match accounts::run_own(command, given, environment, commands::timeout(given.timeout, Some(SEND_TIMEOUT))) {
        Ok(lines) => commands::print_lines(&lines).map_or_else(|stop| stop.code(), |()| commands::EXIT_OK),
        Err(failure) => commands::report(failure),
    }
}

fn run_chat(context: Context, room: Option<String>, environment: &Environment, rings: bool) -> u8 {
    let room = room.unwrap_or_else(|| LOBBY.to_string());
    let (json, timeout) = (context.common.json, context.timeout(None));
    // `--json` with redirected output means that a program is reading it, so skip the interactive UI even if stdin is a
    // terminal.
    if terminal::is_interactive() && (context.is_terminal || !json) {
        let unused = [("--json", json), ("--timeout", timeout.is_some())].into_iter().filter(|(_, is_given)| *is_given);
        unused.for_each(|(option, _)| print_error(&format!("warning: {option} has no effect on lines that are typed")));
        let history = environment.state_home.as_ref().map(|home| home.join("syncnet/history"));
        let state = StateDirectory::of(environment);
        let settings = terminal::ChatSettings { room, style: context.style, history, state, rings };
        return terminal::run_with(context.options, context.trust, settings);
    }
    if !rings {
        print_error("warning: --no-bell has no effect on lines that are piped in");
    }
    let send =
        send::SendOptions { room, to: Vec::new(), text: None, id: None, replace: None, create: false, json, timeout };
    send::post_messages((context.options, context.trust), send, MessageOptions::default())
}

/// Replaces a room name such as `#ops` with the name of the room that it means. The interactive chat does that itself.
fn resolve_room(context: &Context, command: &mut Command, listing: &mut Option<Listing>) -> Result<(), (u8, String)> {
    let (name, default_timeout) = match (listing, command) {
        (Some(Listing::Messages(room, _) | Listing::Export { room, .. }), _) => (room, Some(SEND_TIMEOUT)),
        (_, Command::Tail { room, follow, .. }) => (room, (!*follow).then_some(SEND_TIMEOUT)),
        (_, Command::Chat { room: Some(room) }) if !terminal::is_interactive() => (room, None),
        _ => return Ok(()),
    };
    *name = listing::resolve_room(&context.options, &context.trust, name.clone(), context.timeout(default_timeout))?;
    Ok(())
}

fn run_listing(context: Context, listing: &Listing) -> u8 {
    let format = match (context.common.json, context.is_terminal) {
        (true, _) => Format::Json,
        (false, true) => Format::Terminal(context.style),
        (false, false) => Format::Piped,
    };
    let timeout = context.timeout(Some(SEND_TIMEOUT));
    listing::run(context.options, context.trust, listing, format, timeout)
}

fn run_search(context: Context, words: &[String], count: u64) -> u8 {
    search::query_warning(words).inspect(|warning| print_error(warning));
    let search = match search::parse_query(words, &LocalClock::local(), jiff::Timestamp::now()) {
        Ok(search) => search,
        Err(text) => {
            print_error(&text);
            return commands::EXIT_USAGE;
        }
    };
    let clock = context.is_terminal.then(LocalClock::local);
    let output = search::SearchOutput { count, json: context.common.json, clock, style: context.style };
    let timeout = context.timeout(Some(SEND_TIMEOUT));
    search::run(context.options, context.trust, &search, output, timeout)
}

/// Resolves the start and end of `tail` in the local time zone.
fn time_range(from: TailStart, until: Option<&str>) -> Result<(tail::StartPosition, Option<u64>), String> {
    let (clock, now) = (LocalClock::local(), jiff::Timestamp::now());
    let since = if let TailStart::Since(text) = &from { Some(text.as_str()) } else { None };
    since.into_iter().chain(until).filter_map(time_warning).for_each(|warning| print_error(&warning));
    let begin = match from {
        TailStart::After(seq) => tail::StartPosition::After(seq),
        TailStart::Last(count) => tail::StartPosition::Last(count),
        TailStart::Since(text) => tail::StartPosition::Since(clock.parse_option(&text, now, None)?),
    };
    let after = if let tail::StartPosition::Since(since) = begin { Some(since) } else { None };
    let until = until.map(|until| clock.parse_period(until, now, after)).transpose()?.map(|period| period.end - 1);
    if after.zip(until).is_some_and(|(since, until)| until < since) {
        return Err("--until is earlier than --since; swap the two times".to_string());
    }
    Ok((begin, until))
}

/// Names what would not work with a temporary key, because the next run counts as another client.
fn key_user(has_id: bool, is_resolution: bool) -> Option<&'static str> {
    has_id.then_some("--id").or(is_resolution.then_some("resolving an alert"))
}

/// Resolves the servers, user name, TLS trust and client key. `key_user` is the result of [`key_user`].
fn find_cluster(
    args: &Args,
    environment: &Environment,
    key_user: Option<&str>,
) -> Result<(Options, TlsConnector), (u8, String)> {
    let target = Target::resolve(&args.common, environment).map_err(|error| (commands::EXIT_USAGE, error.0))?;
    let code = if target.check_credential().is_err() { commands::EXIT_AUTH } else { commands::EXIT_USAGE };
    options(args, &target, key_user).map_err(|text| (code, text))
}

fn options(args: &Args, target: &Target, key_user: Option<&str>) -> Result<(Options, TlsConnector), String> {
    target.warnings.iter().for_each(|warning| print_error(warning));
    let trust = target.trust().map_err(|error| error.0)?;
    commands::connection::keep_up_to_date(target);
    // A read-only client claims no name and needs no key.
    let is_read_only = matches!(args.command, Command::Tail { .. }) || args.listing.is_some();
    let key = if is_read_only {
        target.existing_key().map(|key| (key.unwrap_or_default(), None))
    } else {
        target.lasting_key()
    };
    let (key, warning) = key.map_err(|error| error.0)?;
    if let Some(warning) = warning {
        if let Some(user) = key_user {
            return Err(format!(
                "{warning}; {user} requires a persistent key: set SYNCNET_TOKEN, or SYNCNET_KEY_FILE to a writable path"
            ));
        }
        print_error(&warning);
    }
    if target.settings.user.is_none() && !is_read_only {
        return Err("cannot determine a user name; specify one with -u NAME".to_string());
    }
    // Private rooms are visible only to clients that authenticate as a member.
    let shows_key =
        is_read_only || matches!(args.command, Command::Search { .. } | Command::Send { create: false, .. });
    Ok((Options { shows_key, ..target.options(key, "syncnet") }, trust))
}
