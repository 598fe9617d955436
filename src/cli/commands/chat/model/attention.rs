//! What concerns the user: the items of their inbox, and the open alerts of the rooms that they have not muted. This one
//! record decides about the bell, the mark on a line and the counts in the prompt.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::cli::commands::render::{Style, count, has_lapsed};
use crate::limits;
use crate::model::{AlertState, InboxItem, InboxReason, Notice, OpenAlert};
use crate::types::{Lamport, RoomId, Seq};

type MessageId = (RoomId, Seq);

/// How an open alert differs from the last list.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum AlertUpdate {
    /// It is new or has become worse, and needs someone to take it.
    Firing(OpenAlert),
    /// Its take has ended, and it needs someone to take it again. That can happen without a new message.
    Lapsed(OpenAlert),
    Taken(OpenAlert),
    Closed(OpenAlert),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Attention {
    /// The latest messages that have concerned the user, each with a hint at the next step.
    marked: VecDeque<(MessageId, String)>,
    /// The unread inbox items other than alerts, each with its id.
    unread: BTreeMap<MessageId, Lamport>,
    /// The last message of each room that was read in this chat. The cluster learns that only after a delay.
    read: BTreeMap<RoomId, Seq>,
    pub muted: BTreeSet<RoomId>,
    /// The open alerts by their first message, once a server has listed them.
    alerts: Option<BTreeMap<MessageId, OpenAlert>>,
    /// A newer list, which waits for the muted rooms. Another device may have changed those.
    pub incoming_alerts: Option<Vec<OpenAlert>>,
    /// Whether the alerts of the first list are still to be shown.
    pub has_unshown_alerts: bool,
    pub rings: bool,
}

impl Attention {
    /// Records that a message concerns the user. Returns false if that was known, as when both the inbox and the list of
    /// alerts have it.
    pub fn add(&mut self, item: &InboxItem, hint: String) -> bool {
        let message = (item.room_id, item.seq);
        self.count_unread(item);
        if self.is_marked(message) {
            return false;
        }
        self.marked.truncate(limits::CLIENT_TIMELINE_MESSAGES_MAX - 1);
        self.marked.push_front((message, hint));
        self.rings |= item.priority >= Notice::DEFAULT_PRIORITY;
        true
    }

    pub fn is_marked(&self, message: MessageId) -> bool {
        self.marked.iter().any(|(other, _)| *other == message)
    }

    /// Adds the mark and the hint to the line of a message, if it concerns the user.
    pub fn decorate(&self, message: MessageId, line: String, style: Style) -> String {
        match self.marked.iter().find(|(other, _)| *other == message) {
            Some((_, hint)) if hint.is_empty() => marked(&line, style),
            Some((_, hint)) => format!("{} {}", marked(&line, style), style.dim(&format!("({hint})"))),
            None => line,
        }
    }

    fn count_unread(&mut self, item: &InboxItem) {
        let is_counted = matches!(item.reason, InboxReason::Mention | InboxReason::Direct | InboxReason::Message);
        if is_counted && item.unread && self.read.get(&item.room_id).is_none_or(|read| *read < item.seq) {
            self.unread.insert((item.room_id, item.seq), item.id);
        }
        if self.unread.len() > limits::CLIENT_UNREAD_ITEMS_MAX as usize {
            self.unread.pop_first();
        }
    }

    /// Takes the latest items of the inbox, which a server has listed up to `cursor`.
    pub fn set_inbox(&mut self, items: &[InboxItem], cursor: Lamport) {
        self.unread.retain(|_, id| *id > cursor);
        items.iter().for_each(|item| self.count_unread(item));
    }

    pub fn mark_read(&mut self, room: RoomId, last: Seq) {
        self.read.insert(room, last);
        self.unread.retain(|(other, seq), _| *other != room || *seq > last);
    }

    pub fn has_unread(&self) -> bool {
        !self.unread.is_empty()
    }

    /// Takes the list of open alerts. Returns what has changed in unmuted rooms, or `None` for the first list.
    pub fn set_alerts(&mut self, alerts: Vec<OpenAlert>) -> Option<Vec<AlertUpdate>> {
        let alerts = BTreeMap::from_iter(alerts.into_iter().map(|alert| ((alert.room_id, alert.first_seq), alert)));
        let mut earlier = self.alerts.replace(alerts)?;
        let mut updates = Vec::new();
        for (id, alert) in self.alerts.iter().flatten().filter(|(_, alert)| !self.muted.contains(&alert.room_id)) {
            match earlier.remove(id) {
                Some(old) if is_untaken(alert) && has_lapsed(alert) && !has_worsened(&old) => {
                    updates.extend((alert.seq != old.seq).then(|| AlertUpdate::Firing(alert.clone())));
                    updates.push(AlertUpdate::Lapsed(alert.clone()));
                }
                old if is_untaken(alert) && old.as_ref().is_none_or(|old| is_worse(alert, old)) => {
                    updates.push(AlertUpdate::Firing(alert.clone()))
                }
                Some(old) if alert.state == AlertState::Taken && alert.assignee != old.assignee => {
                    updates.push(AlertUpdate::Taken(alert.clone()))
                }
                _ => {}
            }
        }
        let closed = earlier.into_values().filter(|alert| !self.muted.contains(&alert.room_id));
        Some(updates.into_iter().chain(closed.map(AlertUpdate::Closed)).collect())
    }

    pub fn untaken_alerts(&self) -> impl Iterator<Item = &OpenAlert> {
        self.alerts.iter().flat_map(BTreeMap::values).filter(|alert| self.is_waiting(alert))
    }

    /// Returns whether an alert concerns the user, and needs someone to take it.
    pub fn is_waiting(&self, alert: &OpenAlert) -> bool {
        is_untaken(alert) && !self.muted.contains(&alert.room_id)
    }

    /// Returns the command that takes an alert: with a word of its own that no other open alert has, if there is one.
    pub fn take_hint(&self, item: &InboxItem) -> String {
        let is_same = |alert: &OpenAlert| {
            alert.room_id == item.room_id
                && (alert.seq == item.seq || alert.title == item.title && alert.text == item.text)
        };
        let others = self.alerts.iter().flat_map(BTreeMap::values).filter(|alert| !is_same(alert));
        let others = Vec::from_iter(others.map(super::alert_action::searched_text));
        let subject = format!("{} {}", item.title, item.text.lines().next().unwrap_or_default());
        let words = subject.split(|c: char| !c.is_alphanumeric() && !"-_".contains(c));
        // A number would select an alert of the last list.
        let words = words.filter(|word| word.starts_with(char::is_alphabetic));
        // A word with a digit is probably a host, and a longer word says more than "the".
        let mut words = Vec::from_iter(words.filter(|word| word.len() >= 3 || word.contains(char::is_numeric)));
        words.sort_by_key(|word| (!word.contains(char::is_numeric), word.len() < 4));
        let is_unique =
            |word: &&str| *word != "FIRING" && !others.iter().any(|text| text.contains(&word.to_lowercase()));
        let word = words.into_iter().take(HINT_WORDS_TRIED).find(is_unique);
        word.map_or_else(|| "see /alerts".to_string(), |word| format!("/take {word}"))
    }

    /// Returns the counts for the prompt. The user is reading the room `reading`, so its items do not count.
    pub fn counts(&self, reading: Option<RoomId>) -> impl Iterator<Item = String> {
        let mentions = self.unread.keys().filter(|(room, _)| Some(*room) != reading).count();
        let counts = [(mentions, "mention", "mentions"), (self.untaken_alerts().count(), "alert", "alerts")];
        counts.into_iter().filter(|(number, ..)| *number > 0).map(|(number, one, many)| count(number as u64, one, many))
    }
}

/// Bounds the work for one hint, which searches all open alerts for each word.
const HINT_WORDS_TRIED: usize = 8;

/// Marks a line in a way that needs no color.
pub(super) fn marked(line: &str, style: Style) -> String {
    if style.colour { format!("\x1b[1;33m»\x1b[0m {line}") } else { format!("» {line}") }
}

fn has_worsened(alert: &OpenAlert) -> bool {
    alert.paging.as_ref().is_some_and(|paging| paging.worsened)
}

fn is_untaken(alert: &OpenAlert) -> bool {
    alert.state == AlertState::Firing || (alert.state == AlertState::Taken && has_worsened(alert))
}

fn is_worse(alert: &OpenAlert, old: &OpenAlert) -> bool {
    alert.priority > old.priority || (has_worsened(alert) && !has_worsened(old))
}

/// Returns the item that an account's inbox would have for an alert.
pub(super) fn as_item(alert: &OpenAlert) -> InboxItem {
    let OpenAlert { room, room_id, seq, position, user, title, text, link, priority, last_time, .. } = alert.clone();
    let (reason, time) = (InboxReason::Alert, last_time);
    InboxItem { reason, room, room_id, seq, position, time, user, title, text, link, priority, ..InboxItem::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn alert(room: u64, seq: u64, title: &str) -> OpenAlert {
        let (room_id, seq, title) = (RoomId(room), Seq(seq), title.to_string());
        OpenAlert { room_id, first_seq: seq, seq, title, priority: 4, ..OpenAlert::default() }
    }

    #[test]
    fn only_what_is_new_worse_taken_or_closed_in_an_unmuted_room_is_an_update() {
        let mut attention = Attention { muted: [RoomId(9)].into(), ..Attention::default() };
        let [repeated, worse, taken, closed] = [1, 2, 3, 4].map(|seq| alert(1, seq, "disk"));
        let first = vec![repeated.clone(), worse.clone(), taken.clone(), closed.clone(), alert(9, 1, "muted")];
        assert_eq!(attention.set_alerts(first), None);
        let repeated = OpenAlert { seq: Seq(5), count: 2, ..repeated };
        let worse = OpenAlert { seq: Seq(6), priority: 5, ..worse };
        let taken = OpenAlert { state: AlertState::Taken, assignee: Some("bob".into()), ..taken };
        let updates = attention.set_alerts(vec![repeated, worse.clone(), taken.clone(), alert(9, 2, "muted")]);
        assert_eq!(
            updates.unwrap(),
            [AlertUpdate::Firing(worse), AlertUpdate::Taken(taken), AlertUpdate::Closed(closed)]
        );
        assert_eq!(Vec::from_iter(attention.counts(None)), ["2 alerts"]);
    }

    #[test]
    fn the_hint_selects_only_its_own_alert() {
        let mut attention = Attention::default();
        let titles =
            [(1, "the disk of db1"), (2, "the disk of db12"), (3, "FIRING: the backup, 503"), (4, "a2 failed")];
        let alerts = titles.map(|(seq, title)| alert(1, seq, title));
        attention.set_alerts(alerts.to_vec());
        assert_eq!(
            alerts.map(|alert| attention.take_hint(&as_item(&alert))),
            ["see /alerts", "/take db12", "/take backup", "/take a2"]
        );
    }

    #[test]
    fn the_count_follows_this_chat_and_other_devices() {
        let item = |room, seq, unread| {
            let (id, room_id, seq) = (Lamport(seq), RoomId(room), Seq(seq));
            InboxItem { id, room_id, seq, unread, reason: InboxReason::Mention, priority: 4, ..InboxItem::default() }
        };
        let mut attention = Attention::default();
        assert!([1, 2, 3].into_iter().all(|n| attention.add(&item(n, n, true), String::new())));
        assert!(!attention.add(&item(1, 1, true), String::new()), "it rings once");
        attention.mark_read(RoomId(1), Seq(1));
        // The server knows neither of that marker nor of the third item yet.
        attention.set_inbox(&[item(1, 1, true), item(2, 2, false)], Lamport(2));
        assert_eq!(Vec::from_iter(attention.counts(None)), ["1 mention"]);
        assert_eq!(attention.counts(Some(RoomId(3))).count(), 0);
    }
}
