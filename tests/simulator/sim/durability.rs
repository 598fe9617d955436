//! Durability invariants. Each server's expected log is derived from the records that its node asked to write. After a
//! crash, the recovered log must match a prefix of these records that includes every record reported as durable. This
//! ensures that overwritten entries never reappear and that recovery never invents an entry.
//!
//! The disk is also inspected directly, to catch a violation before it has any effect. The checks are that recovered
//! data is synced, no data follows the end of the log, a failed sync stops the server, nothing is deleted before a
//! majority agrees on the state, and trimmed events are not served.

use std::collections::VecDeque;

use syncnet::consensus::message::{CheckpointId, Datagram, Entry, EntryKind, LogPosition, Record, Recovered};
use syncnet::storage::log::disk::Disk;
use syncnet::storage::log::segment::{DIR_NAME, Segment, base_of, file_name};
use syncnet::storage::log::writer::Log;
use syncnet::storage::log::{Append, ReadFrom, ReadRequest, ReadResponse};
use syncnet::storage::maintenance::open::OpenedData;
use syncnet::types::{AppendId, DirectoryId, LogIndex, Lsn, Position, ServerId, Term};

use super::disk::ServerDisk;
use super::plan::server_id;
use super::quorums::is_majority;
use super::server::{Server, read_entries};
use super::world::World;

/// A group's log after some prefix of the records. Holds only terms and chain checksums, which cover the payloads.
#[derive(Clone, Debug, Default)]
struct ExpectedLog {
    term: Term,
    vote: Option<(ServerId, DirectoryId)>,
    base: LogPosition,
    base_chain: u32,
    /// The term and chain checksum of each entry after `base`.
    entries: Vec<(Term, u32)>,
    /// The membership entries after `base`, or the one in effect at `base`.
    members: Vec<Entry>,
}

impl ExpectedLog {
    fn last(&self) -> LogIndex {
        LogIndex(self.base.index.0 + self.entries.len() as u64)
    }

    /// Returns the term and chain checksum of an entry at or after the base.
    fn at(&self, index: LogIndex) -> Option<(Term, u32)> {
        match index.0.checked_sub(self.base.index.0)? {
            0 => Some((self.base.term, self.base_chain)),
            after => self.entries.get(after as usize - 1).copied(),
        }
    }

    fn apply(&mut self, record: &Record) {
        match record {
            Record::State { state, .. } => (self.term, self.vote) = (state.term, state.vote),
            Record::Entry { entry, chain, .. } => {
                let before = entry.index.0.saturating_sub(self.base.index.0 + 1);
                self.entries.truncate(before as usize);
                self.members.retain(|members| members.index < entry.index);
                self.entries.push((entry.term, *chain));
                if entry.kind == EntryKind::Members {
                    self.members.push(entry.clone());
                }
            }
            // A `Fill` record repairs a corrupt entry by restoring the original, so the expected log does not change.
            Record::Fill { .. } => {}
            Record::Base { at, chain, members, .. } => {
                (self.base, self.base_chain) = (*at, *chain);
                self.entries.clear();
                self.members = vec![members.clone()];
            }
        }
    }

    /// Describes how this log differs from the recovered one, or returns `None` if they match.
    fn differs(&self, found: &Recovered) -> Option<String> {
        if (found.state.term, found.state.vote) != (self.term, self.vote) {
            return Some(format!("term {} and vote {:?}", self.term, self.vote));
        }
        if found.last.index != self.last() || found.base.index < self.base.index {
            return Some(format!("entries from {} to {}", self.base.index.next(), self.last()));
        }
        let known = |index| self.at(index).unwrap_or_default();
        let same = |at: LogPosition, chain: u32| {
            let (term, check) = known(at.index);
            at.term == term && (chain == 0 || check == 0 || chain == check)
        };
        if !same(found.base, found.base_chain) || !same(found.last, found.last_chain) {
            return Some(format!(
                "entry {} with {:?}, entry {} with {:?}",
                found.base.index,
                known(found.base.index),
                found.last.index,
                known(found.last.index)
            ));
        }
        let mut runs = found.terms.iter().peekable();
        let mut term = found.base.term;
        for index in (found.base.index.0 + 1..=found.last.index.0).map(LogIndex) {
            while let Some(&&(first, run)) = runs.peek().filter(|run| run.0 <= index) {
                (_, term) = (first, run);
                runs.next();
            }
            if known(index).0 != term {
                return Some(format!("entry {index} of term {}", known(index).0));
            }
        }
        // Recovery may omit membership entries that were already superseded at the start of the first segment.
        if !self.members.ends_with(&found.members) || found.members.is_empty() != self.members.is_empty() {
            return Some(format!("members {:?}", self.members));
        }
        None
    }
}

/// Tracks what one server was asked to write.
#[derive(Clone, Debug, Default)]
pub struct DurabilityModel {
    /// The log as of the last append reported durable.
    durable: ExpectedLog,
    /// The records that have not been reported as durable yet, in order.
    waiting: VecDeque<(AppendId, Record)>,
    /// The index of the last entry, whether or not it is durable.
    last: LogIndex,
    /// The last append that was written, synced or not.
    written: AppendId,
    /// The end of the log after the last write that needs a sync.
    end: Lsn,
    /// The first append that overwrites existing entries, since the process started or a trigger was armed.
    first_overwrite: Option<AppendId>,
    /// The last durable append.
    persisted: AppendId,
    /// The end of the log at the last sync.
    synced: Lsn,
    /// The log reader must not return events from entries up to this index.
    trimmed: LogIndex,
    /// The highest index for which the server has announced a state digest, across restarts.
    agreed: LogIndex,
    /// The number of failed syncs as of the last check.
    failed_syncs: u64,
    /// Whether unsynced writes may have been lost, through a power cut or a failed sync.
    pub lossy: bool,
    /// Whether the disk was corrupted since the last start. If so, whatever recovery finds is accepted.
    pub corrupted: bool,
}

impl DurabilityModel {
    /// Records an append that the node requested.
    pub fn on_append(&mut self, append: &Append) {
        for record in &append.records {
            match record {
                Record::Entry { entry, .. } => {
                    if entry.index <= self.last {
                        self.first_overwrite.get_or_insert(append.id);
                    }
                    self.last = entry.index;
                }
                Record::Base { at, .. } => self.last = at.index,
                Record::State { .. } | Record::Fill { .. } => {}
            }
            self.waiting.push_back((append.id, record.clone()));
        }
    }

    /// Marks all appends up to `id` as durable.
    fn persist(&mut self, id: AppendId) {
        (self.persisted, self.synced) = (id, self.end);
        while let Some((_, record)) = self.waiting.pop_front_if(|(of, _)| *of <= id) {
            self.durable.apply(&record);
        }
    }

    /// Returns true if entries were overwritten and, if `synced` is set, the overwrite is durable.
    pub fn has_overwritten(&self, synced: bool) -> bool {
        let done = if synced { self.persisted } else { self.written };
        self.first_overwrite.is_some_and(|by| by <= done)
    }

    /// Forgets earlier overwrites.
    pub fn reset_overwrite(&mut self) {
        self.first_overwrite = None;
    }

    /// Returns the number of pages written but not synced.
    pub fn pages_unsynced(&self) -> u64 {
        const PAGE: u64 = 4096;
        let (from, to) = (self.synced.0, self.end.0);
        if from < to { (to - 1) / PAGE - from / PAGE + 1 } else { 0 }
    }

    /// Records the digest index that the server announces in a heartbeat.
    pub fn on_datagram(&mut self, datagram: &Datagram) {
        if let Datagram::Heartbeat(heartbeat) = datagram {
            for group in &heartbeat.groups {
                self.agreed = self.agreed.max(group.digest.0);
            }
        }
    }

    /// Records that the log reader was told to trim up to `index`.
    pub fn on_trim(&mut self, index: LogIndex) {
        self.trimmed = self.trimmed.max(index);
    }

    /// Checks that a read response contains no trimmed event.
    pub fn check_read(&self, response: &ReadResponse) -> Result<(), String> {
        let ReadResponse::Items { room, items, .. } = response else {
            return Ok(());
        };
        match items.iter().find(|item| item.entry.index <= self.trimmed) {
            Some(item) => Err(format!(
                "event {} of room {room} comes from entry {}, but the log is trimmed up to {}",
                item.position, item.entry.index, self.trimmed
            )),
            None => Ok(()),
        }
    }

    /// Checks that the recovered log matches a prefix of the requested records. The prefix must include all durable
    /// appends and all appends up to `least`. After a kill, that means every append that was written.
    fn check_recovered(&mut self, found: &Recovered, least: AppendId) -> Result<(), String> {
        let mut expected = self.durable.clone();
        let mut waiting = self.waiting.iter().peekable();
        while let Some((_, record)) = waiting.next_if(|(id, _)| *id <= least) {
            expected.apply(record);
        }
        let mut reasons = Vec::new();
        loop {
            let Some(differs) = expected.differs(found) else {
                self.reset_to(found, &expected);
                return Ok(());
            };
            reasons.push(differs);
            let Some((_, record)) = waiting.next() else {
                break;
            };
            expected.apply(record);
        }
        reasons.dedup();
        Err(format!(
            "recovered log {found:?} matches no prefix of the written records, which had {}",
            reasons.join("; then ")
        ))
    }

    /// Makes the recovered log the new durable baseline.
    fn reset_to(&mut self, found: &Recovered, expected: &ExpectedLog) {
        let term_of = |index: LogIndex| {
            let after = found.terms.partition_point(|&(first, _)| first <= index);
            after.checked_sub(1).map_or(Term(0), |run| found.terms[run].1)
        };
        let entry = |index: u64| {
            let index = LogIndex(index);
            let check = expected.at(index).map_or(0, |(_, check)| check);
            (term_of(index), if index == found.last.index { found.last_chain } else { check })
        };
        self.durable = ExpectedLog {
            term: found.state.term,
            vote: found.state.vote,
            base: found.base,
            base_chain: found.base_chain,
            entries: (found.base.index.0 + 1..=found.last.index.0).map(entry).collect(),
            members: found.members.clone(),
        };
        self.waiting.clear();
        (self.last, self.first_overwrite) = (found.last.index, None);
        (self.written, self.persisted) = (AppendId(0), AppendId(0));
    }
}

/// Checks the internal consistency of a recovered log.
fn check_consistency(found: &Recovered) -> Result<(), String> {
    let rising = found.terms.windows(2).all(|two| two[0].0 < two[1].0 && two[0].1 < two[1].1);
    let within = |index: LogIndex| index <= found.last.index;
    let members = found.members.windows(2).all(|two| two[0].index < two[1].index);
    let holes = found.holes.windows(2).all(|two| two[0].index < two[1].index);
    let inside = found.terms.iter().all(|&(first, _)| within(first))
        && found.members.iter().all(|members| within(members.index))
        && found.holes.iter().all(|hole| within(hole.index) && hole.index > found.base.index);
    if rising && members && holes && inside { Ok(()) } else { Err(format!("recovered log is inconsistent: {found:?}")) }
}

/// Returns a disk's segments in ascending order.
fn segments(disk: &ServerDisk) -> Vec<Segment> {
    let names = disk.list(DIR_NAME).unwrap_or_default();
    let segment = |base: Lsn| {
        let size = disk.disk.size_of(&file_name(base)).unwrap_or(0);
        Segment { base, size }
    };
    names.iter().filter_map(|name| base_of(name)).map(segment).collect()
}

impl World {
    /// Resets the expected log after a server has lost or replaced its log.
    pub fn reset_durability_model(&mut self, at: usize) {
        let server = &mut self.servers[at];
        server.durability = DurabilityModel {
            agreed: server.durability.agreed,
            failed_syncs: server.disk.failed_syncs(),
            ..DurabilityModel::default()
        };
    }

    /// Sets the expected log after a server has switched to another of its disks.
    pub fn set_durability_model(&mut self, at: usize, model: DurabilityModel) {
        let server = &mut self.servers[at];
        let agreed = server.durability.agreed.max(model.agreed);
        server.durability = DurabilityModel { agreed, ..model };
    }

    /// Checks a log that a server has just opened.
    pub fn check_opened(&mut self, at: usize, opened: &mut OpenedData<ServerDisk>) {
        let result = self.verify_opened(at, opened);
        self.check(result.map_err(|text| format!("{} at startup: {text}", server_id(at))));
    }

    fn verify_opened(&mut self, at: usize, opened: &mut OpenedData<ServerDisk>) -> Result<(), String> {
        // Skip the direct disk checks during a sabotage test, which must be detected through its effects.
        let no_sabotage = self.sabotage.is_none();
        let found = &opened.recovered;
        let server = &mut self.servers[at];
        check_consistency(found)?;
        let corrupted = std::mem::replace(&mut server.durability.corrupted, server.corrupted);
        if !no_sabotage
            || corrupted
            || server.corrupted
            || server.durability.durable.entries.is_empty() && server.durability.waiting.is_empty()
        {
            let expected = server.durability.durable.clone();
            server.durability.reset_to(found, &expected);
        } else {
            let model = &mut server.durability;
            let least = if model.lossy { AppendId(0) } else { model.written };
            // The server installed the leader's checkpoint but crashed before it reset its log to that base.
            let begun = found.base == found.last && model.durable.base.index < found.base.index;
            let committed = self.oracle.entries().get(found.base.index.0.wrapping_sub(1) as usize);
            let installed = begun && committed.is_some_and(|entry| entry.term == found.base.term);
            match model.check_recovered(found, least) {
                Err(_) if installed => model.reset_to(found, &ExpectedLog::default()),
                result => result?,
            }
            self.coverage.increment("logs compared at startup");
        }
        let server = &mut self.servers[at];
        let is_corrupt = server.corrupted || !found.holes.is_empty();
        let end = opened.log.end();
        (server.durability.lossy, server.durability.end, server.durability.synced) = (false, end, end);
        let last = found.last.index;
        let from = LogIndex(last.0.saturating_sub(8)).max(found.base.index).next();
        let entries = read_entries(&mut opened.reader, from, LogIndex(last.0 + 1_000))?;
        if !is_corrupt && !entries.iter().map(|entry| entry.index.0).eq(from.0..=last.0) {
            return Err(format!("log ends at {last}, but reading from {from} returns {entries:?}"));
        }
        if no_sabotage {
            self.check_disk_is_clean(at, &opened.log)?;
        }
        self.check_trimmed_not_served(at, opened)
    }

    /// Checks that all recovered data is synced and that no stale bytes follow it. Stale bytes could be mistaken for
    /// valid records once new records are written in front of them.
    fn check_disk_is_clean(&mut self, at: usize, log: &Log<ServerDisk>) -> Result<(), String> {
        let disk = &self.servers[at].disk;
        let (current, end) = (log.segment(), log.end());
        for segment in segments(disk) {
            let name = segment.file();
            let used = (end.0.saturating_sub(segment.base.0)).min(segment.size);
            if !disk.disk.is_durable(&name, used) {
                return Err(format!("{name} is in use up to offset {used}, but not synced that far"));
            }
            if segment.base >= current.base && disk.disk.has_data_from(&name, used) && !self.servers[at].corrupted {
                return Err(format!("{name} has data after its end at offset {used}"));
            }
        }
        Ok(())
    }

    /// Checks that a freshly started server does not serve trimmed events.
    fn check_trimmed_not_served(&mut self, at: usize, opened: &mut OpenedData<ServerDisk>) -> Result<(), String> {
        let trimmed = opened.state.trimmed();
        self.servers[at].durability.trimmed = trimmed;
        if trimmed == LogIndex(0) {
            return Ok(());
        }
        for (room, _, _) in opened.state.room_ends() {
            let request = ReadRequest::Items { token: 0, room, from: ReadFrom::Position(Position(1)), bytes_max: 1 };
            let response = opened.reader.read(&request).map_err(|error| error.to_string())?;
            self.coverage.increment("rooms read after trimming");
            self.servers[at].durability.check_read(&response)?;
        }
        Ok(())
    }

    /// Checks the log writer's progress after it has written a batch. If the writer also synced, `synced` is the last
    /// append that the sync covered.
    pub fn check_written(&mut self, at: usize, synced: Option<AppendId>) {
        let Some(process) = &self.servers[at].process else {
            return;
        };
        let (end, segment) = (process.log.end(), process.log.segment());
        let taken = process.appends.front().map(|append| append.id);
        let model = &mut self.servers[at].durability;
        let Some(id) = synced else {
            let before = model.written;
            let last = model.waiting.back().map_or(before, |&(id, _)| id);
            model.written = taken.map_or(last, |next| AppendId(next.0 - 1));
            // An append without records writes nothing and needs no sync.
            let new = |id: AppendId| before < id && id <= model.written;
            if model.waiting.iter().any(|&(id, _)| new(id)) {
                model.end = end;
            }
            return;
        };
        model.persist(id);
        let used = model.end.0.saturating_sub(segment.base.0);
        let disk = &self.servers[at].disk;
        if self.sabotage.is_none() && !disk.disk.is_durable(&segment.file(), used) {
            self.fail(format!(
                "{} reported append {id:?} as durable, but {} is not synced up to {used}",
                server_id(at),
                segment.file()
            ));
        }
    }

    /// Called after each step of a storage worker. If `is_fatal` is set, checks that the server has stopped if a sync
    /// failed.
    pub fn check_syncs(&mut self, at: usize, still_running: bool, is_fatal: bool) {
        let server = &mut self.servers[at];
        let failed = server.disk.failed_syncs();
        let more = failed > server.durability.failed_syncs;
        server.durability.failed_syncs = failed;
        if more && is_fatal && still_running {
            self.fail(format!("{} kept running after a failed sync", server_id(at)));
        } else if more && is_fatal {
            self.coverage.increment("syncs that failed");
        }
    }

    /// Checks that a new checkpoint matches the committed log.
    pub fn check_checkpoint(&mut self, at: usize, id: &CheckpointId) {
        let index = id.at.index;
        let entry = self.oracle.entries().get(index.0.wrapping_sub(1) as usize);
        if entry.is_none_or(|entry| entry.term != id.at.term) || self.oracle.digest_at(index) != Some(id.digest) {
            self.fail(format!("{} created a checkpoint that does not match the committed log: {id:?}", server_id(at)));
        }
    }

    /// Checks a server that has deleted the log entries before `first`. A majority must have agreed on the state up to
    /// that point, unless the server got that state by installing a checkpoint.
    pub fn check_retention(&mut self, at: usize, first: LogIndex) {
        let gone = first.previous();
        let begun = self.servers[at].durability.durable.base.index;
        let waits = |record: &Record| matches!(record, Record::Base { at, .. } if at.index >= gone);
        let begins = self.servers[at].durability.waiting.iter().any(|(_, record)| waits(record));
        if gone <= begun || begins {
            return;
        }
        // The server may not have announced its own digest yet.
        let agrees = |server: &&Server| server.at == at || server.durability.agreed >= gone;
        let agree: Vec<_> = self.servers.iter().filter(agrees).map(|server| server.id).collect();
        self.coverage.increment("log trims");
        // The server may have decided under any membership since that entry.
        let is_agreed = |membership| is_majority(membership, |member| agree.contains(&member.id));
        if !self.oracle.members.since(gone).any(is_agreed) {
            self.fail(format!(
                "{} removed entries up to {gone}, but only {agree:?} have announced a digest that far",
                server_id(at)
            ));
        }
    }
}
