//! Writes the cluster's records to a snapshot, and validates what it restores from one.

use super::retention::RetentionState;
use super::{ClusterState, LastBackup};
use crate::chat::env::Env;
use crate::chat::snapshot::records::Record;
use crate::chat::snapshot::writer::SnapshotWriter;
use crate::types::{FeatureLevel, LogIndex};

impl ClusterState {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        let LastBackup { index, time_ms } = self.last_backup;
        out.records((index > LogIndex(0)).then_some(Record::LastBackup(index, time_ms)));
        out.records((self.member_audit.audited > LogIndex(0)).then(|| Record::MemberAudit(self.member_audit.clone())));
        out.records(self.time_resets.all().map(Record::TimeReset));
        out.unless_default(self.retention.clone(), Record::Retention);
        out.records(self.failed_backups.all().map(|(job, failure)| Record::FailedBackup(job.clone(), failure.clone())));
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, env: &Env, record: Record) -> Option<()> {
        match record {
            Record::LastBackup(index, time_ms) => (self.last_backup.index < index && index < env.applied)
                .then(|| self.last_backup = LastBackup { index, time_ms }),
            Record::MemberAudit(audit) => (audit.is_valid(env.applied) && self.member_audit.audited == LogIndex(0))
                .then(|| self.member_audit = audit),
            Record::TimeReset(reset) => (env.level >= FeatureLevel::TIME_RESET
                && reset.from.lamport <= env.clock.lamport)
                .then(|| self.time_resets.add(reset)),
            Record::Retention(retention) => (env.level >= FeatureLevel::TIMED_RETENTION
                && retention.is_valid(env.applied, env.clock.age_ms)
                && self.retention == RetentionState::default())
            .then(|| self.retention = retention),
            Record::FailedBackup(job, failure) => {
                (env.level >= FeatureLevel::BACKUP_RESULTS && self.failed_backups.restore(job, failure)).then_some(())
            }
            _ => None,
        }
    }
}
