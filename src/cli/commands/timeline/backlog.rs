//! Buffers a room's history before it is printed, so that edits and deletions are applied and replaced messages are
//! dropped. Does no I/O.

use std::collections::{BTreeMap, VecDeque};

pub use super::{edit, replaces};
use crate::limits;
use crate::model::{Amendment, EventKind, Folding, Identities, RoomEvent, Slot};
use crate::types::{Lamport, Position};

/// Maximum number of buffered events. Beyond this, the oldest events are shown even though a later event may still
/// change them.
pub(in crate::cli::commands) const BUFFERED_MAX: usize = 1000;

/// A buffer of past room events, held back because a later event may still change or replace them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backlog {
    /// The room's last position when reading began. Later events pass through unbuffered.
    until: Position,
    /// Each event with the identity of its message, if it has a key.
    buffered: VecDeque<(RoomEvent<'static>, Option<Slot>)>,
    pub(crate) identities: Identities,
    /// The authors of the latest messages with a key, including those that have left the buffer.
    authors: BTreeMap<Lamport, String>,
    /// Whether to keep messages that were later replaced, so that a timeline can show both when an alert fired and when
    /// it was resolved.
    pub keeps_replaced: bool,
}

impl Backlog {
    #[must_use]
    pub fn new(until: Position) -> Backlog {
        Backlog {
            until,
            buffered: VecDeque::new(),
            identities: Identities::default(),
            authors: BTreeMap::new(),
            keeps_replaced: false,
        }
    }

    /// Adds the next event and returns those that are ready to be shown.
    pub fn push(&mut self, event: RoomEvent<'static>) -> Vec<RoomEvent<'static>> {
        let is_history = event.position <= self.until;
        let is_last = event.position >= self.until;
        if is_history && self.amend(&event) {
            return if is_last { self.finish() } else { Vec::new() };
        }
        let identity = self.identify(&event);
        if identity.is_some() && !self.keeps_replaced {
            self.buffered.retain(|(earlier, other)| {
                earlier.user != event.user || !(*other == identity || replaces(&event, earlier))
            });
        }
        self.buffered.push_back((event, identity));
        if is_last {
            return self.finish();
        }
        let surplus = self.buffered.len().saturating_sub(BUFFERED_MAX);
        self.buffered.drain(..surplus).map(|(event, _)| event).collect()
    }

    /// Returns the identity of a message with a key. If the log has none, it is that of the message whose id the key is.
    fn identify(&mut self, event: &RoomEvent<'_>) -> Option<Slot> {
        if event.key().is_empty() {
            return None;
        }
        let is_own = |id: &Lamport| self.authors.get(id).is_none_or(|author| *author == event.user);
        let named = || self.identities.0.get(&event.named_id().filter(is_own)?).map(|it| it.identity);
        let identity = self.identities.of(event).or_else(named).unwrap_or_else(|| Slot::of(&event.user, event.key()));
        self.identities.remember(event.lamport, Folding { identity, resolves: false });
        if self.authors.len() >= limits::CLIENT_IDENTITIES_MAX {
            self.authors.pop_first();
        }
        self.authors.insert(event.lamport, event.user.to_string());
        Some(identity)
    }

    /// Applies an edit or deletion to a buffered message. Returns false if `later` changes no buffered message.
    fn amend(&mut self, later: &RoomEvent<'static>) -> bool {
        let EventKind::Amended(seq, amendment) = &later.what else { return false };
        if **amendment == Amendment::Deleted {
            let (identity, count) = (self.identities.of(later), self.buffered.len());
            self.buffered.retain(|(earlier, other)| earlier.seq != *seq && (identity.is_none() || *other != identity));
            return self.buffered.len() < count;
        }
        let Some((message, _)) = self.buffered.iter_mut().find(|(earlier, _)| earlier.seq == *seq) else {
            return false;
        };
        let Amendment::Text(text) = &**amendment else { return false };
        edit(message, &later.user, text);
        true
    }

    /// Returns all remaining events at the end of the history.
    pub fn finish(&mut self) -> Vec<RoomEvent<'static>> {
        std::mem::take(&mut self.buffered).into_iter().map(|(event, _)| event).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Notice;
    use crate::types::{ClientSeq, RoomId, Seq, SessionId};

    fn make_event(n: u64, user: &'static str, text: &'static str, key: &str) -> RoomEvent<'static> {
        let notice = Notice { text: text.into(), key: key.to_string().into(), ..Notice::default() };
        RoomEvent {
            room: RoomId(1),
            position: Position(n),
            seq: Seq(n),
            lamport: Lamport(n),
            time_ms: n,
            session: SessionId(1),
            client_seq: ClientSeq(n),
            user: user.into(),
            what: if key.is_empty() { EventKind::Message(text.into()) } else { EventKind::Notice(notice.into()) },
        }
    }

    fn shown(until: u64, events: &[RoomEvent<'static>]) -> Vec<u64> {
        let mut backlog = Backlog::new(Position(until));
        let shown: Vec<_> = events.iter().cloned().flat_map(|event| backlog.push(event)).collect();
        shown.into_iter().chain(backlog.finish()).map(|event| event.position.0).collect()
    }

    #[test]
    fn history_shows_the_last_alert_state_and_live_events_show_all() {
        let events = [
            make_event(1, "web", "disk full", "disk"),
            make_event(2, "ann", "looking", ""),
            make_event(3, "bob", "mine", "disk"),
            make_event(4, "web", "disk fuller", "disk"),
            make_event(5, "web", "disk free", "disk"),
        ];
        assert_eq!(shown(5, &events), [2, 3, 5]);
        assert_eq!(shown(3, &events), [1, 2, 3, 4, 5], "events after position 3 are live");
        assert_eq!(shown(4, &events), [2, 3, 4, 5]);
    }

    #[test]
    fn message_id_works_as_a_replacement_key() {
        let first = make_event(1, "web", "0 %", "");
        let second = make_event(2, "web", "100 %", &first.id());
        assert_eq!(shown(2, &[first.clone(), second]), [2]);
        assert_eq!(
            shown(2, &[first.clone(), make_event(2, "ann", "100 %", &first.id())]),
            [1, 2],
            "ann is not the author"
        );
    }

    #[test]
    fn another_users_message_does_not_link_two_versions() {
        let first = make_event(1, "web", "disk full", "disk");
        let second = make_event(2, "ann", "mine", &first.id());
        let third = make_event(3, "web", "unrelated", &second.id());
        assert_eq!(shown(3, &[first, second, third]), [1, 2, 3]);
    }

    #[test]
    fn another_user_does_not_take_over_the_key_of_a_deleted_message() {
        let first = make_event(1, "web", "disk full", "disk");
        let deleted = EventKind::Amended(first.seq, Amendment::Deleted.into());
        let deletion = RoomEvent { seq: Seq(0), what: deleted, ..make_event(2, "web", "", "") };
        let [foreign, own] = [(3, "ann"), (4, "web")].map(|(n, user)| make_event(n, user, "again", &first.id()));
        assert_eq!(shown(5, &[first, deletion, foreign, own, make_event(5, "web", "disk free", "disk")]), [3, 5]);
    }

    #[test]
    fn edits_and_deletions_are_applied_to_history() {
        let amended = |n, of, amendment: Amendment<'static>| RoomEvent {
            seq: Seq(0),
            what: EventKind::Amended(Seq(of), amendment.into()),
            ..make_event(n, "ann", "", "")
        };
        let (one, two) = (make_event(1, "ann", "hullo", ""), make_event(2, "ann", "oops", ""));
        let changes = [amended(3, 1, Amendment::Text("hello".into())), amended(4, 2, Amendment::Deleted)];
        let mut backlog = Backlog::new(Position(4));
        let shown: Vec<_> =
            [one, two].into_iter().chain(changes.clone()).flat_map(|event| backlog.push(event)).collect();
        assert_eq!(shown.len(), 1);
        assert_eq!(shown[0].what, EventKind::Message("hello".into()));
        // Changes to messages that were already shown are passed through.
        assert_eq!(changes.into_iter().flat_map(|event| backlog.push(event)).count(), 2);
    }

    #[test]
    fn buffer_is_bounded() {
        let mut backlog = Backlog::new(Position(u64::MAX));
        let shown: usize = (1..=5000).map(|n| backlog.push(make_event(n, "ann", "x", "")).len()).sum();
        assert_eq!(shown, 5000 - BUFFERED_MAX);
        assert_eq!(backlog.finish().len(), BUFFERED_MAX);
    }
}
