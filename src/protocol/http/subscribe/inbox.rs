//! An account's inbox as a personal ntfy topic, alone or in one stream with rooms.
//!
//! A client resumes all its topics from one id, so items and room events are sent in Lamport order, an item before the
//! event that caused it:
//!
//! - A room event waits until the inbox has been read up to its time.
//! - An item waits until the rooms have caught up with it. An open-ended subscription does not report that, so for each
//!   page of items the rooms are subscribed to up to their current end, and then open-ended again.

use std::collections::VecDeque;
use std::sync::Arc;

use super::rewrite::StreamEncoding;
use super::stream::{PollId, StreamFormat, TEST_ITEM};
use crate::limits;
use crate::model::{
    Button, ButtonKind, INBOX_TOPIC_PREFIX, InboxItem, InboxPage, Request, Response, StartAt, StopAt, TAKE_PATH,
    Watched,
};
use crate::protocol::http::HttpError;
use crate::types::{Lamport, RoomId};

/// The request id of subscriptions that end.
const CATCH_UP: u64 = 1;

pub(in crate::protocol::http) fn is_topic(name: &str) -> bool {
    name.get(..INBOX_TOPIC_PREFIX.len()).is_some_and(|start| start.eq_ignore_ascii_case(INBOX_TOPIC_PREFIX))
}

/// Rejects an inbox topic as the destination of a post.
pub(in crate::protocol::http) fn check_not_topic(room: &str) -> Result<(), HttpError> {
    let text = "an inbox topic accepts no posts: post to a room, and mention the user as @NAME";
    if is_topic(room) { Err(HttpError::new(403, "read_only_topic", text)) } else { Ok(()) }
}

/// The inbox side of a subscription.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::protocol::http) struct InboxStream {
    /// The topic as the client spelled it.
    topic: Box<str>,
    encoding: StreamEncoding,
    /// The start of file URLs for this client.
    pub base_url: Option<Box<str>>,
    pub start: StartAt,
    is_poll: bool,
    /// The id of the only item that the poll asks for.
    only: Option<PollId>,
    /// The time up to which the inbox has been read.
    cursor: Lamport,
    /// Items that have been read but not written. At most one page.
    items: VecDeque<InboxItem>,
    has_more: bool,
    is_reading: bool,
    rooms: Vec<MergedRoom>,
    /// Whether the rooms may have unsent events that must precede `items`, or the end of a poll.
    is_catching_up: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct MergedRoom {
    id: RoomId,
    /// Where its unsent events start.
    from: StartAt,
    state: RoomState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RoomState {
    NeedsSubscription,
    /// The node has not confirmed the subscription that ends. An `End` belongs to an earlier one.
    Requested,
    CatchingUp,
    CaughtUp,
    Live,
}

impl InboxStream {
    pub fn new(topic: &str, encoding: StreamEncoding, start: StartAt, is_poll: bool) -> InboxStream {
        InboxStream {
            topic: topic.into(),
            encoding,
            base_url: None,
            start,
            is_poll,
            only: None,
            cursor: Lamport(0),
            items: VecDeque::new(),
            has_more: false,
            is_reading: true,
            rooms: Vec::new(),
            is_catching_up: true,
        }
    }

    /// Makes a poll return at most the item with this id, without the events that clear notifications.
    pub fn limited_to(self, only: Option<PollId>, now_ms: u64) -> InboxStream {
        match only.map(|only| only.item) {
            None => self,
            Some(TEST_ITEM) => {
                let item = InboxItem::test(TEST_ITEM, now_ms, false);
                InboxStream { only, start: StartAt::Last(0), items: [item].into(), ..self }
            }
            Some(id) => InboxStream { only, start: StartAt::After(id.previous()), ..self },
        }
    }

    pub fn first_request(&self) -> Request {
        Request::Inbox { id: 0, from: self.start, watch: !self.is_poll }
    }

    pub fn has_items(&self) -> bool {
        !self.items.is_empty()
    }

    /// Returns whether room events are merged in order. Raw streams have no ids, so they cannot be resumed anyway.
    pub fn merges(&self) -> bool {
        self.encoding.format != StreamFormat::Raw
    }

    /// Takes over the room subscriptions among `requests`.
    pub fn adopt_rooms(&mut self, requests: &mut Vec<Request>) {
        requests.retain(|request| match *request {
            Request::Subscribe { room, from, .. } if self.merges() => {
                self.rooms.push(MergedRoom { id: room, from, state: RoomState::NeedsSubscription });
                false
            }
            _ => true,
        });
    }

    pub fn record(&mut self, response: &Response) {
        match *response {
            Response::Inbox { ref page, .. } => self.record_page(page),
            Response::Changed(Watched::Inbox) => self.has_more = true,
            Response::Subscribed { room, exists: false, .. } => self.rooms.retain(|other| other.id != room),
            Response::Subscribed { id: CATCH_UP, room, .. } => {
                self.change_state(room, RoomState::Requested, RoomState::CatchingUp);
            }
            Response::End { room } => self.change_state(room, RoomState::CatchingUp, RoomState::CaughtUp),
            _ => {}
        }
    }

    fn record_page(&mut self, page: &InboxPage) {
        self.items.extend(page.items.iter().filter(|item| self.only.is_none_or(|only| only.item == item.id)).cloned());
        let has_more = page.more && self.only.is_none_or(|only| page.cursor < only.item);
        (self.cursor, self.has_more, self.is_reading) = (page.cursor, has_more, false);
        if self.is_poll || self.has_items() {
            self.is_catching_up = true;
            self.rooms.iter_mut().for_each(|room| room.state = RoomState::NeedsSubscription);
        }
    }

    fn change_state(&mut self, id: RoomId, old: RoomState, new: RoomState) {
        if let Some(room) = self.rooms.iter_mut().find(|room| room.id == id && room.state == old) {
            room.state = new;
        }
    }

    /// Writes the items that precede a room's next event. Returns whether that event must be written now. If not, call
    /// [`InboxStream::advance`].
    pub fn admit_event(&mut self, id: RoomId, time: Lamport, out: &mut Vec<u8>) -> bool {
        if time > self.cursor {
            // Events are offered in order, so all earlier ones have been sent.
            self.finish_catching_up(out);
            self.has_more |= !self.is_poll;
            return false;
        }
        self.write_items(time, out);
        self.rooms.iter_mut().filter(|room| room.id == id).for_each(|room| room.from = StartAt::After(time));
        true
    }

    /// Writes the items that are due. Returns the next requests, and whether a poll is complete.
    pub fn advance(&mut self, out: &mut Vec<u8>) -> (Vec<Request>, bool) {
        if self.rooms.iter().all(|room| room.state == RoomState::CaughtUp) {
            self.finish_catching_up(out);
        }
        let mut requests = Vec::new();
        for room in self.rooms.iter_mut().filter(|room| room.state == RoomState::NeedsSubscription) {
            let (id, until, state) = match (self.is_catching_up, self.is_poll) {
                (true, _) => (CATCH_UP, StopAt::Here, RoomState::Requested),
                (false, false) => (0, StopAt::Forever, RoomState::Live),
                (false, true) => continue,
            };
            room.state = state;
            requests.push(Request::Subscribe { id, room: room.id, from: room.from, until });
        }
        if self.has_more && !self.is_catching_up && !self.is_reading {
            self.is_reading = true;
            requests.push(Request::Inbox { id: 0, from: StartAt::After(self.cursor), watch: !self.is_poll });
        }
        (requests, self.is_poll && !self.is_catching_up && !self.is_reading)
    }

    fn finish_catching_up(&mut self, out: &mut Vec<u8>) {
        if !std::mem::take(&mut self.is_catching_up) {
            return;
        }
        self.write_items(self.cursor, out);
        self.items = VecDeque::new();
        for room in &mut self.rooms {
            room.state = RoomState::NeedsSubscription;
            // A start that is relative to the end of the room would move with every new message.
            if matches!(room.from, StartAt::Last(_)) {
                room.from = StartAt::After(self.cursor);
            }
        }
    }

    fn write_items(&mut self, until: Lamport, out: &mut Vec<u8>) {
        while let Some(mut item) = self.items.pop_front_if(|item| item.id <= until) {
            if let (Some(file), Some(base_url)) = (&mut item.file, &self.base_url) {
                file.url = format!("{base_url}{}", file.attachment.path());
            }
            let format = self.encoding.format;
            let more = self.only.map_or(0, |only| only.more);
            // A summary gets no link.
            if let (Some(token), Some(base_url), 0) = (item.take_token.take(), &self.base_url, more) {
                add_take_buttons(&mut item, &format!("{base_url}/{TAKE_PATH}{}", token.0));
            }
            let clears = format.clear_events(&self.topic, &item).filter(|_| self.only.is_none());
            for event in clears.chain([format.inbox_item(&self.topic, &item, more)]) {
                self.encoding.write(event.as_bytes(), out);
            }
        }
    }
}

/// Puts a button that takes the alert before the sender's own, and one that snoozes it after them, as far as they fit.
fn add_take_buttons(item: &mut InboxItem, url: &str) {
    let button = |label: &str, body: &str| Button {
        kind: ButtonKind::Http,
        label: label.into(),
        clear: true,
        url: url.into(),
        method: "POST".into(),
        body: body.into(),
        ..Button::default()
    };
    let buttons = &mut Arc::make_mut(item.presentation.get_or_insert_default()).buttons;
    buttons.insert(0, button("Take", ""));
    buttons.push(button("Snooze 1 hour", "for=1h"));
    buttons.truncate(limits::APP_BUTTONS_MAX);
}
