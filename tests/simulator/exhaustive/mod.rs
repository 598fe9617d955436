//! Bounded model checking of the real `Cluster` with three servers. A breadth-first search explores every order of
//! frame deliveries, syncs, timeouts, link failures, crashes, reads and membership changes up to a given depth, for both
//! election modes. These invariants are checked after every step:
//!
//! - figure 3 of the Raft paper (Ongaro and Ousterhout, 2014): election safety, leader append-only, log matching,
//!   leader completeness, state machine safety;
//! - a vote is durable before it is granted, a leader's own vote before it leads, and both survive a crash;
//! - a follower's received and durable indexes are true, and durable entries survive a crash;
//! - an entry that a leader or a follower commits is durable on a majority of the voters, for a membership entry of both
//!   the old and the new ones;
//! - a read index is committed, and covers every entry that any server had committed when the read started;
//! - no server logs an error or panics.
//!
//! The simulator explores a few event orders over long runs, whereas this test explores all event orders, but only for
//! a few steps. To reach interesting states, searches start from several prepared states (see `roots`). `Bounds` limits
//! the actions that could repeat forever.
//!
//! Simplifications:
//!
//! - Clocks are independent and advance only when a server's timeout or timer fires, so any clock may be the fastest.
//! - Links are FIFO and lose data only by breaking, after which some of it may still arrive. Both ends connect at once.
//! - Pings and repeated empty appends are omitted. Messages sent while a server waits for a timeout are lost.
//! - Only the latest heartbeat and token per direction can arrive: at most once, at any later time.
//! - A leader's disk reads complete immediately. A crash keeps an arbitrary prefix of the unsynced records.
//! - No server joins or loses its disk, and no bound in `limits` is reached.
//!
//! `scripts/test/explore.sh` searches deeper.
//!
//! # Mutation testing
//!
//! Bugs introduced into `src/consensus`, and the number of states after which a search detected them (`highest`,
//! `lcr`):
//!
//! | violated rule | mutation | detected as | root | states | depth |
//! |---|---|---|---|---|---|
//! | an older term's entry is never committed by counting | `advance_commit` ignores `term_start` | leader completeness | figure8 | 1,534,280, 1,008,745 | 14, 14 |
//! | a vote is durable before it is granted | `send_pending_vote` ignores the disk | vote not durable | gathered | 48, 264 | 3, 4 |
//! | entries are accepted only where the logs match | `accept_entries` takes any `prev` that it has | histories differ | settled | 245,229, 247,465 | 13, 14 |
//! | | | | divergent | 2, 2 | 1, 1 |
//! | a candidate's own vote must be durable | it votes for itself at once | a leader without its vote | gathered | 663, 1,865 | 5, 6 |
//! | the majority includes its own vote | `count_votes` does not require it | a leader without its vote | gathered | 42,550, 81,053 | 10, 11 |
//! | conflicting entries are removed | `accept_entries` omits `truncate` | a panic: entries are appended without gaps | settled | 394,344, 394,228 | 14, 15 |
//! | | | | divergent | 106, 107 | 3, 3 |
//! | votes go to up-to-date logs only | `on_vote` does not compare logs | not detected within 700,000 states of any search: the pre-vote compares too | | | |
//!
//! The exact numbers change with the code. The tests below check that each `Sabotage` is detected, including log
//! positions forged in both the pre-vote and the vote.

mod membership;
mod model;
mod roots;
mod search;
mod server;
mod state;
mod table;

use std::time::Duration;

use model::Model;
use roots::Root;
use search::{Limits, Report, Violation};
use state::{Bounds, Sabotage};
use syncnet::config::Election;

use crate::test_length::is_full;

/// A search: its start state, its bounds, and its depth in a long run.
struct Search {
    root: Root,
    bounds: Bounds,
    depth: usize,
}

const ZERO_BOUNDS: Bounds = Bounds {
    crashes: 0,
    resets: 0,
    timeouts: 0,
    timers: 0,
    proposals: 0,
    reads: 0,
    stops: 0,
    changes: 0,
    heartbeats: 0,
};

/// The number of levels that a short run omits from each search.
const LEVELS_OMITTED: usize = 4;

/// The depths are chosen so that each election mode takes a minute or two.
const SEARCHES: &[Search] = &[
    Search { root: Root::Gathered, bounds: Bounds { crashes: 1, timeouts: 1, proposals: 1, ..ZERO_BOUNDS }, depth: 14 },
    Search { root: Root::Gathered, bounds: Bounds { timeouts: 2, timers: 1, heartbeats: 2, ..ZERO_BOUNDS }, depth: 9 },
    Search { root: Root::Settled, bounds: Bounds { crashes: 1, timeouts: 1, proposals: 1, ..ZERO_BOUNDS }, depth: 15 },
    Search {
        root: Root::Settled,
        bounds: Bounds { resets: 1, timeouts: 1, proposals: 1, stops: 1, heartbeats: 1, ..ZERO_BOUNDS },
        depth: 10,
    },
    Search { root: Root::Committed, bounds: Bounds { crashes: 1, timeouts: 1, ..ZERO_BOUNDS }, depth: 16 },
    Search { root: Root::Announced, bounds: Bounds { reads: 1, crashes: 1, timeouts: 1, ..ZERO_BOUNDS }, depth: 11 },
    Search { root: Root::Announced, bounds: Bounds { reads: 1, resets: 1, proposals: 1, ..ZERO_BOUNDS }, depth: 13 },
    Search { root: Root::Announced, bounds: Bounds { reads: 1, changes: 1, crashes: 1, ..ZERO_BOUNDS }, depth: 10 },
    Search { root: Root::Orphaned, bounds: Bounds { reads: 1, crashes: 1, timeouts: 1, ..ZERO_BOUNDS }, depth: 13 },
    Search { root: Root::Divergent, bounds: Bounds { crashes: 1, timeouts: 1, ..ZERO_BOUNDS }, depth: 12 },
    Search { root: Root::Figure8, bounds: Bounds { resets: 1, timeouts: 1, ..ZERO_BOUNDS }, depth: 14 },
    Search { root: Root::Settled, bounds: Bounds { changes: 2, crashes: 1, ..ZERO_BOUNDS }, depth: 12 },
    Search { root: Root::OneVoter, bounds: Bounds { changes: 2, crashes: 1, timeouts: 1, ..ZERO_BOUNDS }, depth: 9 },
    Search { root: Root::Growing, bounds: Bounds { crashes: 1, timeouts: 1, ..ZERO_BOUNDS }, depth: 12 },
    Search { root: Root::Shrinking, bounds: Bounds { changes: 1, crashes: 1, timeouts: 1, ..ZERO_BOUNDS }, depth: 11 },
];

fn env_text(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|text| !text.is_empty())
}

fn env_number(name: &str) -> Option<usize> {
    let text = env_text(name)?;
    Some(text.trim().parse().unwrap_or_else(|_| panic!("{name} is not a number: {text}")))
}

fn limits(depth: usize) -> Limits {
    Limits { depth, states: usize::MAX, time: Duration::MAX }
}

/// Runs a search. A violation is returned with its trace.
fn search(
    election: Election,
    (root, bounds): (Root, Bounds),
    sabotage: Option<Sabotage>,
    limits: Limits,
) -> Result<Report, (Box<Violation>, String)> {
    let mut model = Model::new(roots::config(election));
    model.bounds = bounds;
    model.sabotage = sabotage;
    let start = roots::build(&mut model, root);
    let result = search::explore(&mut model, start, limits);
    result.map_err(|violation| {
        let trace = violation.format_trace(&mut model, start);
        (violation, trace)
    })
}

fn assert_invariants_hold(election: Election) {
    let mut all = Report::default();
    for Search { root, bounds, depth } in SEARCHES {
        let depth = if is_full() { *depth } else { depth - LEVELS_OMITTED };
        match search(election, (*root, *bounds), None, limits(depth)) {
            Ok(report) => {
                println!("{election:?}, {root:?}, {bounds:?}:\n  {report}");
                assert!(report.depth == depth || report.is_complete);
                all.add(&report);
            }
            Err((_, trace)) => panic!("{election:?}, {root:?}: {trace}"),
        }
    }
    println!("{election:?}: {} states, {} transitions\n  {}", all.states, all.transitions, all.format_coverage());
    // Minimum coverage counts, set to about half of the measured values. They ensure that a passing search actually
    // exercised the code. A short run must reach each situation once.
    let coverage = [
        ("states", all.states, 5_000_000),
        ("leaders elected", all.elected, 3_000),
        ("leaders elected after a commit", all.elected_after_commit, 300),
        ("entries committed", all.committed, 20_000),
        ("entries committed by a follower", all.committed_by_follower, 140_000),
        ("reads ahead of the leader", all.reads_ahead_of_leader, 2_000),
        ("logs truncated", all.truncated, 1_000),
        ("unsynced records lost", all.lost, 4_500),
        ("votes rejected", all.rejected_votes, 160),
        ("log mismatches", all.mismatches, 80_000),
        ("leadership transfers", all.transfers, 2_700),
        ("membership changes", all.changes, 15_000),
        ("leaders elected during a change", all.elected_during_change, 3_500),
    ];
    for (what, times, minimum) in coverage {
        let minimum = if is_full() { minimum } else { 1 };
        assert!(times >= minimum, "{what}: {times} is below the coverage minimum");
    }
}

#[test]
fn invariants_hold_in_every_event_order_with_highest_election() {
    assert_invariants_hold(Election::Highest);
}

#[test]
fn invariants_hold_in_every_event_order_with_ring_election() {
    assert_invariants_hold(Election::Lcr);
}

/// Asserts that the sabotage is detected within `states` states, as one of the violations in `expected`.
fn assert_caught(sabotage: Sabotage, root: Root, bounds: Bounds, states: usize, expected: &[&str]) {
    for election in [Election::Highest, Election::Lcr] {
        let limits = Limits { states, ..limits(usize::MAX) };
        match search(election, (root, bounds), Some(sabotage), limits) {
            Ok(report) => panic!("{sabotage:?} was not detected: {report}"),
            Err((_, trace)) => {
                println!("{election:?}, {sabotage:?}: {trace}");
                let first = trace.lines().next().unwrap_or_default();
                assert!(
                    expected.iter().any(|expected| first.contains(expected)),
                    "expected one of the violations {expected:?}"
                );
            }
        }
    }
}

#[test]
fn forged_votes_are_caught() {
    let bounds = Bounds { timeouts: 1, ..ZERO_BOUNDS };
    assert_caught(Sabotage::ForgedVotes, Root::Gathered, bounds, 1_000_000, &["election safety"]);
}

#[test]
fn forged_append_responses_are_caught() {
    let bounds = Bounds { proposals: 2, ..ZERO_BOUNDS };
    assert_caught(Sabotage::ForgedDurable, Root::Settled, bounds, 1_000, &["not durable on a majority"]);
}

#[test]
fn forged_candidate_logs_are_caught() {
    let bounds = Bounds { crashes: 1, timeouts: 1, ..ZERO_BOUNDS };
    assert_caught(Sabotage::ForgedLogs, Root::Committed, bounds, 1_000_000, &["leader completeness"]);
}

#[test]
fn skipped_syncs_are_caught() {
    let bounds = Bounds { crashes: 1, timeouts: 1, ..ZERO_BOUNDS };
    assert_caught(Sabotage::LyingDisks, Root::Gathered, bounds, 2_000_000, &["not durable on a majority", "votes for"]);
}

/// The entry point for `scripts/test/explore.sh`.
#[test]
#[ignore = "run scripts/test/explore.sh"]
fn deeper() {
    let depth = env_number("SYNCNET_EXPLORE_DEPTH").expect("SYNCNET_EXPLORE_DEPTH: a number");
    let elections: &[Election] = match env_text("SYNCNET_EXPLORE_ELECTION").as_deref() {
        None => &[Election::Highest, Election::Lcr],
        Some("highest") => &[Election::Highest],
        Some("lcr") => &[Election::Lcr],
        Some(other) => panic!("--election must be highest or lcr, not {other}"),
    };
    let wanted = env_text("SYNCNET_EXPLORE_ROOT").map(|root| root.to_lowercase());
    let given = env_text("SYNCNET_EXPLORE_BOUNDS").map(|given| Bounds::parse(&given).unwrap_or_else(|e| panic!("{e}")));
    let limits = Limits {
        depth,
        states: env_number("SYNCNET_EXPLORE_STATES").unwrap_or(usize::MAX),
        time: env_number("SYNCNET_EXPLORE_SECONDS").map_or(Duration::MAX, |secs| Duration::from_secs(secs as u64)),
    };
    let mut traces = Vec::new();
    let mut roots = 0;
    for &election in elections {
        let mut done = Vec::new();
        for Search { root, bounds, .. } in SEARCHES {
            let bounds = given.unwrap_or(*bounds);
            let is_wanted = wanted.as_ref().is_none_or(|wanted| *wanted == format!("{root:?}").to_lowercase());
            if !is_wanted || done.contains(&(*root, bounds)) {
                continue;
            }
            done.push((*root, bounds));
            roots += 1;
            match search(election, (*root, bounds), None, limits) {
                Ok(report) => println!("{election:?}, {root:?}, {bounds:?}:\n  {report}\n  new: {:?}", report.levels),
                Err((_, trace)) => {
                    println!("{election:?}, {root:?}, {bounds:?}: {trace}");
                    traces.push(trace);
                }
            }
        }
    }
    assert!(
        roots > 0,
        "unknown root: expected gathered, settled, committed, announced, orphaned, divergent, figure8, onevoter, growing or shrinking"
    );
    assert!(traces.is_empty(), "{} searches found a violation", traces.len());
}
