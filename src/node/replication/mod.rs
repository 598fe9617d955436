//! What becomes of log entries on this server: they are written, applied, checkpointed, repaired and backed up. It may call
//! `reads`, `files`, `homes` and `cluster`, and updates sessions and connections through the node. Start at `apply`.

mod appender;
mod apply;
mod backup;
mod bursts;
mod maintenance;

pub(super) use appender::Appender;
pub(super) use backup::{Backups, send_backup_head};
pub(super) use maintenance::{ChunkRecipient, MaintenanceState};
