//! Collects the problems that the node cannot see, because they concern sockets, DNS or the file system.

use std::sync::Arc;

use super::workers::surroundings::{Surroundings, SurroundingsWatcher};
use crate::config::Config;
use crate::model::{Problem, Severity};
use crate::types::ServerId;

pub(super) struct LocalProblems {
    me: ServerId,
    watcher: SurroundingsWatcher,
    surroundings: Surroundings,
    /// The problem that has existed since the start.
    lasting: Option<Problem>,
    /// `None` until the first report.
    is_full: Option<bool>,
}

impl LocalProblems {
    pub fn new(me: ServerId, watcher: SurroundingsWatcher, lasting: Option<Problem>) -> LocalProblems {
        LocalProblems { me, watcher, surroundings: Surroundings::default(), lasting, is_full: None }
    }

    pub fn set_config(&self, config: &Arc<Config>) {
        self.watcher.set_config(config);
    }

    /// Returns all problems and the shared name, if any of them has changed.
    pub fn take_change(&mut self, is_full: bool) -> Option<Surroundings> {
        let is_news = self.is_full.replace(is_full) != Some(is_full);
        match self.watcher.take_change() {
            Some(surroundings) => self.surroundings = surroundings,
            None if is_news => {}
            None => return None,
        }
        let (me, mut all) = (self.me, self.surroundings.clone());
        all.problems.extend(self.lasting.clone());
        all.problems.extend(is_full.then(|| {
            let remedy = format!("raise the open file limit of {me} (LimitNOFILE), or close connections");
            Problem::new(
                "server_full",
                Severity::Warning,
                [me],
                format!("{me} is full and rejects new clients"),
                remedy,
            )
        }));
        Some(all)
    }
}
