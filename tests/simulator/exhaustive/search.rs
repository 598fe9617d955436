//! A breadth-first search that visits every state up to a given depth exactly once. If an invariant is violated, the
//! search stops and returns the shortest path to the violation.

use std::collections::HashSet;
use std::fmt;
use std::hash::{BuildHasherDefault, Hasher};
use std::time::{Duration, Instant};

use super::model::Model;
use super::state::{Action, State, StepCoverage};

/// An identity hasher, since fingerprints are already uniformly distributed.
#[derive(Clone, Copy, Debug, Default)]
struct IdentityHasher(u64);

impl Hasher for IdentityHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, _bytes: &[u8]) {
        unreachable!("only fingerprints are hashed");
    }

    fn write_u128(&mut self, fingerprint: u128) {
        self.0 = fingerprint as u64;
    }
}

/// The limits at which a search stops if it finds no violation.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub depth: usize,
    pub states: usize,
    pub time: Duration,
}

/// The statistics of a search.
#[derive(Clone, Debug, Default)]
pub struct Report {
    pub states: u64,
    pub transitions: u64,
    /// The depth that was fully explored.
    pub depth: usize,
    /// The number of new states at each depth.
    pub levels: Vec<u64>,
    /// The number of distinct single-server states and steps.
    pub local: (usize, usize),
    pub seconds: f64,
    /// Whether the bounded state space was exhausted.
    pub is_complete: bool,
    /// This and the following coverage counters count transitions to new states.
    pub elected: u64,
    pub elected_after_commit: u64,
    pub committed: u64,
    pub committed_by_follower: u64,
    pub reads_ahead_of_leader: u64,
    pub truncated: u64,
    pub lost: u64,
    pub rejected_votes: u64,
    pub mismatches: u64,
    pub transfers: u64,
    pub changes: u64,
    pub elected_during_change: u64,
}

impl Report {
    fn record(&mut self, coverage: StepCoverage) {
        self.elected += u64::from(coverage.elected);
        self.elected_after_commit += u64::from(coverage.elected_after_commit);
        self.committed += u64::from(coverage.committed);
        self.committed_by_follower += u64::from(coverage.committed_by_follower);
        self.reads_ahead_of_leader += u64::from(coverage.read_ahead_of_leader);
        self.truncated += u64::from(coverage.truncated);
        self.lost += u64::from(coverage.lost);
        self.rejected_votes += u64::from(coverage.rejected_vote);
        self.mismatches += u64::from(coverage.mismatch);
        self.transfers += u64::from(coverage.transferred);
        self.changes += u64::from(coverage.changed);
        self.elected_during_change += u64::from(coverage.elected_during_change);
    }

    /// Formats the coverage counters.
    pub fn format_coverage(&self) -> String {
        format!(
            "leaders elected {}, after a commit {}; entries committed {}, by a follower {}; reads ahead of the leader {}, \
             logs truncated {}, unsynced records lost {}, \
             votes rejected {}, log mismatches {}, leadership transfers {}, membership changes {}, \
             leaders elected during one {}",
            self.elected,
            self.elected_after_commit,
            self.committed,
            self.committed_by_follower,
            self.reads_ahead_of_leader,
            self.truncated,
            self.lost,
            self.rejected_votes,
            self.mismatches,
            self.transfers,
            self.changes,
            self.elected_during_change
        )
    }

    /// Adds another search's counts.
    pub fn add(&mut self, other: &Report) {
        self.states += other.states;
        self.transitions += other.transitions;
        self.elected += other.elected;
        self.elected_after_commit += other.elected_after_commit;
        self.committed += other.committed;
        self.committed_by_follower += other.committed_by_follower;
        self.reads_ahead_of_leader += other.reads_ahead_of_leader;
        self.truncated += other.truncated;
        self.lost += other.lost;
        self.rejected_votes += other.rejected_votes;
        self.mismatches += other.mismatches;
        self.transfers += other.transfers;
        self.changes += other.changes;
        self.elected_during_change += other.elected_during_change;
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = if self.is_complete { "exhausted" } else { "complete" };
        write!(
            f,
            "{} states, {} transitions, {end} to depth {} ({} single-server states, {} steps; {:.1} s)\n  {}",
            self.states,
            self.transitions,
            self.depth,
            self.local.0,
            self.local.1,
            self.seconds,
            self.format_coverage()
        )
    }
}

/// An invariant violation.
#[derive(Clone, Debug)]
pub struct Violation {
    pub text: String,
    /// The actions from the root to the violation.
    pub path: Vec<Action>,
    pub report: Report,
}

impl Violation {
    /// Formats the violation with its full trace.
    pub fn format_trace(&self, model: &mut Model, root: State) -> String {
        let mut trace = format!("{}\nafter {} states, at depth {}:", self.text, self.report.states, self.path.len());
        let mut state = root;
        for &action in &self.path {
            trace.push_str("\n  ");
            trace.push_str(&model.describe(&state, action));
            if let Ok(Some((next, _))) = model.next(&state, action) {
                state = next;
            }
        }
        trace
    }
}

/// Explores all states reachable from `root`.
pub fn explore(model: &mut Model, root: State, limits: Limits) -> Result<Report, Box<Violation>> {
    let started = Instant::now();
    let mut report = Report { states: 1, levels: vec![1], ..Report::default() };
    let mut visited: HashSet<u128, BuildHasherDefault<IdentityHasher>> = HashSet::default();
    visited.insert(root.fingerprint());
    // The parent and action of each state, by state number.
    let mut parents: Vec<(u32, Action)> = vec![(0, Action::Start(0))];
    let mut level = vec![root];
    let mut first_of_level = 0;
    for depth in 1..=limits.depth {
        let mut next_level = Vec::new();
        for (number, state) in level.iter().enumerate() {
            let number = first_of_level + number;
            for action in model.actions(state) {
                let result = model.next(state, action);
                report.transitions += 1;
                match result {
                    Ok(None) => {}
                    Ok(Some((next, coverage))) => {
                        if visited.insert(next.fingerprint()) {
                            report.states += 1;
                            report.record(coverage);
                            parents.push((number as u32, action));
                            next_level.push(next);
                        }
                    }
                    Err(text) => {
                        report.seconds = started.elapsed().as_secs_f64();
                        report.local = model.local();
                        let path = path(&parents, number, action);
                        return Err(Box::new(Violation { text, path, report }));
                    }
                }
            }
            let is_late = number % 4096 == 0 && started.elapsed() > limits.time;
            if report.states as usize >= limits.states || is_late {
                report.seconds = started.elapsed().as_secs_f64();
                report.local = model.local();
                return Ok(report);
            }
        }
        report.depth = depth;
        if next_level.is_empty() {
            report.is_complete = true;
            break;
        }
        report.levels.push(next_level.len() as u64);
        first_of_level += level.len();
        level = next_level;
    }
    report.seconds = started.elapsed().as_secs_f64();
    report.local = model.local();
    Ok(report)
}

fn path(parents: &[(u32, Action)], mut number: usize, last: Action) -> Vec<Action> {
    let mut path = vec![last];
    while number > 0 {
        let (parent, action) = parents[number];
        path.push(action);
        number = parent as usize;
    }
    path.reverse();
    path
}
