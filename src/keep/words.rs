//! Incrementally builds the search indexes of full segments, newest first.

use std::io;

use super::keeper::Keeper;
use super::replay::assemble;
use crate::cluster::message::EntryKind;
use crate::limits;
use crate::log::disk::{Disk, is_full};
use crate::log::index::entries::IndexedSegment;
use crate::log::index::words::{WordFile, WordFileWriter, file_name};
use crate::log::segment::FOLDER;
use crate::log::{ReadAnswer, ReadRequest};
use crate::talk::Privacy;
use crate::types::{GroupId, LogIndex, RoomId};

impl<D: Disk> Keeper<D> {
    /// Runs one indexing step and returns whether there was any work. A segment that fails is skipped until the set of
    /// segments changes, since search returns the same results without an index.
    pub(super) fn list_words(&mut self) -> io::Result<bool> {
        let shape = self.shared.read().shape();
        if self.wording.shape != Some(shape) {
            let indexed = self.shared.read().indexed_after(GroupId::ROOT, LogIndex(0));
            let names = self.disk.list(FOLDER)?;
            let has = |indexed: &IndexedSegment| {
                let name = file_name(indexed.segment.base);
                // After startup, a file may have an older format version.
                let is_current = || WordFile::open(&self.disk, self.directory, indexed.segment).is_ok();
                let is_checked = self.wording.shape.is_some() && !self.wording.left.contains(indexed);
                names.iter().any(|other| name.ends_with(other.as_str())) && (is_checked || is_current())
            };
            let making = self.wording.making.as_ref().map(|(indexed, ..)| *indexed);
            self.wording.left = indexed.into_iter().filter(|it| Some(*it) != making && !has(it)).collect();
            self.wording.shape = Some(shape);
            if !self.wording.left.is_empty() {
                self.wording.public = self.public_rooms().unwrap_or_default();
            }
        }
        let made = self.wording.making.take();
        let made = made.or_else(|| self.wording.left.pop().map(|it| (it, it.first, WordFileWriter::new(it))));
        let Some((indexed, mut next, mut writer)) = made else { return Ok(false) };
        let (token, group, bytes_max) = (0, GroupId::ROOT, limits::READ_BYTES_MAX);
        let request = ReadRequest::Entries { token, group, from: next, to: indexed.last, bytes_max };
        let ReadAnswer::Entries { entries, .. } = self.reader.read(&request)? else { return Ok(true) };
        for entry in &entries {
            next = entry.index.next();
            if entry.kind == EntryKind::Command {
                writer.add(entry.index, &entry.payload, |room| self.wording.public.binary_search(&room).is_ok());
            }
        }
        if next > indexed.last {
            match writer.finish(&self.disk, self.directory) {
                Err(error) if !is_full(&error) => return Err(error),
                _ => {}
            }
        } else if !entries.is_empty() {
            self.wording.making = Some((indexed, next, writer));
        }
        Ok(true)
    }

    /// Returns the public rooms in the newest checkpoint. Omitting some makes search indexes larger, but not incorrect.
    fn public_rooms(&self) -> Option<Vec<RoomId>> {
        let id = self.checkpoints.list().last()?.id;
        let (_, state) = assemble(self.checkpoints.open_stream(&id).ok()?, id.at.index).ok()?;
        let public = state.rooms().after(RoomId(0)).filter(|room| room.privacy() == Privacy::Everybody);
        Some(public.map(|room| room.id).collect())
    }
}
