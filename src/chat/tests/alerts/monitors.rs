//! Tests of job monitors. The simulator compares them with a reference model under faults.

use super::*;
use crate::model::{AlertChange, AlertState, Amendment, MonitorChange, MonitorState, Ping, PingSignal, RoomChange};

const MINUTE_MS: u64 = 60_000;

fn ping(room: RoomId, signal: PingSignal) -> Operation<'static> {
    let ping = Ping { every_ms: Some(60 * MINUTE_MS), grace_ms: Some(5 * MINUTE_MS), ..Ping::new("backup", signal) };
    Operation::Ping { room, ping: ping.into() }
}

fn failure() -> PingSignal {
    PingSignal::Failure { exit_code: Some(2), output: "no space".into() }
}

fn change(change: MonitorChange) -> Operation<'static> {
    Operation::ConfigureAlerts { room: LOBBY, change: AlertChange::Monitor(name("backup"), change).into() }
}

impl TestLog {
    pub(super) fn due_notices(&self) -> Vec<Command<'static>> {
        let due = self.state.due(self.age_ms, 100).into_iter();
        due.filter(|command| matches!(command, Command::Leader(LeaderCommand::Notice(_)))).collect()
    }

    /// Advances the clock, applies each notice twice as two leaders might, and returns their titles and texts.
    pub(in crate::chat::tests) fn notices_after(&mut self, ms: u64) -> Vec<String> {
        self.age_ms += ms;
        let mut posted = Vec::new();
        while let Some(command) = self.due_notices().pop() {
            assert_eq!([0; 2].map(|_| self.apply(&command).items.len()), [1, 0]);
            posted.extend(command.notice().map(|(.., notice)| notice.plain()));
        }
        posted
    }

    fn monitor_state(&self) -> Option<MonitorState> {
        self.state.alerts().monitors().after(Default::default()).next().map(|(_, monitor)| monitor.state)
    }
}

#[test]
fn a_missing_ping_opens_one_alert_and_the_next_success_resolves_it() {
    let (mut log, [ann, ..]) = at_level_8();
    let unknown = Operation::Ping { room: LOBBY, ping: Ping::new("backup", PingSignal::Success).into() };
    assert_eq!(log.perform(ann, unknown), rejected(ErrorCode::NoSuchMonitor));
    assert_eq!(log.perform(ann, ping(LOBBY, PingSignal::Success)), Outcome::Done);
    assert_eq!(log.notices_after(64 * MINUTE_MS), [""; 0]);
    log.age_ms += 2 * MINUTE_MS;
    let [late] = &log.due_notices()[..] else { panic!("expected one notice") };
    log.perform(ann, ping(LOBBY, PingSignal::Success));
    assert!(log.apply(late).items.is_empty(), "the ping came first");
    assert_eq!(log.state.messages(), 0);

    let late = "FIRING: backup has not reported: The next ping is overdue (period: 1h, grace time: 5m).";
    assert_eq!(log.notices_after(65 * MINUTE_MS), [late]);
    log.perform(ann, ping(LOBBY, failure()));
    assert_eq!(log.notices_after(600 * MINUTE_MS), [""; 0], "it is the same outage");
    assert_eq!(log.open_alerts(), [(1, AlertState::Firing, None)]);
    log.perform(ann, ping(LOBBY, PingSignal::Success));
    assert_eq!(log.notices_after(0), ["RESOLVED: backup has recovered: The job reported a success."]);
    assert_eq!((log.open_alerts(), log.monitor_state()), (vec![], Some(MonitorState::Up)));
}

#[test]
fn a_failure_is_reported_even_if_a_success_follows_at_once_or_its_alert_was_closed() {
    let (mut log, [ann, ..]) = at_level_8();
    for signal in [failure(), PingSignal::Success, failure(), failure()] {
        log.perform(ann, ping(LOBBY, signal));
    }
    let failed = "FIRING: backup has failed: The job exited with 2.\nno space";
    assert_eq!(log.notices_after(0), [failed, "RESOLVED: backup has recovered: The job reported a success.", failed]);
    log.amend(ann, LOBBY, 3, Amendment::Settled);
    log.perform(ann, ping(LOBBY, failure()));
    assert_eq!(log.notices_after(0), [failed]);
    assert_eq!(log.open_alerts(), [(4, AlertState::Firing, None)]);

    for signal in (0..40).flat_map(|_| [PingSignal::Success, failure()]) {
        log.perform(ann, ping(LOBBY, signal));
    }
    assert_eq!(log.notices_after(0).len(), 2 * limits::MONITOR_PENDING_OUTAGES_MAX);
    assert_eq!(log.open_alerts().len(), 1);
}

#[test]
fn after_its_alert_is_marked_as_done_a_start_or_a_resumption_gives_a_job_a_new_deadline() {
    let (mut log, [ann, ..]) = at_level_8();
    log.perform(ann, ping(LOBBY, failure()));
    log.notices_after(0);
    log.perform(ann, ping(LOBBY, PingSignal::Start));
    assert_eq!(log.notices_after(600 * MINUTE_MS), [""; 0], "the alert is still open");
    log.amend(ann, LOBBY, 1, Amendment::Settled);
    log.perform(ann, ping(LOBBY, PingSignal::Start));
    assert!(log.notices_after(5 * MINUTE_MS)[0].starts_with("FIRING: backup has not finished"));
    log.amend(ann, LOBBY, 2, Amendment::Settled);
    log.perform(ann, change(MonitorChange::Resume));
    assert!(log.notices_after(65 * MINUTE_MS)[0].starts_with("FIRING: backup has not reported"));
    log.amend(ann, LOBBY, 4, Amendment::Settled);
    for signal in [PingSignal::Start, PingSignal::Success] {
        log.perform(ann, ping(LOBBY, signal));
    }
    assert!(log.notices_after(0)[0].starts_with("RESOLVED"), "the job confirms that it is done");
}

#[test]
fn only_a_default_grace_time_follows_the_period() {
    let (mut log, [ann, ..]) = at_level_8();
    for (every, grace, expected) in [(100, None, 10), (200, None, 20), (200, Some(5), 5), (300, None, 5)] {
        let (every_ms, grace_ms) = (every * MINUTE_MS, grace.map(|minutes: u64| minutes * MINUTE_MS));
        log.perform(ann, change(MonitorChange::Schedule { every_ms, grace_ms }));
        assert_eq!(
            log.state.alerts().monitors().after(Default::default()).next().unwrap().1.grace_ms,
            expected * MINUTE_MS
        );
    }
}

#[test]
fn a_repeated_start_does_not_extend_the_deadline() {
    let (mut log, [ann, ..]) = at_level_8();
    log.perform(ann, ping(LOBBY, PingSignal::Start));
    assert_eq!(log.notices_after(4 * MINUTE_MS), [""; 0]);
    log.perform(ann, ping(LOBBY, PingSignal::Start));
    assert!(log.notices_after(MINUTE_MS)[0].starts_with("FIRING: backup has not finished"));
}

#[test]
fn a_new_monitor_is_armed_and_pausing_or_removing_it_closes_its_alert() {
    let (mut log, [ann, ..]) = at_level_8();
    log.perform(ann, change(MonitorChange::Schedule { every_ms: 10 * MINUTE_MS, grace_ms: None }));
    assert!(log.notices_after(11 * MINUTE_MS)[0].ends_with("No ping has arrived (period: 10m, grace time: 1m)."));
    log.perform(ann, change(MonitorChange::Pause));
    assert_eq!(log.notices_after(60 * MINUTE_MS).len(), 1);
    assert_eq!((log.open_alerts(), log.monitor_state()), (vec![], Some(MonitorState::Paused)));
    log.perform(ann, ping(LOBBY, failure()));
    log.perform(ann, change(MonitorChange::Remove));
    assert_eq!(log.perform(ann, change(MonitorChange::Resume)), rejected(ErrorCode::NoSuchMonitor));
    assert!(log.notices_after(0)[1].starts_with("RESOLVED: backup is no longer monitored"));
    assert_eq!((log.open_alerts(), log.state.alerts().monitors()), (vec![], &Default::default()));
}

#[test]
fn archiving_a_room_pauses_its_monitors_and_deleting_it_removes_them() {
    let (mut log, [ann, bob, _]) = at_level_8();
    let room = log.open_private_room(ann, Some("ops"), &[]).unwrap();
    assert_eq!(log.perform(bob, ping(room, failure())), rejected(ErrorCode::NoSuchRoom));
    log.perform(ann, ping(room, failure()));
    log.perform(ann, Operation::Change { room, change: RoomChange::Archived(true) });
    assert_eq!(log.perform(ann, ping(room, failure())), rejected(ErrorCode::Archived));
    assert_eq!((log.due_notices(), log.monitor_state()), (vec![], Some(MonitorState::Paused)));
    log.perform(ann, Operation::Change { room, change: RoomChange::Deleted });
    assert_eq!(*log.state.alerts().monitors(), Default::default());
}

#[test]
fn the_alert_of_a_monitor_fits_into_a_full_table() {
    let (mut log, [ann, ..]) = at_level_8();
    crate::internals::shrink_tables(Some(4));
    (0..4).for_each(|_| drop(log.perform(ann, notice("", 5))));
    log.perform(ann, ping(LOBBY, failure()));
    log.notices_after(0);
    log.perform(ann, notice("", 5));
    assert_eq!(Vec::from_iter(log.open_alerts().iter().map(|alert| alert.0)), [3, 4, 5, 6]);
}

#[test]
fn an_idle_leader_records_the_time_for_a_monitor_and_for_a_reminder() {
    let reminder = Amendment::Reminder { text: "disk".into(), every_ms: 60 * MINUTE_MS };
    for operation in
        [ping(LOBBY, PingSignal::Success), Operation::Amend { room: LOBBY, seq: Seq(1), amendment: reminder }]
    {
        let (mut log, [ann, ..]) = at_level_8();
        log.perform(ann, notice("", 3));
        log.perform(ann, operation);
        assert_eq!(log.state.next_due(), Some(log.age_ms + 10_000));
    }
}

#[test]
fn a_late_notice_mentions_an_outage_of_the_cluster() {
    let (mut log, [ann, ..]) = at_level_8();
    log.perform(ann, ping(LOBBY, PingSignal::Success));
    let stamp = Stamp { time_ms: log.stamp().time_ms + 20 * MINUTE_MS, ..log.stamp() };
    log.state.apply(log.state.applied().next(), &stamp, &Command::Leader(LeaderCommand::ForgetKeys));
    assert!(log.notices_after(65 * MINUTE_MS)[0].contains("unavailable for up to 20m"));
}
