//! Counts what a data directory's log has from after a takeover's fork.

use std::path::Path;

use super::OfflineDirectory;
use super::stored_log::StoredLog;
use crate::chat::command::{Change, Command};
use crate::consensus::message::{Entry, EntryKind};
use crate::model::{Fork, Operation};
use crate::protocol::wire::entry;
use crate::storage::log::data_directory::read_identity;
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::types::LogIndex;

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
        let disk = ReadOnlyDisk::new(data);
        let identity = read_identity(&disk, data).map_err(|error| error.to_string())?.ok_or("there is no log")?;
        let log = StoredLog::open(&OfflineDirectory { disk, identity })?;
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
        match (command, command.operation().map(|operation| operation.act.bare())) {
            (_, Some(Post { .. } | Notify { .. } | Report { .. } | PostFile { .. })) => self.messages += 1,
            (_, Some(Place { .. })) => self.revocations += 1,
            (_, Some(Amend { .. } | Gather { .. } | Operation::Change { .. })) => {}
            (Command::Account(command), _) => self.revocations += u64::from(can_revoke(&command.change)),
            _ => return,
        }
        self.latest_age_ms = Some(age_ms);
    }
}

fn can_revoke(change: &Change) -> bool {
    use Change::{AddBot, AddKey, Configure, Destination, Invite, Register, ResetTime, Room, Suspend, Unban};
    match change {
        Suspend { is_suspended, .. } => *is_suspended,
        Register { .. } | AddKey { .. } | AddBot { .. } | Invite { .. } | Unban { .. } => false,
        Configure(setting) => matches!(setting, crate::config::Setting::Auth(_)),
        Room(..) | ResetTime { .. } | Destination(_) => false,
        _ => true,
    }
}
