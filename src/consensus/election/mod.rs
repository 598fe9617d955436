//! Leader election. Read `nomination` (which server campaigns first), then `votes` (terms, votes and detecting a lost
//! leader), then `leader_transfer` (changing the leader without waiting for an election timeout). `failures` delays
//! transfers to unstable servers.

pub(super) mod failures;
mod leader_transfer;
mod nomination;
mod votes;
