//! Tests of feature level 8: bots, the rooms of tokens, the issuers of invitations and notices of password resets.

use super::accounts::new_key;
use super::identities::hardened;
use super::rooms::is_posted;
use super::*;
use crate::chat::command::PasswordHash;
use crate::model::{AccountRole, Amendment, Notice, RoomRole, Scope, TokenScope, bot_name};
use crate::types::FeatureLevel;

impl TestLog {
    fn raise(&mut self, level: u16) {
        self.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel(level) }));
    }

    /// Adds the token `n` for the bot `ci`, with the login key of `user`.
    pub(super) fn add_bot(&mut self, (user, login): (&str, u8), n: u8, room: &str) -> Result<SessionId, ErrorCode> {
        let token = NewKey { reach: TokenScope { scope: Scope::Write, rooms: vec![room.into()] }, ..new_key(n) };
        let change = Change::AddBot { account: self.account(user).id, key: token, name: bot_name(&name("ci")) };
        self.change(Actor::Key(key(login)), user, change).0.map(|()| self.open(user, n))
    }

    fn invite(&mut self, by: Actor, code: u8) {
        self.change(by, "ann", Change::Invite { code: key(code), uses: 9, expires_ms: u64::MAX }).0.unwrap();
    }
}

#[test]
fn a_bot_has_its_own_name_and_cannot_touch_the_messages_of_its_account() {
    let (mut log, [ann, ..]) = hardened();
    log.raise(7);
    assert_eq!(log.add_bot(("ann", 1), 11, "lobby"), Err(ErrorCode::NotYet));
    log.raise(8);
    let [bot, second] = [11, 12].map(|n| log.add_bot(("ann", 1), n, "lobby").unwrap());
    assert_eq!(log.add_bot(("bob", 2), 13, "lobby"), Err(ErrorCode::NameOwned));
    assert_eq!(&*log.state.session(second).unwrap().name.shown, "ci [bot]");
    assert!(is_posted(&log.post_text(bot, LOBBY, "first")));
    let Outcome::Posted { lamport, seq, .. } = log.post_text(ann, LOBBY, "typed") else { panic!() };
    let notice = Notice { text: "forged".into(), key: lamport.message_id().into(), ..Notice::default() };
    assert!(is_posted(&log.perform(bot, Operation::Notify { room: LOBBY, notice: notice.into(), dedup: None })));
    assert_eq!(log.amend(ann, LOBBY, seq.0 + 1, Amendment::Deleted), Outcome::Done);
    assert!(!log.state.is_deleted(LOBBY, seq));
    for operation in [
        Operation::Amend { room: LOBBY, seq, amendment: Amendment::Deleted },
        Operation::Rename { name: name("ann") },
        Operation::Join { room: name("lobby") },
        Operation::Create { room: name("lobby"), or_find: false },
    ] {
        assert_eq!(log.perform(bot, operation), rejected(ErrorCode::NotPermitted));
    }
}

#[test]
fn a_token_reaches_its_room_under_each_former_name() {
    let (mut log, [ann, bob, _]) = hardened();
    let room = log.target(ann, "inc-1").unwrap();
    let token = log.room_token(11, "inc-1");
    log.rename_room(ann, room, "inc-2");
    assert_eq!(log.target(token, "inc-1"), Err(ErrorCode::NotPermitted));
    log.raise(8);
    let bot = log.add_bot(("ann", 1), 12, "inc-2").unwrap();
    ["inc-3", "inc-4"].into_iter().for_each(|to| log.rename_room(ann, room, to));
    for former in ["inc-2", "inc-3"] {
        assert_ne!(log.target(bob, former).unwrap(), room);
        assert_eq!([token, bot].map(|session| log.target(session, former)), [Ok(room); 2]);
    }
    assert_eq!([log.target(token, "inc-1"), log.target(bot, "inc-4")], [Ok(room); 2]);
}

#[test]
fn an_invitation_captures_no_waiting_token_until_the_account_uses_the_room() {
    let (mut log, [ann, bob, _]) = hardened();
    log.raise(8);
    let token = log.room_token(11, "pay");
    let room = log.open_private_room(bob, Some("pay"), &["ann"]).unwrap();
    assert_eq!(log.target(token, "pay"), Err(ErrorCode::NotPermitted));
    log.post_text(ann, room, "hello");
    assert_eq!(log.target(token, "pay"), Ok(room));
}

#[test]
fn invitations_end_with_the_right_of_their_issuer() {
    let account = hardened().0.account("ann").id;
    let (unrecorded, of_ann, of_operator) = (21, 22, 23);
    for (by, change, left) in [
        (Actor::Key(key(1)), Change::LogOut { account }, vec![unrecorded, of_ann, of_operator]),
        (Actor::Operator, Change::RevokeKeys { account, keys: vec![key(1)] }, vec![unrecorded, of_operator]),
        (Actor::Operator, Change::Rank { account, rank: AccountRole::Member }, vec![of_operator]),
        (Actor::Operator, Change::Suspend { account, is_suspended: true }, vec![of_operator]),
        (Actor::Operator, Change::PasswordAndRevoke { account, hash: None }, vec![of_operator]),
        (Actor::Operator, Change::Delete { account }, vec![of_operator]),
    ] {
        let (mut log, [_, bob, _]) = hardened();
        log.change(Actor::Operator, "ann", Change::Rank { account, rank: AccountRole::Administrator }).0.unwrap();
        log.invite(Actor::Key(key(1)), unrecorded);
        log.raise(8);
        log.invite(Actor::Key(key(1)), of_ann);
        log.invite(Actor::Operator, of_operator);
        log.change(by, "ann", change.clone()).0.unwrap();
        assert!(log.state.accounts().invitations().map(|(code, _)| *code).eq(left.into_iter().map(key)), "{change:?}");
        // This also checks the snapshot.
        log.target(bob, "lobby").unwrap();
    }
}

#[test]
fn ending_other_logins_ends_the_invitation_of_a_key_that_has_moved_to_another_account() {
    let (of_moved_key, of_own_key) = (21, 22);
    for (level, left) in [(9, vec![of_moved_key, of_own_key]), (10, vec![of_own_key])] {
        let (mut log, _) = hardened();
        log.raise(level);
        let account = log.account("ann").id;
        log.change(Actor::Operator, "ann", Change::Rank { account, rank: AccountRole::Administrator }).0.unwrap();
        log.change(Actor::Operator, "ann", Change::AddKey { account, generation: 0, key: new_key(9) }).0.unwrap();
        log.invite(Actor::Key(key(9)), of_moved_key);
        log.invite(Actor::Key(key(1)), of_own_key);
        log.change(Actor::Key(key(9)), "ann", Change::LogOut { account }).0.unwrap();
        log.register(Actor::Anonymous, "uma", 9).unwrap();
        log.change(Actor::Key(key(1)), "ann", Change::Ownership(OwnershipChange::EndOtherAccess { account }))
            .0
            .unwrap();
        assert!(
            log.state.accounts().invitations().map(|(code, _)| *code).eq(left.into_iter().map(key)),
            "level {level}"
        );
    }
}

#[test]
fn the_notice_of_a_password_reset_cannot_be_removed() {
    let (mut log, [ann, ..]) = hardened();
    log.raise(8);
    let account = log.account("ann").id;
    let password = |hash: &str| Change::Password { account, generation: 0, hash: Some(PasswordHash(hash.into())) };
    log.change(Actor::Key(key(1)), "ann", password("own")).0.unwrap();
    assert_eq!(log.state.rooms().notices_of(log.state.accounts(), account), None);
    ["one", "two"].into_iter().for_each(|hash| log.change(Actor::Operator, "ann", password(hash)).0.unwrap());
    let room = log.state.rooms().notices_of(log.state.accounts(), account).unwrap();
    assert_eq!(log.amend(ann, room, 2, Amendment::Deleted), rejected(ErrorCode::NotAuthor));
    for (user, role) in [("ann", None), ("bob", Some(RoomRole::Member))] {
        assert_eq!(log.set_role(ann, room, user, role), rejected(ErrorCode::NotPermitted));
    }
}

fn named(room_name: &str, room: RoomId, key: u8) -> Operation<'static> {
    let post = Operation::Post { room, text: "private".into(), dedup: Some(IdempotencyKey([key; 16])) };
    Operation::Named { name: name(room_name), post: post.into() }
}

#[test]
fn a_stale_name_posts_nothing_and_leaves_the_idempotency_key_unused() {
    let (mut log, [ann, ..]) = hardened();
    log.raise(9);
    let old = log.target(ann, "ops").unwrap();
    let bot = log.add_bot(("ann", 1), 11, "ops").unwrap();
    assert!(is_posted(&log.perform(ann, named("OPS", old, 1))));
    log.rename_room(ann, old, "old");
    assert_eq!(log.perform(ann, named("ops", old, 2)), rejected(ErrorCode::NoSuchRoom));
    let new = log.target(ann, "ops").unwrap();
    assert_eq!(log.perform(ann, named("ops", old, 2)), rejected(ErrorCode::NoSuchRoom));
    assert!(matches!(log.perform(ann, named("ops", new, 2)), Outcome::Posted { room, .. } if room == new));
    assert_eq!(log.perform(bot, named("ops", new, 3)), rejected(ErrorCode::NoSuchRoom));
    assert!(is_posted(&log.perform(bot, named("ops", old, 3))), "a token keeps its room's former name");
}

#[test]
fn a_name_is_also_checked_in_a_cluster_without_accounts() {
    let mut log = TestLog::new();
    log.raise(9);
    let ann = log.open("ann", 1);
    assert_eq!(log.perform(ann, named("ops", LOBBY, 1)), rejected(ErrorCode::NoSuchRoom));
    assert!(is_posted(&log.perform(ann, named("lobby", LOBBY, 1))));
}
