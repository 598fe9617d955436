//! Replaces the whole contents of a data directory with those that were prepared in its subdirectory `incoming`, and keeps the
//! old ones in `set-aside/N`, which is a data directory again. The directory itself stays, because it may be a mount point.
//!
//! A journal keeps servers out while the contents move, and lets the next command continue after a crash.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, lchown};
use std::path::{Path, PathBuf};

use super::identity::{read_file, replace_file};
use super::quarantine::QUARANTINE;
use super::succession::OUTAGE_CLUSTER_FILE;
use super::{LOCK, create_and_lock};
use crate::storage::log::disk::{Disk, RealDisk};
use crate::storage::log::{FILES_DIR, checkpoint, segment};

const INCOMING: &str = "incoming";
pub(crate) const SET_ASIDE: &str = "set-aside";
/// Has the number of the old contents, followed by `MOVED` once all of them are there.
pub(super) const JOURNAL: &str = "replacing";
const MOVED: &str = " moved";
pub(super) const LOG_FOLDERS: [&str; 2] = [segment::DIR_NAME, checkpoint::DIR_NAME];
const FOLDERS: [&str; 4] = [segment::DIR_NAME, checkpoint::DIR_NAME, FILES_DIR, QUARANTINE];
/// DNS may be down, and the operator who has been told of the outage must also learn of its end.
const STAYING: [&str; 6] = [LOCK, JOURNAL, "replacing.tmp", crate::util::dns::FILE, super::OUTAGE, OUTAGE_CLUSTER_FILE];

pub(crate) fn is_interrupted(data: &Path) -> bool {
    data.join(JOURNAL).exists()
}

/// Creates an empty directory for the new contents. Removes those of an attempt that never started to move them.
pub(crate) fn prepare(data: &Path) -> io::Result<PathBuf> {
    let (_lock, incoming) = (lock(data)?, data.join(INCOMING));
    if is_interrupted(data) {
        return Err(io::Error::other("another command has started to replace the contents"));
    }
    if incoming.exists() {
        fs::remove_dir_all(&incoming)?;
    }
    DirBuilder::new().mode(0o700).create(&incoming)?;
    inherit_owner(data, &incoming)?;
    File::open(data)?.sync_all()?;
    Ok(incoming)
}

/// Moves the contents, or continues to. Returns where the old ones are.
pub(crate) fn complete(data: &Path) -> io::Result<PathBuf> {
    let _lock = lock(data)?;
    let old = data.join(swap(&RealDisk::new(data))?);
    // Neither affects the server.
    let _ = fs::remove_dir_all(data.join(INCOMING));
    let _ = inherit_owner(data, &old).and_then(|()| inherit_owner(data, &data.join(SET_ASIDE)));
    Ok(old)
}

fn lock(data: &Path) -> io::Result<File> {
    let lock = create_and_lock(data).map_err(io::Error::other)?;
    inherit_owner(data, &data.join(LOCK)).map(|()| lock)
}

/// Gives a path to the owner of the data directory, if root has created it.
pub(crate) fn inherit_owner(data: &Path, path: &Path) -> io::Result<()> {
    let owner = data.metadata()?;
    if rustix::process::geteuid().is_root() { lchown(path, Some(owner.uid()), Some(owner.gid())) } else { Ok(()) }
}

fn swap<D: Disk>(disk: &D) -> io::Result<String> {
    let journal = match read_file(disk, JOURNAL) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let number = (1..u64::MAX).find(|n| disk.list(&format!("{SET_ASIDE}/{n}")).is_err()).unwrap_or_default();
            replace_file(disk, JOURNAL, number.to_string().as_bytes())?;
            number.to_string()
        }
        bytes => String::from_utf8_lossy_owned(bytes?),
    };
    let invalid = |_| io::Error::new(ErrorKind::InvalidData, format!("the file {JOURNAL} is corrupt"));
    let number: u64 = journal.trim_end_matches(MOVED).parse().map_err(invalid)?;
    let old = format!("{SET_ASIDE}/{number}");
    if !journal.ends_with(MOVED) {
        disk.create_folder(SET_ASIDE)?;
        disk.create_folder(&old)?;
        move_contents(disk, "", &old)?;
        replace_file(disk, JOURNAL, format!("{number}{MOVED}").as_bytes())?;
    }
    move_contents(disk, INCOMING, "")?;
    disk.remove(JOURNAL)?;
    disk.sync_dir("")?;
    Ok(old)
}

fn move_contents<D: Disk>(disk: &D, from: &str, to: &str) -> io::Result<()> {
    let inside = |dir: &str, name: &str| if dir.is_empty() { name.to_owned() } else { format!("{dir}/{name}") };
    for name in disk.list(from)?.iter().filter(|name| !STAYING.contains(&name.as_str())) {
        disk.rename(&inside(from, name), &inside(to, name))?;
    }
    for name in FOLDERS {
        match disk.rename_folder(&inside(from, name), &inside(to, name)) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    disk.sync_dir(to)?;
    disk.sync_dir(from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::util::rng::Rng;

    const OLD: [&str; 5] = ["identity", "retired", "log/0.seg", "checkpoint/5", "files/7"];
    const NEW: [&str; 4] = ["identity", "takeover", "log/0.seg", "files/8"];

    fn fill(disk: &SimDisk, prefix: &str, names: &[&str], text: &str) {
        for name in names.iter().map(|name| format!("{prefix}{name}")) {
            name.match_indices('/').for_each(|(end, _)| disk.create_folder(&name[..end]).unwrap());
            replace_file(disk, &name, text.as_bytes()).unwrap();
        }
    }

    fn has(disk: &SimDisk, prefix: &str, names: &[&str], text: &str) -> bool {
        let content = |name: &&str| disk.contents(&format!("{prefix}{name}"));
        OLD.iter().chain(&NEW).all(|name| content(name) == names.contains(name).then(|| text.into()))
    }

    #[test]
    fn a_server_finds_the_old_or_the_new_contents_after_power_cuts_at_any_step() {
        let mut interrupted = 0;
        for seed in 0..1000 {
            let (disk, mut rng) = (SimDisk::new(), Rng::new(seed));
            fill(&disk, "", &OLD, "old");
            fill(&disk, "incoming/", &NEW, "new");
            fill(&disk, "set-aside/1/", &OLD, "older");
            loop {
                disk.stop_after(rng.below(60));
                let is_done = swap(&disk).is_ok();
                disk.power_cut(&mut rng);
                if disk.contents(JOURNAL).is_some() {
                    assert!(!is_done, "seed {seed}");
                    interrupted += 1;
                } else if is_done || !has(&disk, "", &OLD, "old") {
                    break;
                }
            }
            assert!(has(&disk, "", &NEW, "new") && has(&disk, "set-aside/2/", &OLD, "old"), "seed {seed}");
            assert!(has(&disk, "set-aside/1/", &OLD, "older"), "seed {seed}");
        }
        assert!(interrupted > 100, "{interrupted}");
    }
}
