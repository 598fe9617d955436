//! Explains why a user may not rename, archive or delete a room.

use crate::chat::Room;
use crate::chat::operation::OperationView;
use crate::chat::rooms::groups::effective_role;
use crate::limits;
use crate::model::{ErrorCode, Operation, Outcome, Privacy, Response, RoomChange, RoomRole};
use crate::node::{Context, View};
use crate::protocol::Codec;
use crate::types::ConnId;

/// Sends the explanation of a denied change of a room. The code's own message is about limited tokens and administrators.
pub(in crate::node) fn explain_room_change(
    cx: &mut Context<'_>,
    conn: ConnId,
    OperationView { head, act: operation, .. }: &OperationView<'_>,
    outcome: &Outcome,
) {
    if let (Operation::Change { room, change }, &Outcome::Refused(code @ ErrorCode::NotPermitted)) = (operation, outcome)
        && let Some(Codec::Native(2..) | Codec::WebUi) = cx.connections.get(conn).and_then(|it| it.codec)
        // A reader can also learn the owners from the room's history.
        && let Some(text) = cx.readable_room(conn, *room).and_then(|room| denial(cx, conn, room, change))
    {
        cx.reply(conn, Response::Explanation { seq: head.seq, code, text });
    }
}

/// Returns `None` for an owner, whose token is then too limited.
fn denial(view: &View, conn: ConnId, room: &Room, change: &RoomChange) -> Option<String> {
    let action = match change {
        RoomChange::Name(_) => "rename",
        RoomChange::Archived(true) => "archive",
        RoomChange::Archived(false) => "reopen",
        RoomChange::Deleted => "delete",
    };
    if !room.is_changeable() {
        let kind = if room.privacy() == Privacy::Direct { "a direct conversation" } else { "the lobby" };
        return Some(format!("no one can {action} {kind}"));
    }
    let group = room.group.as_deref();
    if effective_role(view.principal_of(conn), group) == Some(RoomRole::Owner) {
        return None;
    }
    let owners = group.into_iter().flat_map(|group| group.roles()).filter(|(_, role)| *role == RoomRole::Owner);
    let owners = owners.filter_map(|(account, _)| view.state.accounts().get(account)).filter(|it| !it.is_suspended);
    let names = Vec::from_iter(owners.map(|account| &*account.name.shown).take(limits::OWNERS_NAMED_MAX));
    let advice = match names.is_empty() {
        true => "it has no active owner, so ask a cluster administrator".to_string(),
        false => format!("ask {}", names.join(" or ")),
    };
    Some(format!("only the room's owner can {action} it; {advice}"))
}
