//! Checks the responses to requests for threads, pinned messages and messages by number.

use syncnet::model::{MessageQuery, Request, RoomEvent, Selection};
use syncnet::types::{LogIndex, Seq};

use super::checker::Checker;
use super::reads::Read;
use super::timeline::{Message, Timeline};

/// Returns the message that `message` replies to.
fn parent(message: &Message) -> Option<Seq> {
    let syncnet::model::EventKind::Notice(notice) = &message.item.what else { return None };
    notice.tags.strip_prefix("reply-to:")?.parse().ok().map(Seq)
}

/// Returns a message, the one that it replies to, the one that this replies to, and so on.
fn ancestors<'a>(timeline: &'a Timeline, message: &'a Message) -> impl Iterator<Item = &'a Message> {
    std::iter::successors(Some(message), |it| timeline.messages.get(&parent(it).filter(|seq| *seq < it.item.seq)?))
}

/// Returns whether a message may have been selected at some time in the range, and whether it was at all times.
fn selection_of(message: &Message, selection: &Selection, (from, to): (LogIndex, LogIndex)) -> (bool, bool) {
    let seq = message.item.seq;
    let is_selected = match selection {
        Selection::Thread(first) => seq == *first || parent(message) == Some(*first),
        Selection::Numbers(numbers) => numbers.contains(&seq),
        Selection::History(_) => false,
        _ => {
            let before = message.pin_changes.iter().rfind(|(index, _)| *index <= from).is_some_and(|(_, on)| *on);
            let mut later = message.pin_changes.iter().filter(|(index, _)| *index > from && *index <= to);
            // Pinning or unpinning another version also unpins this one.
            let is_certain = before && !message.has_versions() && later.clone().all(|(_, on)| *on);
            return (before || later.any(|(_, on)| *on), is_certain);
        }
    };
    (is_selected, is_selected)
}

/// Checks that a last page has exactly the selected messages. Their texts and permissions are checked separately.
pub fn check(checker: &Checker, events: &[RoomEvent<'_>], read: &Read) -> Result<&'static str, String> {
    let listed: Vec<_> = events.iter().filter(|event| event.what.is_message()).map(|it| (it.room, it.seq)).collect();
    ensure!(listed.is_sorted_by(|one, next| one < next), "the messages are out of order");
    let explains = |sent: LogIndex, MessageQuery { room, selection, .. }: &MessageQuery| {
        let mut all = checker.timelines.get(room).into_iter().flat_map(|timeline| timeline.messages.values());
        let is_connected = |message: &Message| {
            // The aging mix checks the replies to replies.
            let is_first = |it: &Message| *selection == Selection::Thread(it.item.seq);
            ancestors(&checker.timelines[room], message).any(|it| it.has_versions() || is_first(it))
        };
        listed.iter().all(|(other, _)| other == room)
            && all.all(|message| {
                let (is_possible, is_certain) = selection_of(message, selection, (sent, read.applied.1));
                let is_kept = message.posted_at <= sent
                    && message.posted_at > checker.trimmed
                    && message.maybe_deleted_at.is_none_or(|index| index > read.applied.1);
                // The latest version of a pinned message, and the other parts of a thread with versions, are listed too.
                let is_possible = is_possible || is_connected(message);
                if listed.contains(&(*room, message.item.seq)) { is_possible } else { !(is_certain && is_kept) }
            })
    };
    let mut requests = read.requests.iter();
    let is_explained =
        requests.any(|(sent, it)| matches!(it, Request::Messages { query, .. } if explains(*sent, query)));
    ensure!(is_explained, "the response does not have exactly the selected messages");
    Ok(if listed.len() > 1 { "selections of several messages read" } else { "other selections read" })
}
