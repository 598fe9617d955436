//! Persistence: the append-only [`log`], the [`maintenance`] worker that checkpoints, indexes and trims it, and the
//! format of a [`backup`].

pub mod backup;
pub mod log;
pub mod maintenance;
pub(crate) mod restore;
