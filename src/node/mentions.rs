//! Resolves the mentions of a message to account ids before it enters the log.

use std::collections::BTreeSet;

use super::context::Context;
use super::presence::Presence;
use crate::chat::admission::fold_user;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::mentions::{self, Mentions};
use crate::limits;
use crate::model::{Operation, Response, SequencedOperation};
use crate::protocol::Codec;
use crate::types::ConnId;

/// Returns the mentions of an operation, or `None` if it cannot have any. Tells the sender about mentioned users
/// who cannot read the room.
pub(super) fn resolve_mentions(
    cx: &mut Context<'_>,
    presence: &Presence,
    conn: ConnId,
    operation: &SequencedOperation<'_>,
) -> Option<Mentions> {
    let accounts = cx.state.accounts();
    if accounts.is_unused() || !cx.state.has_notifications() {
        return None;
    }
    let (room, texts) =
        operation.act.mentioning_texts().filter(|(_, texts)| texts.iter().any(|text| text.contains('@')))?;
    let is_name = |name: &str| name == mentions::HERE || name == mentions::ALL || accounts.named(name).is_some();
    let mut names: BTreeSet<String> = texts.into_iter().flat_map(|text| mentions::find(text, is_name)).collect();
    let mut everyone = names.contains(mentions::ALL);

    // The room is unknown if this server lags behind. `apply` checks who can read it in any case.
    let room = cx.state.room(room);
    let principal = accounts.principal(&cx.state.session(operation.head.session)?.key, cx.now.wall_ms);
    let writable = room.filter(|room| authorize(cx.auth(), principal, Permission::Write((*room).into())).is_ok());
    let named = names.iter().filter_map(|name| accounts.named(name));
    let unreached = named.filter(|account| writable.is_some_and(|room| !cx.state.can_read(account.id, room)));
    let users: Vec<String> = unreached.map(|account| account.name.shown.to_string()).collect();
    let unreached = writable.filter(|_| !users.is_empty()).map(|room| Response::Unreached { room: room.id, users });

    if names.contains(mentions::HERE) {
        match room.filter(|room| room.members() <= limits::MENTIONS_PER_MESSAGE_MAX) {
            Some(room) => {
                let online = presence.online_members(cx, room).0;
                names.extend(online.iter().filter_map(|name| Some(fold_user(name).ok()?.folded.to_string())));
            }
            None => everyone = true,
        }
    }
    let mut ids: Vec<_> = names.iter().filter_map(|name| accounts.named(name)).map(|account| account.id).collect();
    // An edit does not withdraw `@here` from the users who have gone offline since.
    if let Operation::Amend { room, seq, .. } = operation.act
        && names.contains(mentions::HERE)
    {
        ids.extend(cx.state.inbox().mentioned_in(room, seq));
    }
    ids.sort_unstable();
    ids.dedup();
    everyone |= ids.len() > limits::MENTIONS_PER_MESSAGE_MAX;
    ids.truncate(limits::MENTIONS_PER_MESSAGE_MAX);

    let codec = cx.connections.get(conn).and_then(|connection| connection.codec);
    if let (Some(response), Some(Codec::Native(2..) | Codec::WebUi)) = (unreached, codec) {
        cx.reply(conn, response);
    }
    Some(Mentions { accounts: ids, everyone })
}
