//! Builds checkpoints and index files by replaying the log. A checkpoint starts from an older one, applies the entries
//! read back from disk, and is kept only if its digest matches the live state. This detects disk faults and
//! nondeterministic state long before they matter. The replay sees every room event, so it also writes the index files
//! of full segments.

use std::io;

use super::Kept;
use super::keeper::Keeper;
use super::progress::{Build, BuildGoal};
use super::replay::{Replay, load};
use super::segment_rescan::places;
use crate::cluster::message::Entry;
use crate::limits;
use crate::log::checkpoint::{CheckpointInfo, CheckpointSummary};
use crate::log::disk::{Disk, is_full};
use crate::log::index::entries::Lookup;
use crate::log::index::file::IndexFileWriter;
use crate::log::segment::Segment;
use crate::log::{ReadAnswer, ReadRequest};
use crate::types::{GroupId, Level, LogIndex, Lsn, Span};
use crate::wire::checkpoint::{self, Head};

impl Build {
    /// Runs one step: loads a checkpoint, replays some entries, or writes the result. Returns whether the build has
    /// ended.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn step<D: Disk>(&mut self, keeper: &mut Keeper<D>) -> io::Result<bool> {
        let advanced = match self.advance(keeper) {
            // Abandon the build and its file.
            Err(error) if is_full(&error) => Err(error.to_string()),
            other => other?,
        };
        match advanced {
            Ok(over) => Ok(over),
            Err(why) => {
                let said = match self.goal {
                    BuildGoal::Checkpoint(index, _) => Kept::Unmade { index, why },
                    BuildGoal::Index(target) => Kept::Said {
                        level: Level::Warn,
                        text: format!("{}: cannot rebuild the index file: {why}", target.segment.file()),
                    },
                };
                if let BuildGoal::Index(target) = self.goal {
                    let changes = keeper.shared.read().changes();
                    keeper.passed.retain(|&(segment, _)| segment != target.segment);
                    keeper.passed.push((target.segment, changes));
                    keeper.rested = Span(0);
                }
                keeper.say(said);
                Ok(true)
            }
        }
    }

    fn advance<D: Disk>(&mut self, keeper: &mut Keeper<D>) -> io::Result<Result<bool, String>> {
        let end = self.end();
        let Some(replay) = &mut self.replay else {
            let begin = match self.goal {
                BuildGoal::Checkpoint(index, _) => keeper.replay_before(index.previous(), None)?,
                BuildGoal::Index(target) => keeper.replay_before(target.last, Some(target.first.previous()))?,
            };
            let replay = match begin {
                Ok(replay) => replay,
                Err(why) => return Ok(Err(why)),
            };
            if let BuildGoal::Index(target) = self.goal {
                self.as_of = keeper.shared.read().changes();
                match keeper.rescan(target, keeper.unneeded())? {
                    Ok(standing) => self.standing = standing,
                    Err(why) => return Ok(Err(why)),
                }
            }
            self.replay = Some(replay);
            return Ok(Ok(false));
        };
        if replay.at.index < end {
            // Stop just before the segment, because events from earlier entries do not belong in its index file.
            let stop = match self.goal {
                BuildGoal::Index(target) if replay.at.index < target.first.previous() => target.first.previous(),
                _ => end,
            };
            let next = replay.at.index.next();
            let standing = self.standing.range(next..=stop.max(next)).take(limits::READ_ENTRIES_MAX);
            let standing: Vec<Entry> = standing.map(|(_, (_, entry))| entry.clone()).collect();
            let entries = if standing.first().is_some_and(|entry| entry.index == next) {
                Ok(standing)
            } else {
                keeper.entries(next, stop)?
            };
            match entries {
                Ok(entries) => {
                    if let Some(why) = entries.iter().find_map(|entry| replay.apply(entry).err()) {
                        return Ok(Err(why));
                    }
                }
                Err(why) => return Ok(Err(why)),
            }
        }
        match self.goal {
            BuildGoal::Index(target) => {
                if replay.at.index >= target.first.previous() {
                    replay.indexed_to(target.first.previous());
                }
                if replay.at.index < end {
                    return Ok(Ok(false));
                }
                let places = places(&self.standing, target);
                let range = (target.first, target.last);
                keeper.write_index(replay, target.segment, range, (places, self.as_of))
            }
            BuildGoal::Checkpoint(index, live) => {
                // Index after every step, so that `pending` holds less than one segment's events.
                if keeper.index_segment(replay)? || replay.at.index < end {
                    return Ok(Ok(false));
                }
                let made = replay.state.digest();
                if live != made {
                    keeper.say(Kept::Differs { index, live, made });
                    return Ok(Ok(true));
                }
                keeper.write_checkpoint(replay)
            }
        }
    }
}

impl<D: Disk> Keeper<D> {
    /// Reads a batch of the entries `from..=to` from disk. The inner error says why they are unavailable.
    fn entries(&mut self, from: LogIndex, to: LogIndex) -> io::Result<Result<Vec<Entry>, String>> {
        let request =
            ReadRequest::Entries { token: 0, group: GroupId::ROOT, from, to, bytes_max: limits::READ_BYTES_MAX };
        Ok(match self.reader.read(&request)? {
            ReadAnswer::Entries { entries, .. } if !entries.is_empty() => Ok(entries),
            ReadAnswer::Damaged { group, holes, what, .. } => {
                let why = what.clone();
                self.say(Kept::Damaged { group, holes, what });
                Err(why)
            }
            _ => Err(format!("entry {from} is not in the log")),
        })
    }

    /// Returns the last entry that is no longer needed. Holes up to it are not filled, since other servers may have
    /// removed those entries.
    fn unneeded(&self) -> LogIndex {
        let oldest = self.checkpoints.list().first().map(|info| info.id.at.index);
        oldest.filter(|&oldest| oldest <= self.trimmed).unwrap_or(LogIndex(0))
    }

    /// Loads the newest checkpoint at or before `end` whose pending events start at or before `indexed` (by default,
    /// the end of the index files). The inner error says why there is none.
    fn replay_before(&mut self, end: LogIndex, indexed: Option<LogIndex>) -> io::Result<Result<Replay, String>> {
        let (first, target) = {
            let index = self.shared.read();
            let target = index.last_indexed(GroupId::ROOT).unwrap_or(LogIndex(0));
            (index.first(GroupId::ROOT), target)
        };
        let indexed = indexed.unwrap_or(target.max(first.previous()));
        let fits = |info: &&CheckpointInfo| info.id.at.index <= end && info.indexed <= indexed;
        while let Some(info) = self.checkpoints.list().iter().rev().find(fits).copied() {
            match load(&self.checkpoints, &info) {
                Ok(replay) => return Ok(Ok(replay)),
                Err(error) => self.unreadable(&info, error)?,
            }
        }
        if first > LogIndex(1) {
            return Ok(Err(format!("no checkpoint exists before entry {end}")));
        }
        Ok(Ok(Replay::new()))
    }

    /// Writes the index file of the oldest unindexed full segment, if all its entries are replayed. Returns whether it
    /// did.
    fn index_segment(&mut self, replay: &mut Replay) -> io::Result<bool> {
        let next = {
            let index = self.shared.read();
            // Startup looks for fills only in unindexed segments, so stale index files must be rewritten first.
            if index.stale().is_empty() { index.next_unindexed(GroupId::ROOT) } else { None }
        };
        // Wait until a later entry is durable. The next segment's head record is then durable too, so a power cut
        // cannot make this segment active again.
        let Some((segment, first, last)) = next.filter(|&(_, _, last)| last < replay.at.index) else {
            return Ok(false);
        };
        if replay.indexed >= first || replay.at.index < first.previous() {
            return Ok(false);
        }
        replay.indexed_to(first.previous());
        // Read the change counter first, so that concurrent fills mark the file as stale. Look up in small batches,
        // because the lock blocks the writer.
        let (as_of, unneeded) = (self.shared.read().changes(), self.unneeded());
        let mut places = Vec::new();
        loop {
            let from = LogIndex(first.0 + places.len() as u64);
            let looked = self.shared.read().look(GroupId::ROOT, from, last, limits::READ_ENTRIES_MAX);
            match looked {
                Lookup::Places(piece) if !piece.is_empty() => places.extend(piece),
                // These holes are no longer needed, so give them a placeholder position.
                Lookup::Holes(holes, near) if from <= unneeded => {
                    places.extend(holes.iter().filter(|&&hole| hole <= unneeded).map(|_| near));
                }
                _ => break,
            }
        }
        if first.0 + places.len() as u64 != last.0 + 1 {
            return Ok(false); // some entries are unreadable
        }
        Ok(self.write_index(replay, segment, (first, last), (places, as_of))?.is_ok())
    }

    /// Writes the index file for the entries `first..=last` and their pending events.
    fn write_index(
        &mut self,
        replay: &mut Replay,
        segment: Segment,
        (first, last): (LogIndex, LogIndex),
        (places, as_of): (Vec<Lsn>, u64),
    ) -> io::Result<Result<bool, String>> {
        let ends = replay.ends.iter().map(|(&room, &(position, seq))| (room, position, seq));
        let mut writer = IndexFileWriter::new(segment, GroupId::ROOT, first, ends);
        for (index, lsn) in (first.0..).map(LogIndex).zip(places) {
            writer.entry(index, lsn);
        }
        let items = replay.pending.iter().take_while(|item| item.index <= last);
        items.for_each(|item| writer.item(item));
        let here = replay.at.index == last;
        let (digest, age) = if here { (replay.state.digest(), replay.state.clock().age_ms) } else { (0, 0) };
        let ends = writer.ends();
        let target = writer.finish(&self.disk, self.directory, digest, age)?;
        self.shared.write().put_indexed(target, as_of);
        let kept = replay.pending.partition_point(|item| item.index <= last);
        replay.pending.drain(..kept);
        (replay.ends, replay.indexed) = (ends, replay.indexed.max(last));
        Ok(Ok(true))
    }

    fn write_checkpoint(&mut self, replay: &Replay) -> io::Result<Result<bool, String>> {
        let Some(members) = replay.members.clone() else {
            return Ok(Err("no membership entry found".to_owned()));
        };
        let head =
            Head { group: GroupId::ROOT, at: replay.at, chain: replay.chain, digest: replay.state.digest(), members };
        let mut writer = self.checkpoints.create(replay.at.index)?;
        checkpoint::write(&head, &replay.state, |bytes| writer.write(bytes))?;
        let ending = CheckpointSummary {
            at: head.at,
            chain: head.chain,
            digest: head.digest,
            age_ms: replay.state.clock().age_ms,
            indexed: replay.indexed,
            begins: false,
        };
        let id = self.checkpoints.finish(writer, &ending, &replay.pending)?;
        self.thin()?;
        self.say(Kept::Made { id });
        Ok(Ok(true))
    }
}
