//! Describes keys and invitations.

use crate::chat::accounts::Issuer;
use crate::model::{InvitationInfo, KeyInfo};
use crate::node::View;
use crate::types::{AccountId, ConnId, RoomId};

/// Lists an account's keys, each with the name of its bot.
pub(super) fn keys(view: &View, conn: ConnId, account: AccountId) -> impl Iterator<Item = (KeyInfo, Option<String>)> {
    let accounts = view.state.accounts();
    accounts.keys_of(account).map(move |(id, key)| {
        let mut reach = key.reach.clone();
        // Show a room's current name only if the caller may read that room.
        for (name, pin) in reach.rooms.iter_mut().zip(accounts.pins(id)) {
            if let Some(room) = pin.and_then(|room| view.readable_room(conn, room)) {
                let shown = view.state.room_name(view.account_on(conn), room);
                *name = if shown == room.name.shown { room.name.folded.clone() } else { shown };
            }
        }
        let info = KeyInfo {
            id: id.short(),
            label: key.label.to_string(),
            reach,
            since_ms: key.since_ms,
            used_ms: key.used_ms,
            expires_ms: key.expires_ms,
            is_own: view.key_of(conn) == Some(*id),
        };
        (info, accounts.bot(id).map(|name| name.shown.to_string()))
    })
}

/// Lists the open invitations, each with the name of its issuer.
pub(super) fn invitations(view: &View) -> impl Iterator<Item = (InvitationInfo, Option<String>)> {
    let accounts = view.state.accounts();
    let open = accounts.invitations().filter(|(_, invitation)| invitation.expires_ms > view.now.wall_ms);
    open.map(|(code, invitation)| {
        let issuer = accounts.issuer(code).and_then(|issuer| match issuer {
            Issuer::Operator => Some("an operator".to_string()),
            Issuer::Account(account, _) => accounts.get(account).map(|account| account.name.shown.to_string()),
        });
        (InvitationInfo { id: code.short(), uses: invitation.uses, expires_ms: invitation.expires_ms }, issuer)
    })
}

/// Returns the names of those rooms that the caller may read, and the number of the others.
pub(super) fn room_names(view: &View, conn: ConnId, rooms: impl Iterator<Item = RoomId>) -> (Vec<String>, u32) {
    let (account, is_readable, mut names, mut hidden) = (view.account_on(conn), view.read_filter(conn), Vec::new(), 0);
    for id in rooms {
        match view.state.room(id).filter(|room| is_readable(room)) {
            Some(room) => names.push(view.state.room_name(account, room).to_string()),
            None => hidden += 1,
        }
    }
    (names, hidden)
}
