//! Handles the requests of `syncnetctl room`. Like account changes, they need no session, and are identified by a ticket.

use super::super::Node;
use super::AccountCaller;
use crate::chat::authorization::Permission;
use crate::chat::command::Change;
use crate::chat::{RoomAction, admission};
use crate::model::{AccountResponse, ErrorCode, Privacy, Response, RoomRequest};
use crate::types::{FeatureLevel, ServerId};

impl Node {
    /// Returns the response, or `None` if it has been or will be sent separately.
    pub(super) fn handle_room_request(
        &mut self,
        requester: AccountCaller,
        request: RoomRequest,
    ) -> Result<Option<AccountResponse>, ErrorCode> {
        let AccountCaller { conn, id, .. } = requester;
        self.authorize(conn, Permission::ViewCluster)?;
        let (name, action) = match request {
            RoomRequest::List { after } => return Ok(Some(self.list_homes(conn, after))),
            RoomRequest::Move { room, to } => (room, RoomAction::Move(to)),
            RoomRequest::Delete { room } => (room, RoomAction::Delete),
        };
        let room = self.room_named_for(conn, &admission::fold_room(&name)?.folded)?.ok_or(ErrorCode::NoSuchRoom)?;
        let (by, author) = self.author(conn);
        let obstacle = match action {
            RoomAction::Delete if !room.is_changeable() => {
                Some((ErrorCode::NotPermitted, "the lobby and direct messages cannot be deleted".to_string()))
            }
            _ if let Err(code) = self.state.authorize_room_action(by, room.id, action) => return Err(code),
            _ if self.state.level() < FeatureLevel::HOMES => {
                Some((ErrorCode::NotYet, self.upgrade_needed_message(FeatureLevel::HOMES)))
            }
            RoomAction::Move(to) => self.obstacle_to_move(to).map(|text| (ErrorCode::BadText, text)),
            RoomAction::Delete => None,
        };
        if let Some((code, text)) = obstacle {
            self.reply(conn, Response::Refused { id, code, text });
            return Ok(None);
        }
        // The name is only needed for the audit log.
        let name = if room.privacy() == Privacy::Everybody { room.name.shown.to_string() } else { String::new() };
        self.propose_change(requester, by, &author, &name, Change::Room(room.id, action))?;
        Ok(None)
    }

    fn obstacle_to_move(&self, to: ServerId) -> Option<String> {
        if self.config.server(to).is_none() {
            let members: Vec<_> = self.config.servers.iter().map(|server| server.id.as_str()).collect();
            return Some(format!("{to} is not a server of this cluster; choose one of {}", members.join(", ")));
        }
        let advice = "the leader orders all rooms; to use homes, run `syncnetctl config set cluster.ordering home`";
        (!self.state.homes().is_on()).then(|| advice.to_string())
    }
}
