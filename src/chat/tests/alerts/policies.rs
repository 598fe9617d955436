//! Tests of takes, thresholds and missed pages at feature level 10, for what the simulator does not reach.

use super::paging::{DEADLINE_MS, escalation, with_pager};
use super::*;
use crate::chat::alerts::paging::Phase;
use crate::chat::delivery::DestinationChange;
use crate::model::{AlertChange, DestinationId, Ping, PingSignal, TakeStatus, Threshold};
use crate::util::table_size::shrink_tables;

const HOUR_MS: u64 = 3_600_000;

/// Bob has a pager, and Ann moderates the returned room, which is new at level 10.
fn at_level_10() -> (TestLog, [SessionId; 3], RoomId) {
    let (mut log, sessions) = with_pager();
    log.raise_to_policies();
    let room = log.find_or_create(sessions[0], "ops", false);
    (log, sessions, room)
}

fn configure(room: RoomId, change: AlertChange) -> Operation<'static> {
    Operation::ConfigureAlerts { room, change: change.into() }
}

fn alert(room: RoomId, key: &str, priority: u8, tag: &'static str) -> Operation<'static> {
    let notice =
        Notice { title: "disk".into(), key: key.to_string().into(), tags: tag.into(), priority, ..Notice::default() };
    Operation::Notify { room, notice: notice.into(), dedup: None }
}

impl TestLog {
    fn raise_to_policies(&mut self) {
        self.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::PAGING_POLICIES }));
    }

    /// Returns the first open alert's number, whether it is unanswered, and its take.
    fn first_alert(&self) -> (Seq, bool, Option<TakeStatus>) {
        let ((room, first), alert) = self.state.alerts().table().open_after(Default::default()).next().unwrap();
        (first, alert.is_unanswered(), self.state.alerts().take_status(self.state.env(), room, alert))
    }

    /// Applies the escalations that are due after a while, and returns their texts.
    fn texts_after(&mut self, ms: u64) -> Vec<String> {
        self.age_ms += ms;
        let mut texts = Vec::new();
        for command in self.state.due(self.age_ms, 100) {
            if let Command::Leader(LeaderCommand::Escalate { text, .. }) = command.bare() {
                texts.push(text.to_string());
                assert_eq!([0; 2].map(|_| self.apply(&command).items.len()), [1, 0]);
            }
        }
        texts
    }
}

#[test]
fn a_take_from_before_the_upgrade_ends_twelve_hours_after_it() {
    let (mut log, [ann, _, cy]) = with_pager();
    log.perform(ann, notice("a", 5));
    log.amend(cy, LOBBY, 1, Amendment::Taken);
    log.age_ms += 20 * HOUR_MS;
    log.raise_to_policies();
    log.age_ms += 11 * HOUR_MS;
    log.perform(ann, notice("a", 5));
    assert!(matches!(log.first_alert(), (_, false, Some(TakeStatus { until: Some(_), lapsed: false, .. }))));
    log.age_ms += HOUR_MS;
    assert_eq!(log.due_calls(), [], "a plain take waits for a message");
    log.perform(ann, notice("a", 5));
    assert_eq!(log.first_alert(), (Seq(1), true, Some(TakeStatus { until: None, snoozed: false, lapsed: true })));
    assert_eq!((log.open_alerts(), log.due_calls().len()), (vec![(1, AlertState::Taken, Some("cy"))], 1));
}

#[test]
fn a_jobs_next_failure_pages_only_once_its_take_has_ended() {
    let (mut log, [ann, _, cy], room) = at_level_10();
    let fail = |log: &mut TestLog, output: &str| {
        let signal = PingSignal::Failure { exit_code: Some(1), output: output.into() };
        let ping = Ping { every_ms: Some(24 * HOUR_MS), ..Ping::new("backup", signal) };
        log.perform(ann, Operation::Ping { room, ping: Ping { monitor: name("backup"), ..ping }.into() });
        log.notices_after(0)
    };
    assert_eq!(fail(&mut log, "no space").len(), 1);
    log.amend(cy, room, log.first_alert().0.0, Amendment::Taken);
    assert_eq!(fail(&mut log, "no space"), [""; 0]);
    log.age_ms += 12 * HOUR_MS;
    let output = format!("{}ERROR: permission denied", "copied a file\n".repeat(100));
    assert!(matches!(&fail(&mut log, &output)[..], [text] if text.ends_with("permission denied")));
    assert_eq!(log.due_calls().len(), 1);
    let (_, listed) = log.state.alerts().table().open_after(Default::default()).next().unwrap();
    assert!(
        listed.text.starts_with("The job exited with 1.") && listed.text.ends_with("permission denied"),
        "{listed:?}"
    );
}

#[test]
fn a_renewed_snooze_voids_the_end_of_the_first_and_only_an_open_alert_can_be_snoozed() {
    let (mut log, [ann, _, cy], room) = at_level_10();
    log.perform(ann, alert(room, "a", 5, ""));
    let (seq, ..) = log.first_alert();
    log.perform(cy, Operation::take(room, seq, Some(HOUR_MS)));
    log.age_ms += HOUR_MS + 1_000;
    let ends = |log: &TestLog| {
        let due = log.state.due(log.age_ms, 100).into_iter();
        Vec::from_iter(due.filter(|it| matches!(it, Command::Leader(LeaderCommand::EndTake { .. }))))
    };
    let [first_end] = &ends(&log)[..] else { panic!() };
    log.perform(cy, Operation::take(room, seq, Some(HOUR_MS)));
    log.apply(first_end);
    assert!(matches!(log.first_alert(), (_, false, Some(TakeStatus { snoozed: true, .. }))));
    log.age_ms += HOUR_MS + 1_000;
    ends(&log).iter().for_each(|end| _ = log.apply(end));
    assert_eq!((log.first_alert().1, log.due_calls().len(), ends(&log).len()), (true, 1, 0));

    log.perform(ann, alert(room, "a", 3, "resolved"));
    assert_eq!(log.perform(cy, Operation::take(room, seq, Some(HOUR_MS))), Outcome::Refused(ErrorCode::NoOpenAlert));
}

#[test]
fn an_older_room_keeps_ringing_for_warnings_and_is_told_once() {
    let (mut log, [ann, ..], room) = at_level_10();
    assert_eq!([LOBBY, room].map(|room| log.state.alerts().policy(room).threshold), [3, 4].map(Threshold));
    log.perform(ann, alert(LOBBY, "critical", 5, ""));
    log.perform(ann, alert(room, "a", 3, "firing"));
    assert_eq!(log.notices_after(0), [""; 0]);
    log.perform(ann, alert(LOBBY, "a", 3, "firing"));
    assert!(matches!(&log.notices_after(0)[..], [text] if text.contains("`/paging threshold 4`")));
    log.perform(ann, alert(LOBBY, "b", 3, "firing"));
    assert_eq!(log.notices_after(0), [""; 0]);
    assert!(matches!(&log.notices_after(DEADLINE_MS)[..], [text] if text.starts_with("NOT PAGED: 3 alerts")));
}

#[test]
fn the_lobby_of_a_new_cluster_has_the_default_threshold() {
    let mut log = TestLog::new();
    log.raise_to_policies();
    assert_eq!(log.state.alerts().policy(LOBBY).threshold, Threshold(4));
}

#[test]
fn missed_pages_run_each_step_with_a_new_user_and_then_the_fallback() {
    let (mut log, [ann, ..], room) = at_level_10();
    log.perform(ann, configure(room, AlertChange::OnCall(vec![name("cy")])));
    log.perform(ann, escalation(room, &[(HOUR_MS, "oncall"), (2 * HOUR_MS, "ann")]));
    assert!(matches!(&log.notices_after(0)[..], [audit] if audit.starts_with("ann changed the room ops")));
    log.perform(ann, alert(room, "a", 5, ""));
    assert_eq!(log.notices_after(DEADLINE_MS).len(), 1);
    assert_eq!(log.texts_after(0), ["@ann the page for this alert has not reached cy: disk"]);
    assert_eq!(log.texts_after(DEADLINE_MS - 10_000), [""; 0]);
    assert_eq!(log.texts_after(10_000), ["@all the page for this alert has not reached cy or ann: disk"]);
    assert_eq!((log.notices_after(3 * HOUR_MS), log.texts_after(0)), (vec![], vec![]));
}

#[test]
fn an_accepted_step_returns_a_missed_page_to_its_schedule() {
    let (mut log, [ann, ..], room) = at_level_10();
    log.perform(ann, configure(room, AlertChange::OnCall(vec![name("cy")])));
    log.perform(ann, escalation(room, &[(HOUR_MS, "bob"), (2 * HOUR_MS, "ann")]));
    log.perform(ann, alert(room, "a", 5, ""));
    log.notices_after(DEADLINE_MS);
    assert_eq!(log.texts_after(0).len(), 1);
    log.accept(log.due_calls()[0]);
    assert_eq!(log.texts_after(HOUR_MS), [""; 0]);
    assert_eq!(log.texts_after(HOUR_MS), ["@ann no one has taken this alert for 2h: disk"]);
}

#[test]
fn the_escalation_of_an_earlier_round_still_answers_its_alert() {
    let (mut log, [ann, _, cy], room) = at_level_10();
    log.perform(ann, escalation(room, &[(1_000, "cy")]));
    log.perform(ann, alert(room, "a", 4, ""));
    assert_eq!(log.texts_after(2_000).len(), 1);
    let escalation = log.first_alert().0.0 + 1;
    log.amend(cy, room, escalation, Amendment::Taken);
    log.perform(ann, alert(room, "a", 5, ""));
    log.amend(cy, room, escalation, Amendment::Settled);
    assert_eq!(log.open_alerts(), []);
}

#[test]
fn the_resolution_of_a_displaced_alert_closes_its_page() {
    shrink_tables(Some(8));
    let (mut log, [ann, ..], room) = at_level_10();
    log.perform(ann, alert(room, "0", 5, ""));
    let id = (room, log.first_alert().0);
    (1..).take_while(|n| *n < 9).for_each(|n| _ = log.perform(ann, alert(room, &n.to_string(), 5, "")));
    let phase = |log: &TestLog| log.state.destinations().pages().of(id).map(|(_, page)| page.phase);
    assert_eq!(phase(&log), Some(Phase::Unlisted));
    log.perform(ann, alert(room, "0", 3, "resolved"));
    assert_eq!(phase(&log), Some(Phase::Closed));

    (9..40).for_each(|n| _ = log.perform(ann, alert(room, &n.to_string(), 5, "")));
    let counted = log.state.destinations().get(DestinationId(1)).unwrap().missed();
    assert_eq!(counted as usize + log.due_calls().len(), 39, "every other page is due or counted as missed");
    shrink_tables(None);
}

#[test]
fn a_removed_destination_is_remembered_for_the_pages_that_it_may_have_got() {
    let (mut log, [ann, ..], room) = at_level_10();
    ["a", "b"].into_iter().for_each(|key| log.alert_in(ann, room, key));
    log.perform(ann, alert(room, "below the destination's priority", 1, "firing"));
    let [accepted, unrecorded] = log.due_calls()[..] else { panic!("two calls must be due") };
    log.accept(accepted);
    log.change_pager(DestinationChange::Remove(DestinationId(1)));
    assert_eq!(log.state.destinations().pages().changed_after(Default::default()).count(), 3);
    let removed = Vec::from_iter(log.state.destinations().removed().map(|(id, it)| (id, it.pages.clone())));
    assert_eq!(removed, [(DestinationId(1), vec![accepted.page, unrecorded.page])]);
}

/// The first alert is silenced while the second ends, and the notification about that is overtaken by a later one.
#[test]
fn a_delayed_notification_does_not_make_an_alert_unreported_whose_silence_has_ended() {
    for (is_reordered, stays_open) in [(false, false), (true, true)] {
        let (mut log, [ann, ..], _) = at_level_10();
        log.age_ms += HOUR_MS;
        log.perform(ann, Operation::Topic { room: LOBBY, text: "".into() });
        let start_ms = log.state.clock().time_ms.max(10) - 5;
        log.report(ann, group(&[(1, FIRING, start_ms), (2, FIRING, start_ms)], 0));
        let end_ms = log.state.clock().time_ms.max(start_ms + 1);
        log.age_ms += 5_000;
        if is_reordered {
            log.report(ann, group(&[(1, FIRING, start_ms)], 0));
        }
        log.report(ann, group(&[(2, RESOLVED, end_ms)], 0));
        assert_eq!(!log.open_alerts().is_empty(), stays_open);
    }
}
