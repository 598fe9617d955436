//! Incrementally builds the search indexes of full segments, newest first.

use std::collections::BTreeSet;
use std::io;

use super::worker::MaintenanceWorker;
use crate::consensus::message::EntryKind;
use crate::limits;
use crate::storage::log::disk::{Disk, is_full};
use crate::storage::log::index::entries::IndexedSegment;
use crate::storage::log::index::search::{SearchIndexFile, SearchIndexWriter, base_of};
use crate::storage::log::segment::DIR_NAME;
use crate::storage::log::{ReadRequest, ReadResponse};
use crate::types::{GroupId, LogIndex, Span};

impl<D: Disk> MaintenanceWorker<D> {
    /// Runs an additional indexing step during a pause, if there is work and the log is quiet enough to go faster than one
    /// step per pause. Returns the delay until the next call.
    pub(super) fn index_while_idle(&mut self) -> io::Result<Option<Span>> {
        let progress = &mut self.search_indexing;
        if progress.current.is_none() && progress.remaining.is_empty() {
            return Ok(None);
        }
        let last = self.shared.read().last(GroupId::ROOT);
        let appended = last.0.saturating_sub(std::mem::replace(&mut progress.last_entry, last).0);
        let delay = Span(limits::SEARCH_INDEX_IDLE_DELAY.0.saturating_mul(appended.saturating_add(1)));
        Ok((delay < limits::SEARCH_INDEX_STEP_DELAY && self.build_search_index()?).then_some(delay))
    }

    /// Runs one indexing step and returns whether there was any work. If a segment cannot be indexed, it is skipped
    /// until the set of segments changes. This is harmless, because search returns the same results without an index,
    /// only more slowly.
    pub(super) fn build_search_index(&mut self) -> io::Result<bool> {
        let generation = self.shared.read().generation();
        if self.search_indexing.generation != Some(generation) {
            let indexed = self.shared.read().indexed_after(GroupId::ROOT, LogIndex(0));
            let names = self.disk.list(DIR_NAME)?;
            let on_disk = BTreeSet::from_iter(names.iter().filter_map(|name| base_of(name)));
            let unfinished = BTreeSet::from_iter(self.search_indexing.remaining.iter().map(|it| it.segment));
            let has_search_index = |indexed: &IndexedSegment| {
                // A file from before this startup may use an older format version, so check that it can be opened.
                let is_current = || SearchIndexFile::open(&self.disk, self.directory, indexed.segment).is_ok();
                let is_checked = self.search_indexing.generation.is_some() && !unfinished.contains(&indexed.segment);
                on_disk.contains(&indexed.segment.base) && (is_checked || is_current())
            };
            let current = self.search_indexing.current.as_ref().map(|(indexed, ..)| *indexed);
            self.search_indexing.remaining =
                indexed.into_iter().filter(|it| Some(*it) != current && !has_search_index(it)).collect();
            self.search_indexing.generation = Some(generation);
            if !self.search_indexing.remaining.is_empty() {
                self.search_indexing.public.clone_from(&self.search_indexing.checkpointed_public);
            }
        }
        let work = self.search_indexing.current.take();
        let work =
            work.or_else(|| self.search_indexing.remaining.pop().map(|it| (it, it.first, SearchIndexWriter::new(it))));
        let Some((indexed, mut next, mut writer)) = work else { return Ok(false) };
        let (token, group, bytes_max) = (0, GroupId::ROOT, limits::READ_BYTES_MAX);
        let request = ReadRequest::Entries { token, group, from: next, to: indexed.last, bytes_max };
        let ReadResponse::Entries { entries, .. } = self.reader.read(&request)? else { return Ok(true) };
        for entry in &entries {
            next = entry.index.next();
            if entry.kind == EntryKind::Command {
                writer
                    .add(entry.index, &entry.payload, |room| self.search_indexing.public.binary_search(&room).is_ok());
            }
        }
        if next > indexed.last {
            match writer.finish(&self.disk, self.directory) {
                Err(error) if !is_full(&error) => return Err(error),
                _ => {}
            }
        } else if !entries.is_empty() {
            self.search_indexing.current = Some((indexed, next, writer));
        }
        Ok(true)
    }
}
