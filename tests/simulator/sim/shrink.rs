//! Minimizes a failure by omitting faults for as long as the seed still fails. It starts by omitting half of the faults
//! at a time and ends with single faults ("delta debugging", Zeller and Hildebrandt, IEEE TSE 2002).

use std::collections::BTreeSet;

use super::faults::InjectedFault;
use super::run::{Case, Failure};

/// The maximum number of runs spent on one failure.
const RUNS_MAX: usize = 400;

/// A failure with the smallest set of faults found.
#[derive(Clone, Debug)]
pub struct Shrunk {
    pub failure: Failure,
    /// The number of faults before shrinking.
    pub before: usize,
    pub runs: usize,
}

impl Shrunk {
    fn kept(&self) -> Vec<&InjectedFault> {
        let only = self.failure.case.only.as_ref();
        let is_injected = |fault: &&InjectedFault| only.is_none_or(|only| only.contains(&fault.number));
        self.failure.injected.iter().filter(is_injected).collect()
    }

    /// Lists the remaining faults and the replay command.
    pub fn lines(&self) -> String {
        let kept: Vec<String> = self.kept().iter().map(|fault| format!("    {}\n", fault.line())).collect();
        format!(
            "{} of {} faults reproduce the failure (after {} runs):\n{}{}",
            kept.len(),
            self.before,
            self.runs,
            kept.concat(),
            self.failure.line()
        )
    }
}

/// Returns the smallest set of faults found that makes the case fail, or `None` if the case passes.
pub fn shrink(case: &Case) -> Option<Shrunk> {
    let mut failure = case.run().failure?;
    let mut kept: Vec<usize> = injected_faults(&failure);
    let (before, mut runs) = (kept.len(), 1);
    let mut parts = 2;
    while !kept.is_empty() && runs < RUNS_MAX {
        let size = kept.len().div_ceil(parts);
        let mut shorter = None;
        for start in (0..kept.len()).step_by(size) {
            let rest: BTreeSet<usize> =
                kept[..start].iter().chain(&kept[(start + size).min(kept.len())..]).copied().collect();
            runs += 1;
            let tried = Case { only: Some(rest), ..case.clone() };
            if let Some(fails) = tried.run().failure {
                shorter = Some(fails);
                break;
            }
        }
        match shorter {
            Some(fails) => {
                kept = injected_faults(&fails);
                failure = fails;
                parts = parts.saturating_sub(1).max(2);
            }
            None if size == 1 => break,
            None => parts = (parts * 2).min(kept.len()),
        }
    }
    failure.case.only = Some(kept.into_iter().collect());
    Some(Shrunk { failure, before, runs })
}

/// Returns the numbers of the faults injected before the failure.
fn injected_faults(failure: &Failure) -> Vec<usize> {
    let only = failure.case.only.as_ref();
    let numbers = failure.injected.iter().map(|fault| fault.number);
    numbers.filter(|number| only.is_none_or(|only| only.contains(number))).collect()
}
