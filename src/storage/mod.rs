//! Persistence: the append-only [`log`], and the [`maintenance`] worker that checkpoints, indexes and trims it.

pub mod log;
pub mod maintenance;
