//! Migrates the state when the feature level is raised. Earlier log entries are still applied under the old rules, so
//! their results do not change.

use std::collections::BTreeMap;

use super::super::reminders::Creator;
use super::super::shares::Owner;
use super::State;
use super::posts::Author;
use crate::types::{FeatureLevel, Lamport, Origin, RoomId, SessionId};

impl State {
    pub(super) fn raise_level(&mut self, level: FeatureLevel) {
        let was_hardened = self.is_hardened();
        if self.level < FeatureLevel::AGING && level >= FeatureLevel::AGING {
            // The entries of the alerts were not recorded, so all get the current one.
            for (id @ (room, _), seq) in self.alerts.all().map(|(id, alert)| (id, alert.seq)).collect::<Vec<_>>() {
                self.alerts.set_source(id, self.applied, self.versions.get((room, seq)).map(|version| version.author));
            }
            self.versions.start_recalling(self.rooms.after(RoomId(0)).map(|room| (room.id, room.seq)));
            self.deleted.start_counting();
        }
        if self.level < FeatureLevel::TIMED_RETENTION && level >= FeatureLevel::TIMED_RETENTION {
            self.retention.is_unconfirmed = self.messages > 0;
        }
        let starts_alerting = !self.has_alerting() && level >= FeatureLevel::ALERTING;
        self.level = self.level.max(level);
        if starts_alerting {
            // Informational alerts no longer escalate.
            for room in self.notification_settings.escalations.keys().copied().collect::<Vec<_>>() {
                self.reschedule_escalations(room);
            }
        }
        if self.is_hardened() && !was_hardened {
            self.harden();
        }
    }

    /// Migrates the state to feature level 6. References by name are replaced with the id of the account or room that
    /// currently has the name.
    fn harden(&mut self) {
        self.rooms.private.tracks_history = true;
        for key in self.accounts.all_keys().map(|(id, _)| *id).collect::<Vec<_>>() {
            self.restrict_key(key, None);
        }
        for message in std::mem::take(&mut self.recent).all() {
            self.editable.push(Lamport(0), message);
        }
        self.deleted.set_ranks(self.applied.0);
        self.edited.set_ranks(self.applied.0);

        for id in self.sessions.ids().collect::<Vec<_>>() {
            let Some(session) = self.sessions.get(id) else { continue };
            let author = Author::of(self.accounts.principal(&session.key, self.clock.time_ms), session);
            self.sessions.owners.charge(id, author.owner);
            self.leave_hidden_rooms(id);
        }
        let remote = self.rooms.after(RoomId(0)).filter(|room| room.creator_origin != Origin(0));
        for (room, origin) in remote.map(|room| (room.id, room.creator_origin)).collect::<Vec<_>>() {
            self.rooms.owners.charge(room, Owner::Network(origin));
        }

        // A reminder stores only its creator's display name. Match it with ASCII case folding, because `apply` must not
        // depend on the Unicode version.
        let by_name: BTreeMap<_, _> =
            self.accounts.all().map(|account| (account.name.shown.to_ascii_lowercase(), account.id)).collect();
        let creators = self.reminders.all().map(|(_, room, seq, reminder)| {
            let account = by_name.get(&reminder.user.to_ascii_lowercase());
            ((room, seq), Creator { owner: account.map_or(Owner::Unknown, |id| Owner::Account(*id)), token: None })
        });
        self.reminders.creators = creators.collect();
    }

    /// Removes a session from any private rooms that it may no longer see. Below feature level 6, a session that used a
    /// name other than its account's stayed in its rooms when its key was revoked.
    fn leave_hidden_rooms(&mut self, id: SessionId) {
        let account = self.account_of(id).ok();
        let Some(session) = self.sessions.get_mut(id) else { return };
        let is_hidden = |room: &RoomId| self.rooms.get(*room).is_none_or(|room| !self.rooms.is_visible(account, room));
        for room in session.rooms().iter().copied().filter(is_hidden).collect::<Vec<_>>() {
            session.leave(room);
            if let Some(room) = self.rooms.get_mut(room) {
                room.exit(&session.name.folded);
            }
        }
    }
}
