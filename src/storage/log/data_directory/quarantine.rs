//! Moves the contents of an untrusted data directory into quarantine, so that the server can start fresh and an
//! operator can inspect the old data.
//!
//! The copies of files stay in place. They do not depend on the directory's id, each is compared with the hash in the
//! log, and the server returns to the same cluster, so its copies count again without being transferred.

use std::io;

use super::identity::{DirectoryIdentity, IDENTITY, read_file, replace_file};
use crate::storage::log::disk::{Disk, is_unreadable};
use crate::storage::log::segment::DIR_NAME;
use crate::storage::log::{CORRUPTION_PREFIX, FILES_DIR};
use crate::types::{Boot, DirectoryId, Lsn, ServerId};

/// The checkpoint subdirectory.
const CHECKPOINTS: &str = "checkpoint";
/// The quarantine directory, with one numbered subdirectory per incident.
pub(super) const QUARANTINE: &str = "quarantine";
/// The name of the plan file, which describes a move in progress so that it can be resumed after a crash.
const PLAN: &str = "setting-aside";
/// The number of lines in an identity file.
const IDENTITY_LINES: usize = 7;
/// The maximum length of the reason, in characters. Longer reasons are truncated so that the plan file stays within the
/// size that `read_file` reads.
const REASON_CHARS_MAX: usize = 500;

/// Implements [`DataDir::quarantine`](super::DataDir::quarantine) for any disk and returns the quarantine path.
/// `directory` is the new id.
///
/// 1. Write a plan with the target directory and the new identity. From here on, any startup completes the move.
/// 2. Create the target directory and store the reason in it.
/// 3. Move the log and the checkpoints there, each atomically.
/// 4. Copy the identity there, then replace it.
/// 5. Remove the plan.
///
/// # Errors
/// Returns any disk error.
pub fn move_to_quarantine<D: Disk>(
    disk: &D,
    server: ServerId,
    directory: DirectoryId,
    reason: &str,
) -> io::Result<String> {
    // Finish any interrupted move first, so that its plan is not overwritten.
    resume_quarantine(disk)?;
    let mut number = 1u64;
    while disk.list(&format!("{QUARANTINE}/{number}")).is_ok() {
        number += 1;
    }
    let identity = DirectoryIdentity { server, directory, boot: Boot(0), log_end: Lsn(0), replaced: true };
    let reason: String = reason.chars().map(|c| if c.is_control() { ' ' } else { c }).take(REASON_CHARS_MAX).collect();
    let plan = format!("{}{number}\n{reason}\n", identity.to_text());
    replace_file(disk, PLAN, format!("{plan}check {:08x}\n", crc32c::crc32c(plan.as_bytes())).as_bytes())?;
    resume_quarantine(disk)?;
    Ok(format!("{QUARANTINE}/{number}"))
}

/// Completes an interrupted move, if there is one.
pub(super) fn resume_quarantine<D: Disk>(disk: &D) -> io::Result<()> {
    let bytes = match read_file(disk, PLAN) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        bytes => bytes?,
    };
    let plan = String::from_utf8(bytes).ok();
    let Some((identity, number, reason)) = plan.as_deref().and_then(parse_plan) else {
        let text = format!(
            "{CORRUPTION_PREFIX} {PLAN} at offset 0: invalid contents; inspect {QUARANTINE}, then remove this file"
        );
        return Err(io::Error::new(io::ErrorKind::InvalidData, text));
    };
    let dir = format!("{QUARANTINE}/{number}");
    disk.create_folder(QUARANTINE)?;
    disk.create_folder(&dir)?;
    replace_file(disk, &format!("{dir}/reason"), format!("{reason}\n").as_bytes())?;
    for moved in [DIR_NAME, CHECKPOINTS] {
        match disk.rename_folder(moved, &format!("{dir}/{moved}")) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    let new = identity.to_text();
    match read_file(disk, IDENTITY) {
        Ok(bytes) if bytes == new.as_bytes() => {}
        Ok(bytes) => {
            replace_file(disk, &format!("{dir}/{IDENTITY}"), &bytes)?;
            replace_file(disk, IDENTITY, new.as_bytes())?;
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => replace_file(disk, IDENTITY, new.as_bytes())?,
        // An unreadable file cannot be copied, but it can be renamed. The disk itself is working, because the plan file
        // was just read from it.
        Err(error) if is_unreadable(&error) => {
            disk.rename(IDENTITY, &format!("{dir}/{IDENTITY}"))?;
            replace_file(disk, IDENTITY, new.as_bytes())?;
        }
        Err(error) => return Err(error),
    }
    disk.remove(PLAN)?;
    disk.sync_dir("")
}

/// Moves the copies of files away from a directory that has neither an identity nor a log. It may become part of a new
/// cluster, which would assign their ids again and take an old copy for a new upload.
pub(super) fn quarantine_stray_files<D: Disk>(disk: &D, directory: DirectoryId) -> io::Result<()> {
    match disk.list(FILES_DIR) {
        Ok(names) if !names.is_empty() => {
            disk.create_folder(QUARANTINE)?;
            disk.rename_folder(FILES_DIR, &format!("{QUARANTINE}/{FILES_DIR}-{:016x}", directory.0))
        }
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Returns the new identity, the number of the target directory, and the reason.
fn parse_plan(text: &str) -> Option<(DirectoryIdentity, u64, &str)> {
    let body = text.rfind("check ").map(|at| &text[..at])?;
    if format!("{body}check {:08x}\n", crc32c::crc32c(body.as_bytes())) != text {
        return None;
    }
    let end = body.match_indices('\n').nth(IDENTITY_LINES - 1)?.0 + 1;
    let identity = DirectoryIdentity::parse(&body[..end])?;
    let (number, reason) = body[end..].split_once('\n')?;
    Some((identity, number.parse().ok()?, reason.trim_end_matches('\n')))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::data_directory::{DirError, open_identity};
    use crate::storage::log::disk::DiskFile;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::storage::log::segment;
    use crate::util::rng::Rng;
    use std::path::Path;

    fn server(id: &str) -> ServerId {
        ServerId::new(id).unwrap()
    }

    #[test]
    fn quarantine_resumes_after_crash_at_any_point() {
        for seed in 0..300 {
            let (disk, mut rng) = (SimDisk::new(), Rng::new(seed));
            open_identity(&disk, Path::new("data"), server("server1")).unwrap();
            disk.create_folder(DIR_NAME).unwrap();
            let file = disk.create(&segment::file_name(Lsn(0))).unwrap();
            file.write_at(b"records", 0).unwrap();
            file.sync_data().unwrap();
            disk.sync_dir(DIR_NAME).unwrap();
            let old = disk.contents(IDENTITY).unwrap();
            disk.stop_after(rng.below(30));
            let done = move_to_quarantine(&disk, server("server1"), DirectoryId(5), "why").is_ok();
            disk.power_cut(&mut rng);
            for _ in 0..3 {
                disk.stop_after(rng.below(30));
                drop(open_identity(&disk, Path::new("data"), server("server1")));
                disk.power_cut(&mut rng);
            }
            let identity = open_identity(&disk, Path::new("data"), server("server1")).unwrap();
            assert!(disk.open(PLAN).is_err());
            if identity.directory == DirectoryId(5) {
                assert!(identity.replaced);
                let preserved = disk.contents(&format!("{QUARANTINE}/1/{}", segment::file_name(Lsn(0))));
                assert_eq!(preserved.unwrap(), b"records", "seed {seed}");
                let preserved = disk.contents(&format!("{QUARANTINE}/1/{IDENTITY}")).unwrap();
                // This is the old identity, though its boot counter may have advanced if the plan was not durable yet.
                assert_eq!(preserved[..50], old[..50], "seed {seed}");
                assert!(disk.list(DIR_NAME).is_err());
            } else {
                // Nothing changed, because the crash happened before the plan file was durable.
                assert!(!done && !identity.replaced, "seed {seed}");
                assert_eq!(disk.contents(&segment::file_name(Lsn(0))).unwrap(), b"records");
            }
        }
    }

    #[test]
    fn copies_of_files_survive_a_quarantine_but_never_enter_a_new_cluster() {
        let disk = SimDisk::new();
        let open = || open_identity(&disk, Path::new("data"), server("server1")).unwrap();
        open();
        disk.create_folder(FILES_DIR).unwrap();
        disk.create("files/7").unwrap();
        move_to_quarantine(&disk, server("server1"), DirectoryId(5), "why").unwrap();
        open();
        assert_eq!(disk.list(FILES_DIR).unwrap(), ["7"]);
        disk.remove(IDENTITY).unwrap();
        let directory = open().directory;
        assert!(disk.list(FILES_DIR).is_err());
        assert_eq!(disk.list(&format!("quarantine/files-{:016x}", directory.0)).unwrap(), ["7"]);
    }

    #[test]
    fn unreadable_identity_is_replaced_if_the_log_is_readable() {
        let disk = SimDisk::new();
        let open = || open_identity(&disk, Path::new("data"), server("server1"));
        open().unwrap();
        disk.create_folder(DIR_NAME).unwrap();
        let log = segment::file_name(Lsn(0));
        disk.create(&log).unwrap().write_at(&[1; 4096], 0).unwrap();
        assert!(disk.lose_page(IDENTITY, 0) && disk.lose_page(&log, 0));
        assert!(matches!(open(), Err(DirError::Io { .. })), "the whole disk is unavailable");
        disk.open(&log).unwrap().write_at(&[1; 4096], 0).unwrap();
        assert!(matches!(open(), Err(DirError::Unreadable { .. })));
        move_to_quarantine(&disk, server("server1"), DirectoryId(5), "why").unwrap();
        let identity = open().unwrap();
        assert_eq!((identity.directory, identity.replaced), (DirectoryId(5), true));
    }
}
