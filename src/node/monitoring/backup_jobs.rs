//! Records the results of scheduled backups, and reports the failed ones as a problem.

use crate::chat::command::{Command, ServerCommand};
use crate::model::{BackupJobKind, BackupResult, ErrorCode, Problem, Response, Severity};
use crate::node::{Context, View};
use crate::types::{ConnId, FeatureLevel};

/// Responds with `Done` once the state shows the result. Until then, the client repeats its request.
pub(in crate::node) fn record(cx: &mut Context<'_>, conn: ConnId, id: u64, result: BackupResult) {
    if !result.is_valid() {
        return cx.reject(conn, id, ErrorCode::TextTooLong);
    }
    if !cx.is_serving() {
        return cx.reject(conn, id, ErrorCode::Busy);
    }
    if !cx.state.cluster().failed_backups().is_news(&result, cx.state.clock().age_ms) {
        return cx.reply(conn, Response::Done { id });
    }
    if cx.state.level() < FeatureLevel::BACKUP_RESULTS {
        let text = cx.upgrade_needed_message(FeatureLevel::BACKUP_RESULTS);
        return cx.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
    }
    cx.output.push_command(&Command::Server(ServerCommand::BackupResult(result.into())));
    cx.reject(conn, id, ErrorCode::Busy);
}

pub(in crate::node) fn problem(view: &View) -> Option<Problem> {
    let failed = view.state.cluster().failed_backups().all().map(|(job, failure)| {
        let what = match job.kind {
            BackupJobKind::Create => "backup",
            BackupJobKind::Verify => "verification of the backup",
        };
        format!("the scheduled {what} on {} has failed: {}", job.host, failure.cause)
    });
    let cause = Vec::from_iter(failed).join("; ");
    let remedy = "correct that, and run the job again, as with `sudo systemctl start syncnet-backup`; see docs/operate/backup.md";
    (!cause.is_empty()).then(|| Problem::new("backup_failed", Severity::Warning, [], cause, remedy))
}
