//! Room subscriptions over HTTP: parses their parameters and tracks the lookups and subscriptions still to be made.

use super::publish::{self, parameter};
use super::refusal::Refusal;
use super::request::Request;
use super::stream::Form;
use crate::limits;
use crate::talk::{Answer, Ask, Begin, Until};
use crate::types::{Lamport, RoomId, Seq, Span};

/// Timer ticks between keepalives. ntfy clients expect one every 45 seconds.
const PULSES_QUIET: u8 = 9;

/// The state of a connection that subscribes to rooms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Follower {
    pub form: Form,
    /// The comma-separated room names, as requested.
    pub rooms: Box<str>,
    from: Begin,
    /// Whether the response ends after the existing messages.
    is_poll: bool,
    /// Indexes into `rooms` of the rooms that have not been found yet.
    missing: Vec<u8>,
    /// The number of lookups in flight.
    asked: u8,
    /// Whether a lookup was answered from possibly stale state.
    is_unsure: bool,
    /// The rooms found so far, without duplicates.
    found: Vec<RoomId>,
    /// The number of found rooms not yet subscribed to. They are subscribed together once all lookups finish, so that
    /// their events are merged in order.
    new: u8,
    /// Whether the initial lookups are complete. Rooms found after that are newly created.
    has_looked: bool,
    /// The number of subscriptions that have not ended.
    open: u8,
    pulses: u8,
}

const _: () = assert!(limits::HTTP_ROOMS_MAX <= u8::MAX as usize);

impl Follower {
    /// Parses a subscription request.
    ///
    /// # Errors
    /// Fails if a parameter is invalid or unsupported.
    pub fn new(request: &Request, form: Form, rooms: &str) -> Result<Follower, Refusal> {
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
                return Err(Refusal::new(400, "not_offered", &text));
            }
        }
        let since = request.header("Last-Event-ID").filter(|id| !id.is_empty());
        let since = since.unwrap_or_else(|| get(&["x-since", "since", "si"]));
        let count = count(rooms)?;
        let from = begin(&since, is_poll)?;
        Ok(Follower {
            form,
            rooms: rooms.into(),
            from,
            is_poll,
            missing: (0..count as u8).collect(),
            asked: 0,
            is_unsure: false,
            found: Vec::new(),
            new: 0,
            has_looked: false,
            open: 0,
            pulses: 0,
        })
    }

    /// Returns true if the response ends after the existing messages.
    #[must_use]
    pub fn is_poll(&self) -> bool {
        self.is_poll
    }

    /// Returns lookups for the missing rooms, unless lookups are already in flight.
    pub fn questions(&mut self) -> Vec<Ask> {
        if self.asked > 0 {
            return Vec::new();
        }
        let missing = (0..).zip(names(&self.rooms)).filter(|(place, _)| self.missing.contains(place));
        let question = |(place, name): (u8, &str)| {
            let (id, name, fresh) = (u64::from(place), name.to_string(), !self.has_looked);
            Ask::Lookup { id, name, fresh }
        };
        let questions: Vec<Ask> = missing.map(question).collect();
        self.asked = questions.len() as u8;
        questions
    }

    /// Handles a response from the node. Returns the follow-up requests and whether the stream is complete.
    pub fn hear(&mut self, answer: &Answer) -> (Vec<Ask>, bool) {
        match answer {
            Answer::Room { id, room, fresh } => {
                self.asked = self.asked.saturating_sub(1);
                // Without a quorum, a poll returns what is available. Everything else waits for a fresh result, because
                // the server may have just started replaying its log.
                self.is_unsure |= !(*fresh || (self.is_poll && room.is_some()));
                if let Some(info) = room {
                    self.missing.retain(|&place| u64::from(place) != *id);
                    if !self.found.contains(&info.room) {
                        self.found.push(info.room);
                        self.new += 1;
                    }
                }
                if self.asked > 0 {
                    return (Vec::new(), false);
                }
                if std::mem::take(&mut self.is_unsure) && !self.has_looked {
                    let all = (0..names(&self.rooms).count() as u8).collect();
                    (self.missing, self.found, self.new) = (all, Vec::new(), 0);
                    return (Vec::new(), false);
                }
                let new = usize::from(std::mem::take(&mut self.new));
                self.open += new as u8;
                let asks = self.found.iter().rev().take(new).map(|&room| self.subscribe(room)).collect();
                self.has_looked = true;
                // A poll of nonexistent rooms is empty. A stream waits for them to be created.
                (asks, self.is_poll && self.open == 0)
            }
            Answer::End { .. } if self.is_poll => {
                self.open = self.open.saturating_sub(1);
                (Vec::new(), self.open == 0)
            }
            _ => (Vec::new(), false),
        }
    }

    fn subscribe(&self, room: RoomId) -> Ask {
        // A room created after the subscription started contains only new messages.
        let from = if self.has_looked { Begin::AfterSeq(Seq(0)) } else { self.from };
        // The lookup has already brought the server up to date.
        Ask::Subscribe { id: 0, room, from, until: if self.is_poll { Until::Here } else { Until::Forever } }
    }

    /// Counts a timer tick. Returns true if a keepalive is due.
    pub fn pulse(&mut self) -> bool {
        self.pulses = if self.pulses == PULSES_QUIET { 1 } else { self.pulses + 1 };
        self.pulses == PULSES_QUIET
    }
}

/// Counts the rooms in a path, and rejects none or too many.
pub(super) fn count(rooms: &str) -> Result<usize, Refusal> {
    let count = names(rooms).count();
    if count == 0 || count > limits::HTTP_ROOMS_MAX {
        let text = format!("specify 1 to {} comma-separated rooms", limits::HTTP_ROOMS_MAX);
        return Err(Refusal::new(400, "bad_rooms", &text));
    }
    Ok(count)
}

/// Splits a comma-separated list of room names.
pub(super) fn names(rooms: &str) -> impl Iterator<Item = &str> {
    rooms.split(',').filter(|room| !room.is_empty())
}

/// Parses `since`: `all`, `latest`, `none`, a message ID, a Unix timestamp in seconds, or a duration.
fn begin(since: &str, is_poll: bool) -> Result<Begin, Refusal> {
    let is_number = !since.is_empty() && since.bytes().all(|byte| byte.is_ascii_digit());
    let number = || since.parse::<u64>().unwrap_or(u64::MAX);
    Ok(match since {
        "" if is_poll => Begin::AfterSeq(Seq(0)),
        "" | "none" => Begin::Last(0),
        "all" => Begin::AfterSeq(Seq(0)),
        "latest" => Begin::Last(1),
        // IDs have 12 digits, which timestamps will not reach for 30,000 years.
        _ if is_number && since.len() >= 12 => Begin::After(Lamport(number())),
        _ if is_number => Begin::Time(number().saturating_mul(1000)),
        _ => Begin::Ago(Span::read(since).map(Span::as_ms).ok_or_else(|| {
            let text =
                format!("invalid `since` \"{since}\": use all, latest, none, a message ID, a Unix timestamp, or 10m");
            Refusal::new(400, "bad_since", &text)
        })?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::talk::RoomInfo;
    use crate::types::Position;

    fn request(query: &[(&str, &str)]) -> Request {
        let query = query.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
        Request { query, ..Request::default() }
    }

    fn found(id: u64, room: u64) -> Answer {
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
        Answer::Room { id, room: Some(room), fresh: true }
    }

    #[test]
    fn parses_all_ntfy_since_values() {
        for (since, wanted) in [
            ("", Begin::Last(0)),
            ("all", Begin::AfterSeq(Seq(0))),
            ("latest", Begin::Last(1)),
            ("000000070000", Begin::After(Lamport(70_000))),
            ("1795179600", Begin::Time(1_795_179_600_000)),
            ("1h30m", Begin::Ago(5_400_000)),
            ("0.5s", Begin::Ago(500)),
        ] {
            assert_eq!(begin(since, false), Ok(wanted), "{since}");
        }
        assert_eq!(begin("", true), Ok(Begin::AfterSeq(Seq(0))));
        for bad in ["soon", "10", "5x", "m"] {
            assert_eq!(begin(bad, false).is_err(), bad != "10", "{bad}");
        }
    }

    #[test]
    fn a_poll_ends_after_its_last_room() {
        let mut follower =
            Follower::new(&request(&[("poll", "1"), ("since", "latest")]), Form::Json, "a,b,c,A").unwrap();
        let nothing = (Vec::new(), false);
        assert_eq!(follower.questions().len(), 4);
        assert_eq!(follower.hear(&found(0, 7)), nothing);
        assert_eq!(follower.hear(&Answer::Room { id: 1, room: None, fresh: true }), nothing);
        // Lookups in flight are not repeated, however long they take.
        assert!(!follower.pulse() && follower.questions().is_empty());
        assert_eq!(follower.hear(&found(2, 8)), nothing);
        // The first room again, in a different case.
        let (asks, over) = follower.hear(&found(3, 7));
        let wanted = |room| Ask::Subscribe { id: 0, room: RoomId(room), from: Begin::Last(1), until: Until::Here };
        assert_eq!((asks, over), (vec![wanted(8), wanted(7)], false));
        assert_eq!(follower.hear(&Answer::End { room: RoomId(7) }), nothing);
        assert_eq!(follower.hear(&Answer::End { room: RoomId(8) }), (Vec::new(), true));
    }

    #[test]
    fn a_room_created_later_is_read_from_the_start() {
        let mut follower = Follower::new(&request(&[]), Form::Json, "a").unwrap();
        assert_eq!(follower.questions().len(), 1);
        assert_eq!(follower.hear(&Answer::Room { id: 0, room: None, fresh: true }), (Vec::new(), false));
        let signs = (0..18).filter(|_| follower.pulse()).count();
        assert_eq!((signs, follower.questions().len()), (2, 1));
        let (asks, _) = follower.hear(&found(0, 7));
        assert!(matches!(&asks[..], [Ask::Subscribe { from: Begin::AfterSeq(Seq(0)), until: Until::Forever, .. }]));
        assert_eq!(follower.questions(), []);
    }

    #[test]
    fn stale_lookups_are_retried() {
        let since = [("since", "000000000070")];
        let mut follower = Follower::new(&request(&since), Form::Json, "a,b").unwrap();
        follower.questions();
        assert_eq!(follower.hear(&found(0, 7)), (Vec::new(), false));
        assert_eq!(follower.hear(&Answer::Room { id: 1, room: None, fresh: false }), (Vec::new(), false));
        assert_eq!(follower.questions().len(), 2, "merged rooms must be subscribed together");
        follower.hear(&found(0, 7));
        let (asks, _) = follower.hear(&found(1, 8));
        assert!(matches!(&asks[..], [Ask::Subscribe { from: Begin::After(Lamport(70)), .. }, _]), "{asks:?}");
    }

    #[test]
    fn rejects_filters_and_too_many_rooms() {
        assert_eq!(Follower::new(&request(&[("priority", "5")]), Form::Json, "a").unwrap_err().code, "not_offered");
        let many = vec!["a"; limits::HTTP_ROOMS_MAX + 1].join(",");
        assert_eq!(Follower::new(&request(&[]), Form::Json, &many).unwrap_err().code, "bad_rooms");
    }
}
