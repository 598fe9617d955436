//! The replicated state machine, without I/O: rooms, members, names, accounts, client sessions and their outcomes.
//!
//! Log commands are applied by [`State::command`], which is deterministic and cannot fail. Validation that must happen
//! before a command enters the log is in [`admission`]. This module depends on `model` and the utility modules, and
//! knows nothing about consensus.
//!
//! The state consists of parts, each a directory with one type whose tables are private. A part reads only those before it:
//! `cluster`, [`accounts`], [`rooms`], [`sessions`], `messages`, `files`, `homes`, `alerts`, `unread`, `delivery`.
//!
//! Start with [`command`] and `operation` (the inputs), then read [`state`] (the dispatch) and [`authorization`] (permissions).

mod access;
pub mod accounts;
mod actor;
pub mod admission;
pub(crate) mod alerts;
mod applied;
pub mod authorization;
pub(crate) mod authors;
pub(crate) mod cluster;
pub mod command;
pub(crate) mod delivery;
pub mod digest;
mod env;
pub(crate) mod files;
pub(crate) mod homes;
pub(crate) mod messages;
pub(crate) mod operation;
pub(crate) mod ownership;
pub mod rooms;
pub mod sessions;
pub mod snapshot;
pub mod state;
#[cfg(test)]
mod tests;
pub(crate) mod unread;

pub(super) use env::{Owner, has_share};

released_paths!(chat);

pub use applied::{Applied, EventLocation, EventLocations, OperationStatus, Reply};
pub use files::{LeaderFileCommand, ServerFileCommand};
pub use homes::{Incarnation, LeaderHomeCommand, Proposal, Requester, RoomAction, ServerHomeCommand};
pub use operation::mentions::Mentions;
pub(crate) use ownership::OwnershipChange;
pub use rooms::Room;
pub use sessions::Session;
pub use snapshot::{SnapshotBuilder, SnapshotError, SnapshotRow};
pub use state::State;
