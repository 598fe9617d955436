//! Runs every scenario in this directory. The commands are documented in `sim::script`.

use std::path::Path;

use crate::sim;

#[test]
fn all_scenarios_pass() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/simulator/scenarios");
    let only = std::env::var("SYNCNET_SCENARIO").ok();
    let trace = std::env::var_os("SYNCNET_TRACE").is_some();
    let mut files: Vec<_> = std::fs::read_dir(&dir)
        .expect("cannot list the scenario directory")
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.extension().is_some_and(|extension| extension == "txt"))
        .collect();
    files.sort();
    let mut failures = Vec::new();
    let mut ran = 0;
    for path in files {
        let name = path.strip_prefix(&dir).unwrap_or(&path).display().to_string();
        if only.as_ref().is_some_and(|only| !name.contains(only)) {
            continue;
        }
        let text = std::fs::read_to_string(&path).expect("cannot read the scenario");
        ran += 1;
        if let Err(failure) = sim::script::run(&format!("tests/simulator/scenarios/{name}"), &text, trace) {
            failures.push(failure);
        }
    }
    assert!(ran > 0, "no scenario matches SYNCNET_SCENARIO");
    assert!(failures.is_empty(), "{} of {ran} scenarios failed:\n\n{}", failures.len(), failures.join("\n"));
}

#[test]
fn failing_scenario_reports_its_line() {
    let scenario = "servers 3\nstart\nexpect leader server3\nexpect leader server1 within 100ms\n";
    let failure = sim::script::run("a story", scenario, false).expect_err("server3 leads");
    assert!(failure.starts_with("a story:4: expect leader server1"), "{failure}");
    assert!(failure.contains("expected leader server1"), "{failure}");
    assert!(failure.contains("Some(server3)"), "{failure}");
}
