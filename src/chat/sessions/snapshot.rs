//! Writes the sessions to a snapshot, and validates what it restores from one.

use std::sync::Arc;

use super::{Session, Sessions};
use crate::chat::accounts::Accounts;
use crate::chat::env::Env;
use crate::chat::rooms::Rooms;
use crate::chat::snapshot::checks::{check_chunk_len, check_name, commands_max};
use crate::chat::snapshot::records::Record;
use crate::chat::snapshot::writer::{SnapshotWriter, chunks};
use crate::chat::snapshot::{SnapshotError, SnapshotRow, StoredOutcome};
use crate::limits;
use crate::model::{Name, Outcome};
use crate::types::{FeatureLevel, Origin, RoomId, SessionId};
use crate::util::small_list::SmallQueue;

/// What the restoring of sessions remembers between rows.
#[derive(Clone, Debug, Default)]
pub(in crate::chat) struct SessionProgress {
    /// The session being restored. It is not added to the state until all of its `Outcomes` rows have been read.
    pending_session: Option<Session>,
    /// The last name restored, for checking the order.
    last_name: Option<Arc<str>>,
    names_restored: usize,
}

impl Sessions {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.rows(self.all().flat_map(|session| {
            let outcomes = session.outcomes.iter().cloned().map(StoredOutcome);
            std::iter::once(session_row(session))
                .chain(chunks(outcomes, limits::SNAPSHOT_OUTCOMES_MAX).map(SnapshotRow::Outcomes))
        }));
        let origins = self.all().filter(|session| session.origin != Origin(0));
        let origins = origins.map(|session| (session.id, session.origin));
        out.rows(chunks(origins, limits::SNAPSHOT_ORIGINS_MAX).map(SnapshotRow::Origins));
        out.rows(chunks(self.names.all(), limits::SNAPSHOT_NAMES_MAX).map(SnapshotRow::Names));
        out.pairs(self.owners.iter(), Record::SessionOwner);
        out.records(self.first_posts.sessions.keys().copied().map(Record::FirstPostSession));
        out.pairs(self.first_posts.ended.iter(), Record::EndedSession);
    }

    pub(in crate::chat) fn restore_row(
        &mut self,
        rooms: &Rooms,
        progress: &mut SessionProgress,
        row: SnapshotRow,
    ) -> Result<(), SnapshotError> {
        match row {
            SnapshotRow::Session { id, name, key, secret, last, named, heard_ms, rooms } => {
                let (origin, outcomes, rooms) = (Origin(0), SmallQueue::default(), rooms.into());
                begin_session(
                    progress,
                    Session { id, name, key, secret, last, named, origin, last_active_ms: heard_ms, outcomes, rooms },
                )
            }
            SnapshotRow::Outcomes(outcomes) => restore_outcomes(rooms, progress, outcomes),
            SnapshotRow::Origins(origins) => self.restore_session_origins(origins),
            SnapshotRow::Names(names) => self.restore_names(progress, names),
            _ => Err(SnapshotError::Order("row type")),
        }
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, env: &Env, record: Record) -> Option<()> {
        let has_first_posts = env.level >= FeatureLevel::FIRST_POSTS;
        match record {
            Record::SessionOwner(id, owner) => self.sessions.get(&id).is_some().then(|| self.owners.charge(id, owner)),
            Record::FirstPostSession(id) => (has_first_posts && self.sessions.contains_key(&id))
                .then(|| _ = self.first_posts.sessions.insert(id, ())),
            Record::EndedSession(secret, entry) => has_first_posts
                .then(|| self.first_posts.ended.insert_evicting(secret, entry, limits::ENDED_SESSIONS_MAX)),
            _ => None,
        }
    }

    /// Adds the pending session to the state, along with its name and its presence in rooms.
    pub(in crate::chat) fn finish_session(
        &mut self,
        env: &Env,
        accounts: &Accounts,
        rooms: &mut Rooms,
        progress: &mut SessionProgress,
    ) -> Result<(), SnapshotError> {
        let Some(session) = progress.pending_session.take() else {
            return Ok(());
        };
        if self.len() >= limits::SESSIONS_MAX {
            return Err(SnapshotError::Bounds("sessions"));
        }
        if self.last().is_some_and(|last| last >= session.id) {
            return Err(SnapshotError::Order("sessions"));
        }
        // All of a session's operations but the first come after the entry that opened it, which bounds how many it can have.
        let entries = env.new_id().checked_sub(session.id.0);
        if entries.is_none_or(|entries| session.last.0.saturating_sub(1) > commands_max(entries))
            || session.last_active_ms > env.clock.age_ms
        {
            return Err(SnapshotError::Contradiction("session is ahead of the log"));
        }
        if session.outcomes.len() as u64 > session.last.0 {
            return Err(SnapshotError::Contradiction("session has more outcomes than operations"));
        }
        if session.rooms.len() > limits::ROOMS_PER_SESSION_MAX {
            return Err(SnapshotError::Bounds("rooms of a session"));
        }
        if !session.named && !session.rooms.is_empty() {
            return Err(SnapshotError::Contradiction("session without a name is in a room"));
        }
        let holder = accounts.holder(&session.name.folded, session.key);
        if session.named && !holder.is_some_and(|holder| self.names.acquire(&session.name, holder)) {
            return Err(SnapshotError::Contradiction("name is held by two keys"));
        }
        for room in session.rooms() {
            let Some(room) = rooms.get_mut(*room) else {
                return Err(SnapshotError::Contradiction("session is in an unknown room"));
            };
            room.enter(&session.name);
        }
        self.stored_outcomes += session.outcomes();
        if !self.restore(session) {
            return Err(SnapshotError::Order("session secret"));
        }
        Ok(())
    }

    /// Checks that the rows were complete.
    pub(in crate::chat) fn finish_restore(&self, progress: &SessionProgress) -> Result<(), SnapshotError> {
        if progress.names_restored != self.names.len() {
            return Err(SnapshotError::Missing("display form of a user name"));
        }
        Ok(())
    }

    fn restore_session_origins(&mut self, origins: Vec<(SessionId, Origin)>) -> Result<(), SnapshotError> {
        check_chunk_len(origins.len(), limits::SNAPSHOT_ORIGINS_MAX, "session source addresses per row")?;
        let is_new = |(id, origin): (SessionId, Origin)| origin != Origin(0) && self.set_origin(id, origin);
        origins.into_iter().all(is_new).then_some(()).ok_or(SnapshotError::Order("source address of a session"))
    }

    fn restore_names(&mut self, progress: &mut SessionProgress, names: Vec<Name>) -> Result<(), SnapshotError> {
        check_chunk_len(names.len(), limits::SNAPSHOT_NAMES_MAX, "names per row")?;
        for name in names {
            check_name(&name, limits::NAME_BYTES_MAX)?;
            if progress.last_name.as_ref().is_some_and(|last| *last >= name.folded) {
                return Err(SnapshotError::Order("names"));
            }
            progress.last_name = Some(name.folded.clone());
            if !self.names.set_display_name(&name) {
                return Err(SnapshotError::Contradiction("name is not held by any session"));
            }
            progress.names_restored += 1;
        }
        Ok(())
    }
}

fn begin_session(progress: &mut SessionProgress, session: Session) -> Result<(), SnapshotError> {
    check_name(&session.name, limits::NAME_BYTES_MAX)?;
    if !is_ascending(session.rooms()) {
        return Err(SnapshotError::Order("rooms of a session"));
    }
    progress.pending_session = Some(Session { name: Name::new(&session.name.shown, &session.name.folded), ..session });
    Ok(())
}

fn restore_outcomes(
    rooms: &Rooms,
    progress: &mut SessionProgress,
    mut outcomes: Vec<StoredOutcome>,
) -> Result<(), SnapshotError> {
    check_chunk_len(outcomes.len(), limits::SNAPSHOT_OUTCOMES_MAX, "outcomes per row")?;
    let Some(session) = &mut progress.pending_session else {
        return Err(SnapshotError::Order("outcomes without a session"));
    };
    if session.outcomes.len() + outcomes.len() > limits::SESSION_RESULTS_MAX {
        return Err(SnapshotError::Bounds("outcomes of a session"));
    }
    for StoredOutcome(outcome) in &mut outcomes {
        let Outcome::Room { room, name, topic, .. } = outcome else {
            continue;
        };
        if name.len() > limits::DIRECT_NAME_BYTES_MAX || topic.len() > limits::TOPIC_BYTES_MAX {
            return Err(SnapshotError::Bounds("room name or topic in an outcome"));
        }
        // If the name or topic equals the room's, share the room's allocation, as the original state did.
        if let Some(room) = rooms.get(*room) {
            for (stored, shared) in [(name, &room.name.shown), (topic, &room.topic)] {
                if stored == shared {
                    *stored = Arc::clone(shared);
                }
            }
        }
    }
    outcomes.into_iter().for_each(|outcome| session.outcomes.push(outcome.0));
    Ok(())
}

fn session_row(session: &Session) -> SnapshotRow {
    SnapshotRow::Session {
        id: session.id,
        name: session.name.clone(),
        key: session.key,
        secret: session.secret,
        last: session.last,
        named: session.named,
        heard_ms: session.last_active_ms,
        rooms: session.rooms.to_vec(),
    }
}

fn is_ascending(rooms: &[RoomId]) -> bool {
    rooms.windows(2).all(|pair| pair[0] < pair[1])
}
