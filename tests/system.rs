//! Tests the programs, the library and the manual from the outside. The suites share one binary, so that `support` is
//! compiled and the library is linked only once.

mod client_link;
mod compat;
mod data_directory;
mod docs;
mod examples;
mod foreign;
mod library;
mod ntfy;
mod processes;
mod quick_start;
mod release;
mod scripts;
mod support;
mod syncnetctl;
mod terminal;
#[allow(dead_code)]
#[path = "../src/util/test_length.rs"]
mod test_length;
mod workflow;

/// Cargo does not discover test files here, so a file that nothing declares would never run.
#[test]
fn every_test_file_is_part_of_a_binary() {
    let declarations = [
        include_str!("../Cargo.toml"),
        include_str!("faults.rs"),
        include_str!("simulator.rs"),
        include_str!("system.rs"),
    ]
    .concat();
    for entry in std::fs::read_dir(support::package_dir().join("tests")).expect("a directory") {
        let file = entry.expect("a directory entry").file_name();
        let Some(name) = file.to_str().and_then(|file| file.strip_suffix(".rs")) else { continue };
        let is_declared = |line: &str| line == format!("mod {name};") || line == format!("path = \"tests/{name}.rs\"");
        assert!(declarations.lines().any(is_declared), "add `mod {name};` to tests/system.rs");
    }
}
