//! Times the problems that this server sees.

use std::collections::BTreeMap;

use crate::chat::alerts::health::PAGE_MISSED;
use crate::limits;
use crate::model::{Problem, RUNNING_ALONE, Severity};
use crate::types::Span;

/// Identifies a problem across servers and occurrences, as `CODE` or `CODE:SERVER,SERVER`.
pub(super) fn key_of(problem: &Problem) -> String {
    let mut servers: Vec<_> = problem.servers.iter().map(|id| id.as_str()).collect();
    servers.sort_unstable();
    // A longer list is mostly that of all servers, or one that keeps changing.
    let key = (1..=2).contains(&servers.len()).then(|| format!("{}:{}", problem.code, servers.join(",")));
    key.filter(|key| key.len() <= limits::NOTICE_KEY_BYTES_MAX).unwrap_or_else(|| problem.code.clone())
}

pub(super) fn servers_in(key: &str) -> impl Iterator<Item = &str> {
    key.split_once(':').into_iter().flat_map(|(_, servers)| servers.split(','))
}

/// For each recent problem, how long it has been present in total, and for how long it has been absent. A short absence resets
/// nothing, so that a server that keeps crashing is reported too.
#[derive(Clone, Debug, Default)]
pub(super) struct Timers(BTreeMap<(String, Severity), (Span, Span)>);

impl Timers {
    /// Records the problems that are present after `elapsed`. Returns them, each with whether it has lasted long enough.
    pub fn advance(&mut self, elapsed: Span, problems: Vec<Problem>) -> Vec<(Problem, bool)> {
        let present: BTreeMap<_, _> = problems.into_iter().rev().map(|it| ((key_of(&it), it.severity), it)).collect();
        self.0.retain(|id, (lasted, absent)| {
            match present.contains_key(id) {
                true => (*lasted, *absent) = (Span(lasted.0.saturating_add(elapsed.0)), Span(0)),
                false => absent.0 += elapsed.0,
            }
            *absent < limits::PROBLEM_RESOLVE_DELAY
        });
        let timed = present.into_iter().map(|(id, problem)| {
            let delay = match problem.severity {
                // It has had its time already.
                _ if problem.code == PAGE_MISSED => Span(0),
                // It cannot pass by itself.
                _ if problem.code == RUNNING_ALONE => Span(0),
                Severity::Critical => limits::CRITICAL_ALERT_DELAY,
                _ => limits::WARNING_ALERT_DELAY,
            };
            (problem, self.0.entry(id).or_insert((Span(0), Span(0))).0 >= delay)
        });
        timed.collect()
    }
}
