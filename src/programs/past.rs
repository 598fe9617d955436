//! The past of a room on its way to the screen: of messages that took each other's place, only the last is shown. Pure.

use std::collections::VecDeque;

use crate::talk::{Amendment, Item, What};
use crate::types::Position;

/// So many items are looked through for what a message replaces. The rest of the past is shown as it happened.
const HELD_MAX: usize = 1000;

/// Items that may still be replaced by one that comes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Past {
    /// The room's last item when reading began: all after it is shown as it happens.
    until: Position,
    held: VecDeque<Item<'static>>,
    /// For a timeline, which tells when an alert fired as well as when it was over.
    pub keeps_replaced: bool,
}

impl Past {
    #[must_use]
    pub fn new(until: Position) -> Past {
        Past { until, held: VecDeque::new(), keeps_replaced: false }
    }

    /// Takes the next item. Gives those that are to be shown now.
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

    /// Shows a message as its author, or whoever deleted it, has left it. False if this item does nothing to those that are held.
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

    /// The past has come to its end: what is left of it.
    pub fn end(&mut self) -> Vec<Item<'static>> {
        std::mem::take(&mut self.held).into()
    }
}

/// Gives a message another text. A moderator's words must not pass for the author's.
pub fn edit(message: &mut Item, editor: &str, text: &str) {
    let text = if editor == message.user { text.to_string() } else { format!("{text} (edited by {editor})") };
    match &mut message.what {
        What::Notice(notice) => notice.text = text.into(),
        what => *what = What::Message(text.into()),
    }
}

/// Whether a message takes the place of an earlier one in its room: its author has given both the same key, or the later one the earlier
/// one's id.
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
    fn of_an_alert_the_past_has_its_last_state_and_a_follower_every_change() {
        let items = [
            item(1, "web", "disk full", "disk"),
            item(2, "ann", "looking", ""),
            item(3, "bob", "mine", "disk"),
            item(4, "web", "disk fuller", "disk"),
            item(5, "web", "disk free", "disk"),
        ];
        assert_eq!(shown(5, &items), [2, 3, 5]);
        assert_eq!(shown(3, &items), [1, 2, 3, 4, 5], "since then it was read as it happened");
        assert_eq!(shown(4, &items), [2, 3, 4, 5]);
    }

    #[test]
    fn an_id_is_a_key_too() {
        let first = item(1, "web", "0 %", "");
        let second = item(2, "web", "100 %", &first.id());
        assert_eq!(shown(2, &[first.clone(), second]), [2]);
        assert_eq!(shown(2, &[first.clone(), item(2, "ann", "100 %", &first.id())]), [1, 2], "it isn't ann's");
    }

    #[test]
    fn the_past_is_as_its_authors_left_it() {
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
        // Of messages that stand on the screen the changes are told.
        assert_eq!(changes.into_iter().flat_map(|item| past.push(item)).count(), 2);
    }

    #[test]
    fn a_long_past_is_not_held_up() {
        let mut past = Past::new(Position(u64::MAX));
        let shown: usize = (1..=5000).map(|n| past.push(item(n, "ann", "x", "")).len()).sum();
        assert_eq!(shown, 5000 - HELD_MAX);
        assert_eq!(past.end().len(), HELD_MAX);
    }
}
