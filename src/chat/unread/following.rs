//! Makes accounts follow the threads in which they are mentioned, and those of the alerts that they take. This requires
//! feature level 9.

use super::Unread;
use crate::chat::alerts::Alerts;
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::types::{AccountId, MessageRef, RoomId, Seq};

/// Returns the accounts that follow a thread because of its first message, unless they have chosen otherwise. A reply stores
/// that as their choice, because most such messages never get one.
pub(crate) fn implied_followers(
    env: &Env,
    (messages, alerts, unread): (&Messages, &Alerts, &Unread),
    MessageRef { room, seq: root }: MessageRef,
) -> Vec<AccountId> {
    if !env.tracks_unread() {
        return Vec::new();
    }
    let (latest, assignee) = latest_version(env, messages, alerts, room.at(root));
    let versions = [root].into_iter().chain((latest != root).then_some(latest));
    let mentioned = versions.flat_map(|seq| unread.inbox.mentioned_in(room, seq));
    assignee.into_iter().chain(mentioned).filter(|account| !messages.has_chosen(*account, room.at(root))).collect()
}

/// Returns the latest version of a thread's first message, and the account that has taken its open alert.
pub(crate) fn latest_version(
    env: &Env,
    messages: &Messages,
    alerts: &Alerts,
    MessageRef { room, seq: root }: MessageRef,
) -> (Seq, Option<AccountId>) {
    let latest = messages.thread_spans().get(env, room.at(root)).map_or(root, |span| span.latest.0);
    (latest, alerts.alert_of(env, messages, room, latest).and_then(|(_, alert)| alert.assignee_account()))
}

/// Returns the thread that taking a message follows.
pub(crate) fn thread_of_taken(env: &Env, messages: &Messages, alerts: &Alerts, room: RoomId, seq: Seq) -> Seq {
    let first = alerts.any_alert_of(env, messages, room, seq).map_or(seq, |((_, first), _)| first);
    messages.leading_to_thread(room, first)
}
