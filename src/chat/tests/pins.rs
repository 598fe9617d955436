//! Tests of pinned messages.

use super::alerts::{notice, with_notifications};
use super::*;
use crate::model::Amendment;

impl TestLog {
    fn pins(&self) -> Vec<u64> {
        self.state.message_tables().pinned(LOBBY).map(|seq| seq.0).collect()
    }
}

#[test]
fn a_room_has_a_limited_number_of_pins_which_anyone_can_free() {
    let (mut log, [ann, bob, _]) = with_notifications();
    let max = limits::PINS_PER_ROOM_MAX as u64;
    for seq in 1..=max + 1 {
        log.perform(ann, notice("", 3));
        let expected = if seq <= max { Outcome::Done } else { Outcome::Refused(ErrorCode::PinsFull) };
        assert_eq!(log.amend(ann, LOBBY, seq, Amendment::Pinned(true)), expected);
    }
    assert_eq!(log.amend(bob, LOBBY, 1, Amendment::Pinned(true)), Outcome::Done, "it is already pinned");
    log.amend(bob, LOBBY, 1, Amendment::Pinned(false));
    log.amend(ann, LOBBY, 2, Amendment::Deleted);
    assert_eq!(log.amend(bob, LOBBY, 2, Amendment::Pinned(true)), Outcome::Refused(ErrorCode::NoSuchMessage));
    log.amend(bob, LOBBY, max + 1, Amendment::Pinned(true));
    assert_eq!(log.pins(), Vec::from_iter(3..=max + 1));
}

#[test]
fn any_version_of_a_message_moves_or_removes_its_pin() {
    let (mut log, [ann, bob, _]) = with_notifications();
    (0..3).for_each(|_| drop(log.perform(ann, notice("deploy", 3))));
    log.amend(bob, LOBBY, 3, Amendment::Pinned(true));
    log.perform(ann, notice("deploy", 3));
    log.amend(bob, LOBBY, 4, Amendment::Pinned(true));
    assert_eq!(log.pins(), [4]);
    log.perform(ann, notice("deploy", 3));
    log.amend(bob, LOBBY, 5, Amendment::Pinned(false));
    assert_eq!(log.pins(), [0; 0]);
}
