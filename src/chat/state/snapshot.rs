//! Collects the rows of all parts, and hands each part its rows when the state is rebuilt. These come from disk or from
//! another server, and are not trusted.

use super::State;
use crate::chat::digest::Digest;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::own_rooms::AUDIT_ROOM;
use crate::chat::rooms::snapshot::RoomProgress;
use crate::chat::sessions::snapshot::SessionProgress;
use crate::chat::snapshot::records::{Part, Record};
use crate::chat::snapshot::writer::SnapshotWriter;
use crate::chat::snapshot::{Records, SnapshotError, SnapshotRow};
use crate::limits;
use crate::model::AuthMode;
use crate::types::FeatureLevel;

impl State {
    /// Serializes the whole state as rows in a fixed order, so equal states produce equal rows. Each row encodes to at
    /// most `limits::SNAPSHOT_ROW_BYTES_MAX` bytes.
    pub fn rows(&self) -> impl Iterator<Item = SnapshotRow> + '_ {
        let head = SnapshotRow::Head {
            applied: self.env.applied,
            trimmed: self.env.trimmed,
            clock: self.env.clock,
            digest: self.digest.value(),
            messages: self.rooms.message_count(),
            settings: self.env.settings,
        };
        let mut out = SnapshotWriter::default();
        out.rows([head]);
        out.rows((self.env.level > FeatureLevel::RELEASED).then_some(SnapshotRow::Level(self.env.level)));
        out.rows((self.env.auth != AuthMode::Open).then_some(SnapshotRow::Auth(self.env.auth)));
        out.rows(Some(self.rooms.messages_in_deleted_rooms()).filter(|count| *count > 0).map(SnapshotRow::Gone));
        out.rows((!self.env.restores.is_empty()).then(|| SnapshotRow::Restores(self.env.restores.clone())));
        out.rows((!self.env.recorded.is_empty()).then(|| SnapshotRow::Recorded(self.env.recorded.clone())));
        self.cluster.write_snapshot(&mut out);
        self.accounts.write_snapshot(&mut out);
        self.rooms.write_snapshot(&mut out);
        self.sessions.write_snapshot(&mut out);
        self.messages.write_snapshot(&self.env, &mut out);
        self.files.write_snapshot(&mut out);
        self.homes.write_snapshot(&mut out);
        self.alerts.write_snapshot(&mut out);
        self.unread.write_snapshot(&mut out);
        self.destinations.write_snapshot(&mut out);
        out.finish(self.env.is_hardened())
    }
}

/// Rebuilds a [`State`] from rows. The state's table limits bound its memory use, even for malicious input.
#[derive(Clone, Debug)]
pub struct SnapshotBuilder {
    state: State,
    /// The section of the previous row (see `SnapshotRow::section`), or `None` before the first row.
    section: Option<u8>,
    /// The first error. Once it is set, the builder rejects all further input.
    error: Option<SnapshotError>,
    /// The number of messages according to the head row.
    message_count: u64,
    rooms: RoomProgress,
    sessions: SessionProgress,
}

impl Default for SnapshotBuilder {
    fn default() -> SnapshotBuilder {
        SnapshotBuilder::new()
    }
}

impl SnapshotBuilder {
    /// Creates a builder that expects the head row.
    #[must_use]
    pub fn new() -> SnapshotBuilder {
        let state = State { rooms: Rooms::default(), ..State::new() };
        let (rooms, sessions) = Default::default();
        SnapshotBuilder { state, section: None, error: None, message_count: 0, rooms, sessions }
    }

    /// Adds the next row.
    ///
    /// # Errors
    /// If the row is invalid. All later calls then fail with the same error.
    pub fn push(&mut self, row: SnapshotRow) -> Result<(), SnapshotError> {
        let result = self.try_push(row);
        if let Err(error) = result {
            self.error.get_or_insert(error);
        }
        result
    }

    /// Returns the rebuilt state.
    ///
    /// # Errors
    /// If a row was invalid, or rows are missing or inconsistent.
    pub fn finish(mut self) -> Result<State, SnapshotError> {
        if let Some(error) = self.error {
            return Err(error);
        }
        let mut state = self.state;
        state.sessions.finish_session(&state.env, &state.accounts, &mut state.rooms, &mut self.sessions)?;
        if self.section.is_none() {
            return Err(SnapshotError::Missing("head row"));
        }
        state.rooms.finish_restore(&state.env, &self.rooms, self.message_count)?;
        state.sessions.finish_restore(&self.sessions)?;
        state.messages.finish_restore(&state.env);
        state.alerts.review_assignees(access!(state), None);
        if let Some(room) = state.rooms.named(AUDIT_ROOM) {
            state.accounts.audit_room_or(room.id);
        }
        if !state.files.finish_restore(|room| state.rooms.get(room).is_some()) {
            return Err(SnapshotError::Contradiction("two files belong to the same message"));
        }
        Ok(state)
    }

    fn try_push(&mut self, row: SnapshotRow) -> Result<(), SnapshotError> {
        if let Some(error) = self.error {
            return Err(error);
        }
        self.check_order(&row)?;
        let state = &mut self.state;
        match row {
            SnapshotRow::Head { applied, trimmed, clock, digest, messages, settings } => {
                if trimmed > applied.previous() {
                    return Err(SnapshotError::Contradiction("trim point is not before the applied index"));
                }
                (state.env.applied, state.env.trimmed, state.env.clock) = (applied, trimmed, clock);
                (state.digest, self.message_count, state.env.settings) = (Digest(digest), messages, settings);
                Ok(())
            }
            // The checkpoint of a newer program is recognized earlier, by its version.
            SnapshotRow::Level(level) if level > FeatureLevel::SUPPORTED => Err(SnapshotError::Bounds("feature level")),
            SnapshotRow::Level(level) if level > state.env.level => {
                state.env.level = level;
                Ok(())
            }
            SnapshotRow::Level(_) => Err(SnapshotError::Order("feature level")),
            SnapshotRow::Recorded(settings) if state.env.recorded.is_empty() && !settings.is_empty() => {
                state.env.recorded = settings;
                Ok(())
            }
            SnapshotRow::Recorded(_) => Err(SnapshotError::Order("recorded settings")),
            SnapshotRow::Restores(restores)
                if state.env.restores.is_empty() && restores.is_valid(state.env.applied) =>
            {
                state.env.restores = restores;
                Ok(())
            }
            SnapshotRow::Restores(_) => Err(SnapshotError::Order("restores")),
            SnapshotRow::Auth(auth) if auth > state.env.auth => {
                state.env.auth = auth;
                Ok(())
            }
            SnapshotRow::Auth(_) => Err(SnapshotError::Order("authentication mode")),
            SnapshotRow::Account(..)
            | SnapshotRow::Key(..)
            | SnapshotRow::Invitation(..)
            | SnapshotRow::Ban(..)
            | SnapshotRow::Bot(..)
            | SnapshotRow::Changes(..) => state.accounts.restore_row(&state.env, row),
            SnapshotRow::Group(..)
            | SnapshotRow::Room { .. }
            | SnapshotRow::Members { .. }
            | SnapshotRow::Makers(..)
            | SnapshotRow::Numbered(..)
            | SnapshotRow::Gone(..) => state.rooms.restore_row(&state.env, &mut self.rooms, row),
            SnapshotRow::Session { .. }
            | SnapshotRow::Outcomes(..)
            | SnapshotRow::Origins(..)
            | SnapshotRow::Names(..) => state.sessions.restore_row(&state.rooms, &mut self.sessions, row),
            SnapshotRow::Keys(..)
            | SnapshotRow::Recent(..)
            | SnapshotRow::Deleted(..)
            | SnapshotRow::Edited(..)
            | SnapshotRow::Reminder(..)
            | SnapshotRow::Repeats(..) => state.messages.restore_row(access!(state), row),
            SnapshotRow::Seen(..) | SnapshotRow::Named(..) => state.unread.restore_row(access!(state), row),
            SnapshotRow::Records(Records(records)) => self.push_records(records),
        }
    }

    /// Adds records to a state in which the rows before them have been restored.
    fn push_records(&mut self, records: Vec<Record>) -> Result<(), SnapshotError> {
        let state = &mut self.state;
        if !state.env.is_hardened() || !(1..=limits::SNAPSHOT_RECORDS_MAX).contains(&records.len()) {
            return Err(SnapshotError::Bounds("feature level 6 records per row"));
        }
        let restored = records.into_iter().try_for_each(|record| match record.section().1 {
            Part::Cluster => state.cluster.restore_record(&state.env, record),
            Part::Accounts => state.accounts.restore_record(&state.env, record),
            Part::Rooms => state.rooms.restore_record(&state.env, record),
            Part::Sessions => state.sessions.restore_record(&state.env, record),
            Part::Messages => state.messages.restore_record(access!(state), record),
            Part::Files => state.files.restore_record(access!(state), record),
            Part::Homes => state.homes.restore_record(access!(state), record),
            Part::Alerts => state.alerts.restore_record(access!(state), record),
            Part::Unread => state.unread.restore_record(access!(state), record),
            Part::Delivery => state.destinations.restore_record(access!(state), record),
        });
        restored.ok_or(SnapshotError::Contradiction("record exceeds a limit or refers to a missing entry"))
    }

    /// Checks that `row` may follow the previous row. Also adds the pending session to the state, unless `row` contains
    /// more of its outcomes.
    fn check_order(&mut self, row: &SnapshotRow) -> Result<(), SnapshotError> {
        let section = row.section();
        let in_order = match self.section {
            None => section == 0,
            Some(last) => section > 0 && section >= last,
        };
        if !in_order {
            return Err(SnapshotError::Order("row type"));
        }
        self.section = Some(section);
        if !matches!(row, SnapshotRow::Outcomes(_)) {
            let state = &mut self.state;
            state.sessions.finish_session(&state.env, &state.accounts, &mut state.rooms, &mut self.sessions)?;
        }
        if self.rooms.awaits_room() && !matches!(row, SnapshotRow::Group(..) | SnapshotRow::Room { .. }) {
            return Err(SnapshotError::Order("group row not followed by its room"));
        }
        Ok(())
    }
}
