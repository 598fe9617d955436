//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::config`.

pub use crate::compat::first_release::decode_secret;
pub use crate::config::ParsedConfig as Parsed;

pub fn hex(digits: &[u8]) -> Option<Vec<u8>> {
    hex::decode(digits).ok()
}
