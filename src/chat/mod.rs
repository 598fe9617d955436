//! The replicated state machine, without I/O: rooms, members, names, accounts, client sessions and their outcomes.
//!
//! Log commands are applied by [`State::command`], which is deterministic and cannot fail. Validation that must happen
//! before a command enters the log is in [`admission`]. This module depends on `model` and the utility modules, and
//! knows nothing about consensus.
//!
//! Start with [`command`] (the inputs), then read [`state`] (the dispatch), [`authorization`] (the permission checks),
//! and finally the tables that they operate on.

pub mod accounts;
mod actor;
pub mod admission;
pub(crate) mod alerts;
mod applied;
pub mod authorization;
pub(crate) mod authors;
pub mod bans;
mod bots;
pub(crate) mod cluster_notice;
pub mod command;
pub mod dedup;
mod deletions;
pub(crate) mod destinations;
pub mod digest;
mod editable;
mod event_locations;
pub(crate) mod files;
mod grants;
pub mod groups;
pub(crate) mod health_alerts;
pub(crate) mod homes;
pub(crate) mod inbox;
mod late_mentions;
mod marker_table;
pub(crate) mod mentions;
mod message_set;
pub(crate) mod monitors;
pub mod names;
pub(crate) mod notification_settings;
mod own_messages;
mod private_names;
pub mod read_markers;
pub(crate) mod recall;
pub mod recent;
pub mod reminders;
mod restores;
pub(crate) mod retention;
mod room;
pub mod rooms;
pub mod sessions;
pub(crate) mod shares;
pub mod snapshot;
pub mod state;

released_paths!(chat);

#[cfg(test)]
mod tests;
mod thread_replies;
mod threads;
pub(crate) mod time_resets;
pub(crate) mod versions;

pub use applied::{Applied, OperationStatus, Reply};
pub use event_locations::{EventLocation, EventLocations};
pub use files::{LeaderFileCommand, ServerFileCommand};
pub use homes::{Incarnation, LeaderHomeCommand, Proposal, Requester, RoomAction, ServerHomeCommand};
pub use mentions::Mentions;
pub use rooms::Room;
pub use sessions::Session;
pub use snapshot::{SnapshotBuilder, SnapshotError, SnapshotRow};
pub use state::State;
