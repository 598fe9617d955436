//! The layout of `src/chat`: its modules have an order, each part keeps its tables private, and `State` stays small.

use super::{File, absolute, enforce, extends, files, source, within};

/// A module may use only those before it.
const ORDER: &[&str] = &[
    "actor",
    "env",
    "applied",
    "digest",
    "admission",
    "authors",
    "cluster",
    "accounts",
    "rooms",
    "authorization",
    "sessions",
    "operation",
    "access",
    "messages",
    "files",
    "homes",
    "alerts",
    "unread",
    "delivery",
    "ownership",
    "command",
    "snapshot",
    "state",
];

/// The types that own the tables, each with the file that defines it.
const OWNERS: &[(&str, &str)] = &[
    ("ClusterState", "cluster/mod.rs"),
    ("Accounts", "accounts/mod.rs"),
    ("Rooms", "rooms/mod.rs"),
    ("Sessions", "sessions/mod.rs"),
    ("Messages", "messages/mod.rs"),
    ("Files", "files/table.rs"),
    ("Homes", "homes/mod.rs"),
    ("Alerts", "alerts/mod.rs"),
    ("Unread", "unread/mod.rs"),
    ("Destinations", "delivery/mod.rs"),
    ("State", "state/mod.rs"),
];

/// Only a sequence that changes several parts belongs in `State`.
const STATE_METHODS_MAX: usize = 110;

fn rank(path: &str) -> Option<usize> {
    let module = path.split(['/', '.', ':']).next()?;
    ORDER.iter().position(|name| *name == module)
}

fn order(file: &File) -> Vec<String> {
    let Some(name) = file.path.strip_prefix("src/chat/").filter(|name| !file.tests && *name != "mod.rs") else {
        return Vec::new();
    };
    let Some(own) = rank(name) else { return vec![format!("{}: not in ORDER", file.path)] };
    let mut violations = Vec::new();
    for (line, path) in source::paths(&file.code) {
        let target = absolute(&file.path, &path).unwrap_or_default();
        let Some(used) = target.strip_prefix("chat::") else { continue };
        // All parts share one format, and the builder has a released path there.
        let is_format = name.ends_with("/snapshot.rs") && within(used, "snapshot");
        let is_builder = name == "snapshot/mod.rs" && used == "state::snapshot::SnapshotBuilder";
        if rank(used).is_none_or(|rank| rank > own) && !is_format && !is_builder {
            violations.push(format!("{}:{line}: `{used}` is not before `{}` in ORDER", file.path, ORDER[own]));
        }
    }
    violations
}

/// Returns the lines of the top-level blocks that start with a line that ends in `head`.
fn blocks<'a>(file: &'a File, head: &str) -> Vec<&'a str> {
    let blocks = file.code.split(&format!("{head} {{\n")).skip(1).collect::<Vec<_>>();
    blocks.into_iter().flat_map(|block| block.lines().take_while(|line| *line != "}")).collect()
}

fn ownership(file: &File) -> Vec<String> {
    let Some(name) = file.path.strip_prefix("src/chat/") else { return Vec::new() };
    let mut violations = Vec::new();
    for (owner, home) in OWNERS {
        if extends(file, owner) && rank(name) != rank(home) {
            violations.push(format!("{}: `impl {owner}` outside its directory", file.path));
        }
        let is_private = |field: &str| {
            field.split([' ', '(']).next() != Some("pub")
                || (field.starts_with("pub(super)") && !name.ends_with("/mod.rs"))
        };
        for field in blocks(file, &format!("struct {owner}")).into_iter().map(str::trim).filter(|it| !is_private(it)) {
            violations.push(format!("{}: `{field}` is visible outside the directory of `{owner}`", file.path));
        }
    }
    violations
}

#[test]
fn chat_modules_use_only_earlier_ones() {
    enforce(&files(&["src/chat"]), order);
}

#[test]
fn each_part_keeps_its_tables_and_methods_in_its_directory() {
    let files = files(&["src/chat"]);
    for (owner, home) in OWNERS {
        let defines = |file: &File| file.path.ends_with(home) && !blocks(file, &format!("struct {owner}")).is_empty();
        assert!(files.iter().any(defines), "{home} does not define {owner}");
    }
    enforce(&files, ownership);
}

#[test]
fn state_has_few_methods() {
    let files = files(&["src/chat", "src/compat"]);
    let count = files.iter().flat_map(|file| blocks(file, "impl State")).filter(|line| line.contains(" fn ")).count();
    assert!(
        (1..=STATE_METHODS_MAX).contains(&count),
        "`State` has {count} methods: move a rule into the part that it is about"
    );
}

#[test]
fn a_violation_of_the_layout_is_detected() {
    for (path, text, count) in [
        ("authors.rs", "use super::command::KeyId;", 1),
        ("authors.rs", "use super::actor::KeyId;", 0),
        ("messages/x.rs", "use crate::chat::alerts::Alerts;", 1),
        ("messages/x.rs", "use crate::chat::State;", 1),
        ("alerts/x.rs", "use crate::chat::messages::Messages; use super::Alerts;\nimpl Alerts {}", 0),
        ("alerts/x.rs", "use crate::chat::snapshot::SnapshotRow;", 1),
        ("alerts/snapshot.rs", "use crate::chat::snapshot::SnapshotRow;", 0),
        ("alerts/x.rs", "impl Messages {}", 1),
        ("alerts/mod.rs", "struct Alerts {\n    a: u8,\n    pub(super) b: u8,\n}", 1),
        ("unlisted.rs", "", 1),
    ] {
        let file = File::new(&format!("src/chat/{path}"), text);
        assert_eq!(order(&file).len() + ownership(&file).len(), count, "{path}: {text}");
    }
}
