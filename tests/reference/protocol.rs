//! Checks that syncnet-protocol(7) lists the messages and records that the source defines.

use crate::{read, section};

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
