//! Room subscriptions over HTTP. Parses the request parameters and tracks which rooms still need to be looked up and
//! subscribed to.

use super::error::HttpError;
use super::publish::{self, parameter};
use super::request::HttpRequest;
use super::stream::StreamFormat;
use crate::limits;
use crate::model::{Request, Response, StartAt, StopAt};
use crate::types::{Lamport, RoomId, Seq, Span};

/// Timer ticks between keepalives. ntfy clients expect one every 45 seconds.
const KEEPALIVE_TICKS: u8 = 9;

/// The state of a connection that subscribes to rooms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpSubscriber {
    pub form: StreamFormat,
    /// The comma-separated room names, as requested.
    pub rooms: Box<str>,
    from: StartAt,
    /// Whether the response ends after the existing messages.
    is_poll: bool,
    /// Indexes into `rooms` of the rooms that have not been found yet.
    missing: Vec<u8>,
    /// The number of lookups in flight.
    lookups_in_flight: u8,
    /// Whether any lookup in the current batch was answered from state that may be out of date.
    is_stale: bool,
    /// The rooms found so far, without duplicates.
    found: Vec<RoomId>,
    /// The number of rooms in `found` that have not been subscribed to yet. All subscriptions start together after the
    /// last lookup finishes, so that events from different rooms are merged in order.
    unsubscribed: u8,
    /// Whether the initial lookups are complete. A room that is found later must have been created in the meantime.
    is_initialized: bool,
    /// The number of subscriptions that have not ended.
    open: u8,
    ticks: u8,
}

const _: () = assert!(limits::HTTP_ROOMS_MAX <= u8::MAX as usize);

impl HttpSubscriber {
    /// Parses a subscription request.
    ///
    /// # Errors
    /// Fails if a parameter is invalid or unsupported.
    pub fn new(request: &HttpRequest, form: StreamFormat, rooms: &str) -> Result<HttpSubscriber, HttpError> {
        let get = |names: &[&str]| parameter(request, names).unwrap_or_default();
        let is_poll = matches!(&*get(&["x-poll", "poll", "po"]).to_lowercase(), "1" | "yes" | "true");
        for (names, what) in [
            (&["x-id", "id"][..], "id"),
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
        let count = count_rooms(rooms)?;
        let from = parse_since(&since, is_poll)?;
        Ok(HttpSubscriber {
            form,
            rooms: rooms.into(),
            from,
            is_poll,
            missing: (0..count as u8).collect(),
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

    /// Returns lookups for the missing rooms, unless lookups are already in flight.
    pub fn next_lookups(&mut self) -> Vec<Request> {
        if self.lookups_in_flight > 0 {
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
        match response {
            Response::Room { id, room, fresh } => {
                self.lookups_in_flight = self.lookups_in_flight.saturating_sub(1);
                // Without a quorum, the result may be stale. A poll accepts a stale result if the room was found, and
                // returns the messages that this server has. In all other cases, retry until the result is fresh,
                // because the server may have just started replaying its log.
                self.is_stale |= !(*fresh || (self.is_poll && room.is_some()));
                if let Some(info) = room {
                    self.missing.retain(|&index| u64::from(index) != *id);
                    if !self.found.contains(&info.room) {
                        self.found.push(info.room);
                        self.unsubscribed += 1;
                    }
                }
                if self.lookups_in_flight > 0 {
                    return (Vec::new(), false);
                }
                if std::mem::take(&mut self.is_stale) && !self.is_initialized {
                    let all = (0..room_names(&self.rooms).count() as u8).collect();
                    (self.missing, self.found, self.unsubscribed) = (all, Vec::new(), 0);
                    return (Vec::new(), false);
                }
                let new = usize::from(std::mem::take(&mut self.unsubscribed));
                self.open += new as u8;
                let requests = self.found.iter().rev().take(new).map(|&room| self.subscribe(room)).collect();
                self.is_initialized = true;
                // A poll ends immediately if none of its rooms exist. A stream stays open and waits for them to be
                // created.
                (requests, self.is_poll && self.open == 0)
            }
            Response::End { .. } if self.is_poll => {
                self.open = self.open.saturating_sub(1);
                (Vec::new(), self.open == 0)
            }
            _ => (Vec::new(), false),
        }
    }

    fn subscribe(&self, room: RoomId) -> Request {
        // A room created after the subscription started contains only new messages.
        let from = if self.is_initialized { StartAt::AfterSeq(Seq(0)) } else { self.from };
        // `StopAt::Here` is sufficient for a poll, because the lookup already waited for this server to catch up.
        Request::Subscribe { id: 0, room, from, until: if self.is_poll { StopAt::Here } else { StopAt::Forever } }
    }

    /// Counts a timer tick. Returns true if a keepalive is due.
    pub fn keepalive_tick(&mut self) -> bool {
        self.ticks = if self.ticks == KEEPALIVE_TICKS { 1 } else { self.ticks + 1 };
        self.ticks == KEEPALIVE_TICKS
    }
}

/// Counts the rooms in a comma-separated list. Fails if there are none or too many.
pub(super) fn count_rooms(rooms: &str) -> Result<usize, HttpError> {
    let count = room_names(rooms).count();
    if count == 0 || count > limits::HTTP_ROOMS_MAX {
        let text = format!("specify 1 to {} comma-separated rooms", limits::HTTP_ROOMS_MAX);
        return Err(HttpError::new(400, "bad_rooms", &text));
    }
    Ok(count)
}

/// Splits a comma-separated list of room names.
pub(super) fn room_names(rooms: &str) -> impl Iterator<Item = &str> {
    rooms.split(',').filter(|room| !room.is_empty())
}

/// Parses `since`: `all`, `latest`, `none`, a message ID, a Unix timestamp in seconds, or a duration.
fn parse_since(since: &str, is_poll: bool) -> Result<StartAt, HttpError> {
    let is_number = !since.is_empty() && since.bytes().all(|byte| byte.is_ascii_digit());
    let number = || since.parse::<u64>().unwrap_or(u64::MAX);
    Ok(match since {
        "" if is_poll => StartAt::AfterSeq(Seq(0)),
        "" | "none" => StartAt::Last(0),
        "all" => StartAt::AfterSeq(Seq(0)),
        "latest" => StartAt::Last(1),
        // Message IDs have at least 12 digits, whereas Unix timestamps in seconds will stay shorter for thousands of
        // years.
        _ if is_number && since.len() >= 12 => StartAt::After(Lamport(number())),
        _ if is_number => StartAt::Time(number().saturating_mul(1000)),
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
mod tests {
    use super::*;
    use crate::model::RoomInfo;
    use crate::types::Position;

    fn request(query: &[(&str, &str)]) -> HttpRequest {
        let query = query.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
        HttpRequest { query, ..HttpRequest::default() }
    }

    fn found(id: u64, room: u64) -> Response {
        let (name, topic) = ("x".to_string(), String::new());
        let room = RoomInfo {
            room: RoomId(room),
            name,
            topic,
            members: 0,
            position: Position(9),
            seq: Seq(9),
            ..RoomInfo::default()
        };
        Response::Room { id, room: Some(room), fresh: true }
    }

    #[test]
    fn parses_all_ntfy_since_values() {
        for (since, wanted) in [
            ("", StartAt::Last(0)),
            ("all", StartAt::AfterSeq(Seq(0))),
            ("latest", StartAt::Last(1)),
            ("000000070000", StartAt::After(Lamport(70_000))),
            ("1795179600", StartAt::Time(1_795_179_600_000)),
            ("1h30m", StartAt::Ago(5_400_000)),
            ("0.5s", StartAt::Ago(500)),
        ] {
            assert_eq!(parse_since(since, false), Ok(wanted), "{since}");
        }
        assert_eq!(parse_since("", true), Ok(StartAt::AfterSeq(Seq(0))));
        for bad in ["soon", "10", "5x", "m"] {
            assert_eq!(parse_since(bad, false).is_err(), bad != "10", "{bad}");
        }
    }

    #[test]
    fn a_poll_ends_after_its_last_room() {
        let mut subscriber =
            HttpSubscriber::new(&request(&[("poll", "1"), ("since", "latest")]), StreamFormat::Json, "a,b,c,A")
                .unwrap();
        let nothing = (Vec::new(), false);
        assert_eq!(subscriber.next_lookups().len(), 4);
        assert_eq!(subscriber.on_response(&found(0, 7)), nothing);
        assert_eq!(subscriber.on_response(&Response::Room { id: 1, room: None, fresh: true }), nothing);
        // Lookups in flight are not repeated, however long they take.
        assert!(!subscriber.keepalive_tick() && subscriber.next_lookups().is_empty());
        assert_eq!(subscriber.on_response(&found(2, 8)), nothing);
        // The fourth name, `A`, differs from the first only in case and resolves to the same room.
        let (requests, is_done) = subscriber.on_response(&found(3, 7));
        let wanted =
            |room| Request::Subscribe { id: 0, room: RoomId(room), from: StartAt::Last(1), until: StopAt::Here };
        assert_eq!((requests, is_done), (vec![wanted(8), wanted(7)], false));
        assert_eq!(subscriber.on_response(&Response::End { room: RoomId(7) }), nothing);
        assert_eq!(subscriber.on_response(&Response::End { room: RoomId(8) }), (Vec::new(), true));
    }

    #[test]
    fn a_room_created_later_is_read_from_the_start() {
        let mut subscriber = HttpSubscriber::new(&request(&[]), StreamFormat::Json, "a").unwrap();
        assert_eq!(subscriber.next_lookups().len(), 1);
        assert_eq!(subscriber.on_response(&Response::Room { id: 0, room: None, fresh: true }), (Vec::new(), false));
        let keepalives = (0..18).filter(|_| subscriber.keepalive_tick()).count();
        assert_eq!((keepalives, subscriber.next_lookups().len()), (2, 1));
        let (requests, _) = subscriber.on_response(&found(0, 7));
        assert!(matches!(
            &requests[..],
            [Request::Subscribe { from: StartAt::AfterSeq(Seq(0)), until: StopAt::Forever, .. }]
        ));
        assert_eq!(subscriber.next_lookups(), []);
    }

    #[test]
    fn stale_lookups_are_retried() {
        let since = [("since", "000000000070")];
        let mut subscriber = HttpSubscriber::new(&request(&since), StreamFormat::Json, "a,b").unwrap();
        subscriber.next_lookups();
        assert_eq!(subscriber.on_response(&found(0, 7)), (Vec::new(), false));
        assert_eq!(subscriber.on_response(&Response::Room { id: 1, room: None, fresh: false }), (Vec::new(), false));
        assert_eq!(subscriber.next_lookups().len(), 2, "merged rooms must be subscribed together");
        subscriber.on_response(&found(0, 7));
        let (requests, _) = subscriber.on_response(&found(1, 8));
        assert!(
            matches!(&requests[..], [Request::Subscribe { from: StartAt::After(Lamport(70)), .. }, _]),
            "{requests:?}"
        );
    }

    #[test]
    fn rejects_filters_and_too_many_rooms() {
        assert_eq!(
            HttpSubscriber::new(&request(&[("priority", "5")]), StreamFormat::Json, "a").unwrap_err().code,
            "not_offered"
        );
        let many = vec!["a"; limits::HTTP_ROOMS_MAX + 1].join(",");
        assert_eq!(HttpSubscriber::new(&request(&[]), StreamFormat::Json, &many).unwrap_err().code, "bad_rooms");
    }
}
