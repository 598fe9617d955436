//! Tests of silenced and inhibited alerts, escalation steps and reopening, which need feature level 8.

use super::*;
use crate::model::{AlertChange, AlertGroup, AlertState, Amendment, Notice};

const HOUR_MS: u64 = 3_600_000;

fn configure(room: RoomId, change: AlertChange) -> Operation<'static> {
    Operation::ConfigureAlerts { room, change: change.into() }
}

fn alert(room: RoomId, priority: u8) -> Operation<'static> {
    let notice = Notice { title: "disk".into(), key: "k".into(), tags: "firing".into(), priority, ..Notice::default() };
    Operation::Notify { room, notice: notice.into(), dedup: None }
}

impl TestLog {
    /// Advances the clock, applies each escalation twice as two leaders might, and returns their texts.
    fn escalate_after(&mut self, mut ms: u64) -> Vec<String> {
        let mut texts = Vec::new();
        while let Some(command) = self.escalations_after(std::mem::take(&mut ms)).pop() {
            assert_eq!([0; 2].map(|_| self.apply(&command).items.len()), [1, 0]);
            let Command::Leader(LeaderCommand::Escalate { text, .. }) = command else { unreachable!() };
            texts.push(text.replace("no one has taken this alert for ", ""));
        }
        texts
    }
}

#[test]
fn a_silenced_member_does_not_keep_its_group_open() {
    let (mut log, [ann, bob, _]) = at_level_8();
    let both = group(&[(1, FIRING, 10), (2, FIRING, 10)], 0);
    log.report(ann, both.clone());
    log.amend(bob, LOBBY, 1, Amendment::Taken);
    let resolution = admitted(&log.state, ann, LOBBY, group(&[(2, RESOLVED, 20)], 0));
    assert!(resolution.message_text().unwrap().starts_with("1 more alert is no longer reported"));
    log.perform(ann, resolution);
    assert_eq!(log.open_alerts(), []);
    assert_eq!(log.report(ann, both), None, "a delayed copy");
    log.report(ann, group(&[(2, FIRING, 30)], 0));
    assert_eq!(log.open_alerts(), [(3, AlertState::Firing, None)]);
}

#[test]
fn the_delayed_end_of_an_earlier_occurrence_does_not_end_a_silence() {
    let (mut log, [ann, ..]) = at_level_8();
    let both = group(&[(1, FIRING, 30), (2, FIRING, 30)], 0);
    log.report(ann, both.clone());
    log.report(ann, group(&[(2, RESOLVED, 40)], 0));
    assert_eq!(log.report(ann, group(&[(1, RESOLVED, 20)], 0)), None);
    assert_eq!(log.report(ann, both), None, "a delayed copy");
    assert_eq!(log.open_alerts(), []);
    assert!(log.report(ann, group(&[(1, RESOLVED, 50)], 0)).is_some(), "the end of the silenced occurrence");
}

#[test]
fn a_member_fires_again_as_soon_as_its_silence_ends() {
    let (mut log, [ann, ..]) = at_level_8();
    let resolution = group(&[(2, RESOLVED, 20)], 0);
    for report in [group(&[(1, FIRING, 10), (2, FIRING, 10)], 0), resolution.clone(), group(&[(1, FIRING, 10)], 0)] {
        log.report(ann, report);
    }
    log.report(ann, resolution);
    assert_eq!(log.open_alerts(), [(3, AlertState::Firing, None)], "a copy of the resolution changes nothing");
}

#[test]
fn a_later_occurrence_supersedes_an_alert_that_ended_while_it_was_silenced() {
    let (mut log, [ann, bob, _]) = at_level_8();
    let first = log.report(ann, group(&[(1, FIRING, 10)], 0)).unwrap().0;
    log.amend(bob, LOBBY, 1, Amendment::Taken);
    log.report(ann, group(&[(1, FIRING, 30_000)], 0));
    assert_eq!(log.open_alerts(), [(1, AlertState::Taken, Some("bob"))], "two senders can disagree on the start");
    assert_ne!(log.report(ann, group(&[(1, FIRING, 600_000)], 0)).unwrap().0, first);
    assert_eq!(log.open_alerts(), [(3, AlertState::Firing, None)]);
    let [command] = &log.due_notices()[..] else { panic!("expected one notice") };
    assert!(command.notice().is_some_and(|(_, user, notice)| (user, &*notice.key) == ("ann", &*first)));
    assert!(log.notices_after(0)[0].starts_with("NO LONGER REPORTED: disk"));
    log.report(ann, group(&[(1, RESOLVED, 700_000)], 0));
    assert_eq!(log.open_alerts(), []);
}

/// Runs a history in which the last notification is a delayed one, with Bob taking the alert before it. Returns whether
/// that notification asks for another take.
fn is_last_copy_news(level: FeatureLevel, history: &[(u64, AlertGroup)]) -> bool {
    let (mut log, [ann, bob, _]) = at_level_8();
    log.apply(&Command::Leader(LeaderCommand::Raise { level }));
    for (number, (pause_ms, report)) in history.iter().enumerate() {
        if number == history.len() - 1 {
            let [(first, ..)] = log.open_alerts()[..] else { panic!("expected one alert") };
            log.amend(bob, LOBBY, first, Amendment::Taken);
        }
        log.age_ms += pause_ms;
        log.post_text(ann, LOBBY, "advances the log age");
        log.report(ann, report.clone());
    }
    let [(_, alert)] = Vec::from_iter(log.state.alerts().table().open_after(Default::default()))[..] else {
        panic!("expected one alert")
    };
    alert.is_unanswered()
}

#[test]
fn a_second_delayed_copy_does_not_notify_again() {
    let firing = |members: &[u64]| group(&Vec::from_iter(members.iter().map(|member| (*member, FIRING, 10))), 0);
    let resolved = |member| group(&[(member, RESOLVED, 20)], 0);
    // Member 2 is silenced, and member 3 appears only in the delayed copies.
    let silenced = [(0, firing(&[1, 2])), (0, resolved(1)), (0, firing(&[1, 2, 3])), (0, firing(&[1, 2, 3]))];
    // The first copy is too late to be recognized by the end of member 1, but not by that of member 2.
    let one_ended = group(&[(1, RESOLVED, 15), (2, FIRING, 10)], 0);
    let late = [
        (0, firing(&[1, 2])),
        (0, one_ended.clone()),
        (20_000, resolved(2)),
        (20_000, firing(&[1, 2])),
        (20_000, one_ended),
    ];
    for history in [&silenced[..], &late] {
        assert!(!is_last_copy_news(FeatureLevel::WHOLE_NOTIFICATIONS, history));
        assert!(is_last_copy_news(FeatureLevel::PAGING, history), "released logs must replay unchanged");
    }
}

#[test]
fn an_old_start_time_does_not_supersede_an_alert() {
    let (mut log, [ann, bob, _]) = at_level_8();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::WHOLE_NOTIFICATIONS }));
    log.report(ann, group(&[(1, FIRING, 10), (2, FIRING, 30)], 0));
    log.report(ann, group(&[(1, FIRING, 10), (2, RESOLVED, 40)], 0));
    log.amend(bob, LOBBY, 1, Amendment::Taken);
    log.age_ms += HOUR_MS;
    log.post_text(ann, LOBBY, "advances the log age");
    log.report(ann, group(&[(2, FIRING, 30)], 0));
    assert_eq!(log.open_alerts(), [(1, AlertState::Taken, Some("bob"))]);
}

#[test]
fn a_later_occurrence_of_a_silenced_member_is_news_although_its_notification_looks_delayed() {
    let open_count = |level, start| {
        let (mut log, [ann, bob, _]) = at_level_8();
        log.apply(&Command::Leader(LeaderCommand::Raise { level }));
        log.report(ann, group(&[(1, FIRING, 10), (2, FIRING, 10), (3, FIRING, 10)], 0));
        // Member 1 is silenced.
        log.report(ann, group(&[(2, RESOLVED, 20), (3, FIRING, 10)], 0));
        log.report(ann, group(&[(3, FIRING, 10), (4, FIRING, 600_000)], 0));
        log.amend(bob, LOBBY, 3, Amendment::Settled);
        // Member 4, which has just started, is silenced instead.
        log.report(ann, group(&[(1, FIRING, start), (3, FIRING, 10)], 0));
        log.open_alerts().iter().filter(|(_, state, _)| *state == AlertState::Firing).count()
    };
    assert_eq!(open_count(FeatureLevel::ORDERED_SILENCES, 590_000), 1);
    assert_eq!(open_count(FeatureLevel::ORDERED_SILENCES, 10), 0, "a delayed copy");
    assert_eq!(open_count(FeatureLevel::PAGING, 590_000), 0, "released logs must replay unchanged");
}

#[test]
fn a_resolution_can_overtake_the_truncated_start_of_a_later_incident() {
    let (mut log, [ann, ..]) = at_level_8();
    log.report(ann, group(&[(1, FIRING, 10)], 0));
    log.report(ann, group(&[(1, RESOLVED, 20)], 0));
    log.age_ms += HOUR_MS;
    log.report(ann, group(&[(1, RESOLVED, HOUR_MS)], 0));
    assert_eq!(log.report(ann, group(&[(1, FIRING, HOUR_MS - 10_000)], 1)), None);
    assert_eq!(log.open_alerts(), []);
}

#[test]
fn users_are_warned_if_an_alert_may_have_fired_again_with_its_old_start_time() {
    let [firing, resolved] = [group(&[(1, FIRING, 10)], 0), group(&[(1, RESOLVED, 20)], 0)];
    // In the second, `max_alerts` may have cut a firing alert.
    for ambiguous in [firing.clone(), group(&[(1, RESOLVED, 20)], 1)] {
        let (mut log, [ann, ..]) = at_level_8();
        log.report(ann, firing.clone());
        log.report(ann, resolved.clone());
        assert_eq!(log.report(ann, ambiguous.clone()), None);
        assert_eq!(log.notices_after(20_000), [""; 0]);
        assert_eq!(log.report(ann, ambiguous), None, "a repeat does not postpone the warning");
        assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
        log.age_ms += 40_000;
        let [command] = &log.due_notices()[..] else { panic!("expected one notice") };
        let is_plain = |notice: Notice<'_>| notice.key.is_empty() && notice.tags.is_empty();
        assert!(command.notice().is_some_and(|(.., notice)| is_plain(notice)), "clients must not show it as resolved");
        assert!(matches!(&log.notices_after(0)[..], [text] if text.starts_with("MAY BE FIRING: disk")));
        assert_eq!(crate::chat::tests::unread::unread(&log, "bob", LOBBY).1, 1);
        assert_eq!(log.open_alerts(), []);
        assert_eq!(log.report(ann, resolved.clone()), None);
    }
}

#[test]
fn a_later_notification_makes_the_warning_unnecessary() {
    let [firing, resolved] = [group(&[(1, FIRING, 10)], 0), group(&[(1, RESOLVED, 20)], 0)];
    for (later, open_count) in [(resolved.clone(), 0), (firing.clone(), 1)] {
        let (mut log, [ann, ..]) = at_level_8();
        [&firing, &resolved, &firing].into_iter().for_each(|report| drop(log.report(ann, report.clone())));
        log.age_ms += HOUR_MS;
        log.post_text(ann, LOBBY, "advances the log age");
        let [proposed] = &log.due_notices()[..] else { panic!("expected one notice") };
        log.report(ann, later);
        assert_eq!((log.apply(proposed).items.len(), log.due_notices().len()), (0, 0));
        assert_eq!(log.open_alerts().len(), open_count);
    }
}

#[test]
fn the_message_of_a_merged_alert_is_closed() {
    let (mut log, [ann, ..]) = at_level_8();
    for members in [&[(1, FIRING, 10)][..], &[(2, FIRING, 10)], &[(1, FIRING, 10), (2, FIRING, 10)]] {
        log.report(ann, group(members, 0));
    }
    assert_eq!(log.open_alerts(), [(1, AlertState::Firing, None)]);
    assert!(matches!(&log.notices_after(0)[..], [text] if text.starts_with("MERGED: disk")));
    assert_eq!(log.open_alerts(), [(1, AlertState::Firing, None)]);
}

#[test]
fn an_inhibited_warning_gives_way_to_its_critical_alert() {
    let (mut log, [ann, bob, _]) = at_level_8();
    let of_host = |host, member| AlertGroup { subjects: vec![host], ..group(&[member], 0) };
    log.report(ann, of_host(7, (1, FIRING, 10)));
    log.amend(bob, LOBBY, 1, Amendment::Taken);
    log.report(ann, of_host(8, (3, FIRING, 15)));
    log.report(ann, of_host(7, (2, FIRING, 20)));
    assert_eq!(log.notices_after(0).len(), 1);
    log.report(ann, of_host(7, (2, RESOLVED, 30)));
    assert_eq!(log.open_alerts(), [(2, AlertState::Firing, None)], "only the other site's alert remains");
}

#[test]
fn escalation_goes_through_its_steps_and_repeats_until_the_limit() {
    let (mut log, [ann, bob, _]) = at_level_8();
    let room = log.open_private_room(ann, Some("ops"), &["bob", "cy"]).unwrap();
    let steps = vec![(HOUR_MS, vec![name("bob")]), (3 * HOUR_MS, vec![name("oncall"), name("bob")])];
    let escalation = configure(room, AlertChange::Escalation { steps, repeat_ms: Some(2 * HOUR_MS) });
    assert_eq!(log.perform(bob, escalation.clone()), rejected(ErrorCode::NotPermitted));
    log.perform(ann, escalation);
    log.perform(ann, alert(room, 4));
    assert_eq!(log.escalate_after(HOUR_MS), ["@bob 1h: disk"]);
    assert_eq!(log.perform(bob, configure(room, AlertChange::OnCall(vec![name("cy")]))), Outcome::Done);
    assert_eq!(log.escalate_after(HOUR_MS), [""; 0]);
    assert_eq!(log.escalate_after(HOUR_MS), ["@cy @bob 3h: disk"]);
    let repeats: Vec<_> = (0..30).flat_map(|_| log.escalate_after(2 * HOUR_MS)).collect();
    assert_eq!((repeats.len(), &*repeats[0]), (limits::ESCALATION_REPEATS_MAX, "@bob @cy 5h: disk"));
    assert_eq!(repeats.last().unwrap(), "@bob @cy 43h (last repeat): disk");

    log.amend(bob, room, 3, Amendment::Taken);
    assert_eq!(
        log.open_alerts(),
        [(2, AlertState::Taken, Some("bob"))],
        "the first escalation stands for the alert too"
    );
    log.amend(bob, room, 2, Amendment::Released);
    assert_eq!(log.escalate_after(24 * HOUR_MS), ["@bob 1h: disk", "@cy @bob 3h: disk"], "no burst of repeats");
}

#[test]
fn a_step_without_a_recipient_notifies_everyone_and_a_quiet_alert_no_one() {
    let (mut log, [ann, ..]) = at_level_8();
    let room = log.open_private_room(ann, Some("ops"), &["bob"]).unwrap();
    log.perform(ann, Operation::SetEscalation { room, after_ms: HOUR_MS, users: vec![name("oncall")] });
    log.perform(ann, alert(room, 2));
    assert_eq!(log.escalate_after(5 * HOUR_MS), [""; 0]);
    log.perform(ann, alert(room, 3));
    assert_eq!(log.escalate_after(HOUR_MS / 2), [""; 0], "the timer starts when the priority rises");
    assert_eq!(log.escalate_after(HOUR_MS / 2), ["@all the escalation reaches none of its users, and 1h: disk"]);
}

#[test]
fn an_alert_that_was_marked_as_done_can_be_reopened_until_it_is_resolved() {
    let (mut log, [ann, bob, _]) = at_level_8();
    log.perform(ann, notice("k", 5));
    assert_eq!(log.amend(bob, LOBBY, 1, Amendment::Reopened), rejected(ErrorCode::CannotReopen));
    log.amend(bob, LOBBY, 1, Amendment::Settled);
    log.amend(ann, LOBBY, 1, Amendment::Text("edited".into()));
    assert_eq!(log.amend(bob, LOBBY, 1, Amendment::Reopened), Outcome::Done);
    assert_eq!(log.open_alerts(), [(1, AlertState::Firing, None)]);
    assert!(log.state.alerts().table().all().all(|(_, alert)| (&*alert.title, &*alert.text) == ("disk", "edited")));
    log.amend(bob, LOBBY, 1, Amendment::Settled);
    log.perform(ann, notice("k", 3));
    assert_eq!(log.amend(bob, LOBBY, 1, Amendment::Reopened), rejected(ErrorCode::CannotReopen));
}
