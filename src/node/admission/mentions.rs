//! Resolves the mentions of a message to account ids before it enters the log.

use std::collections::BTreeSet;

use crate::chat::Room;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::operation::{GroupMention, Mentions, ON_CALL, OperationView, mentions};
use crate::limits;
use crate::model::{Operation, Privacy, Response};
use crate::node::reads::{Presence, departure_from};
use crate::node::{Context, View};
use crate::protocol::Codec;
use crate::types::{AccountId, ConnId, SessionId};

/// Returns the mentions of an operation, or `None` if it cannot have any. Tells the sender about mentioned users who cannot
/// read the room, about mentions that reach no one, and about a direct message that has no reader.
pub(super) fn resolve_mentions(
    cx: &mut Context<'_>,
    presence: &Presence,
    conn: ConnId,
    operation: &OperationView<'_>,
) -> Option<Mentions> {
    let accounts = cx.state.accounts();
    if accounts.is_unused() || !cx.state.env().has_notifications() {
        return None;
    }
    let (room, texts) = operation.act.mentioning_texts()?;
    // The room is unknown if this server lags behind. `apply` checks who can read it in any case.
    let room = cx.state.room(room);
    let has_mentions = texts.iter().any(|text| mentions::has_sign(text));
    let departed = room.and_then(|room| departure_from(cx, room)).filter(|departure| departure.alone);
    if !has_mentions && departed.is_none() {
        return None;
    }
    let group_of = |name: &str| GroupMention::in_effect(accounts, name);
    let is_name = |name: &str| accounts.named(name).is_some() || group_of(name).is_some();
    let (mut names, mut unmatched) = (BTreeSet::new(), Vec::new());
    for found in texts.into_iter().map(|text| mentions::find(text, is_name)) {
        names.extend(found.known);
        unmatched.extend(found.unknown);
    }

    // A first post has no session yet.
    let key = match operation.head.session {
        SessionId(0) => cx.key_of(conn)?,
        session => cx.state.session(session)?.key,
    };
    let principal = accounts.principal(&key, cx.now.wall_ms);
    let writable = room.filter(|room| authorize(cx.auth(), principal, Permission::Post((*room).into())).is_ok());
    let writer = principal.account_id();
    let named = names.iter().filter_map(|name| accounts.named(name));
    let mut resolved = Mentions { accounts: named.map(|account| account.id).collect(), everyone: false };
    for (name, group) in names.iter().filter_map(|name| Some((name, group_of(name)?))) {
        if !add_group(cx, presence, (room, writer), group, &mut resolved) {
            unmatched.push(name.clone());
        }
    }
    // An edit does not withdraw `@here` from the users who have gone offline since.
    if let Operation::Amend { room, seq, .. } = *operation.act
        && names.iter().any(|name| group_of(name) == Some(GroupMention::Here))
    {
        resolved.accounts.extend(cx.state.unread().inbox().mentioned_in(room, seq));
    }
    resolved.accounts.sort_unstable();
    resolved.accounts.dedup();
    resolved.everyone |= resolved.accounts.len() > limits::MENTIONS_PER_MESSAGE_MAX;
    resolved.accounts.truncate(limits::MENTIONS_PER_MESSAGE_MAX);

    let codec = cx.connections.get(conn).and_then(|connection| connection.codec);
    if let (Some(room), Some(Codec::Native(2..) | Codec::WebUi)) = (writable, codec) {
        let named = names.iter().filter(|name| group_of(name).is_none()).filter_map(|name| accounts.named(name));
        // A bot may not learn who can read the room.
        let may_know = authorize(cx.auth(), principal, Permission::Write(room.into())).is_ok();
        let unreached = named.filter(|account| may_know && !cx.state.access().can_read(account.id, room));
        let (room, mut users) = (room.id, Vec::from_iter(unreached.map(|account| account.name.shown.to_string())));
        for user in departed.into_iter().filter(|_| may_know).flat_map(|departure| departure.users) {
            if !users.contains(&user) {
                users.push(user);
            }
        }
        unmatched.retain(|name| may_know || group_of(name) == Some(GroupMention::OnCall));
        if !users.is_empty() {
            cx.reply(conn, Response::Unreached { room, users });
        }
        if !unmatched.is_empty() {
            cx.reply(conn, Response::Unmatched { room, mentions: unmatched });
        }
    }
    has_mentions.then_some(resolved)
}

/// Adds the accounts that a group stands for. Returns false if that is known to be no one, except for the writer.
fn add_group(
    view: &View,
    presence: &Presence,
    (room, writer): (Option<&Room>, Option<AccountId>),
    group: GroupMention,
    resolved: &mut Mentions,
) -> bool {
    let is_other = |account: &AccountId| Some(*account) != writer;
    match group {
        // Resolving it in `apply` takes into account a change that is still in flight.
        GroupMention::OnCall => {
            resolved.accounts.extend(view.state.env().has_alerting().then_some(ON_CALL));
            room.is_none_or(|room| {
                !view.state.alerts().readers_among(view.state.access(), room.id, &[ON_CALL]).is_empty()
            })
        }
        GroupMention::Here if let Some(online) = room.and_then(|room| presence.online_followers(view, room)) => {
            resolved.accounts.extend(&online);
            online.iter().any(is_other)
        }
        GroupMention::Here | GroupMention::All => {
            resolved.everyone = true;
            match room.filter(|room| room.privacy() != Privacy::Everybody) {
                Some(room) => room
                    .private_members()
                    .any(|member| is_other(&member) && !view.state.accounts().is_integration(member)),
                None => view.state.accounts().after("").any(|it| !it.is_integration() && is_other(&it.id)),
            }
        }
    }
}
