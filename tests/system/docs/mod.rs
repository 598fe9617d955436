//! Checks that the documentation matches the programs: options, exit codes, configuration keys, limits and wire formats.

mod generated;
mod markdown;

use std::collections::BTreeSet;
use std::fs;

use syncnet::cli::args::{PROGRAMS, Table};
use syncnet::limits;

use crate::support::environment::isolated;
use crate::support::package_dir;

fn read(path: &str) -> String {
    fs::read_to_string(package_dir().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns each program's man page with its option tables.
fn man_pages() -> [(&'static str, &'static [&'static Table]); 3] {
    let [daemon, client, control] = PROGRAMS;
    [("man/syncnetd.8", daemon), ("man/syncnet.1", client), ("man/syncnetctl.8", control)]
}

/// Returns the words that directly follow an occurrence of `prefix`.
fn words_after<'t>(text: &'t str, prefix: &str) -> BTreeSet<&'t str> {
    let end = |c: char| !(c.is_ascii_alphanumeric() || c == '-' || c == '_');
    text.split(prefix)
        .skip(1)
        .map(|rest| rest.split(end).next().unwrap_or(rest))
        .filter(|word| !word.is_empty())
        .collect()
}

/// Returns a section of a man page, without its heading.
fn section<'t>(page: &'t str, heading: &str) -> &'t str {
    let start = page.find(&format!("\n.Sh {heading}\n")).unwrap_or_else(|| panic!("no section {heading}"));
    let rest = &page[start + heading.len() + 6..];
    &rest[..rest.find("\n.Sh ").unwrap_or(rest.len())]
}

#[test]
fn man_pages_describe_exactly_the_options_that_exist() {
    for (path, tables) in man_pages() {
        let page = read(path);
        let options = tables.iter().flat_map(|table| table.all_options());
        let known: BTreeSet<&str> = options.map(|option| option.long).collect();
        // Other sections may mention the options of other programs.
        let described = section(&page, "DESCRIPTION");
        assert_eq!(words_after(described, "Fl Fl "), known, "{path}");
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

/// Returns the keys in a configuration file, including those that are commented out.
fn keys(text: &str) -> BTreeSet<&str> {
    text.lines()
        .filter_map(|line| {
            let (key, _) = line.trim_start_matches("# ").trim_start_matches('#').split_once(" = ")?;
            let is_key = !key.is_empty() && key.bytes().all(|b| b.is_ascii_lowercase() || b == b'_');
            is_key.then_some(key)
        })
        .collect()
}

#[test]
fn man_pages_describe_every_configuration_key() {
    let page = read("man/syncnet.toml.5");
    let described: BTreeSet<&str> = page.lines().filter_map(|line| line.strip_prefix(".It Va ")).collect();
    assert_eq!(described, keys(&read("conf/cluster.toml")));
    let client = read("conf/client.toml");
    let client_page = read("man/syncnet.1");
    let files = section(&client_page, "FILES");
    for key in keys(&client) {
        assert!(files.contains(&format!("{key} = ")), "{key}");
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
        format!(".Cm {} .", size(limits::MESSAGE_BYTES_DEFAULT)),
        format!("{} to {}", size(limits::SEGMENT_BYTES_MIN as usize), size(limits::SEGMENT_BYTES_MAX as usize)),
        format!(".Cm {} .", size(limits::SEGMENT_BYTES_DEFAULT as usize)),
        format!("1 to {} of them", limits::SERVERS_MAX),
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

/// Parses the variants of an enum, with their discriminants, from its source file.
fn variants(path: &str, name: &str) -> Vec<(usize, String)> {
    let source = read(path);
    let (_, rest) =
        source.split_once(&format!("\npub enum {name} {{\n")).unwrap_or_else(|| panic!("{path} has no enum {name}"));
    let body = &rest[..rest.find("\n}\n").expect("a closing brace")];
    let variants = body
        .lines()
        .filter_map(|line| line.strip_prefix("    "))
        .filter(|line| line.starts_with(|c: char| c.is_ascii_uppercase()));
    let mut next = 0;
    let mut numbered = Vec::new();
    for variant in variants {
        let end = |c: char| !c.is_ascii_alphanumeric();
        if let Some((_, number)) = variant.split_once(" = ") {
            next = number.trim_end_matches(',').parse().expect("a number");
        }
        numbered.push((next, variant.split(end).next().expect("a name").to_string()));
        next += 1;
    }
    assert!(!numbered.is_empty(), "{path}: {name}");
    numbered
}

/// Returns the name that the protocol's man page uses for a tag constant of the native protocol.
fn protocol_name(constant: &str) -> String {
    let capitalize = |word: &str| word[..1].to_string() + &word[1..].to_lowercase();
    match constant {
        "OPERATION" => "Act",
        "MARK_READ" => "Seen",
        "CLUSTER_HISTORY" => "Past",
        "TRANSFER_LEADERSHIP" => "HandOver",
        "OPEN_REJECTED" => "OpenRefused",
        "EVENT" => "Item",
        "REJECTED" => "Refused",
        _ => return constant.split('_').map(capitalize).collect(),
    }
    .to_string()
}

#[test]
fn the_man_page_lists_every_kind_of_message_and_record() {
    let page = read("man/syncnet-protocol.7");
    // The man page has a separate list item for each variant of these enums.
    let listed = [
        ("src/protocol/wire/peer.rs", "Handshake", "SERVERS"),
        ("src/consensus/message.rs", "ClusterMessage", "SERVERS"),
        ("src/protocol/wire/files.rs", "FilePeerMessage", "SERVERS"),
    ];
    for (path, name, heading) in listed {
        for (number, variant) in variants(path, name) {
            let item = format!("\n.It {number} {variant}\n");
            assert!(section(&page, heading).contains(&item), "{heading} lacks a variant of {name}: {item:?}");
        }
    }
    for path in ["src/protocol/native/requests.rs", "src/protocol/native/responses.rs"] {
        let source = read(path);
        let table = source.lines().skip_while(|line| *line != "frame_types! {").take_while(|line| *line != "}");
        let rows = table.filter_map(|line| line.trim().split_once(" = "));
        let kinds = rows.filter_map(|(name, rest)| Some((name, rest.split([' ', ';']).next()?)));
        let mut count = 0;
        for (name, number) in kinds {
            let item = format!("\n.It {number} {}\n", protocol_name(name));
            assert!(section(&page, "CLIENTS").contains(&item), "{path}: {item:?}");
            count += 1;
        }
        assert!(count > 10, "{path}: found only {count} tags");
    }
    // The man page lists the variants of these enums inside a sentence, sometimes in lowercase or paraphrased.
    let named = [
        ("src/protocol/wire/peer.rs", "PeerMessage", "SERVERS"),
        ("src/consensus/message.rs", "AppendResult", "SERVERS"),
        ("src/consensus/message.rs", "PreVoteRejection", "SERVERS"),
        ("src/consensus/message.rs", "Datagram", "DATAGRAMS"),
        ("src/storage/log/segment/record.rs", "RecordKind", "LOG"),
        ("src/chat/snapshot/rows.rs", "SnapshotRow", "CHECKPOINTS"),
    ];
    let other_words = [("HasLeader", "has a leader"), ("LogBehind", "log behind"), ("TermBehind", "term behind")];
    for (path, name, heading) in named {
        let text = section(&page, heading).replace(['\n', '('], " ");
        for (number, variant) in variants(path, name) {
            let other = other_words.iter().find(|(of, _)| *of == variant);
            let words = other.map_or(variant.to_lowercase(), |(_, words)| (*words).to_string());
            let phrases = [format!(" {number} {variant} "), format!(" {number} {words}")];
            assert!(
                phrases.iter().any(|phrase| text.contains(phrase)),
                "{heading} lacks a variant of {name}: {phrases:?}"
            );
        }
    }
}

/// Asserts that a command line of a SyncNet program uses only options that exist.
fn check_call(place: &str, call: &[&str]) {
    // Use the longest matching name, so that a subcommand's option table takes precedence over the program's.
    let is_match = |table: &&&Table| table.name.split(' ').eq(call.iter().copied().take(table.name.split(' ').count()));
    let man_pages = man_pages();
    let table =
        man_pages.iter().flat_map(|(_, tables)| tables.iter()).filter(is_match).max_by_key(|table| table.name.len());
    let table = table.unwrap_or_else(|| panic!("{place}: {call:?}"));
    for word in call.iter().filter(|word| word.starts_with('-') && !["-", "--"].contains(word)) {
        let known = table.all_options().any(|option| match word.strip_prefix("--") {
            Some(long) => long == option.long,
            None => word.chars().nth(1) == option.short,
        });
        assert!(known, "{place}: {} has no option {word}: {call:?}", table.name);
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

/// `scripts/test_docker.sh` runs the containers. This catches a mismatch without an engine.
#[test]
fn compose_publishes_the_advertised_addresses_on_loopback_only() {
    let path = package_dir().join("conf/compose.toml");
    let config = syncnet::config::read(&path).unwrap().config;
    let mut expected = BTreeSet::new();
    for server in &config.servers {
        expected.insert(format!("{}:{}", server.public_client_address(), server.client_port));
        expected.insert(format!("{}:{}", server.public_http_address().unwrap(), server.http_port.unwrap()));
    }
    let compose = read("compose.yaml");
    let ports = compose.lines().filter_map(|line| line.trim().strip_prefix("ports: "));
    let published: BTreeSet<_> = ports.flat_map(|list| list.split('"').skip(1).step_by(2)).map(String::from).collect();
    assert_eq!(published, expected);
    assert!(published.iter().all(|port| port.starts_with("127.0.0.1:")), "{published:?}");
}
