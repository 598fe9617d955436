//! The deterministic simulator. It runs complete nodes with the real log and many clients with the real client core, on
//! simulated disks and a simulated network, in one process and in virtual time. One seed determines the whole run.
//!
//! Suggested reading order:
//!
//! - Configuration: `mixes`, `plan`.
//! - Event loop: `world`; `run` executes one seed.
//! - Servers: `server`, `storage_workers`, `clock`.
//! - Network: `net` (peer links and datagrams), `streams` (client connections).
//! - Workload: `clients`, `workload`, `client_hangs`, `http_clients` (clients without an outbox), `accounts`.
//! - Fault injection: `faults`, `more_faults`, `fault_sequences`, `triggers` (faults at critical moments).
//! - Invariants: `oracle`, `expiry`, `sequences`, `quorums`, `durability`, `timestamps`.
//! - Coverage: `coverage`, `coverage_minimums`, `totals` (rates over many seeds), `tolerances` (accepted limitations).
//! - Tools: `sabotage` (bugs that the oracle must detect), `shrink` (minimizes a failure), `script` (text scenarios).
//! - `authorization`, `alerts`, `aging`, `delivery`, `paging` and `health` are mixes with their own clients and reference models.
//! - `rotations` is no mix, because each of its runs covers five years.
//! - `membership` adds operators and joining servers to the usual workload, for the mix of that name.
//! - `files` adds uploads, downloads and their faults to the usual workload, for the mix of that name.
//! - `homes` checks the order that homes choose, and adds moves, deletions and switches for the mix of that name.
//!
//! The standard mix runs three servers with default timeouts for one virtual minute, with at least 500 client
//! operations and a fault every five seconds. The swarm varies all of these. Both depend only on the seed:
//!
//! ```text
//! scripts/simulate.sh --mix standard --seeds 10000          # run on all cores and print a summary
//! scripts/simulate.sh --shrink 7 --mix standard             # minimize the faults of a failing seed
//! SYNCNET_MIX=standard SYNCNET_SEED=7 SYNCNET_TRACE=1 cargo test --test simulator replay -- --exact --ignored --nocapture
//! ```
//!
//! With `SYNCNET_FAULTS=3,7`, a replay injects only those two faults. Each fault has its own RNG, so that omitting
//! one does not change the others.
//!
//! # Mutation testing
//!
//! Each bug below was introduced separately, and detected within 80 seeds of the standard mix. `durability` detects
//! the storage bugs directly on the disk, before they have any effect; the first storage bug also requires `triggers`.
//!
//! `quorums` and `sequences` run their checks after every step. They detect the bugs in membership, log holes
//! (unreadable entries), commit counting, sequence numbers and reads, in situations that `fault_sequences` creates.
//!
//! | bug | location | detected by |
//! |---|---|---|
//! | a vote is granted before it is durable | `consensus::election::votes`, `send_pending_vote` | a server forgot its vote |
//! | the previous entry's term is not compared | `consensus::replication::follower`, `accept_entries` | the chain checksum differs |
//! | neither that term nor the chain checksum is compared | same | an entry is committed with two terms |
//! | received entries are reported as durable | `consensus::replication::follower`, `flush_response` | an entry that was durable is lost |
//! | corruption in synced data is treated as a torn write | `storage::log::recovery::walk`, `was_synced` | a server lacks an entry |
//! | one segment too many is removed | `storage::log::segment_removal` | a reported gap includes retained events |
//! | a session forgets outcomes that aren't acknowledged | `chat::sessions` | a client waits forever |
//! | pending events of a checkpoint are dropped | `storage::maintenance::open` | a panic, events out of order |
//! | an entry of an older term is committed by counting | `consensus::replication::leader`, `advance_commit` | a leader counts an entry of an earlier term |
//! | recovery does not truncate the log at an overwriting entry | `storage::log::writer::group_tail`, `push_position` | the recovered log is inconsistent |
//! | data after the last seal is not rewritten | `storage::log::recovery`, `make_durable` | recovered data is not synced |
//! | the truncated tail is not zeroed | same | a segment has data after its end |
//! | the error of a sync is ignored | `storage::log::writer`, `sync_file` | the server keeps running after a failed sync |
//! | a checkpoint's digest isn't compared | `storage::maintenance::build` | the `OtherStates` sabotage: no server reports the mismatch |
//! | a trim doesn't wait until a majority agrees | `storage::maintenance::worker` | entries are removed before a majority announces their digest |
//! | a hole counts as durable | `consensus::replication::repair`, `durable` | a server acknowledges an unreadable entry |
//! | a server with holes becomes a candidate | `consensus::election::nomination`, `may_campaign` | a candidate has an unreadable entry |
//! | a vote from a non-member data directory counts | `consensus::election::votes`, `on_vote_response` | a leader without a majority's votes |
//! | the replaced directory counts while an admission is pending | `consensus::membership::roster`, `counts_toward_quorum` | a leader without a majority's votes |
//! | an admission counts before it is committed | `consensus::membership::roster`, `active` and `counts_toward_quorum` | a commit that a majority doesn't hold |
//! | sequence numbers are not checked | `chat::state::commands` | an out-of-sequence command produces an event |
//! | a read is served without a quorum round | `consensus::replication::read_index`, `flush_read_requests` | a read misses an acknowledged message |
//! | events of trimmed entries are served after a restart | `storage::maintenance::open` | a trimmed event is read at startup |

/// Returns the formatted error unless the condition holds.
macro_rules! ensure {
    ($condition:expr, $($message:tt)+) => {
        let holds: bool = $condition;
        if !holds {
            return Err(format!($($message)+));
        }
    };
}

pub mod accounts;
pub mod aging;
pub mod alerts;
pub mod authorization;
pub mod client_hangs;
pub mod clients;
pub mod clock;
pub mod coverage;
pub mod coverage_minimums;
pub mod delivery;
pub mod disk;
pub mod durability;
pub mod expiry;
pub mod fault_sequences;
pub mod faults;
pub mod files;
pub mod health;
pub mod homes;
pub mod http_clients;
pub mod leadership_transfer;
pub mod membership;
pub mod mixes;
pub mod more_faults;
pub mod net;
pub mod oracle;
pub mod paging;
pub mod plan;
pub mod quorums;
pub mod retention;
pub mod rotations;
pub mod routes;
pub mod run;
pub mod sabotage;
pub mod script;
pub mod sequences;
pub mod server;
pub mod shrink;
pub mod storage_workers;
pub mod streams;
pub mod timestamps;
pub mod tolerances;
pub mod totals;
pub mod triggers;
pub mod workload;
pub mod world;
