//! Tests first posts whose session the cluster ends.

use super::*;
use crate::types::FeatureLevel;

const SECRET: u8 = 7;

impl TestLog {
    fn with_ann() -> TestLog {
        let mut log = TestLog::new();
        log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::FIRST_POSTS }));
        assert_eq!(log.register(Actor::Anonymous, "ann", 1), Ok(()));
        log
    }

    /// Applies an entry that opens a session and posts in it.
    fn post_first(&mut self) -> SessionId {
        let session = self.try_open("ann", 1, SECRET).expect("session should open");
        self.state.command(&self.stamp(), &post(session, 1, "ann"));
        session
    }

    /// Suspends ann and lifts the suspension. Checks the snapshot before each step, and at the end.
    fn end_sessions(&mut self) {
        let account = self.account("ann").id;
        for is_suspended in [true, false] {
            self.assert_snapshot_is_complete();
            assert_eq!(self.change(Actor::Operator, "ann", Change::Suspend { account, is_suspended }).0, Ok(()));
        }
        self.assert_snapshot_is_complete();
    }

    fn assert_snapshot_is_complete(&self) {
        assert_eq!(snapshot::build(self.state.rows()).as_ref(), Ok(&self.state));
    }

    fn lobby_messages(&self) -> u64 {
        self.state.room(LOBBY).expect("lobby should exist").seq.0
    }
}

#[test]
fn the_secret_of_an_applied_post_opens_no_second_session() {
    let mut log = TestLog::with_ann();
    log.post_first();
    assert_eq!(log.lobby_messages(), 1);
    log.end_sessions();
    assert_eq!(log.try_open("ann", 1, SECRET), Err(ErrorCode::WrongSecret));
    assert!(log.try_open("ann", 1, SECRET + 1).is_ok());
}

#[test]
fn a_delayed_post_has_no_effect_after_the_session_of_its_retry_has_ended() {
    let mut log = TestLog::with_ann();
    let retry = log.try_open("ann", 1, SECRET).expect("session should open");
    log.post_text(retry, LOBBY, "hello");
    log.end_sessions();
    let late = log.post_first();
    assert_eq!((log.lobby_messages(), log.state.outcome(late, ClientSeq(1))), (1, None));
}

#[test]
fn a_client_without_a_first_post_can_reuse_its_secret() {
    let mut log = TestLog::with_ann();
    for messages in 1..=2 {
        let session = log.try_open("ann", 1, SECRET).expect("session should open");
        log.post_text(session, LOBBY, "hello");
        assert_eq!(log.lobby_messages(), messages);
        log.end_sessions();
    }
}

#[test]
fn a_session_that_its_client_closes_leaves_no_record() {
    let mut log = TestLog::with_ann();
    let session = log.post_first();
    log.close(session);
    log.assert_snapshot_is_complete();
    assert_eq!(log.state.sessions().cache_usage()[0].1, 0);
}
