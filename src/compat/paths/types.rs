//! Released paths under `syncnet::types`.

pub use crate::node::LogLevel as Level;
pub use crate::types::BlobBuilder as Pieces;
