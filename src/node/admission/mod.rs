//! Validates a client's command before it enters the log, and adds the facts that `apply` cannot determine. It may call
//! `reads`, `files` and `homes`, and redirects clients through the node. Start at `commands`.

mod commands;
mod first_post;
mod mentions;
mod read_markers;
mod recalls;
mod room_changes;

pub(super) use read_markers::PendingMarkers;
pub(super) use recalls::Recalls;
pub(super) use room_changes::explain_room_change;
