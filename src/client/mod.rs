//! A cluster client with failover and an outbox. It runs the client core ([`core`]) over a real socket and resolves the
//! client's settings and key. It may depend on `protocol` and the modules below it.

pub(crate) mod api;
pub mod core;
pub mod key;
pub mod link;
pub mod settings;
pub mod socket;

released_paths!(client);
