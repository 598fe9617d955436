//! Determines the permission that each operation needs.

use super::Access;
use crate::chat::accounts::Principal;
use crate::chat::actor::KeyId;
use crate::chat::authorization::{Permission, RoomRef, authorize};
use crate::chat::operation::OperationView;
use crate::chat::sessions::Session;
use crate::model::{Amendment, AuthMode, ErrorCode, Name, Operation, RoomChange, wrapper};
use crate::types::RoomId;
use crate::util::marks::mark;

impl<'a> Access<'a> {
    /// Checks that a session, which authenticates as `principal`, has the name and the permission for an operation.
    #[inline]
    pub(in crate::chat) fn check_operation(
        self,
        (session, principal): (&Session, Principal<'_>),
        view: &OperationView<'_>,
    ) -> Result<(), ErrorCode> {
        let operation = view.act;
        if !session.named && operation.needs_name() {
            Err(ErrorCode::NameTaken)
        } else if *view.user != *session.name.shown {
            Err(ErrorCode::WrongName)
        } else if self.env.auth == AuthMode::Open && self.has_only_open_rooms() && view.room_name.is_none() {
            // Fast path for clusters without accounts.
            Ok(())
        } else {
            mark(
                "guests' operations in the health room",
                self.accounts.is_unused()
                    && operation.room_id().is_some_and(|room| self.rooms.health_room() == Some(room)),
            );
            let is_owned = || self.accounts.named(&session.name.folded).is_some();
            match principal {
                // The key has expired or was revoked.
                Principal::Guest
                    if is_owned()
                        || self.accounts.is_revoked_or_expired_token(&session.key, self.env.clock.time_ms) =>
                {
                    Err(ErrorCode::LoginNeeded)
                }
                // The session took this name while the authentication mode was still open.
                Principal::Account(account, _)
                    if self.env.auth != AuthMode::Open
                        && account.name.folded != session.name.folded
                        && operation.needs_name() =>
                {
                    Err(ErrorCode::WrongName)
                }
                _ => self.authorize_operation((&session.key, principal), view),
            }
        }
    }

    /// Checks that a key, which authenticates as `principal`, may perform an operation.
    fn authorize_operation(
        self,
        (key, principal): (&KeyId, Principal<'_>),
        &OperationView { act: operation, room_name, .. }: &OperationView<'a>,
    ) -> Result<(), ErrorCode> {
        // The name comes first, so that any other rejection is about the room that the sender means.
        if let Some(name) = room_name {
            let is_meant = self.room_for_sender(key, &name.folded) == Ok(operation.room_id());
            mark("posts with a stale room name", !is_meant);
            is_meant.then_some(()).ok_or(ErrorCode::NoSuchRoom)?;
        }
        let (auth, rooms, is_bot) = (self.env.auth, self.rooms, matches!(principal, Principal::Bot(..)));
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
            wrapper!() => return Err(ErrorCode::Malformed),
            Operation::CancelFile { .. } | Operation::Close => return Ok(()),
            // A bot only finds the room, with `room_for_bot`.
            Operation::Create { or_find: true, .. } if is_bot => Permission::OpenSession,
            _ if is_bot => return Err(ErrorCode::NotPermitted),
            Operation::Amend { room, amendment: Amendment::Deleted, .. } if self.env.recalls() => {
                Permission::Delete(room_ref(*room)?)
            }
            Operation::Amend { room, amendment, .. }
                if amendment.handles_alert() && self.rooms.health_room() == Some(*room) =>
            {
                Permission::Administer
            }
            Operation::Topic { room, .. } | Operation::Amend { room, .. } => Permission::Write(room_ref(*room)?),
            Operation::Create { room, or_find: true }
                if let Some(room) = self.rooms.renamed_room(self.env, self.accounts, key, &room.folded) =>
            {
                Permission::Create(room.into())
            }
            // A token that is pinned to a room may look that room up, but may not create another room with the same name.
            Operation::Create { room, .. } if self.env.is_hardened() => Permission::Create(named(room)),
            Operation::Create { room, .. } => Permission::Create(RoomRef::named(&room.folded)),
            Operation::Gather { name, .. } => {
                Permission::Create(RoomRef::named(name.as_ref().map_or("", |name| &name.folded)))
            }
            Operation::Join { room }
                if let Some(room) = self.rooms.forwarded_room(self.accounts, key, &room.folded) =>
            {
                Permission::Read(room.into())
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
                if operation.sets_alert_policy() {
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
            Operation::Change { room, change: RoomChange::Name(_) } if self.env.is_hardened() => {
                authorize(auth, principal, Permission::Govern(room_ref(*room)?))?;
                Permission::ManageOwnAccount
            }
            Operation::Change { room, .. } => Permission::Govern(room_ref(*room)?),
            Operation::Leave { .. } => return Ok(()),
        };
        authorize(auth, principal, permission)
    }

    /// Returns whether a session's role lets it rename, archive or delete a room.
    pub(crate) fn may_govern(self, session: &Session, room: RoomId) -> bool {
        let principal = self.accounts.principal(&session.key, self.env.clock.time_ms);
        let permits = |room: RoomRef<'_>| authorize(self.env.auth, principal, Permission::Govern(room)).is_ok();
        (self.env.auth == AuthMode::Open && self.has_only_open_rooms())
            || self.rooms.get(room).map(RoomRef::from).is_some_and(permits)
    }

    /// The duration of a read would reveal something about a room that the sender cannot see.
    pub(crate) fn may_recall(self, operation: &OperationView<'_>) -> bool {
        let id = operation.head.session;
        let credential = self.sessions.get(id).map(|it| &it.key).zip(self.principal_of(id).ok());
        credential.is_some_and(|credential| self.authorize_operation(credential, operation).is_ok())
    }
}
