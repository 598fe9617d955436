//! Resolves the mentions of a message to account ids before it enters the log.

use std::collections::BTreeSet;

use super::context::Context;
use super::presence::Presence;
use crate::chat::Room;
use crate::chat::admission::fold_user;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::mentions::{self, Mentions};
use crate::limits;
use crate::model::{Operation, Privacy, Response, RoomRole, SequencedOperation};
use crate::protocol::Codec;
use crate::types::{AccountId, ConnId};

/// Returns the mentions of an operation, or `None` if it cannot have any. Tells the sender about mentioned users
/// who cannot read the room, and about a direct message that has no reader.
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
    let (room, texts) = operation.act.mentioning_texts()?;
    // The room is unknown if this server lags behind. `apply` checks who can read it in any case.
    let room = cx.state.room(room);
    let (has_mentions, departed) = (texts.iter().any(|text| text.contains('@')), room.and_then(departed_recipients));
    if !has_mentions && departed.is_none() {
        return None;
    }
    let is_name = |name: &str| name == mentions::HERE || name == mentions::ALL || accounts.named(name).is_some();
    let mut names: BTreeSet<String> = texts.into_iter().flat_map(|text| mentions::find(text, is_name)).collect();
    let mut everyone = names.contains(mentions::ALL);

    let principal = accounts.principal(&cx.state.session(operation.head.session)?.key, cx.now.wall_ms);
    let writable = room.filter(|room| authorize(cx.auth(), principal, Permission::Write((*room).into())).is_ok());
    let departed = departed.into_iter().flatten().filter_map(|id| accounts.get(id));
    let departed = departed.filter(|account| !names.contains(&*account.name.folded));
    let named = names.iter().filter_map(|name| accounts.named(name)).chain(departed);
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
    has_mentions.then_some(Mentions { accounts: ids, everyone })
}

/// Returns the users who have left a direct conversation, if only one user remains in it.
fn departed_recipients(room: &Room) -> Option<Vec<AccountId>> {
    let group = room.group.as_deref().filter(|_| room.privacy() == Privacy::Direct)?;
    let departed: Vec<_> = group.roles().filter(|(_, role)| *role == RoomRole::Banned).map(|(id, _)| id).collect();
    (group.roles().count() == departed.len() + 1).then_some(departed)
}
