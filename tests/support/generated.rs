//! Compares generated text with the files that hold it, or rewrites the files if `SYNCNET_UPDATE_DOCS` is set.

use std::{env, fs};

use super::{package_dir, read};

/// Returns whether outdated text is rewritten instead of failing the test.
pub fn is_update() -> bool {
    env::var_os("SYNCNET_UPDATE_DOCS").is_some()
}

/// Checks the list between a line with `BEGIN GENERATED NAME` and one with `END GENERATED`.
pub fn check_list(path: &str, name: &str, expected: &str) {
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

pub fn check_file(path: &str, expected: &str) {
    let file = package_dir().join(path);
    if fs::read_to_string(&file).is_ok_and(|text| text == expected) {
        return;
    }
    assert!(is_update(), "{path} is outdated; run this test again with SYNCNET_UPDATE_DOCS=1");
    // The other tests read these files meanwhile, and must not see a partial one.
    let temporary = file.with_added_extension("new");
    fs::write(&temporary, expected).unwrap();
    fs::rename(temporary, file).unwrap();
}
