//! Generates the web UI's files, tells the library whether it is optimized and built for tests, and tells the programs
//! where to read their commit (see `bin/commit.rs`).
//!
//! Cargo recompiles the library whenever this script runs, so the script must not depend on the commit. It only writes
//! an expression that includes git's log of `HEAD`. The compiler then tracks that file for the programs alone.

use std::path::Path;
use std::{env, fs, io};

#[path = "build/generate.rs"]
mod web_ui;

// The library's files that `web_ui` compiles expect these modules in the crate root.
use web_ui::{types, util};

const WEB: &str = "src/web";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(unoptimized)");
    if env::var("OPT_LEVEL").is_ok_and(|level| level == "0" || level == "1") {
        println!("cargo::rustc-cfg=unoptimized");
    }
    // Tests need this feature. If the package enabled it as its own development dependency, even the unit tests would
    // have to wait for the optimized library.
    println!("cargo::rerun-if-env-changed=SYNCNET_INTERNALS");
    if env::var("SYNCNET_INTERNALS").is_ok_and(|value| value == "1") {
        println!(r#"cargo::rustc-cfg=feature="internals""#);
    }
    let expression = published_commit().or_else(head_log).unwrap_or_else(|| "Source::Unknown".to_string());
    let out = env::var_os("OUT_DIR").ok_or_else(|| io::Error::other("OUT_DIR is not set"))?;
    fs::write(Path::new(&out).join("commit_source.rs"), expression)?;

    println!("cargo::rerun-if-changed={WEB}");
    let read = |path: &Path| {
        fs::read_to_string(Path::new(WEB).join(path)).map_err(|error| format!("{}: {error}", path.display()))
    };
    let files = web_ui::files(&read).map_err(io::Error::other)?;
    files.into_iter().try_for_each(|(name, bytes)| fs::write(Path::new(&out).join(name), bytes))
}

/// Reads the commit that `cargo package` recorded.
fn published_commit() -> Option<String> {
    let info = fs::read_to_string(".cargo_vcs_info.json").ok()?;
    let commit = info.split('"').skip_while(|word| *word != "sha1").nth(2)?;
    Some(format!("Source::Commit({commit:?})"))
}

/// Finds the log of `HEAD` in a git checkout or a linked worktree.
fn head_log() -> Option<String> {
    // The marker is a file that git does not rewrite. If the checkout stops being one, this script runs again.
    let (directory, marker) = match fs::read_to_string(".git") {
        Ok(link) => (link.strip_prefix("gitdir:")?.trim().to_string(), ".git"),
        Err(_) => (".git".to_string(), ".git/description"),
    };
    let log = format!("{directory}/logs/HEAD");
    if !Path::new(&log).is_file() {
        return None;
    }
    if Path::new(marker).exists() {
        println!("cargo::rerun-if-changed={marker}");
    }
    // A relative path stays valid if the checkout is moved together with its build.
    let base = if Path::new(&log).is_absolute() { "" } else { r#"env!("CARGO_MANIFEST_DIR"), "/", "# };
    Some(format!("Source::HeadLog(include_bytes!(concat!({base}{log:?})))"))
}
