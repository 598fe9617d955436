//! Tells who is behind a session, and which rooms it can reach.

mod operations;

use crate::chat::accounts::{Accounts, Principal};
use crate::chat::actor::KeyId;
use crate::chat::authorization::{Permission, RoomRef, authorize};
use crate::chat::authors::Authorship;
use crate::chat::env::{Env, Owner};
use crate::chat::operation::Author;
use crate::chat::rooms::room::room_outcome;
use crate::chat::rooms::{Room, Rooms};
use crate::chat::sessions::{Session, Sessions};
use crate::config::Setting;
use crate::model::{ErrorCode, Name, Outcome, Privacy, TokenScope, is_bot};
use crate::types::{AccountId, FeatureLevel, Position, RoomId, SessionId};

/// Read access to the parts that all later ones depend on.
#[derive(Clone, Copy)]
pub(crate) struct Access<'a> {
    pub env: &'a Env,
    pub accounts: &'a Accounts,
    pub rooms: &'a Rooms,
    pub sessions: &'a Sessions,
}

impl<'a> Access<'a> {
    /// Returns the principal of a session.
    pub(super) fn principal_of(self, id: SessionId) -> Result<Principal<'a>, ErrorCode> {
        let key = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?.key;
        Ok(self.accounts.principal(&key, self.env.clock.time_ms))
    }

    /// Returns the account of a session, or [`ErrorCode::LoginNeeded`] if it has none.
    pub(super) fn account_of(self, id: SessionId) -> Result<AccountId, ErrorCode> {
        match self.principal_of(id)? {
            Principal::Account(account, _) => Ok(account.id),
            Principal::Bot(..) => Err(ErrorCode::NotPermitted),
            Principal::Operator | Principal::Proxy | Principal::Guest => Err(ErrorCode::LoginNeeded),
        }
    }

    pub(super) fn author_in(self, id: SessionId) -> Result<(&'a Session, Author), ErrorCode> {
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        Ok((session, Author::of(self.accounts, self.accounts.principal(&session.key, self.env.clock.time_ms), session)))
    }

    pub(crate) fn authorship(self, session: SessionId) -> Authorship {
        self.author_in(session).map_or(Authorship::default(), |(_, author)| Authorship {
            id: author.id,
            account: if let Owner::Account(account) = author.owner { Some(account) } else { None },
        })
    }

    /// Returns the account that writes with a session. A bot does not write for its creator.
    pub(super) fn writer(self, session: SessionId) -> Option<AccountId> {
        self.authorship(session)
            .account
            .filter(|_| self.sessions.get(session).is_some_and(|it| !is_bot(&it.name.shown)))
    }

    /// Returns whether every room is open to guests. The health room is not, and can exist without any account.
    pub(crate) fn has_only_open_rooms(self) -> bool {
        self.accounts.is_unused() && self.rooms.health_room().is_none()
    }

    /// Returns whether an account may read a room with its login key. A team integration has none.
    pub(crate) fn can_read(self, account: AccountId, room: &Room) -> bool {
        let scope = TokenScope::default();
        let principal = self
            .accounts
            .get(account)
            .filter(|it| !it.is_integration())
            .map(|account| Principal::Account(account, &scope));
        principal.is_some_and(|principal| authorize(self.env.auth, principal, Permission::Read(room.into())).is_ok())
    }

    pub(super) fn is_visible_to(self, session: SessionId, room: RoomId) -> bool {
        let account = || self.principal_of(session).ok()?.account_id();
        self.rooms
            .get(room)
            .is_some_and(|room| room.privacy() == Privacy::Everybody || self.rooms.is_visible(account(), room))
    }

    pub(super) fn is_limited_token(self, session: SessionId, room: RoomId) -> bool {
        let (Ok(principal @ Principal::Account(..)), Some(room)) = (self.principal_of(session), self.rooms.get(room))
        else {
            return false;
        };
        authorize(self.env.auth, principal, Permission::DeleteOld(room.into())).is_err()
    }

    /// Returns the existing room to which a key sends under this name.
    pub(crate) fn room_for_sender(self, key: &KeyId, folded: &str) -> Result<Option<RoomId>, ErrorCode> {
        if self.rooms.may_mean_private_room(self.env, self.accounts, key, folded) {
            return Err(ErrorCode::LoginNeeded);
        }
        if self.accounts.bot(key).is_some() {
            return self.room_for_bot(key, folded, self.env.clock.time_ms);
        }
        if let Some(room) = self.rooms.renamed_room(self.env, self.accounts, key, folded) {
            return Ok(Some(room.id));
        }
        Ok(self.rooms.resolve(self.accounts.principal(key, self.env.clock.time_ms), folded)?.map(|room| room.id))
    }

    /// Returns the room with this name if a bot may post there. A room outside its scope looks like a missing one.
    pub(crate) fn room_for_bot(self, token: &KeyId, folded: &str, now_ms: u64) -> Result<Option<RoomId>, ErrorCode> {
        let bot = self.accounts.principal(token, now_ms);
        let check = |room| authorize(self.env.auth, bot, Permission::Post(room));
        let renamed = self.rooms.renamed_room(self.env, self.accounts, token, folded);
        let mut found = renamed.map_or_else(|| self.rooms.resolve(bot, folded), |it| Ok(Some(it)));
        // An integration cannot resolve an ambiguous name, and the error would reveal a private room to its administrators.
        if self.accounts.team_token(token).is_some() {
            found = Ok(self.rooms.pinned_as(self.accounts, token, folded).or(found.ok().flatten()));
        }
        if let Ok(Some(room)) = found {
            match check(room.into()) {
                Err(ErrorCode::NotPermitted) => {}
                result => return result.map(|()| Some(room.id)),
            }
        }
        check(RoomRef::named(folded)).and(found).map(|_| None)
    }

    /// Returns the outcome for the room to which a session sends under this name, or `None` if it may create that room.
    pub(super) fn find_for_sender(self, session: SessionId, name: &Name) -> Result<Option<Outcome>, ErrorCode> {
        let key = self.sessions.get(session).ok_or(ErrorCode::NoSuchSession)?.key;
        let is_bot = self.accounts.bot(&key).is_some();
        match self.room_for_sender(&key, &name.folded)? {
            Some(room) if is_bot => {
                let (name, topic) = (name.shown.clone(), "".into());
                Ok(Some(Outcome::Room { room, name, topic, position: Position(0), created: false }))
            }
            Some(room) => self.find_readable(session, room).map(Some),
            None if is_bot || !self.may_create_by_sending(name) => Err(ErrorCode::NoSuchRoom),
            None => Ok(None),
        }
    }

    fn may_create_by_sending(self, name: &Name) -> bool {
        let mut recipients =
            name.folded.strip_prefix('@').into_iter().flat_map(|list| list.split([',', '@']).chain([list]));
        let is_account = recipients.any(|user| self.accounts.named(user).is_some());
        let is_forbidden = self.env.recorded.iter().any(|setting| setting == Setting::ExplicitRooms(true));
        self.env.level < FeatureLevel::GUARDED_ROOMS || !(is_account || is_forbidden)
    }

    /// Returns the outcome for an existing room. This requires read permission, because the outcome includes the topic,
    /// which a banned account may not see.
    pub(super) fn find_readable(self, session: SessionId, room: RoomId) -> Result<Outcome, ErrorCode> {
        let room = self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        if self.env.is_hardened() {
            authorize(self.env.auth, self.principal_of(session)?, Permission::Read(room.into()))?;
        }
        Ok(room_outcome(room, false))
    }

    /// Returns the room that a session joins under this name.
    pub(super) fn room_to_join(self, id: SessionId, name: &Name) -> Result<RoomId, ErrorCode> {
        let key = &self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?.key;
        let room = self.rooms.lookup(self.principal_of(id)?, &name.folded)?;
        let room = room
            .or_else(|| self.rooms.forwarded_room(self.accounts, key, &name.folded))
            .ok_or(ErrorCode::NoSuchRoom)?
            .id;
        if self.rooms.may_mean_private_room(self.env, self.accounts, key, &name.folded) {
            Err(ErrorCode::LoginNeeded)
        } else {
            Ok(room)
        }
    }

    /// Gives the room in an outcome the name by which the session addresses it.
    #[inline]
    pub(super) fn name_room(self, id: SessionId, outcome: &mut Outcome) {
        if let Outcome::Room { room, name, .. } = outcome
            && let Some(room) = self.rooms.get(*room)
            && !matches!(self.principal_of(id), Ok(Principal::Bot(..)))
        {
            *name = self.rooms.name_for(self.account_of(id).ok(), room);
        }
    }
}
