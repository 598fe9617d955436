//! Applies the commands that are not session operations: opening a session, and server and leader commands.

use super::super::accounts::Person;
use super::super::command::{LeaderCommand, Open, ServerCommand};
use super::super::rights::{Wish, may};
use super::super::shares::Quota;
use super::{Items, Reply, State};
use crate::limits;
use crate::talk::{Auth, Code, Name};
use crate::types::{LogIndex, SessionId};

impl State {
    pub(super) fn server_command(&mut self, command: &ServerCommand) -> Reply {
        match command {
            ServerCommand::Skip { head, code } => self.skip_act(head, *code),
            ServerCommand::Touch { sessions, .. } => {
                for session in sessions {
                    self.hear(*session);
                    self.sessions.rest(*session);
                }
                Reply::None
            }
            ServerCommand::Seen { marks } => {
                for (person, room, seq) in marks {
                    let is_there = self.rooms.get(*room).is_some_and(|room| *seq <= room.seq);
                    let has_share = !self.is_hardened() || self.marks.has_share(*person, *room);
                    if is_there && has_share && self.accounts.get(*person).is_some() {
                        self.marks.see(*person, *room, *seq);
                    }
                }
                Reply::None
            }
        }
    }

    pub(super) fn leader_command(&mut self, index: LogIndex, command: &LeaderCommand<'_>, items: &mut Items) -> Reply {
        match command {
            LeaderCommand::Release { session, user } => self.release(*session, user, items),
            LeaderCommand::Expire { session } => self.expire(*session),
            LeaderCommand::ForgetKeys => {
                if let Some(until_ms) = self.clock.age_ms.checked_sub(self.settings.session_expiry_ms) {
                    self.keys.forget(until_ms, limits::FORGET_KEYS_MAX);
                }
            }
            LeaderCommand::Settings(settings) => self.settings = *settings,
            LeaderCommand::Trim { index: until } => self.trim(index, *until),
            LeaderCommand::Raise { level } => self.raise(*level),
            LeaderCommand::Admit { auth } => self.auth = *auth,
            LeaderCommand::Remind { room, seq, user, text } => self.remind((*room, *seq), user, text, items),
        }
        Reply::None
    }

    pub(super) fn open(&mut self, index: LogIndex, open: &Open) -> Result<SessionId, Code> {
        let Open { name, key, secret, is_guess, origin, .. } = open;
        let person = self.accounts.person(key, self.clock.time_ms);
        may(self.auth, person, Wish::Enter)?;
        if self.accounts.is_ended_token(key, self.clock.time_ms) {
            return Err(Code::LoginNeeded);
        }
        if let Some(id) = self.sessions.by_secret(secret) {
            if self.sessions.get(id).is_none_or(|session| session.key != *key) {
                return Err(Code::WrongSecret);
            }
            return if self.hear(id) { Ok(id) } else { Err(Code::NameTaken) };
        }
        if self.sessions.len() >= limits::SESSIONS_MAX {
            return Err(Code::SessionsFull);
        }
        let owner = person.owner(key, *origin);
        let own = self.is_hardened().then(|| self.sessions.owners.count(owner));
        if !Quota::SESSIONS.allows(*origin, own, self.sessions.from(*origin), self.sessions.len()) {
            return Err(Code::TooManySessions);
        }
        let name = match person {
            // Unless the authentication mode is open, an account must use its own name.
            Person::Account(account, _) if *is_guess || self.auth != Auth::Open => &account.name,
            _ => name,
        };
        // All sessions that hold a name spell it the same way, so a new session adopts the existing spelling.
        let name = match self.names.named(&name.folded) {
            Some(held) => held,
            None => Name::new(&name.shown, &name.folded),
        };
        let holder = self.accounts.holder(&name.folded, *key).ok_or(Code::NameOwned)?;
        if !self.names.take(&name, holder) {
            return Err(Code::NameTaken);
        }
        self.accounts.used(key, self.clock.time_ms);
        let id = SessionId(index.0);
        self.sessions.add(id, name, (*key, *secret), *origin, self.clock.age_ms);
        if self.is_hardened() {
            self.sessions.owners.charge(id, owner);
        }
        Ok(id)
    }

    /// Records activity on a session, reacquiring its name if possible. Returns whether the session holds its name.
    pub(super) fn hear(&mut self, id: SessionId) -> bool {
        let Some(session) = self.sessions.get(id) else {
            return false;
        };
        // Fast path: the session was already active at this log age.
        if session.named && session.heard_ms == self.clock.age_ms {
            return true;
        }
        let named = session.named || {
            let holder = self.accounts.holder(&session.name.folded, session.key);
            holder.is_some_and(|holder| self.names.take(&session.name, holder))
        };
        self.sessions.hear(id, self.clock.age_ms, named);
        named
    }

    /// Releases an idle session's name. Ignored if the session has been active or renamed since this was proposed.
    fn release(&mut self, id: SessionId, user: &str, items: &mut Items) {
        let Some(session) = self.sessions.get(id) else {
            return;
        };
        let due_ms = session.heard_ms().saturating_add(self.settings.name_release_ms);
        if !session.named || *session.name.shown != *user || due_ms > self.clock.age_ms {
            return;
        }
        self.end_memberships(id, items);
        self.let_name_go(id);
    }

    /// Removes an expired session, but only after its name was released. The release must remove it from its rooms,
    /// because only that command carries the name that the leave events need.
    fn expire(&mut self, id: SessionId) {
        let Some(session) = self.sessions.get(id) else {
            return;
        };
        let due_ms = session.heard_ms().saturating_add(self.settings.session_expiry_ms);
        if !session.named && due_ms <= self.clock.age_ms {
            self.forget_session(id);
        }
    }

    /// Advances the trim point, at most to the entry before `index`. The result is added to the digest, because there
    /// is no reply or event that would reveal a difference between replicas.
    fn trim(&mut self, index: LogIndex, until: LogIndex) {
        self.trimmed = self.trimmed.max(until.min(index.previous()));
        self.digest.trimmed(self.trimmed);
    }

    pub(super) fn end_memberships(&mut self, id: SessionId, items: &mut Items) {
        let Some(session) = self.sessions.get_mut(id) else {
            return;
        };
        for &room in session.take_rooms().iter() {
            if let Some(room) = self.rooms.get_mut(room)
                && room.exit(&session.name.folded)
            {
                items.push(room.place(false));
            }
        }
    }

    /// Removes a session and its stored outcomes.
    pub(super) fn forget_session(&mut self, id: SessionId) {
        self.kept -= self.sessions.remove(id).map_or(0, |session| session.outcomes());
    }

    pub(super) fn let_name_go(&mut self, id: SessionId) {
        if let Some(session) = self.sessions.get(id)
            && session.named
        {
            self.names.let_go(&session.name.folded);
            let heard_ms = session.heard_ms();
            self.sessions.hear(id, heard_ms, false);
        }
    }
}
