//! Tests that a backup of a newer version is not reported as corrupt.

use sha2::{Digest, Sha256};

use super::*;
use crate::types::FeatureLevel;

const NEWER: FeatureLevel = FeatureLevel(FeatureLevel::SUPPORTED.0 + 1);

#[track_caller]
fn assert_too_new(problems: &[BackupError]) {
    assert!(matches!(problems, [BackupError::Unusable(text)] if text.contains("upgrade this program")), "{problems:?}");
}

#[test]
fn an_entry_of_a_newer_level_is_not_corrupt() {
    let (disk, mut server) = (SimDisk::new(), Server::with_messages(1));
    server.push(&Command::Leader(LeaderCommand::Raise { level: NEWER }));
    create(&disk, &mut server).unwrap();
    assert_too_new(&verify(&Backup::on(disk).unwrap(), &mut |_, _, _| ()).problems);
}

#[test]
fn a_base_of_a_newer_level_is_not_corrupt() {
    let (disk, mut replay) = (SimDisk::new(), Server::with_messages(1).replay(4));
    replay.state.command(&Stamp::default(), &Command::Leader(LeaderCommand::Raise { level: NEWER }));
    let mut writer = base::SnapshotWriter::create(&disk, "base".into()).unwrap();
    base::encode(&replay, |bytes| writer.write(bytes)).unwrap();
    let info = writer.finish_base(1, replay.at.index).unwrap();
    disk.rename("base", &info.name()).unwrap();
    assert_too_new(&[base::load(&disk, &info).unwrap_err()]);
}

#[test]
fn a_manifest_of_a_newer_version_is_corrupt_only_if_its_hash_is_wrong() {
    let (disk, _) = outdated_backup();
    let open_with = |text: &str| {
        disk.open(manifest::FILE_NAME).unwrap().write_at(text.as_bytes(), 0).unwrap();
        Backup::on(disk.clone()).unwrap_err()
    };
    let text = String::from_utf8(disk.contents(manifest::FILE_NAME).unwrap()).unwrap().replacen("1\n", "9\n", 1);
    assert!(matches!(open_with(&text), BackupError::Corrupt { .. }));
    let hash = hex::encode(Sha256::digest(&text[..=text.trim_end().rfind('\n').unwrap()]));
    assert_too_new(&[open_with(&format!("{}{hash}\n", &text[..text.len() - 1 - hash.len()]))]);
}
