//! Checks that the man pages and the scripts match the programs' options, exit codes, environment variables and limits.

use std::collections::BTreeSet;
use std::fs;

use syncnet::cli::args::PROGRAMS;
use syncnet::limits;

use crate::support::environment::isolated;
use crate::support::options::check_call;
use crate::support::package_dir;
use crate::{man_pages, read, section};

/// Returns the words that directly follow an occurrence of `prefix`.
fn words_after<'t>(text: &'t str, prefix: &str) -> BTreeSet<&'t str> {
    let end = |c: char| !(c.is_ascii_alphanumeric() || c == '-' || c == '_');
    text.split(prefix)
        .skip(1)
        .map(|rest| rest.split(end).next().unwrap_or(rest))
        .filter(|word| !word.is_empty())
        .collect()
}

#[test]
fn man_pages_describe_exactly_the_options_that_exist() {
    for (path, tables) in man_pages() {
        let page = read(path);
        let options = tables.iter().flat_map(|table| table.all_options());
        let known: BTreeSet<&str> = options.map(|option| option.long).collect();
        assert_eq!(words_after(&page, "Fl Fl "), known, "{path}");
    }
}

/// Parses the exit codes from a help text of the form `Exit codes: 0 success, 1 …`.
fn exit_codes_in_help(notes: &str) -> BTreeSet<u8> {
    let Some((_, list)) = notes.split_once("Exit codes:") else {
        return BTreeSet::new();
    };
    list.split(',').filter_map(|part| part.split_whitespace().next()?.parse().ok()).collect()
}

#[test]
fn help_and_man_pages_list_the_same_exit_codes() {
    for (path, tables) in man_pages() {
        let page = read(path);
        let manual: BTreeSet<u8> =
            section(&page, "EXIT STATUS").lines().filter_map(|line| line.strip_prefix(".It ")?.parse().ok()).collect();
        let help: BTreeSet<u8> = tables.iter().flat_map(|table| exit_codes_in_help(table.notes)).collect();
        assert!(!help.is_empty(), "{path}");
        assert_eq!(manual, help, "{path}");
    }
}

#[test]
fn help_and_man_pages_list_the_same_environment_variables() {
    for (path, tables) in man_pages() {
        let page = read(path);
        let variables = |text: &str| -> BTreeSet<String> {
            let words = text.split(|c: char| !(c.is_ascii_uppercase() || c == '_'));
            words.filter(|word| word.starts_with("SYNCNET_")).map(str::to_string).collect()
        };
        let help: BTreeSet<String> = tables.iter().flat_map(|table| variables(&table.help())).collect();
        assert_eq!(variables(&page), help, "{path}");
    }
}

#[test]
fn programs_print_the_help_from_their_option_tables() {
    for table in PROGRAMS.into_iter().flatten() {
        let mut words = table.name.split(' ');
        let program = match words.next() {
            Some("syncnetd") => env!("CARGO_BIN_EXE_syncnetd"),
            Some("syncnet") => env!("CARGO_BIN_EXE_syncnet"),
            Some("syncnetctl") => env!("CARGO_BIN_EXE_syncnetctl"),
            other => panic!("unknown program {other:?}"),
        };
        let subcommand: Vec<&str> = words.collect();
        let run = |option: &str| {
            let output = isolated(program).args(&subcommand).arg(option).output();
            let output = output.unwrap_or_else(|error| panic!("{program}: {error}"));
            assert!(output.status.success(), "{} {option}: {output:?}", table.name);
            String::from_utf8(output.stdout).expect("UTF-8")
        };
        assert_eq!(run("--help"), table.help());
        assert_eq!(run("--version").split_whitespace().nth(1), Some(env!("CARGO_PKG_VERSION")));
    }
}

#[test]
fn limits_in_man_pages_match_the_code() {
    let size = |bytes: usize| match bytes {
        b if b % (1 << 30) == 0 => format!("{}GiB", b >> 30),
        b if b % (1 << 20) == 0 => format!("{}MiB", b >> 20),
        b => format!("{}KiB", b >> 10),
    };
    let toml = [
        format!("up to {}", size(limits::MESSAGE_BYTES_CEILING)),
        format!("{} to {}", size(limits::SEGMENT_BYTES_MIN as usize), size(limits::SEGMENT_BYTES_MAX as usize)),
        format!("1 to {} servers", limits::SERVERS_MAX),
        format!("1 to {} letters", limits::SERVER_ID_BYTES_MAX),
        format!("1 to {} bytes", limits::CLUSTER_NAME_BYTES_MAX),
        format!("at least {} random bytes", limits::SECRET_BYTES_MIN),
        format!("at least {}ms", limits::HEARTBEAT_INTERVAL_MIN.as_ms()),
        format!("at least {}s", limits::NAME_RELEASE.as_ms() / 1000),
    ];
    let protocol = [
        format!("{} bytes of body", limits::CLIENT_FRAME_BYTES_MAX),
        format!("{} bytes of body", limits::PEER_FRAME_BYTES_MAX),
        format!("At most {} bytes", limits::DATAGRAM_BYTES_MAX),
        format!("{} of them unacknowledged", limits::SESSION_RESULTS_MAX),
        format!("within {} seconds", limits::HELLO_TIMEOUT.as_ms() / 1000),
        format!("header of {} bytes", limits::RECORD_HEADER_BYTES),
    ];
    let chat = [
        format!("Names of users have up to {} bytes", limits::NAME_BYTES_MAX),
        format!("names of rooms up to {}", limits::ROOM_NAME_BYTES_MAX),
        format!("up to {} KiB unless", limits::MESSAGE_BYTES_DEFAULT >> 10),
    ];
    for (path, phrases) in
        [("man/syncnet.toml.5", toml.as_slice()), ("man/syncnet-protocol.7", &protocol), ("man/syncnet.1", &chat)]
    {
        let page = read(path);
        for phrase in phrases {
            assert!(page.contains(phrase.as_str()), "{path} does not contain \"{phrase}\"");
        }
    }
}

#[test]
fn scripts_use_only_options_that_exist() {
    let mut calls = 0;
    let mut paths = vec![package_dir().join("scripts")];
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
            continue;
        }
        let text = fs::read_to_string(&path).unwrap().replace("\\\n", " ");
        for call in text.lines().flat_map(|line| line.split("\"$bin/").skip(1)) {
            let call = call.replace('"', "");
            let call = call.split(['<', '>', '|', ';', '&']).next().unwrap();
            let call: Vec<&str> = call.split(' ').map(|word| word.trim_end_matches(')')).collect();
            check_call(&path.display().to_string(), &call);
            calls += 1;
        }
    }
    assert!(calls > 8, "only {calls} calls were found");
}
