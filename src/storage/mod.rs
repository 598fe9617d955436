//! Persistence: the append-only [`log`], the [`maintenance`] worker that checkpoints, indexes and trims it, the
//! copies of [`files`], the format of a [`backup`], and `restore`, which turns a backup or a data directory into a new cluster.

pub mod backup;
pub mod files;
pub mod log;
pub mod maintenance;
pub(crate) mod restore;
