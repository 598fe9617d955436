//! Applies the command that ends a restore.

use super::{EventLocations, State};
use crate::types::{AccountId, FeatureLevel, LogIndex, SessionId};

impl State {
    /// Returns the id of the room, session or account that the entry at `index` creates.
    pub(crate) fn id_at(&self, index: LogIndex) -> u64 {
        self.restores.id_at(index)
    }

    /// Returns whether the cluster was restored from a backup or from another cluster's data directory.
    pub(crate) fn is_restored(&self) -> bool {
        !self.restores.is_empty()
    }

    pub(super) fn restore(&mut self, index: LogIndex, first_id: u64, revokes: bool, events: &mut EventLocations) {
        self.raise_level(FeatureLevel::BACKUPS);
        self.restores.add(index, first_id);
        // The backups so far belong to the old cluster.
        self.last_backup = Default::default();
        // A client's sequence numbers may be ahead of its restored session, which would then report a gap forever.
        for id in self.sessions.ids().collect::<Vec<SessionId>>() {
            self.drop_session(id);
        }
        self.forget_holders();
        // The restored log has no segments and checkpoints at them.
        self.retention.boundaries.clear();
        if revokes {
            self.revoke_credentials(events);
        }
        self.pause_restored_delivery(revokes);
        self.digest.restored(self.id_at(index), revokes);
        self.append_audit_entry(index, events);
    }

    fn revoke_credentials(&mut self, events: &mut EventLocations) {
        for id in self.accounts.all().map(|account| account.id).collect::<Vec<AccountId>>() {
            // Both fail only for an unknown account.
            let _ = self.set_password(id, &None);
            let _ = self.revoke_keys(id, events);
        }
        for code in self.accounts.invitations().map(|(code, _)| *code).collect::<Vec<_>>() {
            self.accounts.uninvite(&code);
        }
    }
}
