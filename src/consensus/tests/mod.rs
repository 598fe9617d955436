//! Tests of the whole consensus core, with several servers running in virtual time.

mod admission;
mod arbitrary;
mod changes;
mod disk;
mod follower_commit;
mod harness;
mod invariants;
mod outputs;
mod random;
mod repair;
mod scenarios;
mod scripted;
