//! Determines the permission that each operation needs.

use super::super::accounts::Principal;
use super::super::authorization::{Permission, RoomRef, authorize};
use super::super::command::KeyId;
use super::State;
use crate::model::{Amendment, AuthMode, ErrorCode, Name, Operation, RoomChange};
use crate::types::RoomId;
use crate::util::marks::mark;

impl State {
    /// Returns the existing room to which a key sends under this name.
    pub(crate) fn room_for_sender(&self, key: &KeyId, folded: &str) -> Result<Option<RoomId>, ErrorCode> {
        if self.may_mean_private_room(key, folded) {
            return Err(ErrorCode::LoginNeeded);
        }
        if self.accounts.bot(key).is_some() {
            return self.room_for_bot(key, folded, self.clock.time_ms);
        }
        if let Some(room) = self.renamed_room(key, folded) {
            return Ok(Some(room.id));
        }
        Ok(self.rooms.resolve(self.accounts.principal(key, self.clock.time_ms), folded)?.map(|room| room.id))
    }

    /// Returns the room with this name if a bot may post there. A room outside its scope looks like a missing one.
    pub(crate) fn room_for_bot(&self, token: &KeyId, folded: &str, now_ms: u64) -> Result<Option<RoomId>, ErrorCode> {
        let bot = self.accounts.principal(token, now_ms);
        let check = |room| authorize(self.auth, bot, Permission::Post(room));
        let found = self.renamed_room(token, folded).map_or_else(|| self.rooms.resolve(bot, folded), |it| Ok(Some(it)));
        if let Ok(Some(room)) = found {
            match check(room.into()) {
                Err(ErrorCode::NotPermitted) => {}
                result => return result.map(|()| Some(room.id)),
            }
        }
        check(RoomRef::named(folded)).and(found).map(|_| None)
    }

    /// Checks that a key, which authenticates as `principal`, may perform an operation.
    pub(super) fn authorize_operation<'a>(
        &'a self,
        (key, principal): (&KeyId, Principal<'_>),
        operation: &'a Operation<'_>,
    ) -> Result<(), ErrorCode> {
        let (auth, rooms, is_bot) = (self.auth, &self.rooms, matches!(principal, Principal::Bot(..)));
        let room_ref = |id: RoomId| rooms.get(id).map(RoomRef::from).ok_or(ErrorCode::NoSuchRoom);
        let own = match principal {
            Principal::Account(account, _) => Some(account),
            Principal::Operator | Principal::Proxy | Principal::Guest | Principal::Bot(..) => None,
        };
        let named = |room: &'a Name| {
            let found = rooms.resolve(principal, &room.folded).ok().flatten();
            found.map_or(RoomRef::named(&room.folded), RoomRef::from)
        };
        let permission = match operation {
            Operation::Post { room, .. }
            | Operation::Notify { room, .. }
            | Operation::Report { room, .. }
            | Operation::Ping { room, .. }
            | Operation::ReserveFile { room, .. }
            | Operation::PostFile { room, .. } => Permission::Post(room_ref(*room)?),
            Operation::Presented { post, .. } => return self.authorize_operation((key, principal), post),
            // The name comes first, so that any other rejection is about the room that the sender means.
            Operation::Named { name, post } => {
                let is_meant = self.room_for_sender(key, &name.folded) == Ok(post.room_id());
                mark("posts with a stale room name", !is_meant);
                return if is_meant {
                    self.authorize_operation((key, principal), post)
                } else {
                    Err(ErrorCode::NoSuchRoom)
                };
            }
            Operation::CancelFile { .. } | Operation::Close => return Ok(()),
            // A bot only finds the room, with `room_for_bot`.
            Operation::Create { or_find: true, .. } if is_bot => Permission::OpenSession,
            _ if is_bot => return Err(ErrorCode::NotPermitted),
            Operation::Amend { room, amendment: Amendment::Deleted, .. } if self.recalls() => {
                Permission::Delete(room_ref(*room)?)
            }
            Operation::Amend { room, amendment, .. }
                if amendment.handles_alert() && self.health_room() == Some(*room) =>
            {
                Permission::Administer
            }
            Operation::Topic { room, .. } | Operation::Amend { room, .. } => Permission::Write(room_ref(*room)?),
            Operation::Create { room, or_find: true } if let Some(room) = self.renamed_room(key, &room.folded) => {
                Permission::Create(room.into())
            }
            // A token that is pinned to a room may look that room up, but may not create another room with the same name.
            Operation::Create { room, .. } if rooms.private.tracks_history => Permission::Create(named(room)),
            Operation::Create { room, .. } => Permission::Create(RoomRef::named(&room.folded)),
            Operation::Gather { name, .. } => {
                Permission::Create(RoomRef::named(name.as_ref().map_or("", |name| &name.folded)))
            }
            Operation::Join { room } => Permission::Read(named(room)),
            Operation::Rename { name } => match own {
                // Unless the authentication mode is open, an account must use its own name.
                Some(account) if auth != AuthMode::Open && name.folded != account.name.folded => {
                    return Err(ErrorCode::NotPermitted);
                }
                _ => Permission::OpenSession,
            },
            Operation::Place { room, person: principal, standing: None }
                if own.is_some_and(|own| own.name.folded == principal.folded) =>
            {
                Permission::Resign(room_ref(*room)?)
            }
            Operation::Place { room, .. } => Permission::Moderate(room_ref(*room)?),
            Operation::SetEscalation { room, .. } | Operation::ConfigureAlerts { room, .. } => {
                if operation.sets_escalation() {
                    authorize(auth, principal, Permission::Moderate(room_ref(*room)?))?;
                }
                // The operation posts a message. A user who may do so can also take every alert.
                Permission::Write(room_ref(*room)?)
            }
            // A token must not be able to silence its account.
            Operation::SetNotificationLevel { room, .. } => {
                authorize(auth, principal, Permission::Read(room_ref(*room)?))?;
                Permission::ManageOwnAccount
            }
            Operation::Personal { change } => {
                if let Some(room) = change.room() {
                    authorize(auth, principal, Permission::Read(room_ref(room)?))?;
                }
                Permission::ManageOwnAccount
            }
            // Renaming a room affects name resolution for the whole account. A token that is limited to certain rooms may
            // therefore not rename one, which also keeps it from probing for names that are in use.
            Operation::Change { room, change: RoomChange::Name(_) } if rooms.private.tracks_history => {
                authorize(auth, principal, Permission::Govern(room_ref(*room)?))?;
                Permission::ManageOwnAccount
            }
            Operation::Change { room, .. } => Permission::Govern(room_ref(*room)?),
            Operation::Leave { .. } => return Ok(()),
        };
        authorize(auth, principal, permission)
    }
}
