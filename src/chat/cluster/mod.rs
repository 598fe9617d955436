//! What the cluster records about itself: backups, retention, membership changes and resets of its time.

pub(crate) mod failed_backups;
pub(crate) mod retention;
mod snapshot;
pub(crate) mod time_resets;

use serde::{Deserialize, Serialize};

use self::failed_backups::FailedBackups;
use self::retention::{RetentionCommand, RetentionState};
use self::time_resets::{TimeReset, TimeResets};
use crate::chat::env::Env;
use crate::limits;
use crate::model::BackupResult;
use crate::types::{FeatureLevel, LogIndex, ServerId};

/// The latest successful backup. Both fields are 0 if there has been none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct LastBackup {
    /// The last entry in the backup.
    pub index: LogIndex,
    /// When the success was recorded, as Unix time in milliseconds.
    pub time_ms: u64,
}

/// What the state remembers about membership changes. The order of fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct MemberAudit {
    /// The index of the last membership entry that was posted to the audit log.
    pub(crate) audited: LogIndex,
    /// The ids in the audited entries, most recently listed last. They tell a removed member from a mistyped id.
    pub(crate) known: Vec<ServerId>,
}

impl MemberAudit {
    pub(in crate::chat) fn is_valid(&self, applied: LogIndex) -> bool {
        LogIndex(0) < self.audited && self.audited < applied && self.known.len() <= limits::KNOWN_MEMBERS_MAX
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct ClusterState {
    member_audit: MemberAudit,
    time_resets: TimeResets,
    retention: RetentionState,
    last_backup: LastBackup,
    failed_backups: FailedBackups,
}

impl ClusterState {
    pub fn member_audit(&self) -> &MemberAudit {
        &self.member_audit
    }

    pub fn time_resets(&self) -> &TimeResets {
        &self.time_resets
    }

    pub fn retention(&self) -> &RetentionState {
        &self.retention
    }

    pub fn last_backup(&self) -> &LastBackup {
        &self.last_backup
    }

    pub fn failed_backups(&self) -> &FailedBackups {
        &self.failed_backups
    }

    pub(super) fn record_backup_result(&mut self, env: &Env, result: &BackupResult) {
        if env.level >= FeatureLevel::BACKUP_RESULTS && result.is_valid() {
            self.failed_backups.record(result, env.clock.age_ms);
        }
    }

    /// Records a successful backup up to `index`, unless a later one is known.
    pub(super) fn record_backup(&mut self, env: &Env, index: LogIndex) {
        if env.level >= FeatureLevel::BACKUPS && self.last_backup.index < index && index < env.applied {
            self.last_backup = LastBackup { index, time_ms: env.clock.time_ms };
        }
    }

    /// Records that the membership entry at `entry` is audited. Returns false if it was already.
    pub(super) fn audit_members(&mut self, env: &Env, entry: LogIndex, members: &[ServerId]) -> bool {
        let MemberAudit { audited, known } = &mut self.member_audit;
        if entry <= *audited || entry >= env.applied {
            return false;
        }
        *audited = entry;
        known.retain(|id| !members.contains(id));
        known.extend(members);
        known.drain(..known.len().saturating_sub(limits::KNOWN_MEMBERS_MAX));
        true
    }

    pub(super) fn apply_retention(&mut self, env: &Env, command: RetentionCommand) {
        self.retention.apply(command, env.applied, env.clock.age_ms);
    }

    pub(super) fn await_retention_confirmation(&mut self) {
        self.retention.is_unconfirmed = true;
    }

    /// Returns false if no confirmation was awaited.
    pub(super) fn confirm_retention(&mut self) -> bool {
        std::mem::take(&mut self.retention.is_unconfirmed)
    }

    /// Records that the log's time is about to be set back.
    pub(super) fn record_time_reset(&mut self, env: &Env, to_ms: u64) {
        self.time_resets.add(TimeReset { from: env.clock, to_ms });
        self.last_backup.time_ms = self.last_backup.time_ms.min(to_ms);
    }

    /// Forgets what does not survive a restore: the backups belong to the old cluster, and the restored log has no segments
    /// and checkpoints at the boundaries.
    pub(super) fn forget_backups_and_boundaries(&mut self) {
        self.last_backup = LastBackup::default();
        self.retention.boundaries.clear();
    }
}
