//! The deterministic simulator: whole nodes on real logs, simulated disks, a simulated network and many clients with the real
//! client core, in one process, on virtual time. Everything that happens follows from one seed.
//!
//! Reading order: `mixes` and `plan` (what a seed draws), `world` (time and what happens in it), `server` (a node driven as the poll loop
//! drives it), `threads` (its log) and `clock`, `net` and `streams` (links, datagrams, connections), `people`, `acts` and `absences` (clients, and
//! what they do), `callers` (clients without an outbox), `members` (accounts), `faults` and `more_faults` (what goes wrong, and the way back), `recipes` and `ambushes` (what goes wrong in a certain order,
//! and at the worst moment), `oracle`, `ages`, `numbers`, `quorums` and `held` (what must hold), `run` (a seed from beginning to end), `counts`
//! and `minimums` (what was seen, and what must have been), `sabotage` (crimes that the oracle must notice), `shrink` (a failure with the
//! fewest faults), `script` (scenarios in text). `authorization` is a mix with its own clients and reference model.
//!
//! The standard mix is three servers for a minute of virtual time with the default times, at least 500 things that people ask for, and a
//! fault of any kind every five seconds; the swarm is everything else. Both are drawn from the seed alone:
//!
//! ```text
//! scripts/simulate.sh --mix standard --seeds 10000          # many, on all cores, with a summary
//! scripts/simulate.sh --shrink 7 --mix standard             # leaves out faults for as long as it still fails
//! SYNCNET_MIX=standard SYNCNET_SEED=7 SYNCNET_TRACE=1 cargo test --release --test simulator replay -- --exact --nocapture
//! ```
//!
//! With `SYNCNET_FAULTS=3,7` a replay has only those two faults. Whatever is added to a mix draws from a generator of its own
//! (`Rng::new(seed ^ CONSTANT)`), and each fault has one too, so that a seed stays what it was as far as that is possible. A seed that
//! failed is kept in `seeds.txt`.
//!
//! # What it notices of broken code
//!
//! The code was broken by hand, one rule at a time, and 80 seeds of the standard mix were run (1 to 80; all hold when nothing is broken).
//! The seed is the lowest of those that were listed first. Of those that weren't noticed, three were also tried with 30 seeds of the
//! swarm, as the table says; the other tests were tried on none.
//! What is broken in the log is noticed by `held` at the disk itself, before anything comes of it; the first needed `ambushes`, too.
//!
//! What is about members, holes, commits by counting, numbers and reads is noticed by `quorums` and `numbers`, which judge each step, and
//! because `recipes` brings about the moments at which it matters; for these the lowest seed of all is given.
//!
//! | broken | where | noticed by |
//! |---|---|---|
//! | a vote is answered before it is durable | `cluster::election::votes`, `pay_vote` | seed 1: a server forgot a promise |
//! | the term before an append isn't compared | `cluster::replication::follower`, `take_entries` | seed 35: the running check differs |
//! | neither that term nor the running check is | the same | seed 35: an entry is committed with two terms |
//! | what is received is said to be durable | `cluster::replication::follower`, `flush_answer` | seed 1: an entry that was durable is lost |
//! | damage below what was synced is taken for a torn end | `log::walk`, `was_synced` | seed 20: a server lacks an entry |
//! | one segment too many is removed | `log::remove` | seed 3: a gap is told that isn't all gone |
//! | a session forgets outcomes that aren't acknowledged | `chat::sessions` | seed 5: a person waits for ever |
//! | pending items of a checkpoint are dropped | `keep::open` | seed 1: a panic, items out of order |
//! | an entry of an older term is committed by counting | `cluster::replication::leader`, `advance_commit` | seed 1: a leader counts an entry of another's term |
//! | an entry voids nothing above it when a log is read | `log::tail`, `place` | seed 17: a log that makes no sense is found at a start |
//! | what stands behind the last seal isn't written anew | `log::recovery`, `make_durable` | seed 23: what counts after a start isn't synced |
//! | what was cut isn't zeroed | the same | seed 4: after a start a segment isn't empty behind its end |
//! | the error of a sync is ignored | `log::writer`, `sync_file` | seed 1: a sync has failed, and the server goes on |
//! | a checkpoint's digest isn't compared | `keep::making` | the sabotage of other states: no server says a word |
//! | a trim doesn't wait until a majority agrees | `keep::keeper` | seed 9: entries are gone, and only their own server has said what they make |
//! | a hole counts as held | `cluster::replication::repair`, `durable` | seed 4: a server vouches for what it can't read |
//! | a server with holes stands | `cluster::election::nomination`, `may_stand` | seed 4: a server stands that can't read an entry |
//! | the vote of a directory that isn't the member's counts | `cluster::election::votes`, `on_vote_answer` | seed 5: a leader without a majority's votes |
//! | the former directory counts while an admission waits | `cluster::membership::roster`, `is_certain` | seed 5: a leader without a majority's votes |
//! | an admission counts before it is committed | `cluster::membership::roster`, `in_force` and `is_certain` | seed 2: a commit that a majority doesn't hold |
//! | a command with any number is applied | `chat::state::commands` | seed 1: something is made of a number that isn't the next |
//! | a read is answered without a round of a majority | `cluster::replication::read_index`, `flush_questions` | seed 1: a read misses what was acknowledged |
//! | items of trimmed entries are shown after a start | `keep::open` | seed 5: an item of a trimmed entry is read at a start |

// Two test programs share this, and each uses a part.
#![allow(dead_code)]

pub mod absences;
pub mod acts;
pub mod ages;
pub mod ambushes;
pub mod authorization;
pub mod callers;
pub mod clock;
pub mod counts;
pub mod disk;
pub mod faults;
pub mod held;
pub mod members;
pub mod minimums;
pub mod mixes;
pub mod more_faults;
pub mod net;
pub mod numbers;
pub mod oracle;
pub mod people;
pub mod plan;
pub mod quorums;
pub mod recipes;
pub mod run;
pub mod sabotage;
pub mod script;
pub mod server;
pub mod shrink;
pub mod steering;
pub mod streams;
pub mod threads;
pub mod world;
