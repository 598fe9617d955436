//! The reference model of the inboxes.

use super::model::Alert;
use syncnet::model::{InboxPage, InboxReason, RoomEvent};
use syncnet::types::{Lamport, LogIndex, RoomId, Seq};

use super::users::Rooms;
use super::{MUTING_USER, USERS};
use crate::sim::coverage::Coverage;

#[derive(Debug)]
struct Item {
    id: Lamport,
    index: LogIndex,
    /// The reason, room, message number, author and text.
    content: (InboxReason, RoomId, Seq, String, String),
    /// False if the manual allows both notifying and not notifying.
    is_required: bool,
}

#[derive(Default)]
pub struct Inboxes {
    pub rooms: Rooms,
    /// Retention may have removed the items up to this index.
    pub trimmed: LogIndex,
    /// The users on call in the first room.
    pub on_call: Vec<usize>,
    /// Whether duties pass a mute.
    pub has_paging: bool,
    items: [Vec<Item>; USERS.len()],
}

impl Inboxes {
    fn add(
        &mut self,
        user: usize,
        (reason, is_duty): (InboxReason, bool),
        (event, index): (&RoomEvent<'_>, LogIndex),
        is_required: bool,
    ) {
        let passes_mute = reason == InboxReason::Escalation || (is_duty && self.has_paging);
        let is_muted = user == MUTING_USER && event.room == self.rooms.public[0] && !passes_mute;
        let is_readable = user < 2 || event.room != self.rooms.direct;
        if is_readable && !is_muted && event.user != USERS[user] {
            let text = event.what.text().unwrap_or_default().to_string();
            let content = (reason, event.room, event.seq, event.user.to_string(), text);
            self.items[user].push(Item { id: event.lamport, index, content, is_required });
        }
    }

    pub fn post(&mut self, event: &RoomEvent<'_>, index: LogIndex) {
        let names = event.what.text().unwrap_or_default().split(' ').filter_map(|word| word.strip_prefix('@'));
        for (user, own) in USERS.iter().enumerate() {
            let is_on_call = event.room == self.rooms.public[0] && self.on_call.contains(&user);
            let means_user =
                |name| name == *own || ["all", "channel"].contains(&name) || (name == "oncall" && is_on_call);
            if names.clone().any(means_user) {
                self.add(
                    user,
                    (InboxReason::Mention, is_on_call && names.clone().any(|name| name == "oncall")),
                    (event, index),
                    true,
                );
            } else if event.room == self.rooms.direct {
                self.add(user, (InboxReason::Direct, false), (event, index), true);
            }
        }
    }

    pub fn alert(&mut self, (event, alert): (&RoomEvent<'_>, Option<&Alert>), index: LogIndex, is_required: bool) {
        let alert = alert.expect("the alert of a firing message");
        // The first step names the user who has muted the room.
        let is_relieved = alert.is_handed_over && !self.on_call.is_empty();
        let is_responsible = self.on_call.contains(&MUTING_USER)
            || (alert.assignee.as_deref() == Some(USERS[MUTING_USER]) && !is_relieved)
            || !alert.escalations.is_empty();
        for user in 0..USERS.len() {
            let is_required =
                is_required && (alert.is_certain || user != MUTING_USER || event.room != self.rooms.public[0]);
            self.add(user, (InboxReason::Alert, is_responsible || !alert.is_certain), (event, index), is_required);
        }
    }

    /// Adds an escalation for its users, or for everyone if there are none.
    pub fn escalation(&mut self, users: &[usize], event: &RoomEvent<'_>, index: LogIndex) {
        users.iter().for_each(|user| self.add(*user, (InboxReason::Escalation, true), (event, index), true));
        (0..USERS.len())
            .filter(|_| users.is_empty())
            .for_each(|user| self.add(user, (InboxReason::Mention, true), (event, index), true));
    }

    pub fn set_on_call(&mut self, users: Vec<usize>, event: &RoomEvent<'_>, index: LogIndex) {
        users.iter().for_each(|user| self.add(*user, (InboxReason::Mention, true), (event, index), true));
        self.on_call = users;
    }

    fn after(&self, user: usize, cursor: Lamport) -> impl Iterator<Item = &Item> {
        self.items[user][self.items[user].partition_point(|item| item.id <= cursor)..].iter()
    }

    fn is_due(&self, item: &Item) -> bool {
        item.is_required && item.index > self.trimmed
    }

    /// Checks that a page has exactly the items between the two cursors, in order.
    pub fn check_page(
        &self,
        user: usize,
        from: Lamport,
        page: &InboxPage,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let name = USERS[user];
        ensure!(page.cursor >= from, "the cursor of {name} went back from {from} to {}", page.cursor);
        let mut received = page.items.iter().peekable();
        for expected in self.after(user, from).take_while(|item| item.id <= page.cursor) {
            let Some(item) = received.next_if(|item| item.id <= expected.id) else {
                ensure!(!self.is_due(expected), "the inbox of {name} lacks {expected:?}");
                continue;
            };
            let content = (item.reason, item.room_id, item.seq, item.user.clone(), item.text.clone());
            let is_match = item.id == expected.id && content == expected.content;
            ensure!(is_match, "the inbox of {name} has {item:?} instead of {expected:?}");
            counts.increment(match item.reason {
                InboxReason::Mention => "mentions received",
                InboxReason::Direct => "direct messages received",
                InboxReason::Alert => "alerts received",
                _ => "escalations received",
            });
        }
        received.next().map_or(Ok(()), |item| Err(format!("the inbox of {name} has the unexpected {item:?}")))
    }

    /// Checks that a server that has applied `applied` has no item after `cursor`.
    pub fn check_nothing_after(&self, user: usize, cursor: Lamport, applied: LogIndex) -> Result<(), String> {
        let unread = self.after(user, cursor).find(|item| self.is_due(item) && item.index <= applied);
        unread.map_or(Ok(()), |item| Err(format!("{} has not received {item:?}", USERS[user])))
    }
}
