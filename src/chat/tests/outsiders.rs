//! Tests that non-members can neither receive a private room's messages nor detect activity in it.

use super::accounts::new_key;
use super::identities::hardened;
use super::rooms::three_users;
use super::*;
use crate::model::{RoomChange, RoomRole, Scope, TokenScope};

#[test]
fn a_later_public_room_does_not_capture_the_name_when_a_new_member_invites() {
    let (mut log, [ann, bob, cy]) = hardened();
    let private = log.open_private_room(cy, Some("plans"), &[]).unwrap();
    let eve = log.open("eve", 9);
    log.target(eve, "plans").unwrap();
    log.set_role(cy, private, "bob", Some(RoomRole::Moderator));
    log.set_role(bob, private, "ann", Some(RoomRole::Member));
    assert_eq!([ann, bob].map(|session| log.target(session, "plans")), [Err(ErrorCode::AmbiguousRoom); 2]);
    log.state.parts_mut().rooms.evict_former_names();
    assert_eq!(log.target(ann, "plans"), Err(ErrorCode::AmbiguousRoom), "name should stay blocked after eviction");
    let public = log.create_room(ann, "plans", false);
    assert!(public.is_ok() && log.target(ann, "plans") == public);
}

#[test]
fn renaming_a_public_room_that_is_in_use_does_not_capture_the_name() {
    let (mut log, [ann, bob, cy]) = hardened();
    let public = log.target(bob, "cats").unwrap();
    let private = log.open_private_room(cy, Some("board"), &[]).unwrap();
    log.post_text(ann, public, "hello");
    log.rename_room(bob, public, "board");
    log.set_role(cy, private, "ann", Some(RoomRole::Member));
    assert_eq!(log.target(ann, "board"), Err(ErrorCode::AmbiguousRoom));
}

#[test]
fn a_mention_is_recorded_only_for_members() {
    let (mut log, [ann, ..]) = hardened();
    let private = log.open_private_room(ann, Some("pay"), &["bob"]).unwrap();
    for (text, is_recorded) in [("@cy", false), ("@bob", true)] {
        let before = log.state.read_markers().clone();
        log.post_text(ann, private, text);
        assert_eq!(*log.state.read_markers() != before, is_recorded, "{text}");
    }
}

#[test]
fn the_upgrade_removes_sessions_of_revoked_keys_from_private_rooms() {
    let (mut log, [ann, bob, _]) = three_users();
    let pay = log.open_private_room(ann, Some("pay"), &["bob"]).unwrap();
    let alias = log.try_open("alias", 1, 10).unwrap();
    for session in [alias, bob] {
        log.join(session, "pay");
    }
    let revoke = Change::RemoveKeys { account: log.account("ann").id, keys: vec![key(1)] };
    log.change(Actor::Operator, "ann", revoke).0.unwrap();
    log.harden();
    assert_eq!(log.state.users_in(pay), ["bob"]);
}

#[test]
fn a_recreated_public_room_does_not_capture_the_name() {
    for step in ["create", "invite", "rename"] {
        let (mut log, [ann, bob, cy]) = hardened();
        let public = log.target(bob, "hr").unwrap();
        log.rename_room(bob, public, "gone");
        let members: &[&str] = if step == "invite" { &[] } else { &["ann"] };
        let private = log.open_private_room(cy, Some(if step == "rename" { "old" } else { "hr" }), members).unwrap();
        match step {
            "invite" => drop(log.set_role(cy, private, "ann", Some(RoomRole::Member))),
            "rename" => log.rename_room(cy, private, "hr"),
            _ => {}
        }
        log.target(bob, "hr").unwrap();
        assert_eq!(log.target(ann, "hr"), Err(ErrorCode::AmbiguousRoom), "{step}");
    }
}

#[test]
fn a_token_for_a_public_room_neither_settles_nor_loses_its_name() {
    let (mut log, [ann, bob, cy]) = hardened();
    let private = log.open_private_room(cy, Some("pay"), &[]).unwrap();
    let public = log.target(bob, "pay").unwrap();
    let token = log.room_token(10, "pay");
    log.set_role(cy, private, "ann", Some(RoomRole::Member));
    assert_eq!([ann, token].map(|session| log.target(session, "pay")), [Err(ErrorCode::AmbiguousRoom), Ok(public)]);
}

#[test]
fn confirming_a_name_pins_the_tokens_that_wait_for_it() {
    let (mut log, [ann, bob, _]) = hardened();
    let public = log.target(bob, "x").unwrap();
    log.rename_room(bob, public, "gone");
    let token = log.room_token(10, "x");
    let private = log.open_private_room(bob, Some("x"), &["ann"]).unwrap();
    assert_eq!(log.create_room(ann, "x", false), Ok(private));
    log.rename_room(bob, private, "x2");
    log.open_private_room(ann, Some("x"), &[]).unwrap();
    assert_eq!(["x", "x2"].map(|name| log.target(token, name)), [Err(ErrorCode::NotPermitted), Ok(private)]);
}

#[test]
fn a_token_for_a_room_cannot_rename_it() {
    let (mut log, [ann, ..]) = hardened();
    let room = log.target(ann, "ci").unwrap();
    log.issue(1, NewKey { reach: TokenScope { scope: Scope::All, rooms: vec!["ci".into()] }, ..new_key(10) }).unwrap();
    let token = log.open("ann", 10);
    let changes = [RoomChange::Name(name("pay")), RoomChange::Archived(true)];
    assert_eq!(
        changes.map(|change| log.perform(token, Operation::Change { room, change })),
        [rejected(ErrorCode::NotPermitted), Outcome::Done]
    );
}

#[test]
fn a_private_room_cannot_take_a_numbered_name() {
    let (mut log, [ann, ..]) = hardened();
    assert_eq!(log.open_private_room(ann, Some("plans~16"), &[]), Err(ErrorCode::ConfusableName));
    let room = log.open_private_room(ann, Some("plans~old"), &[]).unwrap();
    let change = RoomChange::Name(name("plans~16"));
    assert_eq!(log.perform(ann, Operation::Change { room, change }), rejected(ErrorCode::ConfusableName));
}
