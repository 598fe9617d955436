//! Room subscriptions over HTTP. Parses the request parameters and tracks which rooms still need to be looked up and
//! subscribed to.

mod inbox;
mod rewrite;
mod stream;

pub(super) use inbox::{check_not_topic as check_not_inbox_topic, is_topic as is_inbox_topic};
pub(super) use rewrite::{Rewriter, StreamEncoding};
#[cfg(test)]
pub(super) use stream::END;
pub use stream::StreamFormat;
pub(super) use stream::json as stream_json;
pub(crate) use stream::{PollId, TEST_ITEM};

use super::{HttpError, HttpRequest, parameter, publish};
use crate::limits;
use crate::model::{Request, Response, RoomInfo, StartAt, StopAt};
use crate::protocol::websocket::frame;
use crate::types::{Lamport, Position, RoomId, Seq, Span};
use inbox::InboxStream;
use rewrite::part_of;
use stream::{item_id, parse_item_id};

/// Timer ticks between keepalives. ntfy clients expect one every 45 seconds.
const KEEPALIVE_TICKS: u8 = 9;

/// The start of a room.
const ALL: StartAt = StartAt::AfterSeq(Seq(0));

const ID: &[&str] = &["x-id", "id"];
pub(super) const POLL: &[&str] = &["x-poll", "poll", "po"];

/// The state of a connection that subscribes to rooms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpSubscriber {
    pub(super) encoding: StreamEncoding,
    /// The start of file URLs for this client.
    base_url: Option<Box<str>>,
    /// The comma-separated room names, as requested.
    rooms: Box<str>,
    from: StartAt,
    /// The time of the request, in Unix milliseconds.
    started_ms: u64,
    /// The cluster's Lamport time when the first of the initial lookups was answered.
    clock: Option<Lamport>,
    /// Whether `since` is an id that this cluster has not issued, so that the stream starts over.
    has_new_history: bool,
    /// Whether the response ends after the existing messages.
    is_poll: bool,
    /// Indexes into `rooms` of the rooms that have not been found yet.
    missing: Vec<u8>,
    /// The number of lookups in flight.
    lookups_in_flight: u8,
    /// Whether any lookup in the current batch was answered from state that may be out of date.
    is_stale: bool,
    /// Whether a missing room may have been created since the lookups in flight were sent.
    needs_retry: bool,
    /// The rooms found so far, without duplicates.
    found: Vec<FoundRoom>,
    /// The number of rooms in `found` that have not been subscribed to yet. All subscriptions start together after the
    /// last lookup finishes, so that events from different rooms are merged in order.
    unsubscribed: u8,
    /// Whether the initial lookups are complete. A room that is found later must have been created in the meantime.
    is_initialized: bool,
    /// The number of subscriptions that have not ended.
    open: u8,
    ticks: u8,
    /// Present if one of the names is an inbox topic.
    inbox: Option<Box<InboxStream>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct FoundRoom {
    id: RoomId,
    /// The index of its name in the request.
    name: u8,
    /// The position of its last event at the time of the lookup.
    last: Position,
    has_messages: bool,
}

const _: () = assert!(limits::HTTP_ROOMS_MAX <= u8::MAX as usize);

impl HttpSubscriber {
    /// Parses a subscription request.
    ///
    /// # Errors
    /// Fails if a parameter is invalid or unsupported.
    pub(super) fn new(
        request: &HttpRequest,
        form: StreamFormat,
        rooms: &str,
        now_ms: u64,
    ) -> Result<HttpSubscriber, HttpError> {
        let get = |names: &[&str]| parameter(request, names).unwrap_or_default();
        let is_poll = matches!(&*get(POLL).to_lowercase(), "1" | "yes" | "true");
        // This is how ntfy's iOS app fetches the item that the relay has announced.
        let is_inbox_poll = is_poll && inbox::is_topic(rooms) && !rooms.contains(',');
        let only = super::PollId::parse(&get(ID)).filter(|_| is_inbox_poll);
        for (names, what) in [
            (if only.is_some() { &[] } else { ID }, "id"),
            (publish::MESSAGE, "message"),
            (publish::TITLE, "title"),
            (publish::TAGS, "tags"),
            (publish::PRIORITY, "priority"),
        ] {
            let given = get(names);
            if !given.is_empty() && !given.starts_with("u=") {
                let text = format!("filtering by `{what}` is not supported: filter on the client instead");
                return Err(HttpError::new(400, "not_offered", &text));
            }
        }
        let since = request.header("Last-Event-ID").filter(|id| !id.is_empty());
        let since = since.unwrap_or_else(|| get(&["x-since", "since", "si"]));
        check_room_count(rooms)?;
        let (mut from, encoding) = (parse_since(&since, is_poll)?, StreamEncoding::for_request(request, form));
        let inbox = inbox_topics(rooms).next().map(|topic| {
            // The rooms are subscribed to repeatedly, so their start must not move.
            if let StartAt::Ago(ms) = from {
                from = StartAt::Time(now_ms.saturating_sub(ms));
            }
            let start = parse_item_id(&since).map_or(from, StartAt::After);
            Box::new(InboxStream::new(topic, encoding, start, is_poll).limited_to(only, now_ms))
        });
        Ok(HttpSubscriber {
            encoding,
            base_url: None,
            inbox,
            rooms: rooms.into(),
            from,
            started_ms: now_ms,
            clock: None,
            has_new_history: false,
            needs_retry: false,
            is_poll,
            missing: room_indexes(rooms),
            lookups_in_flight: 0,
            is_stale: false,
            found: Vec::new(),
            unsubscribed: 0,
            is_initialized: false,
            open: 0,
            ticks: 0,
        })
    }

    /// Returns true if the response ends after the existing messages.
    #[must_use]
    pub fn is_poll(&self) -> bool {
        self.is_poll
    }

    /// Returns true once the initial lookups have been answered from up-to-date state.
    pub(super) fn is_initialized(&self) -> bool {
        self.is_initialized
    }

    /// Records the cluster's Lamport time. Call it before passing on the result of a lookup.
    pub(crate) fn observe_clock(&mut self, clock: Lamport) {
        self.clock.get_or_insert(clock);
    }

    pub(super) fn set_base_url(&mut self, base_url: &str) {
        self.base_url = Some(base_url.into());
        if let Some(inbox) = &mut self.inbox {
            inbox.base_url = Some(base_url.into());
        }
    }

    /// Returns the name in a lookup, if the subscriber will wait for a missing room of that name.
    pub(crate) fn awaited_name(&self, lookup: u64) -> Option<&str> {
        room_names(&self.rooms).nth(usize::try_from(lookup).ok()?).filter(|_| !self.is_poll)
    }

    /// Returns a room's name as the client spelled it.
    pub(super) fn topic(&self, room: RoomId) -> Option<&str> {
        let found = self.found.iter().find(|found| found.id == room)?;
        room_names(&self.rooms).nth(found.name.into())
    }

    /// See `HttpProtocol::rewriter`.
    pub(super) fn rewriter<'a>(&'a self, (room, name): (RoomId, &'a str), events: &[u8]) -> Option<Rewriter<'a>> {
        self.encoding.rewriter([name, self.topic(room).unwrap_or(name)], self.base_url.as_deref(), events)
    }

    /// Returns lookups for the missing rooms. If lookups are in flight, the new ones follow when those are answered.
    pub fn next_lookups(&mut self) -> Vec<Request> {
        self.needs_retry = self.lookups_in_flight > 0;
        if self.needs_retry {
            return Vec::new();
        }
        let missing = (0..).zip(room_names(&self.rooms)).filter(|(index, _)| self.missing.contains(index));
        let lookup = |(index, name): (u8, &str)| {
            let (id, name, fresh) = (u64::from(index), name.to_string(), !self.is_initialized);
            Request::Lookup { id, name, fresh }
        };
        let lookups: Vec<Request> = missing.map(lookup).collect();
        self.lookups_in_flight = lookups.len() as u8;
        lookups
    }

    /// Handles a response from the node. Returns the follow-up requests and whether the stream is complete.
    pub fn on_response(&mut self, response: &Response) -> (Vec<Request>, bool) {
        let (mut requests, is_done) = self.track_rooms(response);
        let Some(inbox) = &mut self.inbox else { return (requests, is_done) };
        inbox.record(response);
        inbox.adopt_rooms(&mut requests);
        (requests, false)
    }

    pub(super) fn first_inbox_request(&self) -> Option<Request> {
        self.inbox.as_ref().map(|inbox| inbox.first_request())
    }

    /// Records the cursor of the inbox's first page, which precedes the room lookups.
    pub(super) fn start_inbox(&mut self, cursor: Lamport) {
        self.has_new_history = matches!(self.from, StartAt::After(id) if id > cursor);
        if self.from == StartAt::Last(0) {
            self.from = StartAt::After(cursor);
        }
        if self.missing.is_empty() {
            (self.is_initialized, self.clock) = (true, Some(cursor));
        }
    }

    /// Writes the inbox items that are due. Returns the follow-up requests and whether the stream is complete.
    pub(super) fn advance_inbox(&mut self, out: &mut Vec<u8>) -> (Vec<Request>, bool) {
        // A room that is being looked up may have events that precede the items.
        let knows_rooms = self.is_initialized && self.lookups_in_flight == 0;
        let Some(inbox) = self.inbox.as_mut().filter(|_| knows_rooms) else { return (Vec::new(), false) };
        let (requests, is_done) = inbox.advance(out);
        (requests, is_done && (inbox.merges() || self.open == 0))
    }

    pub(super) fn merges_inbox(&self) -> bool {
        self.inbox.as_ref().is_some_and(|inbox| inbox.merges())
    }

    /// See `HttpProtocol::merge_events`.
    pub(super) fn merge_events(&mut self, (room, name): (RoomId, &str), events: &[u8], out: &mut Vec<u8>) -> usize {
        let Some(mut inbox) = self.inbox.take() else { return 0 };
        let (format, mut used) = (self.encoding.format, 0);
        while used < limits::STREAM_REWRITE_BYTES
            && let Some((time, event)) = format.first_event(&events[used..])
            && inbox.admit_event(room, time, out)
        {
            match self.rewriter((room, name), event) {
                Some(rewriter) => _ = rewriter.rewrite(event, out),
                None => out.extend_from_slice(event),
            }
            used += event.len();
        }
        self.inbox = Some(inbox);
        used
    }

    fn track_rooms(&mut self, response: &Response) -> (Vec<Request>, bool) {
        match response {
            Response::Room { id, room, fresh } => {
                self.record_lookup(*id, room.as_ref(), *fresh);
                if self.lookups_in_flight > 0 {
                    return (Vec::new(), false);
                }
                let requests = self.finish_lookups();
                // A poll ends immediately if none of its rooms exist. A stream stays open and waits for them to be
                // created.
                (requests, self.is_poll && self.is_initialized && self.open == 0)
            }
            Response::End { .. } if self.is_poll => {
                self.open = self.open.saturating_sub(1);
                (Vec::new(), self.open == 0)
            }
            _ => (Vec::new(), false),
        }
    }

    fn record_lookup(&mut self, lookup: u64, room: Option<&RoomInfo>, is_fresh: bool) {
        self.lookups_in_flight = self.lookups_in_flight.saturating_sub(1);
        self.is_stale |= !is_fresh;
        let Some(info) = room else { return };
        let name = lookup as u8;
        self.missing.retain(|&index| index != name);
        if self.found.iter().all(|found| found.id != info.room) {
            self.found.push(FoundRoom { id: info.room, name, last: info.position, has_messages: info.seq > Seq(0) });
            self.unsubscribed += 1;
        }
    }

    /// Returns the requests that follow a complete batch of lookups.
    fn finish_lookups(&mut self) -> Vec<Request> {
        let is_stale = std::mem::take(&mut self.is_stale);
        // Without a quorum, the results may be stale. A poll accepts them if all its rooms were found, and returns the
        // messages that this server has. A stream retries until they are fresh, because the server may have just
        // started replaying its log.
        if is_stale && !self.is_initialized && !(self.is_poll && self.missing.is_empty()) {
            let all = room_indexes(&self.rooms);
            (self.missing, self.found, self.unsubscribed, self.clock) = (all, Vec::new(), 0, None);
            if self.from == StartAt::Last(0) {
                // Messages that are posted before the next attempt are new to this client.
                self.from = StartAt::Time(self.started_ms);
            }
            return Vec::new();
        }
        // An id that this cluster has not issued yet comes from another cluster or a replaced history, so it says
        // nothing about which messages the client has.
        if matches!((self.from, self.clock), (StartAt::After(id), Some(clock)) if id > clock && !is_stale) {
            (self.from, self.has_new_history) = (ALL, true);
        }
        let new = std::mem::take(&mut self.unsubscribed);
        self.open += new;
        let mut requests: Vec<_> = self.found.iter().rev().take(new.into()).map(|room| self.subscribe(room)).collect();
        self.is_initialized = true;
        if self.needs_retry && !self.is_poll {
            requests.extend(self.next_lookups());
        }
        requests
    }

    fn subscribe(&self, room: &FoundRoom) -> Request {
        let from = match self.from {
            // A room created after the subscription started contains only new messages.
            _ if self.is_initialized => ALL,
            // The client is told that the stream is open before the node handles this request.
            StartAt::Last(0) => StartAt::Position(room.last.next()),
            from => from,
        };
        // `StopAt::Here` is sufficient for a poll, because the lookup already waited for this server to catch up.
        let until = if self.is_poll { StopAt::Here } else { StopAt::Forever };
        Request::Subscribe { id: 0, room: room.id, from, until }
    }

    /// Appends the `open` event.
    pub(super) fn write_open(&self, now_ms: u64, out: &mut Vec<u8>) {
        let format = self.encoding.format;
        let id = self.resume_id().filter(|_| format == StreamFormat::Sse);
        let id = id.map_or(String::new(), |id| format!("id: {id}\n"));
        self.encoding.write((id + &format.control("open", &self.rooms, now_ms, self.has_new_history)).as_bytes(), out);
    }

    /// Returns a `since` value that denotes the start of this stream, whenever it is used. An SSE client that reconnects
    /// before it has received a message sends it back.
    fn resume_id(&self) -> Option<String> {
        match (self.inbox.as_deref(), self.from) {
            (Some(inbox), StartAt::Last(_)) if inbox.has_items() => return None,
            (Some(&InboxStream { start: StartAt::After(item), .. }), StartAt::After(id)) if item > id => {
                return Some(item_id(item));
            }
            _ => {}
        }
        match self.from {
            // The first message follows at once and has an id of its own.
            StartAt::Last(1..) if self.found.iter().any(|room| room.has_messages) => None,
            StartAt::Last(_) => self.clock.map(Lamport::message_id),
            StartAt::Ago(ms) => Some((self.started_ms.saturating_sub(ms) / 1000).to_string()),
            StartAt::Time(ms) => Some((ms / 1000).to_string()),
            StartAt::After(id) => Some(id.message_id()),
            StartAt::AfterSeq(_) | StartAt::Position(_) => Some(Lamport(0).message_id()),
        }
    }

    /// Counts a timer tick, and appends a keepalive if one is due.
    pub(super) fn keepalive_tick(&mut self, now_ms: u64, out: &mut Vec<u8>) {
        self.ticks = (self.ticks + 1) % KEEPALIVE_TICKS;
        if self.ticks == 0 {
            let format = self.encoding.format;
            self.encoding.write(format.control("keepalive", &self.rooms, now_ms, false).as_bytes(), out);
            if format == StreamFormat::Socket {
                frame::ping(out);
            }
        }
    }
}

/// Fails if a comma-separated list has no rooms or too many.
pub(super) fn check_room_count(rooms: &str) -> Result<(), HttpError> {
    let count = room_names(rooms).count();
    if count == 0 || count > limits::HTTP_ROOMS_MAX {
        let text = format!("specify 1 to {} comma-separated rooms", limits::HTTP_ROOMS_MAX);
        return Err(HttpError::new(400, "bad_rooms", &text));
    }
    Ok(())
}

/// Splits a comma-separated list of room names.
pub(super) fn room_names(rooms: &str) -> impl Iterator<Item = &str> {
    rooms.split(',').filter(|room| !room.is_empty())
}

/// Returns the inbox topics in a comma-separated list.
pub(super) fn inbox_topics(topics: &str) -> impl Iterator<Item = &str> {
    room_names(topics).filter(|name| inbox::is_topic(name))
}

/// Returns the indexes of the other names in the list.
fn room_indexes(topics: &str) -> Vec<u8> {
    (0..).zip(room_names(topics)).filter(|(_, name)| !inbox::is_topic(name)).map(|(index, _)| index).collect()
}

/// Parses `since`: `all`, `latest`, `none`, a message ID, a Unix timestamp in seconds, or a duration.
fn parse_since(since: &str, is_poll: bool) -> Result<StartAt, HttpError> {
    let is_number = !since.is_empty() && since.bytes().all(|byte| byte.is_ascii_digit());
    let number = || since.parse::<u64>().unwrap_or(u64::MAX);
    let is_ntfy_id =
        since.len() == 12 && since.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    // Other units are too likely in a random ID.
    let has_short_units =
        since.split(|c: char| c.is_ascii_digit()).all(|unit| ["", "ms", "s", "m", "h", "d"].contains(&unit));
    // Both precede the room event with the same time.
    if let Some(id) = part_of(since).or_else(|| parse_item_id(since)) {
        return Ok(StartAt::After(Lamport(id.0.saturating_sub(1))));
    }
    Ok(match since {
        "" if is_poll => ALL,
        "" | "none" => StartAt::Last(0),
        "all" => ALL,
        "latest" => StartAt::Last(1),
        // Message IDs have at least 12 digits, whereas Unix timestamps in seconds will stay shorter for thousands of
        // years.
        _ if is_number && since.len() >= 12 => StartAt::After(Lamport(number())),
        _ if is_number => StartAt::Time(number().saturating_mul(1000)),
        // The client last talked to an ntfy server at this address, so it has none of this cluster's messages.
        _ if is_ntfy_id && !(has_short_units && Span::parse(since).is_some()) => ALL,
        _ => StartAt::Ago(Span::parse(since).map(Span::as_ms).ok_or_else(|| {
            let text = format!(
                "invalid `since` \"{since}\": use all, latest, none, a message ID, a Unix timestamp, or a duration \
                 such as 10m"
            );
            HttpError::new(400, "bad_since", &text)
        })?),
    })
}

#[cfg(test)]
mod tests;
