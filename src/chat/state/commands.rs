//! Applies the commands that are not session operations: opening a session, and server and leader commands.

use super::super::accounts::Principal;
use super::super::authorization::{Permission, authorize};
use super::super::cluster_notice::NoticeCause;
use super::super::command::{LeaderCommand, OpenCommand, ServerCommand, Stamp};
use super::super::shares::Quota;
use super::{EventLocations, LastBackup, Reply, State};
use crate::limits;
use crate::model::{AuthMode, ErrorCode, Name};
use crate::types::{FeatureLevel, LogIndex, SessionId};

impl State {
    pub(super) fn server_command(&mut self, command: &ServerCommand) -> Reply {
        match command {
            ServerCommand::Files(command) => {
                self.server_file_command(command);
                Reply::None
            }
            ServerCommand::Delivery(command) => {
                self.delivery_command(command);
                Reply::None
            }
            ServerCommand::Homes(command) => self.server_home_command(command),
            ServerCommand::Skip { head, code } => self.skip_operation(head, *code),
            ServerCommand::Touch { sessions, .. } => {
                for session in sessions {
                    self.touch_session(*session);
                    self.sessions.shrink(*session);
                    if let Some(session) = self.sessions.get(*session).filter(|_| self.level >= FeatureLevel::AGING) {
                        self.accounts.mark_used(&session.key, self.clock.time_ms);
                    }
                }
                Reply::None
            }
            ServerCommand::BackedUp { index } => {
                if self.level >= FeatureLevel::BACKUPS && self.last_backup.index < *index && *index < self.applied {
                    self.last_backup = LastBackup { index: *index, time_ms: self.clock.time_ms };
                }
                Reply::None
            }
            ServerCommand::Seen { marks } | ServerCommand::SeenInTimeline { marks } => {
                let skips_replies = matches!(command, ServerCommand::SeenInTimeline { .. });
                marks.iter().for_each(|marker| self.mark_read(*marker, skips_replies));
                Reply::None
            }
        }
    }

    pub(super) fn leader_command(
        &mut self,
        index: LogIndex,
        stamp: &Stamp,
        command: &LeaderCommand<'_>,
        events: &mut EventLocations,
    ) -> Reply {
        match command {
            LeaderCommand::Release { session, user } => self.release_idle_session(*session, user, events),
            LeaderCommand::Files(command) => self.leader_file_command(command),
            LeaderCommand::Homes(command) => return self.leader_home_command(*command),
            LeaderCommand::Expire { session } => self.expire(*session),
            LeaderCommand::ForgetKeys => {
                if let Some(until_ms) = self.clock.age_ms.checked_sub(self.settings.session_expiry_ms) {
                    self.idempotency_keys.forget(until_ms, limits::EXPIRE_KEYS_MAX);
                }
            }
            LeaderCommand::Settings(settings) => {
                self.settings = *settings;
                self.enforce_recorded();
            }
            LeaderCommand::RecordSettings(settings) => self.record_missing(settings),
            LeaderCommand::Trim { index: until } => self.trim(index, *until),
            LeaderCommand::Retention(_) if self.level < FeatureLevel::TIMED_RETENTION => {}
            LeaderCommand::Retention(command) => self.retention.apply(*command, index, self.clock.age_ms),
            LeaderCommand::Raise { level } => self.raise_level(*level),
            LeaderCommand::AuditMembers { entry, members, .. } => self.audit_members(*entry, members, events),
            LeaderCommand::Admit { auth } => {
                self.auth = *auth;
                self.enforce_recorded();
            }
            LeaderCommand::Remind { room, seq, user, text } => self.remind((*room, *seq), user, text, events),
            LeaderCommand::Escalate { room, alert, .. } => self.escalate((*room, *alert), command, events),
            LeaderCommand::Notice(notice) => match &notice.cause {
                NoticeCause::Monitor(name, cause) => {
                    self.post_monitor_notice(stamp, ((notice.room, name.clone()), *cause), notice, events)
                }
                NoticeCause::PossibleRefire { first, .. } => {
                    self.warn_of_refire(stamp, (notice.room, *first), notice, events)
                }
                NoticeCause::Problem(change) => self.post_problem((index, stamp), *change, notice, events),
                NoticeCause::Superseded(first) => self.close_superseded(stamp, (notice.room, *first), notice, events),
            },
            LeaderCommand::Restored { first_id, revokes_credentials, .. } => {
                self.restore(index, *first_id, *revokes_credentials, events)
            }
        }
        Reply::None
    }

    pub(super) fn open_session(&mut self, index: LogIndex, open: &OpenCommand) -> Result<SessionId, ErrorCode> {
        let OpenCommand { name, key, secret, is_guess, origin, .. } = open;
        let principal = self.accounts.principal(key, self.clock.time_ms);
        authorize(self.auth, principal, Permission::OpenSession)?;
        if self.accounts.is_revoked_or_expired_token(key, self.clock.time_ms) {
            return Err(ErrorCode::LoginNeeded);
        }
        if let Some(id) = self.sessions.by_secret(secret) {
            if self.sessions.get(id).is_none_or(|session| session.key != *key) {
                return Err(ErrorCode::WrongSecret);
            }
            return if self.touch_session(id) { Ok(id) } else { Err(ErrorCode::NameTaken) };
        }
        if self.sessions.len() >= limits::SESSIONS_MAX {
            return Err(ErrorCode::SessionsFull);
        }
        let owner = principal.owner(key, *origin);
        let own = self.is_hardened().then(|| self.sessions.owners.count(owner));
        if !Quota::SESSIONS.allows(*origin, own, self.sessions.count_from(*origin), self.sessions.len()) {
            return Err(ErrorCode::TooManySessions);
        }
        let name = match principal {
            // Unless the authentication mode is open, an account must use its own name.
            Principal::Account(account, _) if *is_guess || self.auth != AuthMode::Open => &account.name,
            _ => self.accounts.bot(key).unwrap_or(name),
        };
        // All sessions that hold a name spell it the same way, so a new session adopts the existing spelling.
        let name = match self.names.named(&name.folded) {
            Some(held) => held,
            None => Name::new(&name.shown, &name.folded),
        };
        let holder = self.accounts.holder(&name.folded, *key).ok_or(ErrorCode::NameOwned)?;
        if !self.names.acquire(&name, holder) {
            return Err(ErrorCode::NameTaken);
        }
        self.accounts.mark_used(key, self.clock.time_ms);
        let id = SessionId(self.id_at(index));
        self.sessions.add(id, name, (*key, *secret), *origin, self.clock.age_ms);
        if self.is_hardened() {
            self.sessions.owners.charge(id, owner);
        }
        Ok(id)
    }

    /// Records activity on a session, reacquiring its name if possible. Returns whether the session holds its name.
    pub(super) fn touch_session(&mut self, id: SessionId) -> bool {
        let Some(session) = self.sessions.get(id) else {
            return false;
        };
        // Fast path: the session's last-activity time is already up to date.
        if session.named && session.last_active_ms == self.clock.age_ms {
            return true;
        }
        let named = session.named || {
            let holder = self.accounts.holder(&session.name.folded, session.key);
            holder.is_some_and(|holder| self.names.acquire(&session.name, holder))
        };
        self.sessions.set_activity(id, self.clock.age_ms, named);
        named
    }

    /// Releases an idle session's name. Does nothing if the session has been active or renamed since the leader
    /// proposed the release.
    fn release_idle_session(&mut self, id: SessionId, user: &str, events: &mut EventLocations) {
        let Some(session) = self.sessions.get(id) else {
            return;
        };
        let due_ms = session.last_active_ms().saturating_add(self.settings.name_release_ms);
        if !session.named || *session.name.shown != *user || due_ms > self.clock.age_ms {
            return;
        }
        self.leave_all_rooms(id, events);
        self.release_name(id);
    }

    /// Removes an expired session, but only if its name has already been released. The release has to come first
    /// because it removes the session from its rooms, and only the `Release` command carries the user name that the
    /// leave events need.
    fn expire(&mut self, id: SessionId) {
        let Some(session) = self.sessions.get(id) else {
            return;
        };
        let due_ms = session.last_active_ms().saturating_add(self.settings.session_expiry_ms);
        if !session.named && due_ms <= self.clock.age_ms {
            self.remove_session(id);
        }
    }

    /// Advances the trim point, at most to the entry before `index`. The result is added to the digest, because there
    /// is no reply or event that would reveal a difference between replicas.
    fn trim(&mut self, index: LogIndex, until: LogIndex) {
        self.trimmed = self.trimmed.max(until.min(index.previous()));
        self.digest.trimmed(self.trimmed);
        self.expire_files();
        self.alerts.expire_texts(self.trimmed);
        self.inbox.last_until(self.trimmed).for_each(|item| self.destinations.note_dropped(item));
    }

    pub(super) fn leave_all_rooms(&mut self, id: SessionId, events: &mut EventLocations) {
        let Some(session) = self.sessions.get_mut(id) else {
            return;
        };
        for &room in session.take_rooms().iter() {
            if let Some(room) = self.rooms.get_mut(room)
                && room.exit(&session.name.folded)
            {
                events.push(room.next_event(false));
            }
        }
    }

    /// Closes a session without leave events, for commands whose log entry does not contain the session's name.
    pub(super) fn drop_session(&mut self, id: SessionId) {
        let Some(session) = self.sessions.get(id) else { return };
        for room in session.rooms() {
            if let Some(room) = self.rooms.get_mut(*room) {
                room.exit(&session.name.folded);
            }
        }
        self.release_name(id);
        self.remove_session(id);
    }

    /// Removes a session with its stored outcomes and its uploads.
    pub(super) fn remove_session(&mut self, id: SessionId) {
        self.remove_uploads_of(id);
        self.stored_outcomes -= self.sessions.remove(id).map_or(0, |session| session.outcomes());
    }

    pub(super) fn release_name(&mut self, id: SessionId) {
        if let Some(session) = self.sessions.get(id)
            && session.named
        {
            self.names.release(&session.name.folded);
            let last_active_ms = session.last_active_ms();
            self.sessions.set_activity(id, last_active_ms, false);
        }
    }
}
