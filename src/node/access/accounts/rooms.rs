//! Handles the requests of `syncnetctl room`. Like account changes, they need no session, and are identified by a ticket.

use super::handlers::author;
use super::{AccountCaller, AccountService};
use crate::chat::authorization::Permission;
use crate::chat::command::Change;
use crate::chat::homes::routing::authorize_room_action;
use crate::chat::{RoomAction, admission};
use crate::model::{AccountResponse, ErrorCode, Privacy, Response, RoomRequest};
use crate::node::homes::list_homes;
use crate::node::{Context, View};
use crate::types::{FeatureLevel, ServerId};

impl AccountService {
    /// Returns the response, or `None` if it has been or will be sent separately.
    pub(super) fn handle_room_request(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        request: RoomRequest,
    ) -> Result<Option<AccountResponse>, ErrorCode> {
        let AccountCaller { conn, id, .. } = requester;
        cx.authorize(conn, Permission::ViewCluster)?;
        let (name, action) = match request {
            RoomRequest::List { after } => return Ok(Some(list_homes(cx, conn, after))),
            RoomRequest::Move { room, to } => (room, RoomAction::Move(to)),
            RoomRequest::Delete { room } => (room, RoomAction::Delete),
        };
        let room = match cx.direct_message_named(conn, &name).and_then(|direct| cx.readable_room(conn, direct.id)) {
            Some(direct) => direct,
            None => cx.room_named_for(conn, &admission::fold_room(&name)?.folded)?.ok_or(ErrorCode::NoSuchRoom)?,
        };
        let (by, author) = author(cx, conn);
        let obstacle = match action {
            RoomAction::Delete if !room.is_changeable() => {
                Some((ErrorCode::NotPermitted, "the lobby and direct messages cannot be deleted".to_string()))
            }
            _ if let Err(code) = authorize_room_action(cx.state.access(), by, room.id, action) => return Err(code),
            _ if cx.state.level() < FeatureLevel::HOMES => {
                Some((ErrorCode::NotYet, cx.upgrade_needed_message(FeatureLevel::HOMES)))
            }
            RoomAction::Move(to) => obstacle_to_move(cx, to).map(|text| (ErrorCode::BadText, text)),
            RoomAction::Delete => None,
        };
        if let Some((code, text)) = obstacle {
            cx.reply(conn, Response::Refused { id, code, text });
            return Ok(None);
        }
        // The name is only needed for the audit log.
        let name = if room.privacy() == Privacy::Everybody { room.name.shown.to_string() } else { String::new() };
        self.propose_change(cx, requester, by, &author, &name, Change::Room(room.id, action))?;
        Ok(None)
    }
}

fn obstacle_to_move(view: &View, to: ServerId) -> Option<String> {
    if view.config.server(to).is_none() {
        let members: Vec<_> = view.config.servers.iter().map(|server| server.id.as_str()).collect();
        return Some(format!("{to} is not a server of this cluster; choose one of {}", members.join(", ")));
    }
    let advice = "the leader orders all rooms; to use homes, run `syncnetctl config set cluster.ordering home`";
    (!view.state.homes().is_on()).then(|| advice.to_string())
}
