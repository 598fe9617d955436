//! Validates a client's command before it enters the log, and adds the facts that `apply` cannot determine. It may call
//! `reads`, `files` and `homes`, and redirects clients through the node. Start at `commands`.

mod commands;
mod mentions;
mod read_markers;
mod recalls;

pub(super) use read_markers::PendingMarkers;
pub(super) use recalls::Recalls;
