//! Generates the web UI's files, tells the library whether it is optimized, and tells the programs where to read their
//! commit (see `bin/commit.rs`).
//!
//! Cargo recompiles the library whenever this script runs, so the script must not depend on the commit. It only writes
//! an expression that includes git's log of `HEAD`. The compiler then tracks that file for the programs alone.

use std::io::Write;
use std::path::Path;
use std::{env, fs, io};

#[path = "src/protocol/http/assets/bundle.rs"]
mod bundle;

const WEB: &str = "src/web";
/// The style sheets in `src/web/styles`, in the order of the cascade.
const STYLES: [&str; 10] =
    ["base", "sidebar", "room", "messages", "composer", "files", "panels", "dialogs", "settings", "cluster"];

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(unoptimized)");
    if env::var("OPT_LEVEL").is_ok_and(|level| level == "0" || level == "1") {
        println!("cargo::rustc-cfg=unoptimized");
    }
    let expression = published_commit().or_else(head_log).unwrap_or_else(|| "Source::Unknown".to_string());
    let out = env::var_os("OUT_DIR").ok_or_else(|| io::Error::other("OUT_DIR is not set"))?;
    fs::write(Path::new(&out).join("commit_source.rs"), expression)?;

    println!("cargo::rerun-if-changed={WEB}");
    let read = |path: &Path| {
        fs::read_to_string(Path::new(WEB).join(path)).map_err(|error| format!("{}: {error}", path.display()))
    };
    let style: Result<String, _> = STYLES.iter().map(|name| read(format!("styles/{name}.css").as_ref())).collect();
    let files =
        [("main", "js", bundle::bundle("main.js", &read)), ("style", "css", style), ("emoji", "json", Ok(emoji()))];
    for (stem, extension, text) in files {
        write_generated(Path::new(&out), (stem, extension), &text.map_err(io::Error::other)?)?;
    }
    Ok(())
}

/// Writes a file, its compressed form, and the name under which it is served.
fn write_generated(out: &Path, (stem, extension): (&str, &str), text: &str) -> io::Result<()> {
    let (mut gzip, mut checksum) = (flate2::write::GzEncoder::new(Vec::new(), Default::default()), flate2::Crc::new());
    gzip.write_all(text.as_bytes())?;
    checksum.update(text.as_bytes());
    let path = |suffix| out.join(format!("{stem}.{extension}{suffix}"));
    fs::write(path(""), text)?;
    fs::write(path(".gz"), gzip.finish()?)?;
    fs::write(path(".name"), format!("{stem}.{:08x}.{extension}", checksum.sum()))
}

/// Lists each emoji with its description and its shortcodes. None of them has a character that JSON must escape.
fn emoji() -> String {
    let row = |emoji: &emojis::Emoji| {
        let fields = [emoji.as_str(), emoji.name()].into_iter().chain(emoji.shortcodes());
        format!("[\"{}\"]", Vec::from_iter(fields).join("\",\""))
    };
    format!("[{}]", Vec::from_iter(emojis::iter().map(row)).join(","))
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
