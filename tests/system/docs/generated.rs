//! Generates the manual's reference lists from the source. Each is between a line with `BEGIN GENERATED NAME` and one with
//! `END GENERATED`. The test fails if one is outdated, and rewrites it if `SYNCNET_UPDATE_DOCS` is set.

#[allow(dead_code)]
#[path = "../../simulator/sim/tolerances.rs"]
mod tolerances;

use std::{env, fs};

use syncnet::cli::args::{Opt, Table};
use syncnet::cli::commands::chat::input::HELP;
use syncnet::limits;
use syncnet::model::ErrorCode;

use super::{man_pages, package_dir, read};

#[test]
fn generated_lists_are_current() {
    for (path, tables) in man_pages() {
        check(path, "synopsis", &synopsis(tables));
        check(path, "options", &options(tables));
    }
    check("man/syncnet.1", "chat-commands", &chat_commands());
    check("man/syncnet-protocol.7", "error-codes", &error_codes());
    check("docs/reference/limits.md", "limits", &main_limits());
    check("docs/internals/test-models.md", "tolerances", &tolerances());
}

fn check(path: &str, name: &str, expected: &str) {
    let page = read(path);
    let marker = page.find(&format!("BEGIN GENERATED {name}")).unwrap_or_else(|| panic!("{path} has no list {name}"));
    let start = marker + page[marker..].find('\n').expect("a line after the marker") + 1;
    let lines = page[start..].split_inclusive('\n').take_while(|line| !line.contains("END GENERATED"));
    let end = start + lines.map(str::len).sum::<usize>();
    assert!(end < page.len(), "{path}: the list {name} has no end marker");
    if env::var_os("SYNCNET_UPDATE_DOCS").is_some() {
        fs::write(package_dir().join(path), [&page[..start], expected, &page[end..]].concat()).unwrap();
    } else {
        assert!(page[start..end] == *expected, "{path}: the list {name} is outdated; rerun with SYNCNET_UPDATE_DOCS=1");
    }
}

/// Returns a command's name without that of its program.
fn subcommand(table: &Table) -> Option<&'static str> {
    table.name.split_once(' ').map(|(_, rest)| rest)
}

fn synopsis(tables: &[&Table]) -> String {
    let mut lines = Vec::new();
    for table in tables {
        let has_own_table = |line: &str| {
            tables
                .iter()
                .any(|other| other.name.len() > table.name.len() && line.starts_with(&format!("{} ", other.name)))
        };
        let usages = table.usage.iter().map(|usage| format!("{} {usage}\n", table.name));
        lines.extend(usages.filter(|line| !has_own_table(line)));
    }
    format!(".Bd -literal -compact\n{}.Ed\n", lines.concat())
}

/// Lists the options that over a third of the commands have, and then each command with its other options.
fn options(tables: &[&Table]) -> String {
    let has = |table: &Table, option: &Opt| table.all_options().any(|other| other == option);
    let mut common: Vec<&Opt> = Vec::new();
    for option in tables.iter().flat_map(|table| table.all_options()) {
        if !common.contains(&option) && 3 * tables.iter().filter(|table| has(table, option)).count() > tables.len() {
            common.push(option);
        }
    }
    if tables.len() == 1 {
        return list(common.into_iter().map(option_item));
    }
    let commands = tables.iter().map(|table| {
        let mut item = format!(".It Cm {}\n{}", subcommand(table).unwrap_or(table.name), sentence(table.summary));
        let is_listed = |name: &str| tables.iter().any(|other| other.name == format!("{} {name}", table.name));
        let actions = table.subcommands.iter().filter(|(name, _)| !is_listed(name));
        let actions = actions.map(|(name, summary)| format!(".It Cm {name}\n{}", sentence(summary)));
        let options = table.all_options().filter(|option| !common.contains(option)).map(option_item);
        item += &list(actions.chain(options)).replacen("Ds\n", "Ds -compact\n", 1);
        item
    });
    format!(
        "Many commands share these options; a command's\n.Fl Fl help\nshows which it accepts.\n{}.Ss Commands\n{}",
        list(common.iter().copied().map(option_item)),
        list(commands)
    )
}

fn option_item(option: &Opt) -> String {
    let short = option.short.map_or(String::new(), |short| format!("Fl {short} , "));
    let value = option.value.map_or(String::new(), |value| format!(" Ar {value}"));
    format!(".It {short}Fl Fl {}{value}\n{}", option.long, sentence(option.help))
}

fn chat_commands() -> String {
    list(HELP.lines().map(|line| {
        let (usage, description) = line.split_once("  ").expect("a description after two spaces");
        format!(".It Ic {}\n{}", usage.replacen(' ', " Ar ", 1), sentence(description.trim_start()))
    }))
}

/// Formats a help text as a line of a man page.
fn sentence(help: &str) -> String {
    format!("{}.\n", help.replace('\\', "\\e"))
}

fn list(items: impl Iterator<Item = String>) -> String {
    let items = String::from_iter(items);
    if items.is_empty() { items } else { format!(".Bl -tag -width Ds\n{items}.El\n") }
}

fn error_codes() -> String {
    let codes = (0..).map(ErrorCode::from).take_while(|code| !matches!(code, ErrorCode::Other(_)));
    let names = Vec::from_iter(codes.map(ErrorCode::name));
    Vec::from_iter(names.chunks(5).map(|line| line.join(", "))).join(",\n") + ".\n"
}

fn tolerances() -> String {
    let row = |it: &tolerances::Tolerance| format!("| `{it:?}` | {} | {} |\n", it.description(), it.limit());
    format!(
        "\n| Tolerance | What a user could see | Limit |\n|---|---|---|\n{}\n",
        String::from_iter(tolerances::Tolerance::ALL.iter().map(row))
    )
}

fn main_limits() -> String {
    let rows: &[(&str, &str, &[usize])] = &[
        (
            "Message",
            "{} KiB by default, up to {} KiB (`message_size_max`)",
            &[limits::MESSAGE_BYTES_DEFAULT >> 10, limits::MESSAGE_BYTES_CEILING >> 10],
        ),
        ("User name", "{} bytes", &[limits::NAME_BYTES_MAX]),
        ("Room name", "{} bytes", &[limits::ROOM_NAME_BYTES_MAX]),
        ("Rooms", "{} (`limits.rooms`), including archived rooms and direct conversations", &[limits::ROOMS_MAX]),
        (
            "Rooms that one remote user has created",
            "{} (`limits.rooms_per_user`); a quarter of that without an account",
            &[4 * limits::ROOMS_PER_ORIGIN_MAX as usize],
        ),
        ("Sessions", "{}; {} per remote user", &[limits::SESSIONS_MAX, limits::SESSIONS_PER_ORIGIN_MAX as usize]),
        ("Accounts", "{} (`limits.accounts`), including team integrations", &[limits::ACCOUNTS_MAX]),
        (
            "Login keys of an account",
            "{}; a further login logs out the device that connected least recently",
            &[limits::KEYS_PER_ACCOUNT_MAX],
        ),
        ("Rooms that a session can join", "{}", &[limits::ROOMS_PER_SESSION_MAX]),
        ("Idempotency keys", "{}", &[limits::IDEMPOTENCY_KEYS_MAX]),
        ("File descriptors", "{} are reserved; the rest serve clients", &[limits::DESCRIPTORS_RESERVED]),
        ("HTTP headers", "{} KiB, {} headers", &[limits::HTTP_HEAD_BYTES_MAX >> 10, limits::HTTP_HEADERS_MAX]),
        ("HTTP body", "{} MiB, except for files and webhooks", &[limits::HTTP_BODY_BYTES_MAX >> 20]),
    ];
    let rows = rows.iter().map(|(item, text, values)| {
        let text = values.iter().fold(text.to_string(), |text, value| text.replacen("{}", &with_commas(*value), 1));
        format!("| {item} | {text} |\n")
    });
    format!("\n| Item | Limit |\n|---|---|\n{}\n", String::from_iter(rows))
}

fn with_commas(number: usize) -> String {
    if number < 1000 { number.to_string() } else { format!("{},{:03}", with_commas(number / 1000), number % 1000) }
}
