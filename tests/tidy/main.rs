//! Checks the structure of the source code: sans-IO modules perform no I/O, dependencies between modules follow the
//! layering, and no unfinished work is left. Each rule is a function that returns a file's violations, and each has a
//! test showing that it detects a violation.

mod chat;
mod imports;
mod layout;
mod source;
mod surface;
mod wrappers;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

struct File {
    /// The path relative to the package root, with `/` as the separator.
    path: String,
    text: String,
    /// The text without comments, string contents and tests; empty if the whole file is test code.
    code: String,
    /// Whether the whole file is test code.
    tests: bool,
}

impl File {
    fn new(path: &str, text: &str) -> File {
        File {
            path: path.to_string(),
            text: text.to_string(),
            code: source::code(text),
            tests: path.starts_with("tests/"),
        }
    }
}

fn package() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn walk(directory: &Path, found: &mut Vec<PathBuf>) {
    let Ok(entries) = fs::read_dir(directory) else { return };
    for entry in entries {
        let path = entry.expect("a readable directory").path();
        if path.is_dir() {
            // Skip build output.
            if !path.ends_with("target") {
                walk(&path, found);
            }
        } else if path.extension().is_some_and(|e| e == "rs") {
            found.push(path);
        }
    }
}

/// Reads all Rust files in the directories, and marks the files of test modules.
fn files(directories: &[&str]) -> Vec<File> {
    let mut paths = Vec::new();
    for directory in directories {
        walk(&package().join(directory), &mut paths);
    }
    paths.sort();
    assert!(!paths.is_empty(), "no source in {directories:?}");
    let mut files: Vec<File> = paths
        .iter()
        .map(|path| {
            let text = fs::read_to_string(path).expect("a readable file");
            let relative = path.strip_prefix(package()).expect("inside the package");
            File::new(&relative.to_string_lossy(), &text)
        })
        .collect();
    let mut of_tests = BTreeSet::new();
    for file in &files {
        let directory = match file.path.strip_suffix("/mod.rs").or_else(|| file.path.strip_suffix("/lib.rs")) {
            Some(directory) => directory.to_string(),
            None => file.path.trim_end_matches(".rs").to_string(),
        };
        of_tests.extend(source::test_modules(&file.text).into_iter().map(|name| format!("{directory}/{name}")));
    }
    for file in &mut files {
        let mut modules = Path::new(file.path.trim_end_matches(".rs")).ancestors().filter_map(Path::to_str);
        if modules.any(|module| of_tests.contains(module)) {
            file.code = String::new();
            file.tests = true;
        }
    }
    files
}

/// Fails with all violations of a rule.
fn enforce(files: &[File], rule: impl Fn(&File) -> Vec<String>) {
    let violations: Vec<String> = files.iter().flat_map(rule).collect();
    assert!(violations.is_empty(), "\n{}\n", violations.join("\n"));
}

/// Returns whether `path` is `prefix` or an item inside it.
fn within(path: &str, prefix: &str) -> bool {
    path.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

// --- Sans-IO modules -----------------------------------------------------------------------------

/// The directories and files that must not perform I/O.
const PURE: &[&str] = &[
    "src/chat/",
    "src/client/core/",
    "src/consensus/",
    "src/limits/",
    "src/model/",
    "src/node/",
    "src/protocol/",
    "src/storage/log/segment/payload.rs",
    "src/storage/log/segment/record.rs",
    "src/types/",
    "src/util/cron.rs",
    "src/util/ordered_table.rs",
    "src/util/rng.rs",
    "src/util/small_list.rs",
];

/// Modules and crates that perform I/O.
const IO_PATHS: &[&str] = &[
    "std::net",
    "std::fs",
    "std::thread",
    "std::process",
    "std::env",
    "std::os",
    "mio",
    "socket2",
    "rustix",
    "signal_hook",
    "crossbeam_channel",
    "getrandom",
];

/// Names that introduce nondeterminism, however they are imported: clocks, thread-local state and hash tables.
const NONDETERMINISTIC: &[&str] = &["Instant", "SystemTime", "HashMap", "HashSet", "RandomState", "thread_local"];

fn purity(file: &File) -> Vec<String> {
    if !PURE.iter().any(|pure| file.path.starts_with(pure)) {
        return Vec::new();
    }
    let mut violations = Vec::new();
    for (line, path) in source::paths(&file.code) {
        let outside = IO_PATHS.iter().any(|outside| within(&path, outside));
        let named = path.split("::").any(|word| NONDETERMINISTIC.contains(&word));
        // Reject `use std::*` too, because it could hide any of these imports.
        if outside || named || path == "std::*" {
            violations.push(format!("{}:{line}: `{path}` in a sans-IO module", file.path));
        }
    }
    violations
}

#[test]
fn sans_io_modules_use_no_io_clocks_or_hash_tables() {
    let files = files(&["src"]);
    for path in PURE {
        assert!(files.iter().any(|file| file.path.starts_with(path)), "{path} is listed but does not exist");
    }
    enforce(&files, purity);
}

#[test]
fn io_in_a_sans_io_module_is_detected() {
    for violation in [
        "use std::net::TcpStream;",
        "use std::{fmt, fs::File};",
        "use std::time::{Duration, Instant};",
        "fn f() { std::thread::sleep(x); }",
        "fn f(m: &std::collections::HashMap<u8, u8>) {}",
        "use std::collections::{BTreeMap, HashSet as Set};",
        "fn f() { let now = SystemTime::now(); }",
        "fn f() { getrandom::fill(&mut bytes); }",
        "use mio::Poll;",
    ] {
        let violations = purity(&File::new("src/consensus/x.rs", &format!("//! X.\n{violation}\n")));
        assert_eq!(violations.len(), 1, "{violation}: {violations:?}");
        assert!(violations[0].starts_with("src/consensus/x.rs:2:"), "{violations:?}");
        assert!(purity(&File::new("src/server/x.rs", violation)).is_empty(), "{violation}");
    }
    for allowed in [
        "use std::collections::BTreeMap;",
        "// std::fs::read, Instant::now",
        "const TEXT: &str = \"std::fs\"; const C: char = '\"'; fn f<'a>(x: &'a str) {}",
        "#[cfg(test)]\nmod tests { use std::collections::HashMap; fn f() { if x { y } } }",
        "struct Instantaneous;",
    ] {
        assert!(purity(&File::new("src/chat/x.rs", allowed)).is_empty(), "{allowed}");
    }
}

// --- Dependencies between modules ----------------------------------------------------------------

/// The modules that any module may use.
const BASE: &[&str] = &["config", "limits", "metrics", "model", "tls", "types", "util"];

/// The modules that each layer may use besides itself and [`BASE`]. A module belongs to the layer with the longest
/// matching path prefix.
const LAYERS: &[(&str, &[&str])] = &[
    ("consensus", &[]),
    ("chat", &[]),
    ("protocol::wire", &["consensus", "chat"]),
    ("storage", &[]),
    // Storage may use the entry types and their checksum chain, but not the consensus algorithm.
    ("storage::log", &["consensus::message", "consensus::chain", "protocol::wire"]),
    ("storage::files", &["protocol::wire", "storage::log::disk", "storage::log::FILES_DIR"]),
    (
        "storage::maintenance",
        &[
            "consensus::message",
            "consensus::chain",
            "consensus::members",
            "chat",
            "protocol::wire",
            "storage::files",
            "storage::log",
        ],
    ),
    (
        "storage::backup",
        &[
            "consensus::message",
            "consensus::chain",
            "chat",
            "protocol::wire",
            "storage::files",
            "storage::log",
            "storage::maintenance",
        ],
    ),
    (
        "storage::restore",
        &[
            "consensus::message",
            "consensus::members",
            "chat",
            "protocol::wire",
            "storage::backup",
            "storage::files",
            "storage::log",
            "storage::maintenance",
        ],
    ),
    // The node may use the message types of the maintenance worker and the file store, but not the workers themselves.
    (
        "node",
        &[
            "protocol",
            "protocol::wire",
            "consensus",
            "chat",
            "storage::log",
            "storage::files::FileJob",
            "storage::files::FileReport",
            "storage::files::StoreError",
            "storage::maintenance::MaintenanceJob",
            "storage::maintenance::MaintenanceReport",
            "storage::maintenance::RetentionStatus",
            "storage::maintenance::RetainedCheckpoint",
            "storage::maintenance::survey_job",
        ],
    ),
    ("protocol", &["protocol::wire"]),
    (
        "server",
        &[
            "node",
            "protocol",
            "protocol::wire",
            "client::core::proxy_session",
            "client::core::proxy_pool",
            // A joining server is the client of a member.
            "client::members",
            "client::operator_channel",
            "client::standings",
            "storage::files",
            "storage::maintenance",
            "storage::log",
            "consensus",
            "chat",
        ],
    ),
    ("client::core", &["chat::admission"]),
    ("client", &["client::core", "protocol", "protocol::wire"]),
    ("client::api", &["client", "client::core", "chat::admission"]),
    ("cli", &[]),
    ("cli::tty", &[]),
    ("cli::args", &["client::settings"]),
    ("cli::backup", &["cli::args", "cli::commands", "client", "storage::backup", "storage::files"]),
    ("cli::commands", &["cli::args", "cli::tty", "client", "client::core", "chat"]),
    (
        "cli::setup",
        &[
            "cli::args",
            "server::startup::check",
            "server::startup::members_with_quorum",
            "client::standings",
            "consensus::members::decode_membership",
            "storage::log::data_directory",
            "storage::log::disk::read_only",
            "storage::maintenance::last_membership",
            "storage::maintenance::offline::divergence",
            "server::workers::certificates",
            "cli::commands::meter",
            "cli::commands::time",
            "storage::restore",
        ],
    ),
    (
        "cli::programs",
        &[
            "cli::args",
            "cli::backup",
            "cli::benchmark",
            "cli::commands",
            "cli::setup",
            "cli::status",
            "cli::tty",
            "chat::authorization",
            "client",
            "client::core",
            "server",
            "storage::log",
            "storage::maintenance",
        ],
    ),
    ("cli::status", &["cli::args", "cli::commands", "cli::tty", "client", "protocol", "protocol::wire"]),
    (
        "cli::benchmark",
        &["cli::args", "cli::status", "cli::commands", "client", "client::core", "protocol", "protocol::wire", "chat"],
    ),
];

fn layer(path: &str) -> Option<&'static str> {
    let layers = LAYERS.iter().map(|(layer, _)| layer).chain(BASE).copied();
    layers.filter(|layer| within(path, layer)).max_by_key(|layer| layer.len())
}

/// Resolves a `crate::` or `super::` path relative to the crate root.
fn absolute(file: &str, path: &str) -> Option<String> {
    if let Some(rest) = path.strip_prefix("crate::") {
        return Some(rest.to_string());
    }
    let mut module: Vec<&str> = file.strip_prefix("src/")?.trim_end_matches(".rs").split('/').collect();
    if module.last() == Some(&"mod") {
        module.pop();
    }
    let mut rest = path;
    while let Some(after) = rest.strip_prefix("super::") {
        module.pop();
        rest = after;
    }
    if rest == path {
        return None;
    }
    module.push(rest);
    Some(module.join("::"))
}

fn dependencies(file: &File) -> Vec<String> {
    let Some(module) = file.path.strip_prefix("src/") else { return Vec::new() };
    let module = module.trim_end_matches(".rs").replace('/', "::");
    if module == "lib" || module == "internals" || within(&module, "compat") {
        return Vec::new();
    }
    let Some(own) = layer(&module) else { return vec![format!("{}: not in any layer of LAYERS", file.path)] };
    let allowed = LAYERS.iter().find(|(name, _)| *name == own).map_or(&[][..], |(_, allowed)| allowed);
    let mut violations = Vec::new();
    for (line, path) in source::paths(&file.code) {
        let Some(target) = absolute(&file.path, &path) else {
            continue;
        };
        let is_allowed = layer(&target).is_some_and(|used| {
            used == own || BASE.contains(&used) || allowed.iter().any(|a| within(&target, a) && layer(a) == Some(used))
        });
        if !is_allowed {
            violations.push(format!("{}:{line}: `{own}` must not use `{target}`", file.path));
        }
    }
    violations
}

#[test]
fn modules_use_only_lower_layers() {
    enforce(&files(&["src"]), dependencies);
}

#[test]
fn a_forbidden_dependency_is_detected() {
    for (path, violation) in [
        ("src/consensus/mod.rs", "use crate::chat::State;"),
        ("src/chat/mod.rs", "use crate::{limits, consensus::Cluster};"),
        ("src/chat/state/x.rs", "use super::super::super::consensus::Cluster;"),
        ("src/chat/mod.rs", "use crate::talk::Act;"),
        ("src/types/mod.rs", "fn f() -> crate::protocol::wire::Error {}"),
        ("src/storage/log/writer/mod.rs", "use crate::consensus::Cluster;"),
        ("src/protocol/wire/mod.rs", "use crate::node::Node;"),
        ("src/protocol/wire/mod.rs", "use super::http;"),
        ("src/node/mod.rs", "use super::server::Server;"),
        ("src/node/mod.rs", "use crate::storage::maintenance::worker::MaintenanceWorker;"),
        ("src/storage/log/mod.rs", "use crate::storage::maintenance::MaintenanceJob;"),
        ("src/storage/maintenance/mod.rs", "use crate::node::Node;"),
        ("src/storage/maintenance/mod.rs", "use crate::consensus::Cluster;"),
        ("src/client/mod.rs", "use crate::server;"),
        ("src/protocol/mod.rs", "use crate::client::core::proxy_session::ProxyMessage;"),
        ("src/protocol/http/files/upload.rs", "use crate::client::core::proxy_uploads::UploadStep;"),
        ("src/protocol/native/mod.rs", "use crate::client::link::Client;"),
        ("src/cli/status/mod.rs", "use crate::client::core::ClientCore;"),
        ("src/unlisted.rs", ""),
    ] {
        assert_eq!(dependencies(&File::new(path, violation)).len(), 1, "{path}: {violation}");
    }
    for (path, allowed) in [
        ("src/storage/log/writer/mod.rs", "use crate::consensus::message::{Entry, Record}; use super::record;"),
        ("src/node/x.rs", "use super::fanout::Cursor; use crate::{chat, limits};"),
        ("src/consensus/x.rs", "#[cfg(test)]\nmod tests { use crate::chat::State; }"),
    ] {
        assert_eq!(dependencies(&File::new(path, allowed)), Vec::<String>::new(), "{path}");
    }
}

#[test]
fn files_do_not_import_each_other_in_a_cycle() {
    let mut files = files(&["src"]);
    // The old paths re-export everything, and are re-exported in turn.
    files.retain(|file| !file.tests && !file.path.starts_with("src/compat/"));
    let cycles = imports::cycles(&files);
    assert!(cycles.is_empty(), "move what these files share into one that uses none of them:\n{}\n", cycles.join("\n"));
}

#[test]
fn an_import_cycle_is_detected() {
    for (last, imports_in_cycle) in [
        ("use super::a::A;", 3),
        ("fn f() { crate::m::b::g(); }", 2),
        ("use super::{Shared, A};", 3),
        ("use crate::m; fn f(a: m::a::A) {}", 3),
        ("use super::Shared; fn f(a: u8, b: other::a::A) {}", 0),
        ("#[cfg(test)]\nmod tests { use crate::m::a::A; }", 0),
    ] {
        let files = [
            File::new("src/m/mod.rs", "mod a; mod b; mod c; pub use a::A; struct Shared;"),
            File::new("src/m/a.rs", "use super::b::B;"),
            File::new("src/m/b.rs", "use super::c;"),
            File::new("src/m/c.rs", last),
        ];
        assert_eq!(imports::cycles(&files).len(), imports_in_cycle, "{last}");
    }
}

/// The files that may add methods to `Node`, and so can change any of its fields.
const NODE_FILES: &[&str] = &[
    "src/compat/methods/node.rs",
    "src/node/replication/apply.rs",
    "src/node/access/auth_mode.rs",
    "src/node/clients/availability.rs",
    "src/node/admission/commands.rs",
    "src/node/driver.rs",
    "src/node/replication/maintenance.rs",
    "src/node/monitoring/metrics.rs",
    "src/node/mod.rs",
    "src/node/clients/queries.rs",
    "src/node/clients/requests.rs",
    "src/node/access/revocation.rs",
    "src/node/access/secret_proofs.rs",
    "src/node/clients/sessions.rs",
    "src/node/cluster/settings/mod.rs",
];

/// Returns whether a file adds methods to the type with this name.
fn extends(file: &File, name: &str) -> bool {
    file.code.lines().any(|line| {
        let mut words = line.split_whitespace();
        words.next() == Some("impl") && words.next().and_then(|path| path.rsplit("::").next()) == Some(name)
    })
}

fn unlisted_node_methods(file: &File) -> Vec<String> {
    if !extends(file, "Node") || NODE_FILES.contains(&file.path.as_str()) {
        return Vec::new();
    }
    vec![format!("{}: `impl Node` outside NODE_FILES: make the feature a type with its own state", file.path)]
}

#[test]
fn only_listed_files_add_methods_to_node() {
    let files = files(&["src"]);
    for path in NODE_FILES {
        assert!(
            files.iter().any(|file| file.path == *path && extends(file, "Node")),
            "{path} is listed but has no `impl Node`"
        );
    }
    enforce(&files, unlisted_node_methods);
}

#[test]
fn node_methods_in_another_file_are_detected() {
    for violation in ["impl Node {}", "mod x {\n    impl crate::node::Node {}\n}"] {
        assert_eq!(unlisted_node_methods(&File::new("src/node/x.rs", violation)).len(), 1, "{violation}");
        assert!(unlisted_node_methods(&File::new("src/node/mod.rs", violation)).is_empty(), "{violation}");
    }
    for allowed in ["impl NodeMetrics {}", "impl EventSource for Node {}", "#[cfg(test)]\nimpl Node {}"] {
        assert!(unlisted_node_methods(&File::new("src/node/x.rs", allowed)).is_empty(), "{allowed}");
    }
}

/// bincode is no longer maintained, so it must stay easy to replace.
fn bincode_use(file: &File) -> Vec<String> {
    let home = ["src/protocol/wire/", "src/storage/log/"].iter().any(|home| file.path.starts_with(home));
    let named = source::paths(&file.code).into_iter().filter(|(_, path)| within(path, "bincode") && !home);
    named
        .map(|(line, _)| format!("{}:{line}: bincode is used outside protocol::wire and storage::log", file.path))
        .collect()
}

#[test]
fn bincode_is_confined_to_wire_and_log() {
    enforce(&files(&["src", "bin"]), bincode_use);
}

#[test]
fn bincode_elsewhere_is_detected() {
    let violation = "fn f() { bincode::serde::encode_to_vec(x); }";
    assert_eq!(bincode_use(&File::new("src/node/x.rs", violation)).len(), 1);
    assert_eq!(bincode_use(&File::new("src/protocol/wire/x.rs", violation)).len(), 0);
}

// --- Style ---------------------------------------------------------------------------------------

fn module_comment(file: &File) -> Vec<String> {
    let has_comment = file.text.strip_prefix("//! ").is_some_and(|rest| !rest.trim_start().is_empty());
    if has_comment {
        return Vec::new();
    }
    vec![format!("{}: does not start with a `//!` comment", file.path)]
}

#[test]
fn every_file_has_a_module_comment() {
    enforce(&files(&["src", "bin", "build", "tests"]), module_comment);
}

#[test]
fn a_missing_module_comment_is_detected() {
    assert_eq!(module_comment(&File::new("src/x.rs", "use std::fmt;\n")).len(), 1);
    assert_eq!(module_comment(&File::new("src/x.rs", "//! For x.\n")).len(), 0);
}

/// Markers of unfinished work, split in two so that this file does not contain them.
const LEFTOVERS: &[&str] = &[
    concat!("todo", "!("),
    concat!("unimpl", "emented!("),
    concat!("dbg", "!("),
    concat!("FIX", "ME"),
    concat!("XX", "X"),
    concat!("TO", "DO"),
];

fn leftovers(file: &File) -> Vec<String> {
    let mut violations = Vec::new();
    for (number, line) in file.text.lines().enumerate() {
        for leftover in LEFTOVERS.iter().filter(|leftover| line.contains(*leftover)) {
            violations.push(format!("{}:{}: {leftover}", file.path, number + 1));
        }
    }
    violations
}

#[test]
fn no_unfinished_work_is_left() {
    enforce(&files(&["src", "bin", "build", "tests"]), leftovers);
}

#[test]
fn a_leftover_is_detected() {
    for leftover in LEFTOVERS {
        let text = format!("//! X.\n// {leftover}\n");
        assert_eq!(leftovers(&File::new("src/x.rs", &text)).len(), 1, "{leftover}");
    }
    assert_eq!(leftovers(&File::new("src/x.rs", "//! Sends what is to be done.\n")).len(), 0);
}

// --- Panics --------------------------------------------------------------------------------------

/// The permitted uses of `.unwrap()` and `.expect(` outside tests. Each entry gives the file, the number of uses, and
/// the reason why no input can trigger a panic.
const MAY_PANIC: &[(&str, usize, &str)] = &[
    ("src/storage/log/segment/payload.rs", 1, "integers and ids can always be encoded"),
    ("src/storage/log/writer/prewriter.rs", 1, "the only caller requests a segment before it takes one"),
    ("src/storage/log/segment/record.rs", 1, "a batch is bounded far below the 4 GiB that the field holds"),
    (
        "src/server/event_loop/loop_stats.rs",
        1,
        "the histogram bounds are constants, and a test shows that they are valid",
    ),
];

fn panics(file: &File) -> Vec<usize> {
    let mut found = Vec::new();
    for (number, line) in file.code.lines().enumerate() {
        // `.expect()` without an argument is one of our own methods.
        let expects = line.matches(".expect(").count() - line.matches(".expect()").count();
        let hits = line.matches(".unwrap()").count() + expects;
        found.extend(std::iter::repeat_n(number + 1, hits));
    }
    found
}

fn unlisted_panics(file: &File, list: &[(&str, usize, &str)]) -> Vec<String> {
    let found = panics(file);
    let allowed = list.iter().find(|(path, _, _)| *path == file.path).map_or(0, |(_, count, _)| *count);
    if found.len() == allowed {
        return Vec::new();
    }
    vec![format!(
        "{}: unwrap or expect in lines {found:?}, {allowed} allowed: return an error, or explain in MAY_PANIC why it cannot fail",
        file.path
    )]
}

#[test]
fn only_listed_files_use_unwrap() {
    let files = files(&["src", "bin"]);
    for (path, count, why) in MAY_PANIC {
        assert!(files.iter().any(|f| f.path == *path), "{path} is listed but does not exist");
        assert!(*count > 0 && !why.is_empty(), "{path}");
    }
    enforce(&files, |file| unlisted_panics(file, MAY_PANIC));
}

#[test]
fn an_unlisted_unwrap_is_detected() {
    let offender = File::new("src/x.rs", "fn f() {\n    x.unwrap();\n    y\n        .expect(\"y\");\n}\n");
    assert_eq!(panics(&offender), [2, 4]);
    assert_eq!(unlisted_panics(&offender, &[]).len(), 1);
    assert_eq!(unlisted_panics(&offender, &[("src/x.rs", 1, "why")]).len(), 1);
    assert_eq!(unlisted_panics(&offender, &[("src/x.rs", 2, "why")]).len(), 0);
    let allowed = "// x.unwrap()\n#[cfg(test)]\nmod tests { fn f() { x.unwrap(); } }\nfn g() { x.unwrap_or(0); }\n";
    assert_eq!(panics(&File::new("src/x.rs", allowed)), Vec::<usize>::new());
}

// --- Programs that tests start --------------------------------------------------------------------

/// The simulator shares no code with the other tests, and runs only Git.
const MAY_CREATE_COMMANDS: &[&str] = &["tests/support/environment.rs", "tests/simulator/main.rs"];

fn inherited_environment(file: &File) -> Vec<String> {
    let lines = (1..).zip(file.code.lines()).filter(|(_, line)| line.contains("Command::new("));
    let lines = lines.filter(|_| !MAY_CREATE_COMMANDS.contains(&&*file.path));
    lines
        .map(|(line, _)| format!("{}:{line}: use `isolated`, so that the user's environment has no effect", file.path))
        .collect()
}

#[test]
fn tests_start_programs_without_the_users_environment() {
    assert_eq!(inherited_environment(&File::new("tests/x.rs", "fn f() { Command::new(\"curl\"); }")).len(), 1);
    enforce(&files(&["tests"]), inherited_environment);
}

// --- The source scanner --------------------------------------------------------------------------

#[test]
fn the_scanner_skips_comments_strings_and_tests() {
    let text = "a /* b /* c */ d */ e \"f \\\" g\" h r#\"i \" j\"# k 'l' '\\'' m<'n> b'o' // p\nq";
    let code = source::without_strings(text);
    let words: Vec<&str> = code.split_whitespace().collect();
    assert_eq!(words, ["a", "e", "h", "k", "m<'n>", "b", "q"]);
    assert_eq!(code.len(), text.len());
    let paths = source::paths("use a::{self, b::{c, d as e}, f::*};\nlet x = g::h::<i>(j);");
    let names: Vec<&str> = paths.iter().map(|(_, path)| path.as_str()).collect();
    assert_eq!(names, ["a::self", "a::b::c", "a::b::d", "a::f::*", "let", "x", "g::h", "i", "j"]);
    assert_eq!(paths[6].0, 2);
    assert_eq!(source::test_modules("#[cfg(test)]\nmod tests;\n#[cfg(test)]\nmod more {}"), ["tests"]);
    let rest = source::code("#[cfg(test)]\nuse a::b;\nfn c() {}\n#[cfg(test)]\nfn d() { e[0] = 1; }\nfn f() {}");
    assert_eq!(rest.split_whitespace().collect::<Vec<_>>().join(" "), "fn c() {} fn f() {}");
}
