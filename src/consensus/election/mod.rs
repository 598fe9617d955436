//! Leader election. Read `nomination` (which server campaigns first), then `votes` (terms, votes and detecting a lost
//! leader), then `leader_transfer` (changing the leader without waiting for an election timeout).

mod leader_transfer;
mod nomination;
mod votes;
