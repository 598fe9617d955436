//! Cluster membership and liveness. Read `roster` (the members and their quorums), `tracking` (how a replica follows
//! them), `plan` and `changes` (how the leader changes them), `heartbeat` (the failure detector), and `formation`
//! (cluster bootstrap). `topology` derives the missing links that operators are told about.

mod changes;
mod directories;
mod formation;
mod heartbeat;
pub(super) mod peer;
mod plan;
pub(super) mod roster;
mod topology;
mod tracking;
