//! Buffers a room's history before it is printed, so that edits and deletions are applied and replaced messages are
//! dropped. Does no I/O.

use std::collections::VecDeque;

use crate::talk::{Amendment, Item, What};
use crate::types::Position;

/// Maximum number of buffered events. Older ones are released without waiting for later changes.
const HELD_MAX: usize = 1000;

/// History events that a later event may still change or replace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Past {
    /// The room's last position when reading began. Later events pass through unbuffered.
    until: Position,
    held: VecDeque<Item<'static>>,
    /// Keep replaced messages, for a timeline that shows both when an alert fired and when it was resolved.
    pub keeps_replaced: bool,
}

impl Past {
    #[must_use]
    pub fn new(until: Position) -> Past {
        Past { until, held: VecDeque::new(), keeps_replaced: false }
    }

    /// Adds the next event and returns those that are ready to be shown.
    pub fn push(&mut self, item: Item<'static>) -> Vec<Item<'static>> {
        let is_past = item.position <= self.until;
        let is_last = item.position >= self.until;
        if is_past && self.amend(&item) {
            return if is_last { self.end() } else { Vec::new() };
        }
        self.held.retain(|earlier| self.keeps_replaced || !replaces(&item, earlier));
        self.held.push_back(item);
        if is_last {
            return self.end();
        }
        let surplus = self.held.len().saturating_sub(HELD_MAX);
        self.held.drain(..surplus).collect()
    }

    /// Applies an edit or deletion to a buffered message. Returns false if `later` changes no buffered message.
    fn amend(&mut self, later: &Item<'static>) -> bool {
        let What::Amended(seq, amendment) = &later.what else { return false };
        let Some(at) = self.held.iter().position(|earlier| earlier.seq == *seq) else { return false };
        match &**amendment {
            Amendment::Text(text) => {
                if let Some(message) = self.held.get_mut(at) {
                    edit(message, &later.user, text);
                }
                true
            }
            Amendment::Deleted => self.held.remove(at).is_some(),
            Amendment::Reaction(..) | Amendment::Taken | Amendment::Settled | Amendment::Reminder { .. } => false,
        }
    }

    /// Returns all remaining events at the end of the history.
    pub fn end(&mut self) -> Vec<Item<'static>> {
        std::mem::take(&mut self.held).into()
    }
}

/// Replaces a message's text. An edit by another user is attributed, so that it cannot pass for the author's words.
pub fn edit(message: &mut Item, editor: &str, text: &str) {
    let text = if editor == message.user { text.to_string() } else { format!("{text} (edited by {editor})") };
    match &mut message.what {
        What::Notice(notice) => notice.text = text.into(),
        what => *what = What::Message(text.into()),
    }
}

/// Returns true if `later` replaces `earlier` in the same room: they have the same author, and the key of `later`
/// equals the key or the ID of `earlier`.
pub fn replaces(later: &Item, earlier: &Item) -> bool {
    let What::Notice(notice) = &later.what else { return false };
    let has_key = match &earlier.what {
        What::Notice(earlier) => earlier.key == notice.key,
        _ => false,
    };
    !notice.key.is_empty() && later.user == earlier.user && (has_key || earlier.id() == notice.key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::talk::Notice;
    use crate::types::{ClientSeq, Lamport, RoomId, Seq, SessionId};

    fn item(n: u64, user: &'static str, text: &'static str, key: &str) -> Item<'static> {
        let notice = Notice { text: text.into(), key: key.to_string().into(), ..Notice::default() };
        Item {
            room: RoomId(1),
            position: Position(n),
            seq: Seq(n),
            lamport: Lamport(n),
            time_ms: n,
            session: SessionId(1),
            client_seq: ClientSeq(n),
            user: user.into(),
            what: if key.is_empty() { What::Message(text.into()) } else { What::Notice(notice.into()) },
        }
    }

    fn shown(until: u64, items: &[Item<'static>]) -> Vec<u64> {
        let mut past = Past::new(Position(until));
        let shown: Vec<_> = items.iter().cloned().flat_map(|item| past.push(item)).collect();
        shown.into_iter().chain(past.end()).map(|item| item.position.0).collect()
    }

    #[test]
    fn history_shows_the_last_alert_state_and_live_events_show_all() {
        let items = [
            item(1, "web", "disk full", "disk"),
            item(2, "ann", "looking", ""),
            item(3, "bob", "mine", "disk"),
            item(4, "web", "disk fuller", "disk"),
            item(5, "web", "disk free", "disk"),
        ];
        assert_eq!(shown(5, &items), [2, 3, 5]);
        assert_eq!(shown(3, &items), [1, 2, 3, 4, 5], "events after position 3 are live");
        assert_eq!(shown(4, &items), [2, 3, 4, 5]);
    }

    #[test]
    fn message_id_works_as_a_replacement_key() {
        let first = item(1, "web", "0 %", "");
        let second = item(2, "web", "100 %", &first.id());
        assert_eq!(shown(2, &[first.clone(), second]), [2]);
        assert_eq!(shown(2, &[first.clone(), item(2, "ann", "100 %", &first.id())]), [1, 2], "ann is not the author");
    }

    #[test]
    fn edits_and_deletions_are_applied_to_history() {
        let amended = |n, of, amendment: Amendment<'static>| Item {
            seq: Seq(0),
            what: What::Amended(Seq(of), amendment.into()),
            ..item(n, "ann", "", "")
        };
        let (one, two) = (item(1, "ann", "hullo", ""), item(2, "ann", "oops", ""));
        let changes = [amended(3, 1, Amendment::Text("hello".into())), amended(4, 2, Amendment::Deleted)];
        let mut past = Past::new(Position(4));
        let shown: Vec<_> = [one, two].into_iter().chain(changes.clone()).flat_map(|item| past.push(item)).collect();
        assert_eq!(shown.len(), 1);
        assert_eq!(shown[0].what, What::Message("hello".into()));
        // Changes to messages that were already shown are passed through.
        assert_eq!(changes.into_iter().flat_map(|item| past.push(item)).count(), 2);
    }

    #[test]
    fn buffer_is_bounded() {
        let mut past = Past::new(Position(u64::MAX));
        let shown: usize = (1..=5000).map(|n| past.push(item(n, "ann", "x", "")).len()).sum();
        assert_eq!(shown, 5000 - HELD_MAX);
        assert_eq!(past.end().len(), HELD_MAX);
    }
}
