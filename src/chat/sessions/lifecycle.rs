//! Opens, renames and closes sessions.
//!
//! A session holds its name until it is closed or renamed, or until it has been idle for so long that the name is
//! released. Releasing the name also removes the session from its rooms. When the session becomes active again, it
//! reacquires the name if the name is still free. Otherwise all of its operations except rename and close are rejected
//! with `NameTaken`.

use super::Sessions;
use crate::chat::accounts::{Accounts, Principal, holder_of};
use crate::chat::actor::{KeyId, SecretHash};
use crate::chat::applied::EventLocations;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::env::{Env, Quota};
use crate::chat::rooms::Rooms;
use crate::limits;
use crate::model::{AuthMode, ErrorCode, Name, Outcome};
use crate::types::{AccountId, Lamport, Origin, SessionId};

/// Opens a session. Repeating it with the same secret returns the same session.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct OpenCommand {
    /// The requested user name.
    pub name: Name,
    /// The key that will hold the name.
    pub key: KeyId,
    /// Authenticates the client when it resumes the session on another connection.
    pub secret: SecretHash,
    /// The highest Lamport timestamp that the client has seen.
    pub lamport: Lamport,
    /// True if `name` is a default rather than the user's choice. The server then uses the account's name instead, if
    /// the key belongs to an account.
    pub is_guess: bool,
    /// The client's network, for the per-network session limit.
    pub origin: Origin,
}

impl Sessions {
    /// Returns the session, and whether it is new.
    pub(in crate::chat) fn open(
        &mut self,
        env: &Env,
        accounts: &Accounts,
        open: &OpenCommand,
    ) -> Result<(SessionId, bool), ErrorCode> {
        let OpenCommand { key, secret, origin, .. } = open;
        let principal = accounts.principal(key, env.clock.time_ms);
        authorize(env.auth, principal, Permission::OpenSession)?;
        if accounts.is_revoked_or_expired_token(key, env.clock.time_ms) {
            return Err(ErrorCode::LoginNeeded);
        }
        if let Some(id) = self.by_secret(secret) {
            if self.sessions.get(&id).is_none_or(|session| session.key != *key) {
                return Err(ErrorCode::WrongSecret);
            }
            return if self.touch(env, accounts, id) { Ok((id, false)) } else { Err(ErrorCode::NameTaken) };
        }
        if !self.first_posts.can_reopen(secret) {
            return Err(ErrorCode::WrongSecret);
        }
        if self.len() >= limits::SESSIONS_MAX {
            return Err(ErrorCode::SessionsFull);
        }
        let owner = principal.owner(key, *origin);
        let own = env.is_hardened().then(|| self.owners.count(owner));
        if !Quota::SESSIONS.allows(*origin, own, self.count_from(*origin), self.len()) {
            return Err(ErrorCode::TooManySessions);
        }
        let name = self.name_for(env, accounts, open);
        let holder = accounts.holder(&name.folded, *key).ok_or(ErrorCode::NameOwned)?;
        if !self.names.acquire(&name, holder) {
            return Err(ErrorCode::NameTaken);
        }
        let id = SessionId(env.new_id());
        self.add(id, name, (*key, *secret), *origin, env.clock.age_ms);
        if env.is_hardened() {
            self.owners.charge(id, owner);
        }
        Ok((id, true))
    }

    /// Returns the name that a new session would get.
    pub(crate) fn name_for(&self, env: &Env, accounts: &Accounts, open: &OpenCommand) -> Name {
        let name = match accounts.principal(&open.key, env.clock.time_ms) {
            // Unless the authentication mode is open, an account must use its own name.
            Principal::Account(account, _) if open.is_guess || env.auth != AuthMode::Open => &account.name,
            _ => accounts.bot(&open.key).unwrap_or(&open.name),
        };
        // All sessions that hold a name spell it the same way, so a new session adopts the existing spelling.
        self.names.named(&name.folded).unwrap_or_else(|| Name::new(&name.shown, &name.folded))
    }

    /// Records activity on a session, reacquiring its name if possible. Returns whether the session holds its name.
    #[inline]
    pub(in crate::chat) fn touch(&mut self, env: &Env, accounts: &Accounts, id: SessionId) -> bool {
        let Some(session) = self.sessions.get(&id) else {
            return false;
        };
        // Fast path: the session's last-activity time is already up to date.
        if session.named && session.last_active_ms == env.clock.age_ms {
            return true;
        }
        let named = session.named || {
            let holder = accounts.holder(&session.name.folded, session.key);
            holder.is_some_and(|holder| self.names.acquire(&session.name, holder))
        };
        self.set_activity(id, env.clock.age_ms, named);
        named
    }

    /// Renames a session and adds an event to each of its rooms whose user list changes. That includes rooms where
    /// another session keeps the old name, because the new name is added there.
    pub(in crate::chat) fn rename(
        &mut self,
        env: &Env,
        accounts: &Accounts,
        rooms: &mut Rooms,
        id: SessionId,
        name: &Name,
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let session = self.sessions.get_mut(&id).ok_or(ErrorCode::NoSuchSession)?;
        let holder = accounts.holder(&name.folded, session.key).ok_or(ErrorCode::NameOwned)?;
        if !self.names.is_free_for(&name.folded, holder) {
            return Err(ErrorCode::NameTaken);
        }
        if session.named {
            self.names.release(&session.name.folded);
        }
        let name = &Name::new(&name.shown, &name.folded);
        self.names.acquire(name, holder);
        let old = std::mem::replace(&mut session.name, name.clone());
        for room in session.rooms() {
            if let Some(room) = rooms.get_mut(*room)
                && room.rename(&old.folded, name)
            {
                events.push(room.next_event(false));
            }
        }
        self.set_activity(id, env.clock.age_ms, true);
        Ok(Outcome::Done)
    }

    /// Gives a name to the account that has registered it. The sessions that hold it keep it.
    pub(in crate::chat) fn transfer_name(&mut self, folded: &str, account: AccountId) {
        self.names.transfer(folded, holder_of(account));
    }

    /// Releases an idle session's name. Does nothing if the session has been active or renamed since the leader
    /// proposed the release.
    pub(in crate::chat) fn release_idle(
        &mut self,
        env: &Env,
        rooms: &mut Rooms,
        id: SessionId,
        user: &str,
        events: &mut EventLocations,
    ) {
        let Some(session) = self.sessions.get(&id) else {
            return;
        };
        let due_ms = session.last_active_ms().saturating_add(env.settings.name_release_ms);
        if !session.named || *session.name.shown != *user || due_ms > env.clock.age_ms {
            return;
        }
        self.leave_all_rooms(rooms, id, Some(events));
        self.release_name(id);
    }

    /// Removes an expired session, but only if its name has already been released. The release has to come first
    /// because it removes the session from its rooms, and only the `Release` command carries the user name that the
    /// leave events need. Returns whether it was removed.
    pub(in crate::chat) fn expire(&mut self, env: &Env, id: SessionId) -> bool {
        let Some(session) = self.sessions.get(&id) else {
            return false;
        };
        let due_ms = session.last_active_ms().saturating_add(env.settings.session_expiry_ms);
        let is_expired = !session.named && due_ms <= env.clock.age_ms;
        if is_expired {
            self.remove_session(id);
        }
        is_expired
    }

    /// Closes a session. Without `events`, its rooms get no leave event, for which the log entry would need its name.
    pub(in crate::chat) fn close(&mut self, rooms: &mut Rooms, id: SessionId, events: Option<&mut EventLocations>) {
        self.leave_all_rooms(rooms, id, events);
        self.release_name(id);
        self.remove_session(id);
    }

    fn release_name(&mut self, id: SessionId) {
        if let Some(session) = self.sessions.get(&id)
            && session.named
        {
            self.names.release(&session.name.folded);
            let last_active_ms = session.last_active_ms();
            self.set_activity(id, last_active_ms, false);
        }
    }

    /// Removes a session with its stored outcomes.
    fn remove_session(&mut self, id: SessionId) {
        self.stored_outcomes -= self.remove(id).map_or(0, |session| session.outcomes());
    }

    /// Migrates the tables to feature level 6.
    pub(in crate::chat) fn harden(&mut self, env: &Env, accounts: &Accounts, rooms: &mut Rooms) {
        for id in self.ids().collect::<Vec<_>>() {
            let Some(session) = self.sessions.get(&id) else { continue };
            let principal = accounts.principal(&session.key, env.clock.time_ms);
            let owner = principal.owner(&session.key, session.origin);
            self.owners.charge(id, owner);
            self.leave_hidden_rooms(rooms, id, principal.account_id());
        }
    }
}
