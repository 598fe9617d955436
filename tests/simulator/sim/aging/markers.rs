//! The model of read markers and unread counts, with the eviction that `docs/reference/limits.md` describes.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::model::RoomInfo;
use syncnet::types::{LogIndex, RoomId, Seq};

use super::model::Model;
use super::principals::{ACCOUNTS, Kind};
use super::readers::Query;
use super::room::{Moment, Room};
use super::tables::Step;
use crate::sim::coverage::Coverage;
use crate::sim::tolerances::{Tolerance, tolerate};

/// Beyond this many own messages after a marker, some may count as unread.
const EXACT_OWN_MESSAGES_MAX: usize = 31;

/// An account's messages in a room since the cluster began to track them.
#[derive(Clone, Default)]
struct OwnMessages {
    /// The eviction order.
    since: LogIndex,
    /// Whether all are before the marker. Such entries are evicted first.
    is_read: bool,
    numbers: Vec<Seq>,
}

#[derive(Clone, Default)]
pub struct Markers {
    markers: BTreeMap<(usize, RoomId), Seq>,
    /// The highest evicted marker of each room, and the accounts that have lost one.
    evicted: BTreeMap<RoomId, Seq>,
    losers: BTreeSet<usize>,
    own: BTreeMap<(usize, RoomId), OwnMessages>,
}

/// Returns the account that has the most entries. A tie goes to the newest account.
fn heaviest<'a>(entries: impl Iterator<Item = &'a (usize, RoomId)> + Clone) -> usize {
    (0..ACCOUNTS.len()).max_by_key(|account| entries.clone().filter(|it| it.0 == *account).count()).expect("an account")
}

impl Markers {
    pub fn last_read(&self, account: usize, room: &Room) -> Option<Seq> {
        let evicted = self.evicted.get(&room.id).filter(|_| self.losers.contains(&account));
        self.markers.get(&(account, room.id)).or(evicted).copied().or(room.is_direct.then_some(Seq(0)))
    }

    pub fn stored(&self, key: (usize, RoomId)) -> Seq {
        self.markers.get(&key).copied().unwrap_or_default()
    }

    /// Returns the marker after an account has read up to `seq`. A new one may start anywhere up to the room's evicted
    /// marker, depending on unread mentions, so `stored` decides within that range.
    pub fn advanced(&self, key: (usize, RoomId), seq: Seq, stored: Seq) -> Seq {
        let evicted = self.evicted.get(&key.1).filter(|_| self.losers.contains(&key.0)).copied().unwrap_or_default();
        let marker = self.markers.get(&key).copied();
        if marker.is_none() && seq < evicted {
            tolerate(Tolerance::MarkerAfterEviction);
        }
        seq.max(marker.unwrap_or(stored.min(evicted)))
    }

    pub fn set(&mut self, key: (usize, RoomId), marker: Seq, index: LogIndex) {
        self.markers.insert(key, marker);
        if let Some(own) = self.own.get_mut(&key) {
            (own.since, own.is_read) = (index, own.numbers.last() <= Some(&marker));
        }
    }

    /// Evicts a marker other than `newest` if the table is over its capacity.
    pub fn evict(&mut self, newest: (usize, RoomId), rooms: &[Room], capacity: usize, counts: &mut Coverage) {
        let public = |id| rooms.iter().find(|room| room.id == id && !room.is_direct);
        let others = self.markers.keys().filter(|key| **key != newest && public(key.1).is_some());
        if public(newest.1).is_none() || others.clone().count() < capacity {
            return;
        }
        let account = heaviest(others.clone());
        let mut idle: Vec<&Room> = others.filter(|key| key.0 == account).filter_map(|key| public(key.1)).collect();
        let last_post = |room: &Room| room.messages.values().rfind(|it| it.is_post()).map(|it| it.index);
        idle.sort_by_key(|room| (!room.is_archived, last_post(room)));
        idle.truncate(idle.len().div_ceil(2));
        idle.sort_by_key(|room| (!room.is_archived, self.markers[&(account, room.id)].0 < room.messages.len() as u64));
        let highest = self.evicted.entry(idle[0].id).or_default();
        *highest = self.markers.remove(&(account, idle[0].id)).unwrap_or_default().max(*highest);
        self.losers.insert(account);
        counts.increment("read markers evicted");
    }

    /// Applies a post that has not notified its own sender. `counts_unopened` holds from feature level 9 on.
    pub fn post(&mut self, &Step { room, event, sender, now, capacity, .. }: &Step<'_>, counts_unopened: bool) {
        let Some(account) = sender.account.filter(|_| sender.kind != Kind::Bot) else { return };
        let is_counted = counts_unopened || self.last_read(account, room).is_some();
        let since = if is_counted { now.index } else { LogIndex(0) };
        let own = self.own.entry((account, room.id)).or_insert(OwnMessages { is_read: true, ..Default::default() });
        if std::mem::take(&mut own.is_read) {
            own.since = since;
        }
        own.numbers.push(event.seq);
        let loser = heaviest(self.own.keys());
        let candidates = self.own.iter().filter(|(key, own)| own.is_read || key.0 == loser);
        let oldest = candidates.min_by_key(|((account, room), own)| (!own.is_read, own.since, room, account));
        if let Some((&key, _)) = oldest.filter(|_| self.own.len() > capacity) {
            self.own.remove(&key);
        }
    }

    pub fn compare(
        &self,
        model: &Model,
        query: &Query,
        rooms: &[RoomInfo],
        at: Moment,
    ) -> Result<&'static str, String> {
        for room in model.rooms.iter().filter(|room| room.is_readable(Some(query.account))) {
            let actual = rooms.iter().find(|info| info.room == room.id).ok_or("a room is not listed")?.unread.0;
            self.compare_count(model, query, room, actual, at)?;
        }
        Ok("unread counts compared")
    }

    pub fn compare_count(
        &self,
        model: &Model,
        query: &Query,
        room: &Room,
        actual: u64,
        at: Moment,
    ) -> Result<(), String> {
        let account = query.account;
        let last = room.messages.values().rfind(|it| it.index <= at.index).map_or(Seq(0), |it| it.event.seq);
        let read = self.last_read(account, room).or(model.tables(at).unread.baseline(account, room.id)).unwrap_or(last);
        let own = self.own.get(&(account, room.id)).map_or(&[][..], |own| &own.numbers);
        let is_seen = |seq| model.tables(at).seen.contains(room.id, account, seq);
        let is_shown = |seq: &Seq| !matches!(room.messages[seq].thread, Some((_, true))) && !is_seen(*seq);
        let later = || (read.0 + 1..=last.0).map(Seq).filter(|seq| !own.contains(seq) && is_shown(seq));
        let inexact = own.iter().filter(|seq| **seq > read).skip(EXACT_OWN_MESSAGES_MAX);
        let is_unread = |seq: &Seq| room.is_visible(*seq, at);
        let expected = later().filter(is_unread).count() as u64;
        let others = later().filter(|seq| query.may_still_count(room, *seq, at));
        let slack = (others.count() + inexact.count()) as u64;
        let is_right = actual == expected
            || ((expected..=expected + slack).contains(&actual) && tolerate(Tolerance::UnreadCountTooHigh));
        ensure!(is_right, "an unread count differs from the model: {actual} instead of {expected} in room {}", room.id);
        Ok(())
    }
}
