//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::types`.

pub use crate::node::LogLevel as Level;
pub use crate::types::BlobBuilder as Pieces;
