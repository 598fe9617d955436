//! Joins and leaves rooms. A room lists the users of its sessions, so each change is made on both sides.

use super::Sessions;
use crate::chat::actor::KeyId;
use crate::chat::applied::EventLocations;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::room::room_outcome;
use crate::limits;
use crate::model::{ErrorCode, Outcome};
use crate::types::{AccountId, RoomId, SessionId};

impl Sessions {
    pub(in crate::chat) fn join(
        &mut self,
        rooms: &mut Rooms,
        id: SessionId,
        room: RoomId,
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let session = self.sessions.get_mut(&id).ok_or(ErrorCode::NoSuchSession)?;
        let room = rooms.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?;
        if session.is_in(room.id) {
            return Ok(room_outcome(room, false));
        }
        if session.rooms().len() >= limits::ROOMS_PER_SESSION_MAX {
            return Err(ErrorCode::TooManyRooms);
        }
        session.enter(room.id);
        if room.enter(&session.name) {
            events.push(room.next_event(false));
        }
        Ok(room_outcome(room, false))
    }

    pub(in crate::chat) fn leave(
        &mut self,
        rooms: &mut Rooms,
        id: SessionId,
        (room, is_visible): (RoomId, bool),
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let session = self.sessions.get_mut(&id).ok_or(ErrorCode::NoSuchSession)?;
        let room = rooms.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?;
        if !session.leave(room.id) {
            return Err(if is_visible { ErrorCode::NotMember } else { ErrorCode::NoSuchRoom });
        }
        if room.exit(&session.name.folded) {
            events.push(room.next_event(false));
        }
        Ok(Outcome::Done)
    }

    pub(super) fn leave_all_rooms(
        &mut self,
        rooms: &mut Rooms,
        id: SessionId,
        mut events: Option<&mut EventLocations>,
    ) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        for &room in session.take_rooms().iter() {
            if let Some(room) = rooms.get_mut(room)
                && room.exit(&session.name.folded)
                && let Some(events) = &mut events
            {
                events.push(room.next_event(false));
            }
        }
    }

    /// Removes the sessions with a matching key from a room. This scans all sessions, which is acceptable because few
    /// commands need it.
    pub(in crate::chat) fn evict(&mut self, rooms: &mut Rooms, id: RoomId, is_match: impl Fn(&KeyId) -> bool) {
        if rooms.get(id).is_none_or(|room| room.members() == 0) {
            return;
        }
        let matching = self.all().filter(|session| session.is_in(id) && is_match(&session.key));
        let matching: Vec<SessionId> = matching.map(|session| session.id).collect();
        for session in matching {
            let Some(session) = self.sessions.get_mut(&session) else { continue };
            session.leave(id);
            if let Some(room) = rooms.get_mut(id) {
                room.exit(&session.name.folded);
            }
        }
    }

    /// Removes a session from any private rooms that it may no longer see. Below feature level 6, a session that used a
    /// name other than its account's stayed in its rooms when its key was revoked.
    pub(super) fn leave_hidden_rooms(&mut self, rooms: &mut Rooms, id: SessionId, account: Option<AccountId>) {
        let Some(session) = self.sessions.get_mut(&id) else { return };
        let is_hidden = |room: &RoomId| rooms.get(*room).is_none_or(|room| !rooms.is_visible(account, room));
        for room in session.rooms().iter().copied().filter(is_hidden).collect::<Vec<_>>() {
            session.leave(room);
            if let Some(room) = rooms.get_mut(room) {
                room.exit(&session.name.folded);
            }
        }
    }
}
