//! Pure: the replicated state. Rooms, who is in them, names, accounts, client sessions and what their commands came to. The commands of
//! the log go in through [`State::command`], which is deterministic and can't fail; what must be checked before an entry enters the log is in
//! [`admission`]. May call `talk` and the ground floor; it doesn't know of the cluster.
//!
//! Read [`command`] first (the vocabulary), then [`state`] (the dispatch), [`rights`] (who may do what), then the tables that it works on.

pub mod accounts;
pub mod admission;
mod applied;
pub mod bans;
pub mod command;
pub mod dedup;
mod deletions;
pub mod digest;
mod editable;
mod grants;
pub mod groups;
pub mod image;
mod items;
pub mod marks;
pub mod names;
mod private_names;
pub mod recent;
pub mod reminders;
pub mod rights;
mod room;
pub mod rooms;
pub mod sessions;
pub(crate) mod shares;
pub mod state;

#[cfg(test)]
mod tests;
mod versions;

pub use applied::{ActFate, Applied, Reply};
pub use image::{Builder, ImageError, Row};
pub use items::{Items, Placed};
pub use rooms::Room;
pub use sessions::Session;
pub use state::State;
