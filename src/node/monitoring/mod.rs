//! What operators learn about this server and the cluster: status, metrics, history and alerts about problems. It may read
//! every group except `clients`. Start at `health`.

mod backup_jobs;
mod health;
mod history;
mod metrics;
mod problem_alerts;
mod quorum_monitor;

pub(super) use backup_jobs::record as record_backup;
pub(super) use health::HealthMonitor;
pub(super) use history::HistoryRecorder;
pub(super) use problem_alerts::ProblemAlerts;
pub(super) use quorum_monitor::QuorumMonitor;
