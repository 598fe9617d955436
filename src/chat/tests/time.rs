//! Tests of setting the log's time back.

use super::accounts::new_key;
use super::snapshot::build;
use super::*;
use crate::model::AccountRole;
use crate::types::FeatureLevel;

const NOW_MS: u64 = 2_000_000;
const FUTURE_MS: u64 = 9_000_000;
const RESET: Change = Change::ResetTime { to_ms: NOW_MS };

/// Returns a log in which a member has registered and posted, and a backup was made, at a time in the future.
fn misdated(level: FeatureLevel) -> TestLog {
    let mut log = TestLog::new();
    let stamp = Stamp { time_ms: FUTURE_MS, ..log.stamp() };
    log.state.apply(LogIndex(2), &stamp, &Command::Leader(LeaderCommand::Raise { level }));
    let (key, rank) = (Some(new_key(1)), AccountRole::Member);
    let register = Change::Register { name: name("ann"), password: None, rank, key, invitation: None };
    assert_eq!(log.change(Actor::Operator, "ann", register).0, Ok(()));
    let ann = log.open("ann", 1);
    assert!(matches!(log.post_text(ann, LOBBY, "hello"), Outcome::Posted { .. }));
    log.apply(&Command::Server(ServerCommand::BackedUp { index: LogIndex(2) }));
    log
}

#[test]
fn a_reset_needs_an_administrator_and_its_feature_level() {
    assert_eq!(misdated(FeatureLevel(7)).change(Actor::Operator, "", RESET), (Err(ErrorCode::NotYet), 0));
    let mut log = misdated(FeatureLevel::TIME_RESET);
    for by in [Actor::Anonymous, Actor::Key(key(1))] {
        assert!(matches!(log.change(by, "", RESET), (Err(_), 0)), "{by:?}");
    }
    assert_eq!(log.state.clock().time_ms, FUTURE_MS);
}

#[test]
fn a_reset_is_audited_once_and_survives_a_snapshot() {
    let mut log = misdated(FeatureLevel::TIME_RESET);
    assert_eq!(log.change(Actor::Operator, "", RESET), (Ok(()), 1));
    assert_eq!(log.change(Actor::Operator, "", RESET), (Ok(()), 0));
    let (state, key) = (&log.state, log.state.accounts().key(&key(1)).unwrap());
    assert_eq!([state.clock().time_ms, state.cluster().last_backup().time_ms, key.since_ms, key.used_ms], [NOW_MS; 4]);
    assert_eq!(build(log.state.rows()), Ok(log.state));
}

#[test]
fn a_reader_that_resumes_at_a_misdated_event_starts_at_the_reset() {
    let mut log = misdated(FeatureLevel::TIME_RESET);
    assert_eq!(log.change(Actor::Operator, "", RESET).0, Ok(()));
    let resets = log.state.cluster().time_resets();
    assert_eq!(resets.start_time(FUTURE_MS, NOW_MS + 5), NOW_MS);
    assert_eq!(resets.start_time(FUTURE_MS + 1, NOW_MS + 5), FUTURE_MS + 1);
    assert_eq!(resets.start_time(FUTURE_MS, FUTURE_MS), FUTURE_MS, "that time has really come");
}
