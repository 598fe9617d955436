//! Cluster membership and liveness. Read `roster` (the members and their quorums), `tracking` (how a replica follows
//! them), `plan` and `changes` (how the leader changes them), `heartbeat` (the failure detector), `formation` (cluster
//! bootstrap), `joining` (how a server becomes a member) and `obsolete` (a replaced data directory that returns).
//! `topology` and `evidence` derive what operators are told about links and members.

mod changes;
mod directories;
pub(super) mod evidence;
mod formation;
mod heartbeat;
pub(super) mod joining;
mod obsolete;
pub(super) mod peer;
mod plan;
pub(super) mod roster;
mod topology;
mod tracking;
