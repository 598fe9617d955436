//! Tests of commands that overtake a change of shift or an override. The simulator compares the shifts with a reference model.

use super::*;
use crate::model::{AlertChange, OverridePlan, RotationPlan};

fn at_level_10() -> (TestLog, SessionId, RoomId) {
    let (mut log, [ann, ..]) = at_level_8();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::ROTATIONS }));
    // To 2027, because a rotation cannot start in 1970.
    log.age_ms += 1_799_150_400_000;
    let room = log.open_private_room(ann, Some("ops"), &["bob"]).unwrap();
    (log, ann, room)
}

/// Returns the operation for a change, as admission leaves it.
fn admitted(log: &TestLog, room: RoomId, change: AlertChange) -> Operation<'static> {
    let mut operation = Operation::ConfigureAlerts { room, change: change.into() };
    log.state.alerts().resolve_times(&mut operation, log.stamp().time_ms).unwrap();
    operation
}

fn rotate(log: &mut TestLog, session: SessionId, room: RoomId) {
    let plan = RotationPlan::new(vec![name("bob"), name("ann")], "daily 09:00", "Europe/Berlin");
    assert_eq!(log.perform(session, admitted(log, room, AlertChange::Rotation(Some(plan.into())))), Outcome::Done);
}

#[test]
fn a_change_of_shift_is_not_posted_in_a_room_that_was_archived_after_its_proposal() {
    for is_archived in [false, true] {
        let (mut log, ann, room) = at_level_10();
        rotate(&mut log, ann, room);
        let shift = log.state.alerts().due_shifts(log.state.access(), log.stamp().time_ms).next().unwrap();
        if is_archived {
            let archive = Operation::Change { room, change: RoomChange::Archived(true) };
            assert_eq!(log.perform(ann, archive), Outcome::Done);
        }
        let applied = log.apply(&Command::Leader(LeaderCommand::Notice(shift.into())));
        assert_eq!(applied.items.is_empty(), is_archived);
        assert_eq!(log.state.alerts().on_call(room), [log.state.accounts().named("bob").unwrap().id]);
    }
}

#[test]
fn an_override_that_was_admitted_before_its_rotation_must_be_admitted_again() {
    let (mut log, ann, room) = at_level_10();
    let swap = AlertChange::Override(OverridePlan::new(vec![name("ann")], "", "2h").into());
    let early = admitted(&log, room, swap.clone());
    rotate(&mut log, ann, room);
    let expected = log.state.session(ann).unwrap().last.next();
    let operation = SequencedOperation { head: head(ann, expected.0), user: "ann".into(), act: early };
    assert_eq!(status_of(&log.apply(&Command::Act(operation))), OperationStatus::Gap { expected });
    assert_eq!(log.perform(ann, admitted(&log, room, swap)), Outcome::Done);
}
