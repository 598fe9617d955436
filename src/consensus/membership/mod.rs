//! Cluster membership and liveness. Read `roster` (the members and their quorums), `tracking` (how a replica follows
//! them), `plan` and `changes` (how the leader changes them), `heartbeat` (the failure detector), and `formation`
//! (cluster bootstrap). `topology` and `evidence` derive what operators are told about links and members.

mod changes;
mod directories;
pub(super) mod evidence;
mod formation;
mod heartbeat;
pub(super) mod peer;
mod plan;
pub(super) mod roster;
mod topology;
mod tracking;
