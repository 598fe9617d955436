//! Tests of which retention trims the leader proposes, and when.

use super::super::tests::config;
use super::*;
use crate::chat::command::{LeaderCommand, ServerCommand};

fn mark(index: u64, age_ms: u64, bytes_after: u64) -> RetainedCheckpoint {
    RetainedCheckpoint { index: LogIndex(index), age_ms, bytes_after }
}

fn holdings() -> RetentionStatus {
    RetentionStatus {
        first: LogIndex(1),
        marks: vec![mark(10, 1_000, 900), mark(20, 2_000, 500), mark(30, 3_000, 100)],
    }
}

/// Returns a state that is applied and trimmed up to the given indexes.
fn state(applied: u64, trimmed: u64) -> State {
    let mut state = State::new();
    (1..applied).for_each(|index| state.skip(LogIndex(index)));
    let index = LogIndex(trimmed);
    state.apply(LogIndex(applied), &Stamp::default(), &Command::Leader(LeaderCommand::Trim { index }));
    state
}

fn due(retention: Retention, age_ms: u64, state: &State) -> Option<u64> {
    trim_due(retention, &holdings(), age_ms, state).map(|index| index.0)
}

#[test]
fn size_retention_keeps_at_least_the_size_and_trims_only_at_checkpoints() {
    let state = state(40, 0);
    let size = |bytes| due(Retention::Size(bytes), 0, &state);
    assert_eq!(size(1_000), None);
    assert_eq!(size(900), Some(10));
    assert_eq!(size(501), Some(10));
    assert_eq!(size(500), Some(20));
    assert_eq!(size(0), Some(30));
    assert_eq!(due(Retention::Forever, u64::MAX, &state), None);
    assert_eq!(trim_due(Retention::Size(0), &RetentionStatus::default(), 0, &state), None);
}

#[test]
fn age_retention_trims_old_checkpoints_and_schedules_the_next_trim() {
    let state = state(40, 0);
    let age = Retention::Age(Span::from_ms(60_000));
    assert_eq!(due(age, 60_999, &state), None);
    assert_eq!(next_trim(age, &holdings(), &state), Some(61_000));
    assert_eq!(due(age, 61_000, &state), Some(10));
    assert_eq!(due(age, 63_000, &state), Some(30));
    assert_eq!(next_trim(Retention::Size(1), &holdings(), &state), None);
    let endless = Retention::Age(Span(u64::MAX));
    assert_eq!(due(endless, 1 << 50, &state), None);
}

#[test]
fn does_not_repeat_a_trim() {
    let all = Retention::Size(0);
    let age = Retention::Age(Span::from_ms(60_000));
    assert_eq!(due(all, 0, &state(40, 20)), Some(30));
    assert_eq!(due(Retention::Size(500), 0, &state(40, 20)), None);
    assert_eq!(due(age, 62_000, &state(40, 20)), None);
    assert_eq!(next_trim(age, &holdings(), &state(40, 20)), Some(63_000));
    assert_eq!(due(all, 0, &state(40, 30)), None);
    assert_eq!(next_trim(age, &holdings(), &state(40, 30)), None);
    // A trim to a checkpoint beyond the applied index would fall short, and be proposed repeatedly.
    assert_eq!(due(all, 0, &state(25, 0)), Some(20));
}

#[test]
fn drops_forwarded_leader_only_commands() {
    let server = crate::types::ServerId::new("server1").unwrap();
    let touch = Command::Server(ServerCommand::Touch { server, sessions: Vec::new() });
    let trim = Command::Leader(LeaderCommand::Trim { index: LogIndex(1) });
    let mut proposer = Proposer::default();
    for (command, queued) in [(trim, 0), (Command::Leader(LeaderCommand::ForgetKeys), 0), (touch, 1)] {
        proposer.enqueue_forwarded(crate::types::ServerId::UNNAMED, command::encode(&command), FeatureLevel::RELEASED);
        assert_eq!(proposer.queue.len(), queued, "{command:?}");
    }
}

#[test]
fn idle_leader_wakes_to_advance_the_log_age() {
    let age = Retention::Age(Span::from_ms(60_000));
    let stamper = Stamper {
        awaits_time_reset: false,
        deferred_until: None,
        file_limits: FileLimits::default(),
        new_names: NewNames::default(),
        stamp: Stamp { age_ms: 60_900, ..Stamp::default() },
        aged_at: Tick::from_ms(5_000),
        proposed: LogIndex(0),
    };
    let proposer = Proposer { stamper: Some(stamper), ..Proposer::default() };
    let wakes = |retention, holdings: &RetentionStatus, trimmed| {
        proposer.deadline(&config(retention), &state(40, trimmed), holdings)
    };
    assert_eq!(wakes(age, &holdings(), 0), Some(Tick::from_ms(5_100)));
    // The log age advances by at most `AGE_STEP_MAX` at a time, so the leader wakes before the next trim is due.
    assert_eq!(wakes(age, &holdings(), 10), Some(Tick::from_ms(6_000)));
    assert_eq!(wakes(age, &holdings(), 30), None);
    assert_eq!(wakes(Retention::Size(0), &holdings(), 0), None);
}
