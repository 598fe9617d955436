//! Tests `syncnetctl log verify` and `dump` on real data directories: intact, corrupt, missing and in use.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use tempfile::TempDir;

use crate::support::cluster::{Cluster, Options};
use crate::support::data::{self, ENTRY, SEAL, entry_with, files, segments};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run};
use crate::support::wait_until;

/// Small segments and frequent checkpoints, so that a few messages produce several of each.
const LOG: &str = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 100";

fn ctl(args: &[&str], directory: &Path) -> RunOutput {
    let mut command = isolated(env!("CARGO_BIN_EXE_syncnetctl"));
    command.arg("log").args(args).arg(directory);
    run(command, "")
}

/// Reads all files in a directory, recursively.
fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(directory).expect("a directory") {
        let path = entry.expect("a readable directory").path();
        if path.is_dir() {
            found.extend(contents(&path));
        } else {
            found.insert(path.clone(), fs::read(&path).expect("a readable file"));
        }
    }
    found
}

/// A disposable copy of a data directory.
struct DirectoryCopy(TempDir);

impl DirectoryCopy {
    fn of(from: &Path) -> DirectoryCopy {
        let dir = TempDir::with_prefix("syncnet-test-").expect("a temporary directory");
        for (path, bytes) in contents(from) {
            let to = dir.path().join(path.strip_prefix(from).expect("a path inside the directory"));
            fs::create_dir_all(to.parent().expect("a directory")).expect("a writable directory");
            fs::write(to, bytes).expect("a writable directory");
        }
        DirectoryCopy(dir)
    }

    fn path(&self) -> &Path {
        self.0.path()
    }

    /// Runs `verify` with text and JSON output, and checks that it modifies nothing.
    #[track_caller]
    fn verify(&self, code: i32, finding: &str) -> RunOutput {
        let before = contents(self.path());
        let ran = ctl(&["verify"], self.path()).code(code);
        assert!(ran.stdout.contains(finding), "no {finding:?} in\n{}", ran.stdout);
        let json = ctl(&["verify", "--json"], self.path()).code(code).json();
        let summary = json.last().expect("a summary");
        let verdict = ["whole", "damaged"][usize::from(code != 0)];
        assert_eq!(summary["verdict"], verdict);
        assert!(contents(self.path()) == before, "the directory was changed");
        ran
    }

    /// Returns the file's path as `syncnetctl` prints it.
    fn name(&self, file: &Path) -> String {
        let relative = file.strip_prefix(self.path()).expect("a path inside the directory");
        relative.display().to_string()
    }
}

/// Returns a stopped single server that has written several segments, index files and checkpoints.
fn populated_cluster() -> Cluster {
    let mut cluster = Cluster::start(Options { cluster: LOG, single_server: true, ..Options::default() });
    // A directory that is in use can be inspected, with a warning.
    cluster.syncnet(&["send", "ops"], "hello from ann").code(0);
    let directory = cluster.path("server1");
    let ran = ctl(&["dump"], &directory).code(0);
    assert!(ran.stderr.contains("is using this data directory"), "{ran:?}");
    assert!(ran.stdout.contains("\"hello from ann\""), "{ran:?}");
    let lines: Vec<String> = (0..250).map(|n| format!("{n} {}", "x".repeat(10_000))).collect();
    cluster.syncnet(&["send", "ops"], &lines.join("\n")).code(0);
    let some = |folder: &str, extension| !files(&directory.join(folder), extension).is_empty();
    wait_until("an index file and a checkpoint exist", || some("log", "idx") && some("checkpoint", "ckpt"));
    cluster.stop("server1");
    cluster
}

#[test]
fn verify_reports_the_location_of_corruption() {
    let cluster = populated_cluster();
    let directory = cluster.path("server1");
    let intact = DirectoryCopy::of(&directory);
    let ran = intact.verify(0, "whole: data directory of server1");
    assert!(!ran.stdout.contains("damage:") && ran.stderr.is_empty(), "{ran:?}");
    assert!(segments(intact.path()).len() > 2, "{ran:?}");

    let copy = DirectoryCopy::of(&directory);
    let place = entry_with(copy.path(), "hello from ann");
    place.flip_payload();
    let name = format!("damage: log/{}: payload checksum mismatch in entry ", place.name());
    copy.verify(1, &name);
    let ran = ctl(&["dump"], copy.path()).code(0);
    let shown = format!("offset={} kind=damaged ", place.offset);
    assert!(ran.stdout.contains(&shown) && !ran.stdout.contains("hello from ann"), "{shown}");

    let copy = DirectoryCopy::of(&directory);
    let place = entry_with(copy.path(), "hello from ann");
    place.flip_header();
    copy.verify(1, &format!("damage: log/{}: ", place.name()));

    let copy = DirectoryCopy::of(&directory);
    let place = data::all(copy.path(), SEAL).remove(0);
    place.flip_payload();
    copy.verify(1, &format!("damage: log/{}: ", place.name()));

    let copy = DirectoryCopy::of(&directory);
    let index = files(&copy.path().join("log"), "idx").remove(0);
    data::flip(&index, 4096 + 50);
    copy.verify(1, &format!("damage: {} at offset 4096: ", copy.name(&index)));

    let copy = DirectoryCopy::of(&directory);
    let checkpoint = files(&copy.path().join("checkpoint"), "ckpt").remove(0);
    data::flip(&checkpoint, 200);
    copy.verify(1, &format!("damage: {} at offset 128: ", copy.name(&checkpoint)));

    let copy = DirectoryCopy::of(&directory);
    let second = segments(copy.path()).remove(1);
    fs::remove_file(&second).expect("a writable file");
    copy.verify(1, &format!("damage: {} at offset 0: the segment is missing", copy.name(&second)));

    let copy = DirectoryCopy::of(&directory);
    data::flip(&copy.path().join("identity"), 30);
    let ran = ctl(&["verify"], copy.path()).code(1);
    assert!(ran.stderr.contains("identity at offset 0"), "{ran:?}");
}

#[test]
fn a_torn_write_is_reported_but_is_not_corruption() {
    let cluster = populated_cluster();
    let copy = DirectoryCopy::of(&cluster.path("server1"));
    data::tear(copy.path());
    copy.verify(0, "torn: log/");
}

#[test]
fn dump_shows_messages_and_exits_quietly_on_a_closed_pipe() {
    let cluster = populated_cluster();
    let directory = cluster.path("server1");
    let before = contents(&directory);
    let rows = ctl(&["dump", "--json"], &directory).code(0).json();
    let is_message = |row: &&serde_json::Value| row["text"] == "hello from ann";
    let row = rows.iter().find(is_message).expect("the message");
    assert_eq!((&row["kind"], &row["entry"]), (&"entry".into(), &"post".into()));
    let place = entry_with(&directory, "hello from ann");
    assert_eq!(row["offset"], place.offset);
    assert_eq!(rows.iter().filter(|row| row["kind"] == "entry").count(), data::all(&directory, ENTRY).len());

    let index = row["index"].to_string();
    let ran = ctl(&["dump", "--from", &index, "--to", &index], &directory).code(0);
    assert_eq!(ran.lines().len(), 1, "{ran:?}");
    assert!(ran.stdout.contains(&format!("index={index} ")) && ran.stdout.contains("text=\"hello from ann\""));

    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    for what in ["dump", "verify"] {
        let mut command = isolated(env!("CARGO_BIN_EXE_syncnetctl"));
        command.args(["log", what]).arg(&directory).stderr(Stdio::piped());
        let writer = writer.try_clone().expect("a pipe");
        let output = command.stdout(writer).output().expect("the program");
        assert!(output.status.success() && output.stderr.is_empty(), "{what}: {output:?}");
    }
    assert!(contents(&directory) == before, "the directory was changed");
}

#[test]
fn a_path_that_is_not_a_data_directory_is_an_error() {
    let dir = TempDir::with_prefix("syncnet-test-").expect("a temporary directory");
    let file = dir.path().join("file");
    fs::write(&file, "x").expect("a writable directory");
    for (path, reason) in [
        (dir.path().join("nowhere"), "No such file"),
        (file, "Not a directory"),
        (dir.path().to_path_buf(), "not a syncnetd data directory"),
    ] {
        for what in ["verify", "dump"] {
            let ran = ctl(&[what], &path).code(3);
            assert!(ran.stderr.contains(reason) && ran.stderr.contains(&path.display().to_string()), "{ran:?}");
        }
    }
    assert_eq!(contents(dir.path()).len(), 1, "no files may be created");
}
