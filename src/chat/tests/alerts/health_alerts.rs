//! Tests of the notices in the health room.

use super::*;
use crate::chat::alerts::cluster_notice::{ClusterNotice, NoticeCause};
use crate::chat::alerts::health::{ProblemChange, Recipients};
use crate::model::{Amendment, Severity};
use crate::types::FeatureLevel;

impl TestLog {
    fn problem(&self, is_firing: bool, inboxes: bool) -> Command<'static> {
        let follows = self.state.alerts().health().get("k").map_or(Lamport(0), |alert| alert.latest.0);
        let change =
            ProblemChange { follows, severity: Severity::Warning, recipients: Recipients { inboxes, endpoint: true } };
        let (room, cause) = (
            self.state.rooms().health_room_at(self.state.env(), self.state.applied().next()),
            NoticeCause::Problem(change),
        );
        let [user, key, title, text] = ["cluster health", "k", "broken", "repair it"].map(String::from);
        Command::Leader(LeaderCommand::Notice(ClusterNotice { room, cause, user, key, title, text, is_firing }.into()))
    }

    /// Applies a notice twice, as two leaders might. Returns how many inbox items it has added.
    fn post_problem(&mut self, is_firing: bool, inboxes: bool) -> usize {
        let (command, before) = (self.problem(is_firing, inboxes), self.state.unread().inbox().all().count());
        assert_eq!([0; 2].map(|_| self.apply(&command).items.len()), [1, 0]);
        self.state.unread().inbox().all().count() - before
    }
}

#[test]
fn a_notice_is_posted_once_and_notifies_only_if_it_says_so() {
    let (mut log, sessions) = at_level_8();
    assert!(log.apply(&log.problem(FIRING, true)).items.is_empty(), "an older server could not decode it");
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::HEALTH_ALERTS }));
    assert!(log.apply(&log.problem(RESOLVED, true)).items.is_empty());
    let rooms = log.state.rooms().public_room_count(log.state.accounts());
    assert_eq!([false, true].map(|inboxes| log.post_problem(FIRING, inboxes)), [0, 1]);
    assert_eq!((log.open_alerts().len(), log.state.rooms().public_room_count(log.state.accounts(),)), (1, rooms));

    let room = log.state.rooms().health_room().unwrap();
    assert_eq!(log.amend(sessions[1], room, 2, Amendment::Taken), rejected(ErrorCode::NotPermitted));
    assert_eq!(log.post_text(sessions[0], room, "me too"), rejected(ErrorCode::NotPermitted));
    assert_eq!([log.post_problem(RESOLVED, true), log.open_alerts().len()], [1, 0]);
    assert_eq!([FIRING, RESOLVED].map(|is_firing| log.post_problem(is_firing, false)), [0, 0]);

    assert_eq!(crate::chat::tests::snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
}

#[test]
fn a_guest_cannot_write_to_the_health_room_of_a_cluster_without_accounts() {
    let mut log = TestLog::new();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::HEALTH_ALERTS }));
    let guest = log.open("ann", 1);
    log.post_problem(FIRING, false);
    let room = log.state.rooms().health_room().unwrap();
    assert_eq!(log.post_text(guest, room, "me too"), rejected(ErrorCode::NotPermitted));
    assert_eq!(log.amend(guest, room, 1, Amendment::Taken), rejected(ErrorCode::LoginNeeded));
    assert!(crate::util::marks::take_marks().contains_key("guests' operations in the health room"));
}
