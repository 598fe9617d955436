//! Cluster membership and liveness. Read `roster` (the members, and how a server with a replaced data directory regains
//! its vote), then `heartbeat` (the failure detector), then `formation` (cluster bootstrap).
//! `topology` derives the missing links that operators are told about.

mod formation;
mod heartbeat;
pub(super) mod peer;
pub(super) mod roster;
mod topology;
