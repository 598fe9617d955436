//! Worker threads for everything that may block, and the event loop's handles to them.

pub mod certificates;
pub(crate) mod delivery;
pub(super) mod files;
pub mod hashing;
mod http_client;
pub mod logging;
pub(crate) mod oidc;
pub mod resolve;
pub mod secrets;
pub mod storage;
pub(super) mod surroundings;
