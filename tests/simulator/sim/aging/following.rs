//! The model of the threads that accounts follow without asking, from feature level 9 on.

use syncnet::chat::State;
use syncnet::internals::{known_thread, taken_thread, thread_assignee, thread_span};
use syncnet::model::{Amendment, InboxReason};
use syncnet::types::{AccountId, Seq};

use super::principals::Kind;
use super::room::Room;
use super::tables::{Step, Tables};
use super::threads;
use super::timeline::amendment_of;
use crate::sim::coverage::Coverage;
use crate::sim::tolerances::{Tolerance, tolerate};

/// Returns the thread under which a message is listed. That is the message itself if its thread is no longer cached.
pub fn listed_thread(replica: &State, room: &Room, seq: Seq) -> Seq {
    let known = known_thread(replica, room.id, seq);
    if known.is_none() && room.messages.get(&seq).is_some_and(|it| it.thread.is_some()) {
        tolerate(Tolerance::UncachedThread);
    }
    known.unwrap_or(seq)
}

/// Applies an event, after its mentions have entered the inboxes. `number` returns the index of an account.
pub fn apply(
    tables: &mut Tables,
    step: &Step<'_>,
    replica: &State,
    number: impl Fn(AccountId) -> usize,
    counts: &mut Coverage,
) -> Result<(), String> {
    let Step { room, event, sender, now, capacity, .. } = *step;
    let (seq, Tables { inboxes, threads, thread_lists, unread, takers, .. }) = (event.subject(), tables);
    let Some(message) = room.messages.get(&seq) else { return Ok(()) };
    let mentions = |seq| {
        inboxes.items.iter().filter(move |it| (it.room, it.seq, it.reason) == (room.id, seq, InboxReason::Mention))
    };
    let mut added = Vec::from_iter(mentions(seq).filter(|it| it.id == event.lamport).filter_map(|it| it.account));
    let related =
        |seq: Seq| [seq].into_iter().chain(room.messages[&seq].quotes).flat_map(|it| threads::connected(room, it, now));
    let root = match (amendment_of(event), message.thread) {
        (Some(Amendment::Taken), _) => {
            added = Vec::from_iter(sender.account.filter(|_| sender.kind != Kind::Bot));
            takers.extend(added.iter().map(|account| (room.id, message.quotes.unwrap_or(seq), *account)));
            let root = taken_thread(replica, room.id, seq);
            ensure!(related(seq).any(|it| it == root), "taking {seq} follows the wrong thread {root}");
            root
        }
        (Some(Amendment::Text(_)), _) if unread.is_active => {
            let root = listed_thread(replica, room, seq);
            if let Some((_, true)) = message.thread {
                added.iter().for_each(|account| unread.add_reply((room.id, *account), (seq, root), capacity, counts));
            }
            added.retain(|_| root != seq);
            root
        }
        (None, Some((root, _))) if event.what.is_message() && unread.is_active => {
            let assignee = thread_assignee(replica, room.id, root).map(number);
            let has_taken = |account| related(root).any(|it| takers.contains(&(room.id, it, account)));
            ensure!(assignee.is_none_or(has_taken), "an account that has not taken the alert follows its thread");
            let latest = thread_span(replica, (room.id, root)).map_or(root, |(latest, ..)| latest);
            let implied =
                assignee.into_iter().chain(mentions(root).chain(mentions(latest)).filter_map(|it| it.account));
            added.splice(..0, implied.filter(|account| !threads.has_chosen((room.id, root), *account)));
            root
        }
        _ => return Ok(()),
    };
    for account in added.into_iter().filter(|_| unread.is_active) {
        threads.choose((room.id, root, true, account), now.index, capacity);
        // A thread's first reply lists it only for those whose choice survives until that reply notifies the followers.
        if thread_lists.replies(room, root, now).any(|it| it.event.seq != event.seq && now.has(it.index)) {
            thread_lists.follow(account, threads::Thread { room, root }, now);
        }
        counts.increment(if event.what.text().is_some() {
            "threads followed by mention"
        } else {
            "threads followed by taking"
        });
    }
    Ok(())
}
