//! Removes old segments with their indexes.

use std::io;

use super::checked_file::remove_if_present;
use super::disk::{Disk, DiskFile};
use super::index::amendments;
use super::index::authors::AuthorFile;
use super::index::entries::SharedIndex;
use super::index::{file, search};
use super::segment::{DIR_NAME, base_of, file_name};
use crate::types::{GroupId, Lsn};

/// Removes the segments that end at or before `before`, with their index files, but never the active segment. Returns
/// how many were removed.
///
/// Segments are removed oldest first, and each removal is made durable before the next one starts, so a crash never
/// leaves a gap. A segment is removed before its index file, because startup would have to scan a segment that has no
/// index file. If a crash leaves an orphaned index file, the next call removes it.
///
/// # Errors
/// Returns any disk error. The call can be retried.
pub fn remove_segments<D: Disk>(disk: &D, index: &SharedIndex, before: Lsn) -> io::Result<usize> {
    let current = index.read().segments().last().map_or(Lsn(0), |segment| segment.base);
    let mut removed = 0;
    let names = disk.list(DIR_NAME)?;
    let oldest = names.iter().find_map(|name| base_of(name));
    let orphans = names.iter().filter(|name| {
        file::base_of(name)
            .or(search::base_of(name))
            .or(amendments::base_of(name))
            .is_some_and(|base| Some(base) < oldest)
    });
    for orphan in orphans {
        disk.remove(&format!("{DIR_NAME}/{orphan}"))?;
    }
    for base in names.iter().filter_map(|name| base_of(name)) {
        let name = file_name(base);
        let end = Lsn(base.0.saturating_add(disk.open(&name)?.size()?));
        if base >= current || end > before {
            break;
        }
        // Update the entry index first, so that lookups stop returning positions in this segment.
        index.write().remove_before(end);
        remove_segment_files(disk, base)?;
        removed += 1;
    }
    let first = index.read().first(GroupId::ROOT);
    for file in AuthorFile::list(disk)?.into_iter().filter(|file| file.last < first) {
        remove_if_present(disk, &file.name())?;
    }
    Ok(removed)
}

/// Removes a segment that is no longer in the entry index.
pub(super) fn remove_segment_files<D: Disk>(disk: &D, base: Lsn) -> io::Result<()> {
    disk.remove(&file_name(base))?;
    disk.sync_dir(DIR_NAME)?;
    for index_name in [file::file_name(base), search::file_name(base), amendments::file_name(base)] {
        remove_if_present(disk, &index_name)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::message::{EntryKind, LogPosition};
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::storage::log::recovery::{LogOptions, OpenError};
    use crate::storage::log::tests::{DIRECTORY, ROOT, SEGMENT, TestLog, read_from};
    use crate::storage::log::writer::Log;
    use crate::types::{LogIndex, Term};
    use crate::util::rng::Rng;

    fn options(checkpoint: u64) -> LogOptions {
        let at = LogPosition { term: Term(1), index: LogIndex(checkpoint) };
        LogOptions {
            segment_size: SEGMENT,
            groups: vec![ROOT],
            reached: Lsn(0),
            checkpoint: (checkpoint > 0).then_some(at),
        }
    }

    /// Returns a log with this many full segments and a partly filled one.
    fn full(segments: u64) -> TestLog<SimDisk> {
        let mut fixture = TestLog::new();
        let members = fixture.model.entry(LogIndex(1), Term(1), EntryKind::Members, b"members");
        fixture.append(vec![members], 0);
        let long = "x".repeat(1000);
        while fixture.log.end().0 < segments * SEGMENT + 100 {
            fixture.post(&[&long]);
        }
        fixture
    }

    #[test]
    fn removes_whole_segments_and_log_starts_after_them() {
        let mut fixture = full(4);
        let last = fixture.model.last();
        fixture.append(Vec::new(), last);
        fixture.log.close().unwrap();
        let index = fixture.log.index();
        fixture.disk.create(&file::file_name(Lsn(0))).unwrap();
        assert_eq!(remove_segments(&fixture.disk, &index, Lsn(SEGMENT - 1)).unwrap(), 0);
        assert_eq!(remove_segments(&fixture.disk, &index, Lsn(2 * SEGMENT + 5)).unwrap(), 2);
        assert!(fixture.disk.open(&file::file_name(Lsn(0))).is_err());
        let model = fixture.model.clone();
        assert_eq!(index.read().segments().len(), 3);

        // The log opens only with a checkpoint that covers the removed entries.
        match Log::open(fixture.disk.clone(), DIRECTORY, &options(0)) {
            Err(OpenError::Untrusted { .. }) => {}
            other => panic!("{other:?}"),
        }
        let mut opened = Log::open(fixture.disk.clone(), DIRECTORY, &options(last)).unwrap();
        let found = opened.groups[0].1.clone();
        assert!(found.base.index > LogIndex(5) && found.base.index < LogIndex(last));
        assert_eq!(found.base_chain, model.chains[found.base.index.0 as usize - 1]);
        assert_eq!(found.last.index, LogIndex(last));
        assert_eq!(&*found.members[0].payload, b"members");
        assert!(!opened.behind && found.holes.is_empty());
        let rest = read_from(&mut opened.reader, found.base.index.next());
        assert_eq!(rest, model.entries[found.base.index.0 as usize..]);
        assert!(read_from(&mut opened.reader, found.base.index).is_empty());
        assert!(Log::open(fixture.disk.clone(), DIRECTORY, &options(found.base.index.0 - 1)).is_err());

        // The active segment and the preallocated one after it are never removed.
        while opened.log.prewriter().step().unwrap() != crate::storage::log::writer::prewriter::PrewriteStep::Idle {}
        assert_eq!(remove_segments(&fixture.disk, &opened.log.index(), Lsn(u64::MAX)).unwrap(), 2);
        let opened = Log::open(fixture.disk.clone(), DIRECTORY, &options(last)).unwrap();
        assert_eq!(opened.groups[0].1.last, found.last);
        // If the checkpoint is past the end of the log, `behind` is set.
        let opened = Log::open(fixture.disk, DIRECTORY, &options(last + 1)).unwrap();
        assert!(opened.behind);
    }

    #[test]
    fn segment_never_outlives_its_index_file_after_a_crash() {
        let mut fixture = full(4);
        fixture.log.close().unwrap();
        for base in 0..4 {
            fixture.disk.create(&file::file_name(Lsn(base * SEGMENT))).unwrap();
        }
        fixture.disk.sync_dir(DIR_NAME).unwrap();
        let index = fixture.log.index();
        let mut interrupted = 0;
        for changes in 0..12 {
            let disk = fixture.disk.copy();
            disk.stop_after(changes);
            interrupted += usize::from(remove_segments(&disk, &index, Lsn(3 * SEGMENT)).is_err());
            disk.kill();
            let names = disk.list(DIR_NAME).unwrap();
            for base in names.iter().filter_map(|name| base_of(name)).filter(|base| base.0 < 4 * SEGMENT) {
                let file = format!("{:020}.idx", base.0);
                assert!(names.contains(&file), "{file} was removed before its segment after {changes} changes");
            }
            remove_segments(&disk, &index, Lsn(3 * SEGMENT)).unwrap();
            remove_segments(&disk, &index, Lsn(3 * SEGMENT)).unwrap();
            let names = disk.list(DIR_NAME).unwrap();
            let indexes: Vec<Lsn> = names.iter().filter_map(|name| file::base_of(name)).collect();
            assert_eq!(indexes, [Lsn(3 * SEGMENT)], "after {changes} changes");
        }
        assert!(interrupted > 3, "{interrupted}");
    }

    #[test]
    fn fill_may_outlive_the_entry_it_repaired() {
        let mut fixture = full(2);
        let fill = fixture.model.fill(LogIndex(3));
        let last = fixture.model.last();
        fixture.append(vec![fill], last);
        fixture.log.close().unwrap();
        let index = fixture.log.index();
        assert_eq!(remove_segments(&fixture.disk, &index, Lsn(SEGMENT)).unwrap(), 1);
        let opened = Log::open(fixture.disk.clone(), DIRECTORY, &options(last)).unwrap();
        let found = &opened.groups[0].1;
        assert!(found.base.index > LogIndex(3) && found.holes.is_empty());
        assert_eq!(found.last.index, LogIndex(last));
    }

    #[test]
    fn log_behind_its_checkpoint_restarts_and_keeps_its_vote() {
        let mut fixture = TestLog::new();
        let members = fixture.model.entry(LogIndex(1), Term(1), EntryKind::Members, b"members");
        let Record::Entry { entry: members_entry, .. } = members.clone() else { panic!("expected an entry record") };
        fixture.append(vec![members], 0);
        fixture.post(&["one", "two"]);
        let state = crate::storage::log::HardState {
            term: Term(7),
            vote: crate::types::ServerId::new("server2").map(|server| (server, DIRECTORY)),
            commit: LogIndex(0),
        };
        fixture.append(vec![Record::State { group: ROOT, state }], 0);
        fixture.log.close().unwrap();
        let mut opened = Log::open(fixture.disk.clone(), DIRECTORY, &options(50)).unwrap();
        assert!(opened.behind);
        let at = options(50).checkpoint.unwrap();
        opened.restart_after_checkpoint(ROOT, at, 99, &members_entry).unwrap();
        let now = opened.groups[0].1.clone();
        drop(opened);
        fixture.disk.power_cut(&mut Rng::new(3));
        let mut opened = Log::open(fixture.disk.clone(), DIRECTORY, &options(50)).unwrap();
        let found = opened.groups[0].1.clone();
        assert_eq!(found, now);
        assert!(!opened.behind);
        assert_eq!((found.base, found.last, found.last_chain), (at, at, 99));
        assert_eq!((found.state.term, found.state.vote), (state.term, state.vote));
        assert_eq!(found.state.commit, at.index);
        assert!(read_from(&mut opened.reader, LogIndex(1)).is_empty());
        assert_eq!(remove_segments(&fixture.disk, &opened.log.index(), opened.log.segment().base).unwrap(), 1);
        assert!(Log::open(fixture.disk, DIRECTORY, &options(50)).is_ok());
    }

    use crate::storage::log::Record;
}
