//! Log replication and commit. Read `leader` (sending appends and committing) together with `progress` (the leader's
//! per-follower state), then `follower` (accepting appends and responding).
//!
//! These build on `memory_log` (the in-memory part of the log) and `durability` (how much of the log is durable on the
//! local disk). Related modules are `checkpoint` (catching up a follower that needs trimmed entries), `repair`
//! (recovering unreadable entries), `follower_commit` (committing at a follower in one round trip) and `read_index`
//! (linearizable reads).

mod checkpoint;
mod commit;
pub(super) mod durability;
mod follower;
mod follower_commit;
mod leader;
pub(super) mod memory_log;
pub(super) mod progress;
pub(super) mod read_index;
pub(super) mod repair;
