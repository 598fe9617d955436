//! The model of the inboxes. A full table loses its oldest read item, or else the oldest of the sender with the most.

use std::collections::BTreeSet;

use super::unread;
use syncnet::internals::InboxFilter;
use syncnet::model::{InboxPage, InboxReason};
use syncnet::types::{Lamport, LogIndex, RoomId, Seq};

use super::model::Model;
use super::principals::{ACCOUNTS, Kind, heaviest_user};
use super::room::Moment;
use super::tables::Step;
use super::workload::ON_CALL;
use crate::sim::coverage::Coverage;

#[derive(Clone, Copy, Debug)]
pub struct Item {
    pub index: LogIndex,
    pub room: RoomId,
    pub seq: Seq,
    pub id: Lamport,
    /// `None` for all readers of the room. Those items have their own table.
    pub account: Option<usize>,
    pub reason: InboxReason,
    /// `None` once the item was read.
    sender: Option<u8>,
    /// The account that has written the message with its login, and is not notified.
    writer: Option<usize>,
}

impl Item {
    fn new(step: &Step<'_>, (account, reason): (Option<usize>, InboxReason)) -> Item {
        let (index, id, seq, sender) =
            (step.now.index, step.event.lamport, step.event.subject(), Some(step.sender.user()));
        Item { index, room: step.room.id, seq, id, account, reason, sender, writer: writer(step) }
    }
}

fn writer(step: &Step<'_>) -> Option<usize> {
    step.sender.account.filter(|_| step.sender.kind == Kind::Login && !step.is_escalation)
}

#[derive(Clone, Default)]
pub struct Inboxes {
    /// Oldest first.
    pub items: Vec<Item>,
}

impl Inboxes {
    /// Applies an event. Returns whether it has notified the account of its own sender.
    pub fn apply(&mut self, step: &Step<'_>, is_alert: bool, counts: &mut Coverage) -> bool {
        let Step { room, event, sender, .. } = *step;
        let Some(text) = event.what.text() else { return false };
        let writer = writer(step);
        // A text has at most one mention, at its end.
        let mention = text.rsplit_once(" @").map(|(_, name)| ACCOUNTS.iter().position(|it| *it == name));
        let mention = mention.filter(|it| it.is_none() || (*it != writer && room.is_readable(*it)));
        let mut wanted: Vec<_> = mention.map(|account| (account, InboxReason::Mention)).into_iter().collect();
        if step.is_escalation {
            wanted = vec![(Some(ON_CALL), InboxReason::Escalation)];
        } else if !event.what.is_message() {
            let is_earlier =
                |it: &Item| (it.room, it.seq, it.reason) == (room.id, event.subject(), InboxReason::Mention);
            self.items.retain(|it| !is_earlier(it) || room.is_direct || Some(it.account) == mention);
            wanted.retain(|(account, _)| !self.items.iter().any(|it| is_earlier(it) && it.account == *account));
        } else if is_alert {
            wanted.retain(|(account, _)| account.is_some());
            wanted.push((None, InboxReason::Alert));
        } else if room.is_direct && mention != Some(None) {
            let others = [Some(0), Some(1)].into_iter().filter(|it| *it != sender.account && Some(*it) != mention);
            wanted.extend(others.map(|account| (account, InboxReason::Direct)));
        }
        wanted.into_iter().for_each(|wanted| self.add(Item::new(step, wanted), step.capacity, counts));
        writer.is_none() && self.is_notified(step, sender.account)
    }

    fn is_notified(&self, step: &Step<'_>, account: Option<usize>) -> bool {
        self.items.iter().any(|it| it.id == step.event.lamport && [None, account].contains(&it.account))
    }

    /// Notifies the followers of a reply's thread. Returns them and the accounts that it has addressed.
    pub fn notify_followers(&mut self, step: &Step<'_>, followers: &[usize], counts: &mut Coverage) -> BTreeSet<usize> {
        let addressed = self.items.iter().filter(|it| it.id == step.event.lamport).filter_map(|it| it.account);
        let all = addressed.chain(followers.iter().copied()).collect();
        for account in Vec::from_iter(followers.iter().copied().map(Some).filter(|it| !self.is_notified(step, *it))) {
            self.add(Item::new(step, (account, InboxReason::Message)), step.capacity, counts);
        }
        all
    }

    /// Returns the items of an account, oldest first.
    pub fn shown(&self, model: &Model, account: usize, at: Moment) -> Vec<Item> {
        let mut items = self.items.clone();
        items.retain(|it| it.account.is_none_or(|own| own == account) && it.writer != Some(account));
        items.retain(|it| at.has(it.index) && model.tables(model.moment(it.index)).unread.accounts > account);
        items
            .retain(|it| model.room(it.room).is_readable(Some(account)) && !model.room(it.room).is_deleted(it.seq, at));
        items.sort_by_key(|it| (it.id, it.account.is_none()));
        items.dedup_by_key(|it| it.id);
        items
    }

    fn add(&mut self, item: Item, capacity: usize, counts: &mut Coverage) {
        self.items.push(item);
        self.items.sort_by_key(|it| (it.index, it.account, it.id));
        let is_personal = item.account.is_some();
        let table = || self.items.iter().enumerate().filter(|(_, it)| it.account.is_some() == is_personal);
        let has_many_read = table().filter(|(_, it)| it.sender.is_none()).count() > capacity / 4;
        let loser = heaviest_user(table().filter_map(|(_, it)| it.sender)).filter(|_| !has_many_read);
        if let Some((at, _)) = table().find(|(_, it)| it.sender == loser).filter(|_| table().count() > capacity) {
            self.items.remove(at);
            counts.increment(if has_many_read { "read inbox items evicted" } else { "unread inbox items evicted" });
        }
    }

    pub fn mark_read(&mut self, account: usize, room: RoomId, seq: Seq) {
        let read = self.items.iter_mut().filter(|it| (it.account, it.room) == (Some(account), room) && it.seq <= seq);
        read.for_each(|item| item.sender = None);
    }

    /// Compares a whole inbox. A server reads the texts one by one, so each may be from any position up to `last`.
    pub fn compare(
        &self,
        model: &Model,
        account: usize,
        (page, filter): (&InboxPage, Option<&InboxFilter>),
        (at, last): (Moment, Moment),
    ) -> Result<&'static str, String> {
        let mut items = self.shown(model, account, at);
        if let Some(filter) = filter {
            items.retain(|it| it.id < filter.before && filter.reason.is_none_or(|reason| reason == it.reason));
            items.retain(|it| it.id >= page.cursor || !page.more);
            items.reverse();
        } else {
            items.retain(|it| it.id <= page.cursor || !page.more);
        }
        let actual: Vec<_> = page.items.iter().map(|it| (it.id.0, it.room_id.0, it.seq.0, it.reason)).collect();
        let expected: Vec<_> = items.iter().map(|it| (it.id.0, it.room.0, it.seq.0, it.reason)).collect();
        ensure!(actual == expected, "an inbox differs from the model: {actual:?} instead of {expected:?}");
        for item in &page.items {
            let text_at = |index| model.room(item.room_id).current(item.seq, model.moment(LogIndex(index))).what.text();
            let is_current = (at.index.0..=last.index.0).any(|index| text_at(index) == Some(&item.text));
            ensure!(is_current, "an inbox item has an outdated text: {item:?}");
            let compare_at = |index| {
                let at = model.moment(LogIndex(index));
                model.tables(at).replies.compare(account, item).and(unread::compare_item(model, account, item, at))
            };
            (at.index.0..=last.index.0).map(compare_at).reduce(Result::or).expect("a position")?;
        }
        Ok("inboxes compared")
    }
}
