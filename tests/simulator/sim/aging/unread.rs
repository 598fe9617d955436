//! The model of the unread state from feature level 9 on: where unopened rooms count from, and each account's unread replies.

use std::collections::BTreeMap;

use syncnet::internals::{UnreadPage, UnreadQuery, UnreadRoom};
use syncnet::model::{InboxItem, InboxReason};
use syncnet::types::{LogIndex, RoomId, Seq};

use super::model::Model;
use super::readers::Query;
use super::room::{Moment, Room};
use crate::sim::coverage::Coverage;
use crate::sim::tolerances::{Tolerance, tolerate};

#[derive(Clone, Default)]
pub struct Unread {
    pub is_active: bool,
    /// The number of accounts that were created.
    pub accounts: usize,
    /// The first message of a public room after each registration, with the number of accounts at that time.
    firsts: BTreeMap<RoomId, Vec<(usize, Seq)>>,
    /// For a room and an account, the thread of each unread reply.
    pub replies: BTreeMap<(RoomId, usize), BTreeMap<Seq, Seq>>,
}

impl Unread {
    /// Applies a message in a public room. A full table loses the oldest row of the room with the most.
    pub fn post(&mut self, room: RoomId, seq: Seq, capacity: usize, counts: &mut Coverage) {
        let rows = self.firsts.entry(room).or_default();
        if self.is_active && rows.last().map_or(0, |row| row.0) < self.accounts {
            rows.push((self.accounts, seq));
        }
        if self.firsts.values().map(Vec::len).sum::<usize>() > capacity {
            self.firsts.values_mut().max_by_key(|rows| rows.len()).expect("a room").remove(0);
            counts.increment("baselines evicted");
        }
    }

    /// Returns the last message that the nth account has not missed.
    pub fn baseline(&self, account: usize, room: RoomId) -> Option<Seq> {
        self.firsts.get(&room)?.iter().find(|(accounts, _)| *accounts > account).map(|(_, first)| first.previous())
    }

    /// A full table loses an eighth of its longest list: the oldest replies of the older half that are not the first of their
    /// thread, and then the oldest.
    pub fn add_reply(
        &mut self,
        reader: (RoomId, usize),
        (seq, root): (Seq, Seq),
        capacity: usize,
        counts: &mut Coverage,
    ) {
        self.replies.entry(reader).or_default().entry(seq).or_insert(root);
        if self.replies.values().map(BTreeMap::len).sum::<usize>() > capacity {
            let list = self.replies.values_mut().max_by_key(|list| list.len()).expect("a list");
            let mut older = Vec::from_iter(list.keys().copied().take(list.len().div_ceil(2)));
            older.sort_by_key(|seq| list.range(..seq).all(|(_, root)| *root != list[seq]));
            older[..list.len().div_ceil(8)].iter().for_each(|seq| _ = list.remove(seq));
            counts.increment("unread replies evicted");
        }
    }

    /// Returns the number of replies that were read.
    pub fn read(&mut self, reader: (RoomId, usize), is_read: impl Fn(Seq, Seq) -> bool) -> u64 {
        self.replies.entry(reader).or_default().extract_if(.., |seq, root| is_read(*seq, *root)).count() as u64
    }

    pub fn replies_of(&self, reader: (RoomId, usize)) -> BTreeMap<Seq, Seq> {
        self.replies.get(&reader).cloned().unwrap_or_default()
    }
}

/// Returns whether an account has yet to read a message that has notified it, unless an edit or an evicted marker decides.
fn is_unread(model: &Model, account: usize, (room, seq): (&Room, Seq), at: Moment) -> Option<bool> {
    let (tables, message) = (model.tables(at), room.messages.get(&seq).filter(|it| it.index <= at.index)?);
    let is_shared = tables.inboxes.items.iter().any(|it| (it.room, it.seq, it.account) == (room.id, seq, None));
    let is_seen = tables.seen.contains(room.id, account, seq);
    if let Some((_, true)) = message.thread {
        return (tables.unread.is_active && (!is_shared || is_seen))
            .then(|| tables.unread.replies_of((room.id, account)).contains_key(&seq));
    }
    if is_seen {
        return Some(false);
    }
    let is_certain = *room.current(seq, at) == message.event && tables.markers.stored((account, room.id)) >= seq;
    Some(tables.markers.last_read(account, room) < Some(seq)).filter(|is_unread| *is_unread || is_certain)
}

pub fn compare_item(model: &Model, account: usize, item: &InboxItem, at: Moment) -> Result<(), String> {
    let expected = is_unread(model, account, (model.room(item.room_id), item.seq), at);
    let is_right = expected.map_or_else(|| tolerate(Tolerance::UnreadFlagUnchecked), |it| it == item.unread);
    ensure!(is_right, "an inbox item's unread flag differs from the model: {item:?}");
    Ok(())
}

pub fn compare(model: &Model, query: &Query, asked: &UnreadQuery, page: &UnreadPage) -> Result<&'static str, String> {
    let (account, at) = (query.account, model.moment(page.cursor));
    ensure!(query.sent_at <= page.cursor && page.more.is_none(), "an unread page has a wrong cursor");
    for room in &model.rooms {
        let listed = page.rooms.iter().find(|it| it.room == room.id);
        if !room.is_readable(Some(account)) {
            ensure!(listed.is_none(), "an unreadable room is listed as unread");
        } else if let Some(since) = asked.since.filter(|_| !page.complete && listed.is_none()) {
            ensure!(!has_changed(model, account, room, (since, at)), "a changed room {} is not listed", room.id);
        } else {
            if listed.is_some() || !room.was_archived(at) {
                model.tables(at).markers.compare_count(model, query, room, listed.map_or(0, |it| it.unread), at)?;
            }
            compare_lists(model, query, room, listed.unwrap_or(&UnreadRoom::default()), at)?;
        }
    }
    Ok(if page.complete { "unread rooms compared" } else { "changes of unread rooms compared" })
}

/// Returns whether a room has a new message, or the account has moved its marker or made a reply unread.
fn has_changed(model: &Model, account: usize, room: &Room, (since, at): (LogIndex, Moment)) -> bool {
    let [before, now] = [model.moment(since), at].map(|it| model.tables(it));
    let [old, new] = [before, now].map(|it| it.unread.replies_of((room.id, account)));
    room.messages.values().any(|it| (since.next()..=at.index).contains(&it.index))
        || ![Seq(0), before.markers.stored((account, room.id))].contains(&now.markers.stored((account, room.id)))
        || (before.unread.is_active && new.keys().any(|seq| !old.contains_key(seq)))
}

fn compare_lists(model: &Model, query: &Query, room: &Room, actual: &UnreadRoom, at: Moment) -> Result<(), String> {
    let (account, tables) = (query.account, model.tables(at));
    let mut expected = tables.unread.replies_of((room.id, account));
    let mut replies =
        BTreeMap::from_iter(actual.threads.iter().flat_map(|it| it.replies.iter().map(|seq| (*seq, it.thread))));
    for (_, seq) in tables.replies.unread(account).filter(|(id, _)| *id == room.id) {
        let root = room.messages[&seq].thread.expect("a reply").0;
        expected.insert(
            seq,
            if replies.get(&seq) == Some(&seq) && tolerate(Tolerance::UncachedThread) { seq } else { root },
        );
    }
    expected.retain(|seq, _| room.is_visible(*seq, at));
    replies.retain(|seq, _| !(query.may_still_count(room, *seq, at) && tolerate(Tolerance::UnreadCountTooHigh)));
    ensure!(replies == expected, "unread replies differ from the model: {replies:?} instead of {expected:?}");

    let items = Vec::from_iter(tables.inboxes.shown(model, account, at).into_iter().filter(|it| it.room == room.id));
    for item in items.iter().filter(|it| room.is_visible(it.seq, at)) {
        let Some(is_unread) = is_unread(model, account, (room, item.seq), at) else { continue };
        ensure!(actual.notified.contains(&item.seq) == is_unread, "unread inbox items differ from the model: {item:?}");
        let is_mention = item.reason == InboxReason::Mention && !room.is_direct;
        let is_right = actual.mentioned.contains(&item.seq) == is_unread || (is_unread && !is_mention);
        ensure!(is_right, "unread mentions differ from the model: {item:?}");
    }
    let is_known = |seq: &Seq| items.iter().any(|it| it.seq == *seq) || room.messages[seq].is_unlisted;
    ensure!(actual.notified.iter().all(is_known), "an unread inbox item is not in the model: {actual:?}");
    Ok(())
}
