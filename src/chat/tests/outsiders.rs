//! Users outside a private room neither receive nor notice what happens in it.

use super::accounts::new_key;
use super::identities::hardened;
use super::rooms::people;
use super::*;
use crate::talk::{Reach, RoomChange, Scope, Standing};

#[test]
fn a_later_public_room_does_not_capture_the_name_when_a_new_member_invites() {
    let (mut log, [ann, bob, cy]) = hardened();
    let private = log.gather(cy, Some("plans"), &[]).unwrap();
    let eve = log.open("eve", 9);
    log.target(eve, "plans").unwrap();
    log.place(cy, private, "bob", Some(Standing::Moderator));
    log.place(bob, private, "ann", Some(Standing::Member));
    assert_eq!([ann, bob].map(|session| log.target(session, "plans")), [Err(Code::AmbiguousRoom); 2]);
    log.state.rooms.private.former = Default::default();
    assert_eq!(log.target(ann, "plans"), Err(Code::AmbiguousRoom), "after a flood has evicted all former names");
    let public = log.create_room(ann, "plans", false);
    assert!(public.is_ok() && log.target(ann, "plans") == public);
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

#[test]
fn a_recreated_public_room_does_not_capture_the_name() {
    for step in ["create", "invite", "rename"] {
        let (mut log, [ann, bob, cy]) = hardened();
        let public = log.target(bob, "hr").unwrap();
        log.retitle(bob, public, "gone");
        let members: &[&str] = if step == "invite" { &[] } else { &["ann"] };
        let private = log.gather(cy, Some(if step == "rename" { "old" } else { "hr" }), members).unwrap();
        match step {
            "invite" => drop(log.place(cy, private, "ann", Some(Standing::Member))),
            "rename" => log.retitle(cy, private, "hr"),
            _ => {}
        }
        log.target(bob, "hr").unwrap();
        assert_eq!(log.target(ann, "hr"), Err(Code::AmbiguousRoom), "{step}");
    }
}

#[test]
fn a_token_for_a_public_room_neither_settles_nor_loses_its_name() {
    let (mut log, [ann, bob, cy]) = hardened();
    let private = log.gather(cy, Some("pay"), &[]).unwrap();
    let public = log.target(bob, "pay").unwrap();
    let token = log.room_token(10, "pay");
    log.place(cy, private, "ann", Some(Standing::Member));
    assert_eq!([ann, token].map(|session| log.target(session, "pay")), [Err(Code::AmbiguousRoom), Ok(public)]);
}

#[test]
fn confirming_a_name_pins_the_tokens_that_wait_for_it() {
    let (mut log, [ann, bob, _]) = hardened();
    let public = log.target(bob, "x").unwrap();
    log.retitle(bob, public, "gone");
    let token = log.room_token(10, "x");
    let private = log.gather(bob, Some("x"), &["ann"]).unwrap();
    assert_eq!(log.create_room(ann, "x", false), Ok(private));
    log.retitle(bob, private, "x2");
    log.gather(ann, Some("x"), &[]).unwrap();
    assert_eq!(["x", "x2"].map(|name| log.target(token, name)), [Err(Code::NotPermitted), Ok(private)]);
}

#[test]
fn a_token_for_a_room_cannot_rename_it() {
    let (mut log, [ann, ..]) = hardened();
    let room = log.target(ann, "ci").unwrap();
    log.issue(1, NewKey { reach: Reach { scope: Scope::All, rooms: vec!["ci".into()] }, ..new_key(10) }).unwrap();
    let token = log.open("ann", 10);
    let changes = [RoomChange::Name(name("pay")), RoomChange::Archived(true)];
    assert_eq!(
        changes.map(|change| log.does(token, Act::Change { room, change })),
        [refused(Code::NotPermitted), Outcome::Done]
    );
}

#[test]
fn a_private_room_cannot_take_a_numbered_name() {
    let (mut log, [ann, ..]) = hardened();
    assert_eq!(log.gather(ann, Some("plans~16"), &[]), Err(Code::ConfusableName));
    let room = log.gather(ann, Some("plans~old"), &[]).unwrap();
    let change = RoomChange::Name(name("plans~16"));
    assert_eq!(log.does(ann, Act::Change { room, change }), refused(Code::ConfusableName));
}
