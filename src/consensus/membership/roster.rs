//! The membership entries in the log, and the quorums that follow from them.
//!
//! While an entry is not known to be committed, commits, elections, reads and the leader's quorum check need a majority
//! of its voters and a majority of the previous entry's voters. This is joint consensus (Ongaro's thesis, 2014, §4.3)
//! with a single entry: any two servers that can both make progress have a membership in common, so their quorums
//! overlap, however many voters the change adds or removes.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::consensus::message::LogPosition;
use crate::consensus::quorum;
use crate::model::{Member, Membership};
use crate::types::{DirectoryId, LogIndex, ServerId};

/// The membership entries in the log: the active entry, followed by any uncommitted ones. The active entry is the last
/// one known to be committed or, if none is, the first one in the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct Roster {
    entries: Vec<(LogPosition, Arc<Membership>)>,
    /// Data directories that were replaced while this process was running. A cluster sees only a handful in its
    /// lifetime.
    replaced_directories: BTreeSet<DirectoryId>,
    /// The retired directories whose server this process saw being dropped. Its id may have been added again since.
    dropped_directories: BTreeSet<DirectoryId>,
}

impl Roster {
    pub(in crate::consensus) fn active(&self) -> Option<&Membership> {
        self.active_entry().map(|(_, membership)| membership)
    }

    pub(in crate::consensus) fn active_entry(&self) -> Option<(LogPosition, &Membership)> {
        self.entries.first().map(|(at, membership)| (*at, &**membership))
    }

    /// Returns the membership that will be active once all entries are committed.
    pub(in crate::consensus) fn latest(&self) -> Option<&Membership> {
        self.all().next_back()
    }

    pub(in crate::consensus) fn latest_index(&self) -> LogIndex {
        self.latest_position().index
    }

    pub(in crate::consensus) fn latest_position(&self) -> LogPosition {
        self.entries.last().map(|(at, _)| *at).unwrap_or_default()
    }

    /// Returns all memberships, oldest first.
    pub(in crate::consensus) fn all(&self) -> impl DoubleEndedIterator<Item = &Membership> {
        self.entries.iter().map(|(_, membership)| &**membership)
    }

    /// Returns a server as each entry lists it, oldest first.
    pub(in crate::consensus) fn listings(&self, server: ServerId) -> impl DoubleEndedIterator<Item = &Member> {
        self.all().filter_map(move |membership| membership.member(server))
    }

    pub(in crate::consensus) fn is_dynamic(&self) -> bool {
        self.latest().is_some_and(Membership::is_dynamic)
    }

    /// Returns whether there is no uncommitted membership change.
    pub(in crate::consensus) fn is_settled(&self) -> bool {
        self.entries.len() <= 1
    }

    /// Returns whether the server is listed, and only with this data directory. While a replacement is uncommitted,
    /// this holds for neither the old nor the new directory.
    pub(in crate::consensus) fn lists_only(&self, server: ServerId, directory: DirectoryId) -> bool {
        self.listings(server).next().is_some() && self.listings(server).all(|member| member.directory == directory)
    }

    /// Returns whether any entry makes the server a voter.
    pub(in crate::consensus) fn has_vote(&self, server: ServerId) -> bool {
        self.all().flat_map(Membership::voters).any(|voter| voter.id == server)
    }

    /// Returns whether the server will be a member with this data directory once all entries are committed.
    pub(in crate::consensus) fn latest_contains(&self, server: ServerId, directory: DirectoryId) -> bool {
        self.latest().and_then(|latest| latest.member(server)).is_some_and(|member| member.directory == directory)
    }

    /// Returns whether a committed entry has removed the server with this data directory.
    pub(in crate::consensus) fn is_removed(&self, server: ServerId, directory: DirectoryId) -> bool {
        let is_listed = self.active().is_some_and(|active| active.member(server).is_some());
        self.is_retired(directory) && (!is_listed || self.dropped_directories.contains(&directory))
    }

    fn is_retired(&self, directory: DirectoryId) -> bool {
        self.active().is_some_and(|active| active.retired.contains(&directory))
    }

    /// Returns whether a data directory is known to have been replaced or removed.
    pub(in crate::consensus) fn is_obsolete(&self, directory: DirectoryId) -> bool {
        self.replaced_directories.contains(&directory) || self.is_retired(directory)
    }

    /// Returns the highest value that a majority of the voters of every entry has reached.
    fn reached<T: Ord + Copy + Default>(&self, value: impl Fn(&Member) -> T) -> T {
        let reached = |membership: &Membership| quorum::quorum_value(membership.voters().map(&value).collect());
        self.all().map(reached).min().unwrap_or_default()
    }

    /// Returns whether the servers that satisfy `agrees` are a quorum.
    pub(in crate::consensus) fn is_quorum(&self, agrees: impl Fn(ServerId) -> bool) -> bool {
        self.reached(|voter| agrees(voter.id))
    }

    /// Returns the highest value that a quorum has reached. A server whose data directory is being replaced does not
    /// count.
    pub(in crate::consensus) fn quorum_value<T: Ord + Copy + Default>(&self, value: impl Fn(ServerId) -> T) -> T {
        self.reached(|voter| if self.lists_only(voter.id, voter.directory) { value(voter.id) } else { T::default() })
    }

    /// Returns an index that the entries prove to be committed: a leader proposes a change only after the previous one
    /// is committed. This lets a server count without a removed voter even if a crash has erased its commit index.
    pub(in crate::consensus) fn implied_commit(&self) -> LogIndex {
        match &self.entries[..] {
            [.., (previous, _), (_, latest)] if latest.is_dynamic() => previous.index,
            _ => LogIndex(0),
        }
    }

    pub(in crate::consensus) fn push(&mut self, at: LogPosition, membership: Membership) {
        self.truncate(at.index.previous());
        self.entries.push((at, Arc::new(membership)));
    }

    /// Inserts a membership entry that was unreadable and has been repaired.
    pub(in crate::consensus) fn insert(&mut self, at: LogPosition, membership: Membership) {
        let slot = self.entries.partition_point(|(other, _)| other.index < at.index);
        if slot > 0 && self.entries.get(slot).is_none_or(|(other, _)| other.index != at.index) {
            self.entries.insert(slot, (at, Arc::new(membership)));
        }
    }

    /// Removes the entries after `to`. Returns whether there were any.
    pub(in crate::consensus) fn truncate(&mut self, to: LogIndex) -> bool {
        let before = self.entries.len();
        self.entries.retain(|(at, _)| at.index <= to);
        self.entries.len() < before
    }

    /// Resets the roster to the membership of an installed checkpoint.
    pub(in crate::consensus) fn reset_to(&mut self, at: LogPosition, membership: Membership) {
        self.entries = vec![(at, Arc::new(membership))];
    }

    /// Activates the next entry if it is committed. Returns the membership that it supersedes.
    pub(in crate::consensus) fn activate_next(&mut self, commit: LogIndex) -> Option<Arc<Membership>> {
        self.entries.get(1).filter(|(at, _)| at.index <= commit)?;
        let (_, before) = self.entries.remove(0);
        let active = &self.entries[0].1;
        if before.members.iter().any(|member| active.member(member.id).is_none()) {
            self.dropped_directories.retain(|directory| active.retired.contains(directory));
            self.dropped_directories.extend(active.retired.iter().filter(|it| !before.retired.contains(it)));
        }
        for member in &active.members {
            if let Some(former) = before.member(member.id).filter(|former| former.directory != member.directory) {
                self.replaced_directories.insert(former.directory);
                self.replaced_directories.remove(&member.directory);
            }
        }
        Some(before)
    }
}
