//! A cluster client with failover and an outbox. This module runs the client core ([`core`]) over a real socket, and
//! loads the client's settings and key. It may only depend on `protocol` and lower layers.

pub(crate) mod api;
pub(crate) mod blocking;
pub mod core;
mod dialer;
pub(crate) mod files;
pub mod invitation;
pub mod key;
pub mod link;
mod local_cluster;
pub mod members;
pub mod operator_channel;
pub(crate) mod operator_codec;
pub(crate) mod probe;
pub(crate) mod reachability;
mod rebalancer;
pub(crate) mod remembered;
pub(crate) mod resolver;
pub mod settings;
pub mod socket;
pub(crate) mod standings;
pub mod target;
pub(crate) mod tcp;

released_paths!(client);
