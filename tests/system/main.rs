//! Tests the programs, the library and the manual from the outside. The suites share one binary, so that `support` is
//! compiled and the library is linked only once.

mod client_link;
mod compat;
mod data_directory;
mod examples;
mod foreign;
mod library;
mod ntfy;
mod processes;
mod quick_start;
mod release;
mod scripts;
#[path = "../support/mod.rs"]
mod support;
mod syncnetctl;
mod terminal;
#[allow(dead_code)]
#[path = "../../src/util/test_length.rs"]
mod test_length;
mod workflow;

/// Cargo does not discover test files here, so a file that nothing declares would never run.
#[test]
fn every_test_file_is_part_of_a_binary() {
    let read = |path: &std::path::Path| std::fs::read_to_string(path).expect("a readable file");
    let list =
        |path: &std::path::Path| std::fs::read_dir(path).expect("a directory").map(|it| it.expect("an entry").path());
    let manifest = read(&support::package_dir().join("Cargo.toml"));
    for binary in list(&support::package_dir().join("tests")) {
        assert!(binary.is_dir(), "move {} into the directory of a test binary", binary.display());
        let main = binary.join("main.rs");
        if !main.exists() {
            continue;
        }
        let name = binary.file_name().expect("a name").to_string_lossy();
        assert!(manifest.contains(&format!("path = \"tests/{name}/main.rs\"")), "add {name} to Cargo.toml");
        let is_source = |path: &std::path::Path| path.extension().is_some_and(|extension| extension == "rs");
        let is_module = |path: &std::path::Path| !path.is_dir() || list(path).any(|it| is_source(&it));
        for module in list(&binary).filter(|module| *module != main && is_module(module)) {
            let line = format!("mod {};", module.file_stem().expect("a name").to_string_lossy());
            assert!(read(&main).lines().any(|declared| declared == line), "add `{line}` to {}", main.display());
        }
    }
}
