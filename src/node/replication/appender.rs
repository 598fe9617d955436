//! Decides when an iteration writes to the log, numbers the writes, and tracks whether the disk completes them.

use crate::consensus::message::Record;
use crate::limits;
use crate::model::Condition;
use crate::storage::log::Append;
use crate::types::{AppendId, GroupId, LogIndex, Span, Tick};

/// A new commit index is normally written together with log records. If no records arrive within this delay, it is
/// written on its own.
const COMMIT_WRITE_DELAY: Span = Span::from_ms(30);

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Appender {
    appended: AppendId,
    persisted: AppendId,
    commit_logged: LogIndex,
    /// The number of room events not yet reported to the log writer.
    unreported_events: usize,
    /// When to write the commit index even if there are no records.
    commit_due: Option<Tick>,
    /// When to test the disk, unless records are written before then.
    probe_due: Option<Tick>,
    /// Since when writes have been outstanding without any of them completing.
    waiting_since: Option<Tick>,
    /// Whether the log writer is waiting for space.
    pub is_disk_full: bool,
}

impl Appender {
    pub fn on_persisted(&mut self, now: Tick, id: AppendId) {
        if id > self.persisted {
            self.persisted = id;
            self.waiting_since = (id < self.appended).then_some(now);
        }
    }

    pub fn disk_condition(&self, now: Tick) -> Condition {
        match self.waiting_since {
            _ if self.is_disk_full => Condition::DiskFull,
            Some(since) if now.since(since) >= limits::STALL_TIMEOUT => Condition::DiskStalled,
            _ => Condition::Working,
        }
    }

    /// Returns the write for an iteration that has produced these records and this many room events, if one is due.
    pub fn next(&mut self, now: Tick, commit: LogIndex, records: Vec<Record>, events: usize) -> Option<Append> {
        self.unreported_events += events;
        let next_probe = now.after(limits::DISK_PROBE_INTERVAL);
        let is_idle = records.is_empty() && commit == self.commit_logged && self.waiting_since.is_none();
        let is_probe = now >= *self.probe_due.get_or_insert(next_probe) && is_idle;
        let sync = !records.is_empty() || is_probe;
        if sync {
            self.probe_due = Some(next_probe);
        } else {
            // The commit index is normally written with records. It is written alone only after a delay, so that a
            // single message does not wake the writer twice.
            if commit == self.commit_logged {
                return None;
            }
            let due = *self.commit_due.get_or_insert(now.after(COMMIT_WRITE_DELAY));
            if now < due {
                return None;
            }
            // Wait while an earlier append is in flight. Otherwise commit-only appends would pile up if the disk hangs.
            if self.persisted < self.appended {
                self.commit_due = Some(now.after(COMMIT_WRITE_DELAY));
                return None;
            }
        }
        self.commit_due = None;
        self.commit_logged = commit;
        self.appended = self.appended.next();
        self.waiting_since.get_or_insert(now);
        let items = std::mem::take(&mut self.unreported_events);
        let commits = if is_probe { Vec::new() } else { vec![(GroupId::ROOT, commit)] };
        Some(Append { id: self.appended, records, commits, sync, items })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commit_indexes_do_not_pile_up_behind_a_hung_disk() {
        let (mut appender, at) = (Appender::default(), |n| Tick::from_ms(n * COMMIT_WRITE_DELAY.as_ms()));
        let appends: Vec<_> = (1..=10).filter_map(|n| appender.next(at(n), LogIndex(n), Vec::new(), 0)).collect();
        assert_eq!(appends.len(), 1);
        appender.on_persisted(at(11), appends[0].id);
        let append = appender.next(at(11), LogIndex(10), Vec::new(), 0).unwrap();
        assert_eq!(append.commits, [(GroupId::ROOT, LogIndex(10))]);
    }
}
