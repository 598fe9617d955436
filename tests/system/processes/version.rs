//! Tests that `--version` identifies the build.

use std::fs;
use std::path::Path;

use crate::support::cluster::current_build;
use crate::support::environment::{isolated, toolchain};
use crate::support::package_dir;
use crate::support::run::run;
use crate::support::skip::is_installed;

#[test]
fn every_program_reports_its_version_commit_and_optimization() {
    let git = |args: &[&str]| {
        let output =
            toolchain("git").args(["--git-dir", ".git"]).args(args).current_dir(package_dir()).output().ok()?;
        String::from_utf8(output.stdout).ok().filter(|text| output.status.success() && !text.is_empty())
    };
    let head = git(&["reflog", "-1"]).and_then(|_| git(&["rev-parse", "HEAD"]));
    let commit = option_env!("SYNCNET_COMMIT").or(head.as_deref()).and_then(|commit| commit.get(..7));
    let details = match (commit, cfg!(unoptimized)) {
        (Some(commit), true) => format!(" ({commit}, unoptimized)"),
        (Some(commit), false) => format!(" ({commit})"),
        (None, true) => " (unoptimized)".to_string(),
        (None, false) => String::new(),
    };
    for program in ["syncnet", "syncnetctl", "syncnetd"] {
        let mut command = isolated(current_build().join(program));
        command.arg("--version");
        assert_eq!(run(command, "").code(0).stdout, format!("{program} {}{details}\n", env!("CARGO_PKG_VERSION")));
    }
}

/// A crate with the real build script and version modules, and nothing else, so that it builds in a second.
const SMALL_CRATE: &[(&str, &str)] = &[
    (
        "Cargo.toml",
        "[package]\nname = 'syncnet'\nversion = '1.2.3'\nedition = '2024'\n[workspace]\n\
         [[bin]]\nname = 'program'\npath = 'bin/main.rs'\n",
    ),
    ("src/lib.rs", "pub mod util { pub mod build; }"),
    ("src/web/main.js", ""),
    (
        "build/generate.rs",
        "pub mod types {} pub mod util {}
         pub fn files<T>(_: T) -> Result<Vec<(String, Vec<u8>)>, String> { Ok(Vec::new()) }",
    ),
    (
        "bin/main.rs",
        "mod commit; use syncnet::util::build::*;
         fn main() { commit::get().map(set_commit); print!(\"{}\", version()); }",
    ),
];

/// Runs a shell command in `directory` without the user's git and Cargo settings, and returns its output.
#[track_caller]
fn shell(directory: &Path, line: &str) -> String {
    let mut command = toolchain("sh");
    command.args(["-ec", line]).current_dir(directory).env("CARGO", env!("CARGO")).env_remove("SYNCNET_COMMIT");
    command.env("GIT_CONFIG_GLOBAL", "/dev/null").env_remove("GIT_DIR").env_remove("GIT_INDEX_FILE");
    command.env("CARGO_TARGET_DIR", "target").env("CARGO_PROFILE_DEV_OPT_LEVEL", "0");
    run(command, "").code(0).stdout.trim().to_string()
}

#[test]
fn the_commit_follows_the_source_without_recompiling_the_library() {
    if !is_installed("git", &["--version"]) {
        return;
    }
    let directory = tempfile::tempdir().expect("a directory");
    let shell = |line: &str| shell(directory.path(), line);
    shell("mkdir -p bin build src/util src/web");
    for (path, text) in SMALL_CRATE {
        fs::write(directory.path().join(path), text).expect("a writable directory");
    }
    for path in ["build.rs", "bin/commit.rs", "src/util/build.rs"] {
        fs::copy(package_dir().join(path), directory.path().join(path)).expect("a writable directory");
    }
    let version = r#""$CARGO" run --quiet --offline"#;
    let commit = "git -c user.name=Ann -c user.email=ann@example.org commit -q --allow-empty -m 'a secret subject'; \
                  git status >/dev/null; git rev-parse --short=7 HEAD";
    let library_time = "stat -c %y target/debug/build/syncnet/*/out/libsyncnet-*.rlib";

    let first = shell(&format!("git init -q; git add .; {commit}"));
    assert_eq!(shell(version), format!("1.2.3 ({first}, unoptimized)"));
    let compiled_at = shell(library_time);
    let second = shell(commit);
    assert_eq!(shell(version), format!("1.2.3 ({second}, unoptimized)"));
    assert_eq!(shell(library_time), compiled_at);
    shell("! grep -q 'a secret subject' target/debug/program");

    assert_eq!(shell(&format!("rm -rf .git; {version}")), "1.2.3 (unoptimized)");
    assert_eq!(shell(&format!("SYNCNET_COMMIT=0123456789abcdef {version}")), "1.2.3 (0123456, unoptimized)");
    shell(r#"echo '{"git": {"sha1": "fedcba9876543210"}}' >.cargo_vcs_info.json; touch build.rs"#);
    assert_eq!(shell(version), "1.2.3 (fedcba9, unoptimized)");
}
