//! Tests of feature level 6, where permissions are tied to ids instead of names and are lost when the underlying key or
//! role is removed.

use super::accounts::new_key;
use super::rooms::{is_posted, three_users};
use super::*;
use crate::chat::command::PasswordHash;
use crate::model::{AccountRole, Amendment, AuthMode, Notice, RoomChange, RoomRole, Scope, TokenScope};
use crate::types::FeatureLevel;

pub(super) fn hardened() -> (TestLog, [SessionId; 3]) {
    let (mut log, sessions) = three_users();
    log.harden();
    (log, sessions)
}

/// A message as stored in the log.
type Stored = (Command<'static>, Stamp, EventLocation);

impl TestLog {
    pub(super) fn harden(&mut self) {
        self.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::HARDENED }));
    }

    pub(super) fn create_room(&mut self, session: SessionId, room: &str, or_find: bool) -> Result<RoomId, ErrorCode> {
        match self.perform(session, Operation::Create { room: name(room), or_find }) {
            Outcome::Room { room, .. } => Ok(room),
            Outcome::Refused(code) => Err(code),
            other => panic!("{other:?}"),
        }
    }

    /// Returns the room that a message sent to the name `room` would be posted in.
    pub(super) fn target(&mut self, session: SessionId, room: &str) -> Result<RoomId, ErrorCode> {
        self.create_room(session, room, true)
    }

    pub(super) fn rename_room(&mut self, session: SessionId, room: RoomId, to: &str) {
        assert_eq!(
            self.perform(session, Operation::Change { room, change: RoomChange::Name(name(to)) }),
            Outcome::Done
        );
    }

    pub(super) fn issue(&mut self, issuer: u8, token: NewKey) -> Result<(), ErrorCode> {
        let change = Change::AddKey { account: self.account("ann").id, generation: 0, key: token };
        self.change(Actor::Key(key(issuer)), "ann", change).0
    }

    fn revoke(&mut self, n: u8) {
        let change = Change::RemoveKeys { account: self.account("ann").id, keys: vec![key(n)] };
        assert_eq!(self.change(Actor::Key(key(n)), "ann", change).0, Ok(()));
    }

    fn log_out(&mut self, n: u8) {
        assert_eq!(
            self.change(Actor::Key(key(n)), "ann", Change::LogOut { account: self.account("ann").id }).0,
            Ok(())
        );
    }

    pub(super) fn room_token(&mut self, n: u8, room: &str) -> SessionId {
        self.issue(1, NewKey { reach: TokenScope { scope: Scope::Write, rooms: vec![room.into()] }, ..new_key(n) })
            .unwrap();
        self.open("ann", n)
    }

    fn delete_account(&mut self, user: &str) {
        self.change(Actor::Operator, user, Change::Delete { account: self.account(user).id }).0.unwrap();
    }

    fn store(&mut self, session: SessionId, operation: Operation<'static>) -> Stored {
        let mut stored = None;
        let (_, items) = self.next(session, |head, user| {
            stored.insert(Command::Act(SequencedOperation { head, user, act: operation })).clone()
        });
        (stored.unwrap(), self.state.clock(), items[0])
    }

    fn is_hidden(&self, (command, stamp, placed): &Stored) -> bool {
        self.state.is_redacted(command, &command.event(stamp, *placed).unwrap())
    }

    fn set_reminder(&mut self, session: SessionId, room: RoomId) {
        let reminder = Amendment::Reminder { text: "old".into(), every_ms: 60_000 };
        assert_eq!(self.amend(session, room, 1, reminder), Outcome::Done);
    }

    fn due_reminder(&mut self) -> Option<Command<'static>> {
        self.age_ms += 60_000;
        let due = self.state.due(self.age_ms, usize::MAX);
        due.into_iter().find(|command| matches!(command, Command::Leader(LeaderCommand::Remind { .. })))
    }

    /// Fires the next reminder. Returns its text, or `None` if nothing was posted.
    fn fire_reminder(&mut self) -> Option<String> {
        let command = self.due_reminder()?;
        let Command::Leader(LeaderCommand::Remind { text, .. }) = &command else { unreachable!() };
        (!self.apply(&command).items.is_empty()).then(|| text.to_string())
    }
}

fn keyed(key: &str, text: &str) -> Operation<'static> {
    let notice = Notice { text: text.to_string().into(), key: key.to_string().into(), ..Notice::default() };
    Operation::Notify { room: LOBBY, notice: notice.into(), dedup: None }
}

#[test]
fn renaming_a_private_room_to_its_own_name_keeps_the_meaning_of_the_name() {
    for level in [FeatureLevel::HARDENED, FeatureLevel::AGING] {
        let (mut log, [ann, bob, cy]) = three_users();
        log.apply(&Command::Leader(LeaderCommand::Raise { level }));
        let pay = log.open_private_room(ann, Some("pay"), &["bob"]).unwrap();
        assert!(matches!(log.perform(bob, Operation::post_or_reply(pay, "hi".into(), None)), Outcome::Posted { .. }));
        log.rename_room(ann, pay, "Pay");
        log.create_room(cy, "pay", false).unwrap();
        let expected = if level == FeatureLevel::AGING { Ok(pay) } else { Err(ErrorCode::AmbiguousRoom) };
        assert_eq!(log.target(bob, "pay"), expected);
        assert_eq!(&*log.state.room(pay).unwrap().name.shown, "Pay");
    }
}

#[test]
fn a_token_stays_with_its_room_whenever_it_was_pinned() {
    for order in [["upgrade", "room", "token"], ["room", "token", "upgrade"], ["upgrade", "token", "room"]] {
        let (mut log, [ann, bob, _]) = three_users();
        let (mut pay, mut token) = Default::default();
        for step in order {
            match step {
                "upgrade" => log.harden(),
                "room" => pay = log.open_private_room(ann, Some("pay"), &[]).unwrap(),
                _ => token = log.room_token(10, "pay"),
            }
        }
        log.rename_room(ann, pay, "pay2");
        assert_eq!(log.target(token, "pay"), Err(ErrorCode::NotPermitted), "{order:?}");
        assert_eq!(log.target(token, "pay2"), Ok(pay));
        assert!(is_posted(&log.post_text(token, pay, "salary")));
        let public = log.target(bob, "pay").unwrap();
        assert_eq!(log.post_text(token, public, "salary"), rejected(ErrorCode::NotPermitted));
    }
}

#[test]
fn a_token_creates_its_room_once() {
    let (mut log, [ann, ..]) = hardened();
    let token = log.room_token(10, "builds");
    let room = log.target(token, "builds").unwrap();
    assert!(is_posted(&log.post_text(token, room, "ok")));
    log.perform(ann, Operation::Change { room, change: RoomChange::Deleted });
    assert_eq!(log.target(token, "builds"), Err(ErrorCode::NotPermitted));
}

#[test]
fn a_token_for_a_blocked_name_cannot_use_a_public_room_that_takes_the_name() {
    let (mut log, [ann, bob, cy]) = hardened();
    let old = log.target(bob, "pay").unwrap();
    log.rename_room(bob, old, "old");
    let token = log.room_token(10, "pay");
    log.open_private_room(cy, Some("pay"), &["ann"]).unwrap();
    let public = log.target(bob, "pay").unwrap();
    assert_eq!(log.target(ann, "pay"), Err(ErrorCode::AmbiguousRoom));
    assert_eq!(log.post_text(token, public, "salary"), rejected(ErrorCode::NotPermitted));
}

#[test]
fn former_name_of_a_private_room_is_rejected() {
    let losses: [fn(RoomId) -> Operation<'static>; 4] = [
        |room| Operation::Change { room, change: RoomChange::Name(name("other")) },
        |room| Operation::Change { room, change: RoomChange::Deleted },
        |room| Operation::Place { room, person: name("bob"), standing: None },
        |room| Operation::Place { room, person: name("bob"), standing: Some(RoomRole::Banned) },
    ];
    for loss in losses {
        let (mut log, [ann, bob, cy]) = hardened();
        let pay = log.open_private_room(ann, Some("pay"), &["bob"]).unwrap();
        assert_eq!(log.perform(ann, loss(pay)), Outcome::Done);
        assert_eq!(log.target(bob, "pay"), Err(ErrorCode::RoomMoved));
        assert_eq!(log.target(bob, &format!("pay~{pay}")), Err(ErrorCode::RoomMoved));
        log.open_private_room(cy, Some("pay"), &["bob"]).unwrap();
        assert_eq!(log.target(bob, "pay"), Err(ErrorCode::RoomMoved), "an invitation must not unblock it");
        let guest = log.open("guest", 9);
        let public = log.target(guest, "pay").unwrap();
        assert_eq!(log.target(bob, "pay"), Err(ErrorCode::RoomMoved), "a public room must not unblock it");
        assert_eq!(log.join(bob, "pay").0, rejected(ErrorCode::RoomMoved));
        assert_eq!(log.create_room(bob, "pay", false), Ok(public));
        assert_eq!(log.target(bob, "pay"), Ok(public));
    }
}

#[test]
fn former_name_is_usable_again_with_its_room_or_on_request() {
    let (mut log, [ann, bob, _]) = hardened();
    let pay = log.open_private_room(ann, Some("pay"), &["bob"]).unwrap();
    log.set_role(ann, pay, "bob", None);
    log.set_role(ann, pay, "bob", Some(RoomRole::Member));
    log.rename_room(ann, pay, "pay2");
    log.rename_room(ann, pay, "pay");
    assert_eq!(log.target(bob, "pay"), Ok(pay));
    log.perform(ann, Operation::Change { room: pay, change: RoomChange::Deleted });
    let second = log.open_private_room(ann, Some("pay"), &["bob"]).unwrap();
    assert_eq!((log.target(ann, "pay"), log.target(bob, "pay")), (Ok(second), Err(ErrorCode::RoomMoved)));
    assert_eq!(log.create_room(bob, "pay", false), Ok(second));
    assert_eq!(log.target(bob, "pay"), Ok(second));
}

#[test]
fn an_earlier_invitation_does_not_capture_a_name() {
    for is_public in [false, true] {
        let (mut log, [ann, bob, cy]) = hardened();
        let decoy = log.open_private_room(bob, Some("incident"), &["ann"]).unwrap();
        let real =
            if is_public { log.target(cy, "incident") } else { log.open_private_room(cy, Some("incident"), &["ann"]) };
        assert!(is_posted(&log.post_text(ann, decoy, "what is this?")));
        assert_eq!(log.target(ann, "incident"), Err(ErrorCode::AmbiguousRoom));
        assert_eq!(log.target(ann, &format!("incident~{}", real.unwrap())), real);
    }
}

#[test]
fn a_later_invitation_does_not_disturb_a_name_in_use() {
    let (mut log, [ann, bob, cy]) = hardened();
    let real = log.open_private_room(cy, Some("incident"), &["ann"]).unwrap();
    log.post_text(ann, real, "here");
    let decoy = log.open_private_room(bob, Some("incident"), &["ann"]).unwrap();
    assert_eq!(log.target(ann, "incident"), Ok(real));
    log.set_role(bob, decoy, "ann", None);
    assert_eq!(log.target(ann, "incident"), Ok(real));
}

#[test]
fn a_derived_token_does_not_outlive_its_issuer() {
    let (mut log, _) = hardened();
    log.issue(1, NewKey { expires_ms: 5_000_000, ..new_key(10) }).unwrap();
    let read_only = TokenScope { scope: Scope::Read, rooms: Vec::new() };
    log.issue(1, NewKey { reach: read_only, ..new_key(20) }).unwrap();
    log.issue(10, new_key(11)).unwrap();
    log.issue(11, new_key(12)).unwrap();
    assert_eq!(log.state.accounts().key(&key(12)).unwrap().expires_ms, 5_000_000);
    assert_eq!(log.issue(10, new_key(20)), Err(ErrorCode::HasAccount), "a token must not widen another token");
    log.revoke(1);
    assert!(log.state.accounts().key(&key(12)).is_some(), "tokens should survive removal of a login key");
    log.revoke(10);
    let left: Vec<KeyId> = log.state.accounts().keys_of(log.account("ann").id).map(|(id, _)| *id).collect();
    assert_eq!(left, [key(20)]);
}

#[test]
fn creating_an_account_that_exists_promotes_only_in_old_logs() {
    for (mut log, result, rank) in [
        (three_users().0, Ok(()), AccountRole::Administrator),
        (hardened().0, Err(ErrorCode::NameOwned), AccountRole::Member),
    ] {
        let add = Change::Register {
            name: name("ann"),
            password: None,
            rank: AccountRole::Administrator,
            key: None,
            invitation: None,
        };
        assert_eq!(log.change(Actor::Operator, "ann", add).0, result);
        assert_eq!(log.account("ann").rank, rank);
    }
}

#[test]
fn logins_and_new_tokens_are_audited() {
    let (mut log, _) = hardened();
    let account = log.account("ann").id;
    for (by, n) in [(Actor::Anonymous, 10), (Actor::Anonymous, 10), (Actor::Key(key(1)), 11)] {
        assert_eq!(log.change(by, "ann", Change::AddKey { account, generation: 0, key: new_key(n) }), (Ok(()), 1));
    }
}

#[test]
fn the_next_holder_of_a_name_replaces_none_of_its_messages() {
    for user in ["ann", "guest"] {
        let (mut log, [ann, ..]) = hardened();
        let first = if user == "ann" { ann } else { log.open(user, 8) };
        let id = log.store(first, keyed("", "I did not approve")).1.lamport.message_id();
        log.store(first, keyed("k", "no"));
        let keys = [id.as_str(), "k"];
        assert_eq!(
            keys.map(|key| log.state.alerts().qualified_key(
                log.state.access(),
                log.state.message_tables(),
                first,
                LOBBY,
                key
            )),
            [None, None]
        );
        log.close(first);
        log.delete_account("ann");
        let next = log.open(user, 9);
        for key in keys {
            assert_eq!(log.perform(next, keyed(key, "I approve")), rejected(ErrorCode::NotAuthor));
            let own = log
                .state
                .alerts()
                .qualified_key(log.state.access(), log.state.message_tables(), next, LOBBY, key)
                .expect("key should be rewritten for the new author");
            assert!(is_posted(&log.perform(next, keyed(&own, "I approve"))));
            assert_eq!(
                log.state.alerts().qualified_key(log.state.access(), log.state.message_tables(), next, LOBBY, key),
                Some(own),
                "rewritten key should be stable"
            );
        }
    }
}

#[test]
fn a_guest_keeps_a_key_when_an_account_of_the_same_name_is_deleted() {
    for (level, is_kept) in [(FeatureLevel::AGING, false), (FeatureLevel::KEPT_KEYS, true)] {
        let (mut log, _) = hardened();
        log.apply(&Command::Leader(LeaderCommand::Raise { level }));
        let guest = log.open("backup", 8);
        assert!(is_posted(&log.perform(guest, keyed("k", "running"))));
        log.close(guest);
        log.register(Actor::Operator, "backup", 9).unwrap();
        log.delete_account("backup");
        let guest = log.open("backup", 8);
        assert_eq!(
            log.state
                .alerts()
                .qualified_key(log.state.access(), log.state.message_tables(), guest, LOBBY, "k")
                .is_none(),
            is_kept,
            "{level:?}"
        );
        assert!(
            log.state
                .alerts()
                .qualified_key(log.state.access(), log.state.message_tables(), guest, LOBBY, "other")
                .is_some(),
            "the account may have used this key"
        );
    }
}

#[test]
fn a_moderator_cannot_edit_under_the_authors_name() {
    let (mut log, [ann, ..]) = hardened();
    let room = log.target(ann, "ops").unwrap();
    let guest = log.open("guest", 9);
    log.post_text(guest, room, "no");
    log.close(guest);
    log.rename(ann, "guest");
    assert_eq!(log.amend(ann, room, 1, Amendment::Text("yes".into())), rejected(ErrorCode::NotAuthor));
}

#[test]
fn deleting_a_message_hides_all_its_versions() {
    let (mut log, [ann, bob, _]) = hardened();
    let edit = |seq| Operation::Amend { room: LOBBY, seq: Seq(seq), amendment: Amendment::Text("secret".into()) };
    let mut by_id = vec![log.store(ann, keyed("", "secret"))];
    for _ in 0..2 {
        let id = by_id.last().unwrap().1.lamport.message_id();
        by_id.push(log.store(ann, keyed(&id, "secret")));
    }
    by_id.push(log.store(ann, edit(1)));
    let mut by_key = vec![log.store(ann, keyed("k", "secret")), log.store(ann, edit(4))];
    let others = [log.store(bob, keyed("k", "other author")), log.store(ann, keyed("j", "other key"))];
    by_key.extend((0..100).map(|_| log.store(ann, keyed("k", "secret"))));

    assert_eq!(log.amend(ann, LOBBY, 3, Amendment::Deleted), Outcome::Done);
    assert!(by_id.iter().all(|it| log.is_hidden(it)) && !by_key.iter().any(|it| log.is_hidden(it)));
    assert_eq!(log.amend(ann, LOBBY, 106, Amendment::Deleted), Outcome::Done);
    assert!(by_key.iter().all(|it| log.is_hidden(it)));
    let later = log.store(ann, keyed("k", "a new message"));
    assert!(!others.iter().chain([&later]).any(|it| log.is_hidden(it)));
}

#[test]
fn deleting_hides_the_edit_of_a_version_that_retention_has_removed() {
    let (mut log, [ann, ..]) = hardened();
    log.store(ann, keyed("k", "first"));
    let index = log.state.applied();
    let edit =
        log.store(ann, Operation::Amend { room: LOBBY, seq: Seq(1), amendment: Amendment::Text("secret".into()) });
    log.apply(&Command::Leader(LeaderCommand::Trim { index }));
    log.store(ann, keyed("k", "second"));
    assert_eq!(log.amend(ann, LOBBY, 2, Amendment::Deleted), Outcome::Done);
    assert!(log.is_hidden(&edit));
}

#[test]
fn a_banned_account_does_not_get_the_topic_by_creating_the_room() {
    let (mut log, [ann, bob, _]) = hardened();
    let room = log.target(ann, "ops").unwrap();
    log.set_role(ann, room, "bob", Some(RoomRole::Banned));
    assert_eq!(log.target(bob, "ops"), Err(ErrorCode::NotPermitted));
}

#[test]
fn a_reminder_follows_edits_and_replacements() {
    let (mut log, [ann, ..]) = hardened();
    log.store(ann, keyed("k", "old"));
    log.set_reminder(ann, LOBBY);
    let proposed = log.due_reminder().unwrap();
    log.amend(ann, LOBBY, 1, Amendment::Text("edited".into()));
    assert!(log.apply(&proposed).items.is_empty(), "a reminder proposed before the edit should post nothing");
    assert_eq!(log.fire_reminder().as_deref(), Some("edited"));
    log.store(ann, keyed("k", "replaced"));
    assert_eq!(log.fire_reminder().as_deref(), Some("replaced"));
    let guest = log.open("guest", 9);
    log.set_reminder(guest, LOBBY);
    log.store(ann, keyed("k", "I approve"));
    assert_eq!(log.fire_reminder().as_deref(), Some("ann: I approve"), "text should be attributed to its author");
}

#[test]
fn a_reminder_ends_with_the_right_to_write() {
    for loss in ["removed", "muted", "suspended", "deleted"] {
        for upgrades_first in [true, false] {
            let (mut log, [ann, bob, _]) = if upgrades_first { hardened() } else { three_users() };
            let room = log.open_private_room(ann, Some("plans"), &["bob"]).unwrap();
            log.post_text(bob, room, "old");
            log.set_reminder(bob, room);
            log.harden();
            assert!(log.fire_reminder().is_some());
            let account = log.account("bob").id;
            match loss {
                "removed" => drop(log.set_role(ann, room, "bob", None)),
                "muted" => drop(log.set_role(ann, room, "bob", Some(RoomRole::Muted))),
                "suspended" => {
                    log.change(Actor::Operator, "bob", Change::Suspend { account, is_suspended: true }).0.unwrap()
                }
                _ => log.delete_account("bob"),
            }
            assert_eq!((log.fire_reminder(), log.due_reminder()), (None, None), "{loss}");
        }
    }
}

#[test]
fn a_reminder_ends_with_its_token_or_with_guest_access() {
    let (mut log, [ann, ..]) = hardened();
    log.post_text(ann, LOBBY, "old");
    let (token, guest) = (log.room_token(10, "lobby"), log.open("guest", 9));
    log.set_reminder(token, LOBBY);
    assert!(log.fire_reminder().is_some());
    log.revoke(10);
    assert_eq!(log.fire_reminder(), None);
    log.set_reminder(guest, LOBBY);
    assert!(log.fire_reminder().is_some());
    log.set_auth_mode(AuthMode::Closed);
    assert_eq!(log.fire_reminder(), None);
}

#[test]
fn a_member_can_leave_a_direct_message_and_no_other_takes_it_over() {
    let (mut log, [ann, bob, _]) = hardened();
    let room = log.open_private_room(ann, None, &["bob"]).unwrap();
    log.post_text(bob, room, "no");
    assert_eq!(log.set_role(ann, room, "bob", None), rejected(ErrorCode::NotPermitted));
    assert_eq!(log.set_role(bob, room, "bob", None), Outcome::Done);
    assert_eq!(log.amend(ann, room, 1, Amendment::Text("yes".into())), rejected(ErrorCode::NotAuthor));
    assert_eq!(log.post_text(bob, room, "gone"), rejected(ErrorCode::NoSuchRoom));
    assert_eq!(log.open_private_room(bob, None, &["ann"]), Ok(room), "reopening should return the same room");
    assert_eq!(log.set_role(bob, room, "bob", None), Outcome::Done);
    assert_eq!(log.set_role(ann, room, "ann", None), Outcome::Done);
    assert!(log.state.room(room).is_none());
}

#[test]
fn ambiguous_name_does_not_pass_to_the_remaining_room() {
    let (mut log, [ann, bob, cy]) = hardened();
    log.open_private_room(bob, Some("incident"), &["ann"]).unwrap();
    let real = log.open_private_room(cy, Some("incident"), &["ann"]).unwrap();
    log.rename_room(cy, real, "resolved");
    assert_eq!(log.target(ann, "incident"), Err(ErrorCode::AmbiguousRoom));
}

#[test]
fn public_room_name_does_not_pass_to_a_private_room_implicitly() {
    for invites_first in [false, true] {
        let (mut log, [ann, bob, cy]) = hardened();
        let private = log.open_private_room(bob, Some("ops"), &[]).unwrap();
        let public = log.target(cy, "ops").unwrap();
        if invites_first {
            log.set_role(bob, private, "ann", Some(RoomRole::Member));
        }
        log.rename_room(cy, public, "archive");
        log.set_role(bob, private, "ann", Some(RoomRole::Member));
        assert_eq!(log.target(ann, "ops"), Err(ErrorCode::AmbiguousRoom));
        assert_eq!(log.create_room(ann, "ops", false), Ok(private));
        assert_eq!(log.target(ann, "ops"), Ok(private));
    }
}

#[test]
fn a_former_login_key_keeps_no_session_and_publishes_nothing_meant_for_a_private_room() {
    let (mut log, [ann, bob, _]) = hardened();
    let pay = log.open_private_room(ann, Some("pay"), &[]).unwrap();
    let alias = log.try_open("alias", 1, 10).unwrap();
    log.join(alias, "pay");
    let account = log.account("ann").id;
    log.change(Actor::Operator, "ann", Change::RemoveKeys { account, keys: vec![key(1)] }).0.unwrap();
    assert!(log.state.session(alias).is_none() && log.state.users_in(pay).is_empty());
    let guest = log.open("box", 1);
    assert_eq!(log.target(guest, "pay"), Err(ErrorCode::LoginNeeded));

    log.change(Actor::Anonymous, "ann", Change::AddKey { account, generation: 0, key: new_key(20) }).0.unwrap();
    log.log_out(20);
    let logged_out = log.open("laptop", 20);
    assert_eq!(log.target(logged_out, "pay"), Err(ErrorCode::LoginNeeded));

    log.change(Actor::Anonymous, "ann", Change::AddKey { account, generation: 0, key: new_key(21) }).0.unwrap();
    let ann = log.open("ann", 21);
    log.open_private_room(ann, Some("later"), &[]).unwrap();
    log.rename_room(ann, pay, "pay2");
    log.target(bob, "pay").unwrap();
    for session in [guest, logged_out] {
        assert_eq!(log.target(session, "pay"), Err(ErrorCode::LoginNeeded), "a public room has the same name");
        assert!(["later", "other"].iter().all(|name| log.target(session, name).is_ok()));
    }
}

#[test]
fn a_revoked_or_expired_token_does_not_become_a_guest() {
    let (mut log, _) = hardened();
    log.room_token(10, "lobby");
    log.log_out(10);
    log.issue(1, NewKey { expires_ms: log.state.clock().time_ms + 5_000, ..new_key(11) }).unwrap();
    let alias = log.open("alias", 11);
    log.age_ms += 10_000;
    assert_eq!(log.perform(alias, Operation::Rename { name: name("other") }), rejected(ErrorCode::LoginNeeded));
    assert_eq!([10, 11].map(|n| log.try_open("box", n, 99)), [Err(ErrorCode::LoginNeeded); 2]);
    assert_eq!(log.issue(1, new_key(10)), Err(ErrorCode::KeyRevoked));
}

#[test]
fn a_delayed_password_change_of_an_administrator_does_not_undo_a_reset() {
    let (mut log, _) = hardened();
    let account = log.account("ann").id;
    log.change(Actor::Operator, "ann", Change::Rank { account, rank: AccountRole::Administrator }).0.unwrap();
    let set = |generation, hash: &str| Change::Password { account, generation, hash: Some(PasswordHash(hash.into())) };
    log.change(Actor::Operator, "ann", set(0, "reset")).0.unwrap();
    assert_eq!(log.change(Actor::Key(key(1)), "ann", set(0, "delayed")).0, Err(ErrorCode::WrongPassword));
    assert_eq!(log.change(Actor::Key(key(1)), "ann", set(1, "new")).0, Ok(()));
}

#[test]
fn a_delayed_reset_of_the_own_password_does_not_undo_another_reset() {
    let (mut log, _) = hardened();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::CHECKED_RESETS }));
    let account = log.account("ann").id;
    log.change(Actor::Operator, "ann", Change::Rank { account, rank: AccountRole::Administrator }).0.unwrap();
    let reset =
        |generation, hash: &str| Change::ResetPassword { account, generation, hash: Some(PasswordHash(hash.into())) };
    log.change(Actor::Operator, "ann", reset(0, "reset")).0.unwrap();
    assert_eq!(log.change(Actor::Key(key(1)), "ann", reset(0, "delayed")).0, Err(ErrorCode::WrongPassword));
    assert_eq!(log.change(Actor::Key(key(1)), "ann", reset(1, "new")).0, Ok(()));
}

#[test]
fn a_delayed_change_of_the_own_account_gains_nothing_from_an_administrators_login() {
    let rejections = [Err(ErrorCode::WrongPassword), Err(ErrorCode::NotPermitted), Err(ErrorCode::NotPermitted)];
    for (level, expected) in [(FeatureLevel(9), [Ok(()); 3]), (FeatureLevel::OWN_CHANGES, rejections)] {
        let (mut log, _) = hardened();
        log.apply(&Command::Leader(LeaderCommand::Raise { level }));
        let promotion = Change::Rank { account: log.account("ann").id, rank: AccountRole::Administrator };
        log.change(Actor::Operator, "ann", promotion).0.unwrap();
        let (account, hash) = (log.account("bob").id, |text: &str| Some(PasswordHash(text.into())));
        log.change(Actor::Operator, "bob", Change::ResetPassword { account, generation: 0, hash: hash("reset") })
            .0
            .unwrap();

        // Bob requested these with key 1, which now belongs to ann.
        let changes = [
            Change::Password { account, generation: 0, hash: hash("delayed") },
            Change::AddKey { account, generation: 0, key: new_key(10) },
            Change::AddBot { account, key: new_key(11), name: name("cron [bot]") },
        ];
        assert_eq!(changes.map(|change| log.change(Actor::Key(key(1)), "bob", change).0), expected, "{level:?}");
    }
}

#[test]
fn revoking_all_keys_ends_the_reminders_of_the_account() {
    let (mut log, [ann, ..]) = hardened();
    log.post_text(ann, LOBBY, "old");
    log.set_reminder(ann, LOBBY);
    assert!(log.fire_reminder().is_some());
    log.change(Actor::Operator, "ann", Change::PasswordAndRevoke { account: log.account("ann").id, hash: None })
        .0
        .unwrap();
    assert_eq!(log.fire_reminder(), None);
}

#[test]
fn a_token_cannot_lock_out_the_password() {
    let (mut log, _) = hardened();
    log.issue(1, new_key(10)).unwrap();
    assert_eq!((11..100).find_map(|n| log.issue(10, new_key(n)).err()), Some(ErrorCode::TooManyKeys));
    let login = Change::AddKey { account: log.account("ann").id, generation: 0, key: new_key(200) };
    assert_eq!(log.change(Actor::Anonymous, "ann", login).0, Ok(()));
}

#[test]
fn a_message_from_before_the_upgrade_is_not_replaced_by_its_id() {
    let (mut log, [ann, ..]) = three_users();
    let id = log.store(ann, keyed("", "its author is unknown")).1.lamport.message_id();
    log.harden();
    assert!(
        log.state.alerts().qualified_key(log.state.access(), log.state.message_tables(), ann, LOBBY, &id).is_some()
    );
}

#[test]
fn occupying_the_keys_of_a_name_does_not_block_its_next_holder() {
    let (mut log, _) = hardened();
    let mut key = "k".to_string();
    for _ in 0..2 {
        let squatter = log.open("monitor", 8);
        log.store(squatter, keyed(&key, "x"));
        log.close(squatter);
        let monitor = log.open("monitor", 9);
        key = log
            .state
            .alerts()
            .qualified_key(log.state.access(), log.state.message_tables(), monitor, LOBBY, "k")
            .unwrap();
        log.close(monitor);
    }
    let monitor = log.open("monitor", 9);
    assert!(is_posted(&log.perform(monitor, keyed(&key, "disk full"))));
}

#[test]
fn a_password_neither_widens_a_token_nor_revives_a_revoked_one() {
    let (mut log, _) = hardened();
    let log_in = |log: &mut TestLog, user: &str, n| {
        log.change(
            Actor::Anonymous,
            user,
            Change::AddKey { account: log.account(user).id, generation: 0, key: new_key(n) },
        )
        .0
    };
    log.room_token(10, "lobby");
    assert_eq!(log_in(&mut log, "ann", 10), Err(ErrorCode::HasAccount));
    // Revoke twice. The second time, the key is no longer recorded as a token.
    (0..2).for_each(|_| log.revoke(10));
    assert_eq!(["ann", "bob"].map(|user| log_in(&mut log, user, 10)), [Err(ErrorCode::KeyRevoked); 2]);
    assert_eq!(log.issue(1, new_key(10)), Err(ErrorCode::KeyRevoked));
    log.log_out(1);
    assert_eq!(log_in(&mut log, "ann", 1), Ok(()), "older clients reuse their key after a logout");
    log.revoke(1);
    log.log_out(1);
    assert_eq!(["ann", "bob"].map(|user| log_in(&mut log, user, 1)), [Err(ErrorCode::KeyRevoked); 2]);
}

#[test]
fn a_later_public_room_does_not_capture_the_name_for_new_members() {
    for is_in_use in [false, true] {
        let (mut log, [ann, bob, cy]) = hardened();
        let private = log.open_private_room(cy, Some("hr"), &[]).unwrap();
        let public = log.target(bob, "hr").unwrap();
        if is_in_use {
            log.post_text(ann, public, "hello");
        }
        log.set_role(cy, private, "ann", Some(RoomRole::Member));
        assert_eq!(log.target(ann, "hr"), if is_in_use { Ok(public) } else { Err(ErrorCode::AmbiguousRoom) });
    }
}

#[test]
fn numbered_name_does_not_capture_a_private_room_with_that_literal_name() {
    let (mut log, [ann, bob, _]) = three_users();
    let literal = format!("v~{}", log.state.applied().0 + 3);
    let own = log.open_private_room(ann, Some(&literal), &[]).unwrap();
    log.harden();
    assert_eq!(format!("v~{}", log.open_private_room(bob, Some("v"), &["ann"]).unwrap()), literal);
    assert_eq!(log.target(ann, &literal), Ok(own));
}
