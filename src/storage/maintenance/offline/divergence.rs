//! Counts what a data directory's log has from after the point at which another cluster's log has forked from it.

use std::ops::RangeInclusive;
use std::path::Path;

use super::OfflineDirectory;
use super::stored_log::StoredLog;
use crate::chat::command::{Change, Command};
use crate::consensus::message::{Entry, EntryKind};
use crate::model::{Fork, Operation};
use crate::protocol::wire::backup::decode_entries;
use crate::protocol::wire::entry;
use crate::storage::log::data_directory::read_identity;
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::types::{Blob, LogIndex, Term};

/// The counts include commands that were rejected or repeated, or that are not known to be committed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Divergence {
    /// Including those with a file.
    pub messages: u64,
    /// The changes that can take access away.
    pub revocations: u64,
    /// The log age of the latest message, amendment or change of access.
    pub latest_age_ms: Option<u64>,
    /// Whether retention or a checkpoint has replaced some of the entries.
    pub is_incomplete: bool,
}

impl Divergence {
    /// Reads the log without changing it. If its server is running, this may fail and succeed the next time.
    pub fn after(fork: &Fork, data: &Path) -> Result<Divergence, String> {
        Divergence::in_log(&open_log(data)?.ok_or("there is no log")?, fork)
    }

    /// Finds the fork by comparing the log with another one, which has the entries in `range`. Returns `None` if either cannot
    /// be read, or if they differ in the oldest entry that both have, and older ones may be the same. `read_other`
    /// returns an entry as a backup stores it.
    pub fn from_other_log(
        data: &Path,
        range: RangeInclusive<LogIndex>,
        mut read_other: impl FnMut(LogIndex) -> Option<Blob>,
    ) -> Option<Divergence> {
        let mut other_entry = |index| decode_entries(index, &read_other(index)?).ok()?.pop();
        let Some(log) = open_log(data).ok()?.filter(|log| log.last() > LogIndex(0)) else {
            return Some(Divergence::default());
        };
        // A restore keeps the index, the term and the stamps of each command, and no later command has the same.
        let identity =
            |entry: &Entry| (entry.term, entry.kind == EntryKind::Command, entry::first_stamp(&entry.payload));
        let (mut low, mut high) = (log.base().index.next().max(*range.start()), log.last().min(*range.end()));
        let mut fork = (low <= LogIndex(1)).then_some(Fork { term: Term(0), index: LogIndex(0), age_ms: 0 });
        while low <= high {
            let middle = LogIndex(low.0.midpoint(high.0));
            let is_decisive = |it: &Result<Entry, _>| !it.as_ref().is_ok_and(|it| it.kind != EntryKind::Command);
            let own = log.entries_after(middle.previous()).find(is_decisive).transpose().ok()?;
            match own.filter(|own| own.index <= high) {
                Some(own) if identity(&own) == identity(&other_entry(own.index)?) => {
                    (low, fork) = (own.index.next(), Some(Fork { term: own.term, index: own.index, age_ms: 0 }));
                }
                _ => high = middle.previous(),
            }
        }
        Divergence::in_log(&log, &fork?).ok()
    }

    fn in_log(log: &StoredLog<ReadOnlyDisk>, fork: &Fork) -> Result<Divergence, String> {
        // A later leader may have replaced entries up to the fork that the survivor had but that were not committed.
        let is_later = |entry: &Entry| entry.index > fork.index || entry.term > fork.term;
        let (base, mut distance) = (log.base(), 1);
        let mut start = fork.index.min(log.last()).max(base.index);
        while start > base.index
            && log.entries_after(start.previous()).next().transpose()?.as_ref().is_some_and(is_later)
        {
            (start, distance) = (LogIndex(start.0.saturating_sub(distance)).max(base.index), distance * 2);
        }
        let mut found =
            Divergence { is_incomplete: base.index > fork.index || base.term > fork.term, ..Default::default() };
        for entry in log.entries_after(start) {
            let Some(entry) = Some(entry?).filter(|it| it.kind == EntryKind::Command && is_later(it)) else { continue };
            for command in entry::parse_commands(&entry.payload).map_err(|error| error.to_string())? {
                let (stamp, command) = command.map_err(|error| error.to_string())?;
                found.count(stamp.age_ms, &command);
            }
        }
        Ok(found)
    }

    fn count(&mut self, age_ms: u64, command: &Command<'_>) {
        use Operation::{Amend, Gather, Notify, Place, Post, PostFile, Report};
        match (command, command.act()) {
            (_, Some(Post { .. } | Notify { .. } | Report { .. } | PostFile { .. })) => self.messages += 1,
            (_, Some(Place { .. })) => self.revocations += 1,
            (_, Some(Amend { .. } | Gather { .. } | Operation::Change { .. })) => {}
            (Command::Account(command), _) => self.revocations += u64::from(can_revoke(&command.change)),
            _ => return,
        }
        self.latest_age_ms = Some(age_ms);
    }
}

/// Returns `None` if no server has used the directory yet.
fn open_log(data: &Path) -> Result<Option<StoredLog<ReadOnlyDisk>>, String> {
    let disk = ReadOnlyDisk::new(data);
    let identity = read_identity(&disk, data).map_err(|error| error.to_string())?;
    Ok(identity.map(|identity| StoredLog::open(&OfflineDirectory { disk, identity })).transpose()?)
}

fn can_revoke(change: &Change) -> bool {
    use Change::{AddBot, AddKey, Configure, Destination, Invite, Register, ResetTime, Room, Suspend, Unban};
    match change {
        Suspend { is_suspended, .. } => *is_suspended,
        Register { .. } | AddKey { .. } | AddBot { .. } | Invite { .. } | Unban { .. } => false,
        Configure(setting) => matches!(setting, crate::config::Setting::Auth(_)),
        Room(..) | ResetTime { .. } | Destination(_) | Change::TakeAlert(_) => false,
        _ => true,
    }
}
