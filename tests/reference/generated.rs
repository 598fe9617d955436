//! Compares the generated text with the files, or rewrites the files if `SYNCNET_UPDATE_DOCS` is set.
//!
//! A generated list is between a line with `BEGIN GENERATED NAME` and one with `END GENERATED`.

use std::{env, fs};

use crate::support::package_dir;
use crate::{commands, lists, man_pages, pages, read};

#[test]
fn generated_text_is_current() {
    for (path, tables) in man_pages() {
        for (name, list) in commands::lists(tables) {
            check_list(path, name, &list);
        }
    }
    check_list("man/syncnet.1", "chat-commands", &commands::chat_commands());
    check_list("man/syncnet-protocol.7", "error-codes", &lists::error_codes());
    check_list("docs/reference/limits.md", "limits", &lists::main_limits());
    check_list("docs/internals/test-models.md", "tolerances", &lists::tolerances());
    // These are converted from the man pages, so they come after the man pages' lists.
    for (file, text) in pages::all() {
        check_file(&format!("docs/reference/{file}"), &text);
    }
}

fn check_list(path: &str, name: &str, expected: &str) {
    let page = read(path);
    let is_marker = |line: &&str| line.trim_suffix(" -->").ends_with(&format!("BEGIN GENERATED {name}"));
    let marker = page.lines().find(is_marker);
    let marker = marker.unwrap_or_else(|| panic!("{path} needs the markers BEGIN GENERATED {name} and END GENERATED"));
    let marker = format!("{marker}\n");
    let (before, rest) = page.split_once(&marker).expect("a line after the marker");
    let end = rest.find("END GENERATED").unwrap_or_else(|| panic!("{path}: the list {name} has no end marker"));
    let end_line = rest[..end].rfind('\n').map_or(0, |at| at + 1);
    check_file(path, &[before, &marker, expected, &rest[end_line..]].concat());
}

fn check_file(path: &str, expected: &str) {
    let file = package_dir().join(path);
    if fs::read_to_string(&file).is_ok_and(|text| text == expected) {
        return;
    }
    let is_update = env::var_os("SYNCNET_UPDATE_DOCS").is_some();
    assert!(is_update, "{path} is outdated; run SYNCNET_UPDATE_DOCS=1 cargo test --test reference");
    // The other tests read these files meanwhile, and must not see a partial one.
    let temporary = file.with_added_extension("new");
    fs::write(&temporary, expected).unwrap();
    fs::rename(temporary, file).unwrap();
}
