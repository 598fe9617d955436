//! Decides which steps of retention the leader proposes, and when.

use crate::chat::State;
use crate::chat::cluster::retention::RetentionCommand;
use crate::config::{Config, Retention, Setting};
use crate::node::{AgePolicy, View};
use crate::types::FeatureLevel;

/// Returns the commands that are due at this log age. They must become consecutive entries.
pub(in crate::node) fn due_steps(view: &View, age_ms: u64) -> &'static [RetentionCommand] {
    let state = &view.state;
    match AgePolicy::enforced(&view.config, state) {
        Some(policy) if policy.next_boundary(state) <= age_ms => {
            &[RetentionCommand::Roll, RetentionCommand::Checkpoint]
        }
        _ if next_tick(&view.config, state).is_some_and(|due_ms| due_ms <= age_ms) => &[RetentionCommand::Tick],
        None if state.cluster().retention().is_unconfirmed && has_no_age(view) => &[RetentionCommand::Confirm],
        _ => &[],
    }
}

/// Returns the log age at which the next step is due.
pub(in crate::node) fn next_step(config: &Config, state: &State) -> Option<u64> {
    let boundary = AgePolicy::enforced(config, state).map(|policy| policy.next_boundary(state));
    boundary.into_iter().chain(next_tick(config, state)).min()
}

/// Returns when to record the log age. Otherwise the restart of an idle leader would extend the life of messages and files.
fn next_tick(config: &Config, state: &State) -> Option<u64> {
    let has_files = state.level() >= FeatureLevel::TIMED_RETENTION && state.files().len() > 0;
    let files = state.files().limits().retention.filter(|_| has_files).map(|age| AgePolicy { age });
    files.into_iter().chain(AgePolicy::enforced(config, state)).map(|policy| policy.next_tick(state)).min()
}

/// Returns whether it is certain that no server would apply an age as the leader.
fn has_no_age(view: &View) -> bool {
    let own = Setting::Retention(view.config.log.retention);
    let is_no_age = |setting| !matches!(setting, Setting::Retention(Retention::Age(_)));
    let peers = view.config.servers.iter().filter(|server| server.id != view.me);
    let mut files = peers.map(|server| view.peers.settings.get(&server.id)?.file.get(own));
    is_no_age(own) && (view.state.env().recorded.get(own).is_some() || files.all(|file| file.is_some_and(is_no_age)))
}
