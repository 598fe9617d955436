//! The shape of the tree: a directory is short enough to read, and its entries depend on each other in one direction.

use std::fs;
use std::path::Path;

use super::{File, files, imports, package};

const ENTRIES_MAX: usize = 25;

/// The directories whose subdirectories depend on each other, although their files do not, each with the reason.
const ENTANGLED: &[(&str, &str)] = &[
    ("src", "the base modules use each other's limits and types"),
    ("src/chat", "every part writes the records of `snapshot`; `chat.rs` checks the order of the rest"),
    ("src/client/core", "`Event` includes the events of file transfers, which emit it"),
    ("src/consensus", "the record of a peer has the state of elections, links and replication, which all read it"),
];

fn long_directories(directory: &Path) -> Vec<String> {
    let Ok(entries) = fs::read_dir(directory) else { return Vec::new() };
    let paths = Vec::from_iter(entries.map(|entry| entry.expect("an entry").path()));
    let own = (paths.len() > ENTRIES_MAX).then(|| format!("{}: {} entries", directory.display(), paths.len()));
    own.into_iter().chain(paths.iter().flat_map(|path| long_directories(path))).collect()
}

#[test]
fn no_source_directory_is_a_long_list() {
    assert_eq!(long_directories(&package().join("src")), [""; 0], "group the modules that belong together");
    assert!(!long_directories(&package().join("tests/fuzz/corpus")).is_empty(), "the rule detects nothing");
}

#[test]
fn groups_of_modules_do_not_import_each_other_in_a_cycle() {
    let mut files = files(&["src"]);
    files.retain(|file| !file.tests && !file.path.starts_with("src/compat/"));
    let mut cycles = imports::cycles_between_siblings(&files);
    for (directory, _reason) in ENTANGLED {
        let count = cycles.len();
        cycles.retain(|cycle| {
            cycle.split_once(':').and_then(|it| it.0.rsplit_once('/')).is_none_or(|it| it.0 != *directory)
        });
        assert!(cycles.len() < count, "{directory} has no cycle any more; remove it from ENTANGLED");
    }
    assert!(cycles.is_empty(), "move what these groups share into one below them:\n{}\n", cycles.join("\n"));
}

#[test]
fn a_cycle_between_groups_is_detected() {
    for (last, imports_in_cycle) in [("use super::send::Options;", 2), ("use super::Shared;", 0)] {
        let files = [
            File::new("src/m/mod.rs", "mod file; mod send; use file::post; struct Shared;"),
            File::new("src/m/send/mod.rs", "mod options; mod sender; pub use options::Options;"),
            File::new("src/m/send/options.rs", ""),
            File::new("src/m/send/sender.rs", "use crate::m::file::post;"),
            File::new("src/m/file.rs", last),
        ];
        assert_eq!(imports::cycles(&files), [""; 0]);
        assert_eq!(imports::cycles_between_siblings(&files).len(), imports_in_cycle, "{last}");
    }
}
