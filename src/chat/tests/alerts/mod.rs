//! Tests of open alerts, alert groups and escalation. The simulator compares them with a reference model under faults.

mod destinations;
mod health_alerts;
mod incidents;
mod monitors;
mod paging;
mod policies;
mod rotations;
mod schedules;

use super::rooms::{is_posted, three_users};
use super::*;
use crate::model::{AlertGroup, AlertState, Amendment, GroupMember, Notice, Report, RoomChange, RoomRole};
use crate::types::FeatureLevel;

pub(super) const FIRING: bool = true;
pub(super) const RESOLVED: bool = false;

pub(super) fn with_notifications() -> (TestLog, [SessionId; 3]) {
    let (mut log, sessions) = three_users();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::NOTIFICATIONS }));
    (log, sessions)
}

pub(super) fn at_level_8() -> (TestLog, [SessionId; 3]) {
    let (mut log, sessions) = with_notifications();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::AGING }));
    (log, sessions)
}

pub(super) fn notice(key: &str, priority: u8) -> Operation<'static> {
    let notice = Notice { title: "disk".into(), key: key.to_string().into(), priority, ..Notice::default() };
    Operation::Notify { room: LOBBY, notice: notice.into(), dedup: None }
}

/// Builds a notification as Alertmanager does: the status covers only the listed alerts.
pub(super) fn group(members: &[(u64, bool, u64)], truncated: u32) -> AlertGroup {
    let members: Vec<_> = members
        .iter()
        .map(|&(fingerprint, is_firing, time_ms)| GroupMember { fingerprint, is_firing, time_ms })
        .collect();
    let firing = members.iter().filter(|member| member.is_firing).count() as u32;
    let time_ms = members.iter().map(|member| member.time_ms).max().unwrap_or(0);
    let resolved = members.len() as u32 - firing;
    AlertGroup { members, firing, resolved, truncated, is_firing: firing > 0, time_ms, ..AlertGroup::default() }
}

/// Returns the operation for a notification, as admission leaves it.
pub(super) fn admitted(state: &State, session: SessionId, room: RoomId, mut group: AlertGroup) -> Operation<'static> {
    let (title, tags) = if group.is_firing { ("FIRING: disk", "firing") } else { ("RESOLVED: disk", "resolved") };
    let mut notice = Notice { title: title.into(), tags: tags.into(), key: "disk".into(), ..Notice::default() };
    state.alerts().restate(state.access(), state.message_tables(), session, room, &mut group, &mut notice);
    Operation::Report { room, notice: notice.into(), report: Report::Alerts(group).into(), dedup: None }
}

impl TestLog {
    /// Sends a notification. Returns the key and title of the message, or `None` if none was posted.
    pub(super) fn report(&mut self, session: SessionId, group: AlertGroup) -> Option<(String, String)> {
        let operation = admitted(&self.state, session, LOBBY, group);
        let Operation::Report { notice, .. } = operation.clone() else { unreachable!() };
        match self.perform(session, operation) {
            Outcome::Posted { .. } => Some((notice.key.to_string(), notice.title.to_string())),
            Outcome::Done => None,
            other => panic!("{other:?}"),
        }
    }

    /// Returns the first message, state and assignee of each open alert.
    pub(super) fn open_alerts(&self) -> Vec<(u64, AlertState, Option<&str>)> {
        let open = self.state.alerts().table().open_after(Default::default());
        open.map(|((_, first), alert)| (first.0, alert.state().unwrap(), alert.assignee.as_deref())).collect()
    }

    /// Advances the clock and returns the escalations that are due.
    pub(super) fn escalations_after(&mut self, ms: u64) -> Vec<Command<'static>> {
        self.age_ms += ms;
        let due = self.state.due(self.age_ms, 100).into_iter();
        due.filter(|command| matches!(command, Command::Leader(LeaderCommand::Escalate { .. }))).collect()
    }
}

#[test]
fn an_alert_keeps_its_assignee_until_its_source_resolves_it() {
    let (mut log, [ann, bob, cy]) = with_notifications();
    log.perform(cy, notice("k", 4));
    log.amend(ann, LOBBY, 1, Amendment::Taken);
    log.perform(cy, notice("k", 5));
    assert_eq!(log.open_alerts(), [(1, AlertState::Taken, Some("ann"))]);
    log.amend(bob, LOBBY, 2, Amendment::Taken);
    assert_eq!(log.open_alerts(), [(1, AlertState::Taken, Some("bob"))]);
    log.amend(ann, LOBBY, 1, Amendment::Released);
    log.perform(ann, notice("k", 3));
    assert_eq!(log.open_alerts(), [(1, AlertState::Firing, None)], "only the author can resolve it");
    log.perform(cy, notice("k", 3));
    assert_eq!(log.open_alerts(), []);
    log.perform(cy, notice("k", 5));
    log.amend(ann, LOBBY, 2, Amendment::Settled);
    assert_eq!(log.open_alerts(), [(5, AlertState::Firing, None)], "message 2 was about the earlier occurrence");
}

#[test]
fn an_alert_without_a_key_is_resolved_by_its_id() {
    let (mut log, [ann, ..]) = with_notifications();
    let Outcome::Posted { lamport, .. } = log.perform(ann, notice("", 5)) else { panic!() };
    log.perform(ann, notice("", 5));
    log.perform(ann, notice(&lamport.message_id(), 3));
    assert_eq!(log.open_alerts(), [(2, AlertState::Firing, None)]);
    log.amend(ann, LOBBY, 2, Amendment::Deleted);
    assert_eq!(log.open_alerts(), []);
}

#[test]
fn earlier_feature_levels_track_nothing() {
    let (mut log, [ann, ..]) = super::identities::hardened();
    log.perform(ann, notice("k", 5));
    log.post_text(ann, LOBBY, "@bob");
    assert_eq!((log.state.alerts().table(), log.state.unread().inbox()), (&Default::default(), &Default::default()));
}

#[test]
fn sites_with_different_labels_or_tokens_stay_apart() {
    let (mut log, [ann, bob, _]) = with_notifications();
    let production = log.report(ann, group(&[(1, FIRING, 10)], 0)).unwrap().0;
    let staging = log.report(ann, group(&[(2, FIRING, 10)], 0)).unwrap().0;
    assert_ne!(production, staging);
    log.report(bob, group(&[(1, RESOLVED, 20)], 0));
    assert_eq!(log.report(ann, group(&[(2, RESOLVED, 20)], 0)), Some((staging, "RESOLVED: disk".into())));
    assert_eq!(log.open_alerts(), [(1, AlertState::Firing, None)]);
    assert_eq!(log.report(ann, group(&[(1, FIRING, 10)], 0)).unwrap().0, production, "the HA peer's copy");
}

#[test]
fn a_report_that_was_admitted_before_another_site_fired_is_submitted_again() {
    let (mut log, [ann, ..]) = with_notifications();
    let [first, second] = [1, 2].map(|site| admitted(&log.state, ann, LOBBY, group(&[(site, FIRING, 10)], 0)));
    assert!(is_posted(&log.perform(ann, first)));
    assert_eq!(log.perform(ann, second), rejected(ErrorCode::Busy), "it would replace the first site's message");
    log.report(ann, group(&[(2, FIRING, 10)], 0));
    assert_eq!(log.open_alerts().len(), 2);
}

#[test]
fn a_truncated_or_partial_resolution_leaves_the_group_firing() {
    let (mut log, [ann, ..]) = with_notifications();
    let firing = Some(("disk".to_string(), "FIRING: disk".to_string()));
    // What Alertmanager 0.25 sends with `max_alerts: 1` while three alerts recover one after another.
    log.report(ann, group(&[(1, FIRING, 10)], 2));
    assert_eq!(log.report(ann, group(&[(1, RESOLVED, 20)], 2)), firing);
    assert_eq!(log.report(ann, group(&[(2, RESOLVED, 30)], 1)), firing);
    assert_eq!(log.report(ann, group(&[(3, RESOLVED, 40)], 0)), Some(("disk".into(), "RESOLVED: disk".into())));
    assert_eq!(log.open_alerts(), []);

    // The second alert is silenced, so the sender stops naming it.
    log.report(ann, group(&[(1, FIRING, 50), (2, FIRING, 50)], 0));
    assert_eq!(log.report(ann, group(&[(1, RESOLVED, 60)], 0)), firing);
    assert_eq!(log.open_alerts().len(), 1);
}

#[test]
fn outdated_notifications_are_not_posted() {
    let (mut log, [ann, ..]) = with_notifications();
    let (fired, resolved) = (group(&[(1, FIRING, 10)], 0), group(&[(1, RESOLVED, 20)], 0));
    log.report(ann, fired.clone());
    log.report(ann, resolved.clone());
    assert_eq!((log.report(ann, resolved.clone()), log.report(ann, fired.clone())), (None, None));
    log.age_ms += limits::REORDER_WINDOW.as_ms();
    log.touch(ann);
    assert!(log.report(ann, fired).is_some(), "Alertmanager reuses the start time of an alert that timed out");
    log.report(ann, group(&[(1, FIRING, 30)], 0));
    assert_eq!(log.report(ann, resolved), None);
    assert_eq!(log.open_alerts().len(), 1);

    let mut build = |version| {
        let notice = Notice { text: "build".into(), key: "build".into(), ..Notice::default() }.into();
        is_posted(&log.perform(
            ann,
            Operation::Report { room: LOBBY, notice, report: Report::Version(version).into(), dedup: None },
        ))
    };
    assert_eq!([2, 1, 2, 3].map(&mut build), [true, false, true, true]);
}

#[test]
fn an_alert_that_starts_in_the_future_can_be_resolved() {
    let (mut log, [ann, ..]) = with_notifications();
    let before_ms = log.stamp().time_ms;
    log.report(ann, group(&[(1, FIRING, before_ms + 3_600_000)], 0));
    log.age_ms += 5_000;
    log.touch(ann);
    assert_eq!(log.report(ann, group(&[(1, RESOLVED, before_ms)], 0)), None, "it is from before the alert arrived");
    assert!(log.report(ann, group(&[(1, RESOLVED, before_ms + 4_000)], 0)).is_some());
    assert_eq!(log.open_alerts(), []);
}

#[test]
fn an_idle_leader_records_the_time_while_an_escalation_is_pending() {
    let (mut log, [ann, ..]) = with_notifications();
    let room = log.open_private_room(ann, Some("ops"), &[]).unwrap();
    log.perform(ann, Operation::SetEscalation { room, after_ms: 30_000, users: vec![name("ann")] });
    log.perform(ann, admitted(&log.state, ann, room, group(&[(1, FIRING, 10)], 0)));
    log.age_ms += limits::ESCALATION_AGE_INTERVAL.as_ms();
    assert_eq!(log.state.next_due(), Some(log.age_ms));
    log.apply_due();
    assert_eq!(log.state.clock().age_ms, log.age_ms, "a new leader continues from this age");
    log.amend(ann, room, 2, Amendment::Taken);
    assert_eq!(log.state.due(log.age_ms + 30_000, 1), []);
}

#[test]
fn a_group_that_was_marked_as_done_reopens_only_for_a_new_alert() {
    let (mut log, [ann, bob, _]) = with_notifications();
    log.report(ann, group(&[(1, FIRING, 10)], 0));
    log.amend(bob, LOBBY, 1, Amendment::Settled);
    assert_eq!(log.open_alerts(), []);
    log.report(ann, group(&[(1, FIRING, 10)], 0));
    assert_eq!(log.open_alerts(), [(1, AlertState::Done, Some("bob"))]);
    log.report(ann, group(&[(1, FIRING, 10), (2, FIRING, 20)], 0));
    assert_eq!(log.open_alerts(), [(3, AlertState::Firing, None)]);
}

#[test]
fn a_full_table_drops_the_oldest_alert_without_a_key_and_leaves_space_for_other_users() {
    let (mut log, [ann, bob, _]) = with_notifications();
    for _ in 0..limits::ALERTS_MAX {
        let (outcome, _) =
            log.next(ann, |head, user| Command::Act(SequencedOperation { head, user, act: notice("", 5) }));
        assert!(is_posted(&outcome));
    }
    assert_eq!(log.state.alerts().table().open_count(), limits::ALERTS_MAX / 4 * 3);
    assert!(log.state.alerts().table().overflow_ms.is_some());
    assert_eq!(log.open_alerts()[0].0, limits::ALERTS_MAX as u64 / 4 + 1);
    log.perform(bob, notice("", 5));
    assert_eq!(log.state.alerts().table().open_count(), limits::ALERTS_MAX / 4 * 3 + 1);
}

#[test]
fn no_other_site_replaces_an_alert_that_did_not_fit() {
    let (mut log, [ann, ..]) = with_notifications();
    for n in 0..limits::ALERTS_MAX {
        log.next(ann, |head, user| Command::Act(SequencedOperation { head, user, act: notice(&format!("k{n}"), 5) }));
    }
    let [production, staging, recovered] = [(1, FIRING, 10), (2, RESOLVED, 20), (1, RESOLVED, 30)]
        .map(|alert| log.report(ann, group(&[alert], 0)).unwrap().0);
    assert!(production != staging && production == recovered, "{production} {staging} {recovered}");
}

#[test]
fn an_untaken_alert_is_escalated_once() {
    let (mut log, [ann, bob, cy]) = with_notifications();
    let room = log.open_private_room(ann, Some("ops"), &["bob"]).unwrap();
    let escalation = |user: &str| Operation::SetEscalation { room, after_ms: 5_000, users: vec![name(user)] };
    assert_eq!(log.perform(bob, escalation("bob")), rejected(ErrorCode::NotPermitted));
    assert_eq!(log.perform(cy, escalation("bob")), rejected(ErrorCode::NoSuchRoom));
    assert_eq!(log.perform(ann, escalation("cy")), rejected(ErrorCode::NotReader));
    log.set_role(ann, room, "bob", Some(RoomRole::Moderator));
    assert_eq!(log.perform(bob, escalation("bob")), Outcome::Done);
    log.perform(ann, admitted(&log.state, ann, room, group(&[(1, FIRING, 10)], 0)));

    assert_eq!(log.escalations_after(4_000), []);
    let [command] = &log.escalations_after(1_000)[..] else { panic!("expected one escalation") };
    assert_eq!([0; 2].map(|_| log.apply(command).items.len()), [1, 0], "two leaders may propose it");
    assert_eq!(log.escalations_after(20_000), []);
    log.amend(bob, room, 3, Amendment::Taken);
    assert_eq!(log.open_alerts(), [(2, AlertState::Taken, Some("bob"))], "taking the escalation takes the alert");

    log.amend(bob, room, 2, Amendment::Released);
    let [command] = &log.escalations_after(5_000)[..] else { panic!("a release restarts the timer") };
    log.amend(ann, room, 2, Amendment::Taken);
    assert!(log.apply(command).items.is_empty(), "the alert was taken after the proposal");
    log.perform(ann, Operation::Change { room, change: RoomChange::Archived(true) });
    assert_eq!(log.open_alerts(), []);
}

/// Returns a log at feature level 8 in which a sender is at its limit with three alerts.
fn with_small_table() -> (TestLog, [SessionId; 3]) {
    let log = at_level_8();
    crate::internals::shrink_tables(Some(4));
    log
}

#[test]
fn a_new_alert_displaces_its_senders_oldest_untaken_one_of_at_most_its_priority() {
    let (mut log, [ann, bob, _]) = with_small_table();
    let post = |log: &mut TestLog, sender, key, priority| {
        assert!(is_posted(&log.perform(sender, notice(key, priority))));
        log.open_alerts().iter().map(|alert| alert.0).collect::<Vec<_>>()
    };
    post(&mut log, ann, "taken", 4);
    log.amend(bob, LOBBY, 1, Amendment::Taken);
    post(&mut log, ann, "urgent", 5);
    assert_eq!(post(&mut log, ann, "routine", 4), [1, 2, 3]);
    assert_eq!(post(&mut log, ann, "", 4), [1, 2, 4]);
    assert_eq!(post(&mut log, ann, "database", 5), [1, 4, 5]);
    assert_eq!(post(&mut log, ann, "database", 5), [1, 4, 5], "an update needs no space");
    assert_eq!(post(&mut log, ann, "urgent", 5), [1, 5, 7], "a repeat lists a displaced alert again");
    assert_eq!((log.state.alerts().table().displaced.count, log.state.alerts().table().overflow_ms), (3, None));
    assert_eq!(post(&mut log, ann, "routine", 4), [1, 5, 7]);
    assert!(log.state.alerts().table().overflow_ms.is_some());
    assert_eq!(post(&mut log, bob, "", 5), [1, 5, 7], "no one displaces another sender's alert");
}

#[test]
fn only_its_own_site_resolves_a_displaced_alert() {
    let (mut log, [ann, ..]) = with_small_table();
    let key = |log: &mut TestLog, site, state, time| log.report(ann, group(&[(site, state, time)], 0)).unwrap().0;
    let keys: Vec<_> = (1..=10).map(|site| key(&mut log, site, FIRING, 10)).collect();
    assert_eq!(key(&mut log, 7, RESOLVED, 20), keys[6]);
    assert_eq!(key(&mut log, 10, RESOLVED, 20), keys[9]);
    assert_eq!(log.open_alerts().len(), 2);
    assert!(!keys.contains(&key(&mut log, 11, FIRING, 30)), "the table has space, and has forgotten the first site");
}

#[test]
fn an_alert_outlives_its_message_without_the_text() {
    let (mut log, [ann, bob, _]) = with_notifications();
    log.perform(ann, notice("before the upgrade", 5));
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::AGING }));
    log.perform(ann, notice("expires", 5));
    log.perform(ann, notice("repeats", 5));
    let until = log.state.applied();
    log.perform(ann, notice("repeats", 5));
    log.apply(&Command::Leader(LeaderCommand::Trim { index: until }));
    let texts: Vec<_> =
        log.state.alerts().table().all().map(|(_, alert)| (&*alert.title, alert.shown_text())).collect();
    let expired = ("", "(the message has expired)");
    assert_eq!(texts, [expired, expired, ("disk", "")]);

    log.amend(bob, LOBBY, 1, Amendment::Settled);
    log.perform(ann, notice("expires", 3));
    assert_eq!(log.open_alerts(), [(3, AlertState::Firing, None)]);
}

#[test]
fn the_id_of_an_expired_message_still_resolves_its_alert() {
    for named in 0..2 {
        let (mut log, [ann, bob, _]) = at_level_8();
        let ids = [(); 2].map(|()| match log.perform(ann, notice("disk", 5)) {
            Outcome::Posted { lamport, .. } => lamport.message_id(),
            other => panic!("{other:?}"),
        });
        for (session, priority, open) in [(bob, 3, 1), (ann, 5, 1), (ann, 5, 1), (ann, 3, 0)] {
            log.apply(&Command::Leader(LeaderCommand::Trim { index: log.state.applied() }));
            log.touch(ann);
            assert!(is_posted(&log.perform(session, notice(&ids[named], priority))));
            assert_eq!(log.open_alerts().len(), open, "version {named}, priority {priority}");
        }
    }
}

#[test]
fn a_delayed_notification_does_not_reopen_an_alert_that_a_large_resolution_only_counted() {
    for (mut log, [ann, ..]) in [with_notifications(), at_level_8()] {
        let unnamed = limits::REPORT_MEMBERS_MAX as u64 + 1;
        let named: Vec<_> = (1..unnamed).map(|n| (n, RESOLVED, 30)).collect();
        log.report(ann, group(&[(1, FIRING, 10)], 0));
        log.report(ann, AlertGroup { resolved: unnamed as u32, ..group(&named, 0) });
        assert_eq!(log.report(ann, group(&[(1, FIRING, 10), (unnamed, FIRING, 20)], 0)), None);
        assert_eq!(log.open_alerts(), []);
    }
}

#[test]
fn below_level_9_a_group_can_fire_and_resolve_after_its_sender_has_logged_in() {
    let (mut log, _) = at_level_8();
    let session = log.open("web", 9);
    log.report(session, group(&[(1, FIRING, 10)], 0)).unwrap();
    log.register(Actor::Anonymous, "kim", 9).unwrap();
    let (key, _) = log.report(session, group(&[(1, FIRING, 10), (2, FIRING, 20)], 0)).unwrap();
    assert_eq!(log.open_alerts().len(), 2);

    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::OWNERSHIP }));
    let resolution = log.report(session, group(&[(1, RESOLVED, 30), (2, RESOLVED, 30)], 0));
    assert_eq!(resolution, Some((key, "RESOLVED: disk".to_string())));
    assert_eq!(log.open_alerts().len(), 1);
}
