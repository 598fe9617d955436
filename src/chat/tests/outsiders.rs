//! Users outside a private room neither receive nor notice what happens in it.

use super::identities::hardened;
use super::rooms::people;
use super::*;
use crate::talk::Standing;

#[test]
fn a_later_public_room_does_not_capture_the_name_when_a_new_member_invites() {
    let (mut log, [ann, bob, cy]) = hardened();
    let private = log.gather(cy, Some("plans"), &[]).unwrap();
    let eve = log.open("eve", 9);
    log.target(eve, "plans").unwrap();
    log.place(cy, private, "bob", Some(Standing::Moderator));
    log.place(bob, private, "ann", Some(Standing::Member));
    assert_eq!([ann, bob].map(|session| log.target(session, "plans")), [Err(Code::AmbiguousRoom); 2]);
}

#[test]
fn renaming_a_public_room_that_is_in_use_does_not_capture_the_name() {
    let (mut log, [ann, bob, cy]) = hardened();
    let public = log.target(bob, "cats").unwrap();
    let private = log.gather(cy, Some("board"), &[]).unwrap();
    log.say(ann, public, "hello");
    log.retitle(bob, public, "board");
    log.place(cy, private, "ann", Some(Standing::Member));
    assert_eq!(log.target(ann, "board"), Err(Code::AmbiguousRoom));
}

#[test]
fn a_mention_is_recorded_only_for_members() {
    let (mut log, [ann, ..]) = hardened();
    let private = log.gather(ann, Some("pay"), &["bob"]).unwrap();
    for (text, is_recorded) in [("@cy", false), ("@bob", true)] {
        let before = log.state.marks.clone();
        log.say(ann, private, text);
        assert_eq!(log.state.marks != before, is_recorded, "{text}");
    }
}

#[test]
fn the_upgrade_removes_sessions_of_revoked_keys_from_private_rooms() {
    let (mut log, [ann, bob, _]) = people();
    let pay = log.gather(ann, Some("pay"), &["bob"]).unwrap();
    let alias = log.try_open("alias", 1, 10).unwrap();
    for session in [alias, bob] {
        log.join(session, "pay");
    }
    let revoke = Change::RemoveKeys { account: log.account("ann").id, keys: vec![key(1)] };
    log.change(By::Operator, "ann", revoke).0.unwrap();
    log.harden();
    assert_eq!(log.state.users_in(pay), ["bob"]);
}
