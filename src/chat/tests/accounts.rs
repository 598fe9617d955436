//! Tests of accounts: name ownership, permissions, and the effects of changing them.

use super::*;
use crate::chat::accounts::Account;
use crate::chat::authorization::AUDIT_ROOM;
use crate::model::{AccountRole, AuthMode, Scope, TokenScope};
use crate::types::{AccountId, FeatureLevel, Network, Origin, ServerId};

impl TestLog {
    pub(super) fn change(&mut self, by: Actor, name: &str, change: Change) -> (Result<(), ErrorCode>, usize) {
        let author = if by == Actor::Operator { "root" } else { name }.to_string().into();
        let ticket = self.state.applied().0;
        let command = AccountCommand { ticket, by, author, name: name.to_string().into(), change };
        let applied = self.apply(&Command::Account(command.into()));
        match applied.result {
            Reply::Account { result, .. } => (result, applied.items.len()),
            other => panic!("expected Reply::Account, got {other:?}"),
        }
    }

    pub(super) fn register(&mut self, by: Actor, user: &str, holder: u8) -> Result<(), ErrorCode> {
        let key = Some(new_key(holder));
        let (name, rank, password, invitation) = (name(user), AccountRole::Member, None, None);
        self.change(by, user, Change::Register { name, password, rank, key, invitation }).0
    }

    pub(super) fn account(&self, user: &str) -> &Account {
        self.state.accounts().named(user).expect("account should exist")
    }

    pub(super) fn set_auth_mode(&mut self, auth: AuthMode) {
        self.apply(&Command::Leader(LeaderCommand::Admit { auth }));
    }
}

pub(super) fn new_key(n: u8) -> NewKey {
    NewKey { id: key(n), label: "laptop".into(), reach: TokenScope::default(), expires_ms: 0 }
}

#[test]
fn account_reserves_its_name_without_a_session() {
    let mut log = TestLog::new();
    let ann = log.open("Ann", 1);
    assert_eq!(
        log.register(Actor::Anonymous, "ann", 2),
        Err(ErrorCode::NameTaken),
        "a name that a guest holds should not be available"
    );
    assert_eq!(log.register(Actor::Anonymous, "ann", 1), Ok(()));
    assert_eq!(log.register(Actor::Anonymous, "ann", 1), Ok(()), "a retry should succeed");
    assert!(matches!(log.post_text(ann, LOBBY, "still here"), Outcome::Posted { .. }));
    log.close(ann);
    assert_eq!(log.try_open("ann", 2, 2), Err(ErrorCode::NameOwned));
    assert_eq!(log.register(Actor::Anonymous, "bob", 1), Err(ErrorCode::HasAccount));
    log.try_open("ann", 1, 3).expect("the account's key should get its name");
}

#[test]
fn every_key_of_an_account_can_use_its_name_until_removed() {
    let mut log = TestLog::new();
    log.register(Actor::Anonymous, "ann", 1).unwrap();
    let account = log.account("ann").id;
    let add = |generation, n| Change::AddKey { account, generation, key: new_key(n) };
    assert_eq!(
        log.change(Actor::Anonymous, "ann", add(1, 2)).0,
        Err(ErrorCode::WrongPassword),
        "password generation does not match"
    );
    assert_eq!(log.change(Actor::Key(key(9)), "ann", add(0, 2)).0, Err(ErrorCode::LoginNeeded));
    assert_eq!(log.change(Actor::Anonymous, "ann", add(0, 2)).0, Ok(()));
    let (home, work) = (log.open("ann", 1), log.try_open("ann", 2, 2).unwrap());
    log.join(home, "lobby");
    log.join(work, "lobby");
    let remove = |n| Change::RemoveKeys { account, keys: vec![key(n)] };
    assert_eq!(log.change(Actor::Key(key(1)), "ann", remove(2)), (Ok(()), 0), "the other session is still in the room");
    assert!(log.state.session(work).is_none() && log.state.session(home).is_some());
    assert_eq!(log.try_open("ann", 2, 4), Err(ErrorCode::NameOwned));
    assert_eq!(log.change(Actor::Key(key(1)), "ann", remove(1)), (Ok(()), 1), "the last session should leave the room");
    assert_eq!(log.state.users_in(LOBBY), Vec::<String>::new());
}

#[test]
fn suspended_or_deleted_account_loses_access() {
    let mut log = TestLog::new();
    log.register(Actor::Anonymous, "ann", 1).unwrap();
    let account = log.account("ann").id;
    let ann = log.open("ann", 1);
    log.join(ann, "lobby");
    let suspend = |is_suspended| Change::Suspend { account, is_suspended };
    assert_eq!(log.change(Actor::Key(key(1)), "ann", suspend(true)).0, Err(ErrorCode::NotPermitted));
    // One leave event in the lobby and one audit entry.
    assert_eq!(log.change(Actor::Operator, "ann", suspend(true)), (Ok(()), 2));
    assert_eq!(log.try_open("ann", 1, 2), Err(ErrorCode::Suspended));
    assert_eq!(log.try_open("other", 1, 2), Err(ErrorCode::Suspended));
    assert_eq!(
        log.change(Actor::Operator, "ann", suspend(true)),
        (Ok(()), 0),
        "a repeated change should produce no events"
    );
    assert_eq!(log.change(Actor::Operator, "ann", suspend(false)).0, Ok(()));
    log.try_open("ann", 1, 3).expect("account should be reinstated");
    assert_eq!(log.change(Actor::Operator, "ann", Change::Delete { account }).0, Ok(()));
    log.try_open("ann", 2, 4).expect("name should be free");
}

#[test]
fn stricter_auth_mode_restricts_existing_guests() {
    let mut log = TestLog::new();
    let guest = log.open("guest", 1);
    log.register(Actor::Anonymous, "ann", 2).unwrap();
    let ann = log.try_open("someone", 2, 2).unwrap();
    assert_eq!(&*log.state.session(ann).unwrap().name.shown, "someone", "open mode should keep the requested name");
    log.set_auth_mode(AuthMode::Accounts);
    assert_eq!(log.post_text(guest, LOBBY, "hello"), Outcome::Refused(ErrorCode::LoginNeeded));
    assert_eq!(log.try_open("other", 3, 3), Err(ErrorCode::LoginNeeded));
    let ann = log.try_open("someone", 2, 4).unwrap();
    assert_eq!(&*log.state.session(ann).unwrap().name.shown, "ann", "the account's name should be enforced");
    assert_eq!(log.rename(ann, "bob").0, Outcome::Refused(ErrorCode::NotPermitted));
    assert!(matches!(log.post_text(ann, LOBBY, "hello"), Outcome::Posted { .. }));
    assert_eq!(log.register(Actor::Anonymous, "bob", 3), Err(ErrorCode::BadInvitation));
}

#[test]
fn account_name_overrides_a_guessed_name() {
    let mut log = TestLog::new();
    log.register(Actor::Anonymous, "ann", 1).unwrap();
    let open = |is_guess, n| OpenCommand {
        name: name("root"),
        key: key(1),
        secret: SecretHash([n; 16]),
        is_guess,
        ..OpenCommand::default()
    };
    for (is_guess, expected) in [(true, "ann"), (false, "root")] {
        let n = 1 + u8::from(is_guess);
        let Reply::Opened { result: Ok(id), .. } = log.apply(&Command::Open(open(is_guess, n))).result else {
            panic!("session should have been opened");
        };
        assert_eq!(&*log.state.session(id).unwrap().name.shown, expected);
    }
}

#[test]
fn token_is_limited_by_its_scope_and_expiry() {
    let mut log = TestLog::new();
    log.register(Actor::Anonymous, "ann", 1).unwrap();
    let account = log.account("ann").id;
    let ann = log.open("ann", 1);
    log.next(ann, |head, user| {
        Command::Act(SequencedOperation { head, user, act: Operation::Create { room: name("ops"), or_find: false } })
    });
    let ops = log.state.room_named(None, "ops").unwrap().id;
    let token_scope = TokenScope { scope: Scope::Write, rooms: vec!["ops".into()] };
    let expires_ms = log.state.clock().time_ms + 50;
    let token = NewKey { id: key(2), label: "ci".into(), reach: token_scope, expires_ms };
    assert_eq!(log.change(Actor::Key(key(1)), "ann", Change::AddKey { account, generation: 0, key: token }).0, Ok(()));
    let ci = log.try_open("ann", 2, 2).unwrap();
    assert!(matches!(log.post_text(ci, ops, "built"), Outcome::Posted { .. }));
    assert_eq!(log.post_text(ci, LOBBY, "hello"), Outcome::Refused(ErrorCode::NotPermitted));
    let more = Change::AddKey { account, generation: 0, key: new_key(3) };
    assert_eq!(
        log.change(Actor::Key(key(2)), "ann", more).0,
        Err(ErrorCode::NotPermitted),
        "a restricted token must not issue tokens"
    );
    log.age_ms += 100;
    assert_eq!(
        log.post_text(ci, ops, "too late"),
        Outcome::Refused(ErrorCode::LoginNeeded),
        "an expired token must not post as a guest"
    );
}

#[test]
fn invitation_is_limited_by_uses_and_expiry() {
    let mut log = TestLog::new();
    log.set_auth_mode(AuthMode::Closed);
    let code = key(77);
    let expires_ms = log.state.clock().time_ms + 1000;
    let invite = Change::Invite { code, uses: 2, expires_ms };
    assert_eq!(log.change(Actor::Anonymous, "", invite.clone()).0, Err(ErrorCode::LoginNeeded));
    assert_eq!(log.change(Actor::Operator, "", invite.clone()).0, Ok(()));
    let register = |log: &mut TestLog, user: &str, n| {
        let (name, key, invitation) = (name(user), Some(new_key(n)), Some(code));
        log.change(
            Actor::Anonymous,
            user,
            Change::Register { name, password: None, rank: AccountRole::Member, key, invitation },
        )
        .0
    };
    assert_eq!(
        [register(&mut log, "ann", 1), register(&mut log, "ann", 1)],
        [Ok(()); 2],
        "a retry should consume only one use"
    );
    assert_eq!(register(&mut log, "bob", 2), Ok(()));
    assert_eq!(register(&mut log, "cy", 3), Err(ErrorCode::BadInvitation));
    log.change(Actor::Operator, "", invite).0.unwrap();
    log.age_ms += 2000;
    assert_eq!(register(&mut log, "cy", 3), Err(ErrorCode::BadInvitation));
}

#[test]
fn administrative_changes_are_written_to_the_audit_log() {
    let mut log = TestLog::new();
    let add =
        |user: &str, rank| Change::Register { name: name(user), password: None, rank, key: None, invitation: None };
    assert_eq!(log.change(Actor::Operator, "ann", add("ann", AccountRole::Administrator)), (Ok(()), 1));
    assert_eq!(
        log.change(Actor::Operator, "ann", add("ann", AccountRole::Administrator)),
        (Ok(()), 0),
        "a retry should not be audited"
    );
    let audit_room = log.state.room_named(None, AUDIT_ROOM).unwrap().clone();
    assert_eq!((audit_room.position, audit_room.seq), (Position(1), Seq(1)));
    // Changes to an administrator's own account are audited too, except for changes to their own keys.
    let account = log.account("ann").id;
    assert_eq!(
        log.change(Actor::Operator, "ann", Change::AddKey { account, generation: 0, key: new_key(7) }),
        (Ok(()), 1)
    );
    let ann = Actor::Key(key(7));
    assert_eq!(log.change(ann, "ann", Change::AddKey { account, generation: 0, key: new_key(8) }), (Ok(()), 0));
    assert_eq!(log.change(ann, "ann", Change::Rank { account, rank: AccountRole::Member }), (Ok(()), 1));
    // Adding an existing account raises its role to the requested one, but never lowers it.
    assert_eq!(log.change(Actor::Operator, "ann", add("ann", AccountRole::Administrator)), (Ok(()), 1));
    assert_eq!(log.change(Actor::Operator, "ann", add("ann", AccountRole::Member)), (Ok(()), 0));
    assert_eq!(log.account("ann").rank, AccountRole::Administrator);
    let guest = log.open("guest", 1);
    assert_eq!(log.post_text(guest, audit_room.id, "me too"), Outcome::Refused(ErrorCode::NotPermitted));
    assert_eq!(log.change(Actor::Operator, "nobody", Change::Delete { account: AccountId(99) }), (Ok(()), 0));
}

#[test]
fn sessions_and_rooms_are_limited_per_network() {
    let mut log = TestLog::new();
    let open = |log: &mut TestLog, n: u32, origin| {
        let mut secret = [0; 16];
        secret[..4].copy_from_slice(&n.to_le_bytes());
        let (name, secret) = (name(&format!("user{n}")), SecretHash(secret));
        match log
            .apply(&Command::Open(OpenCommand { name, key: key(1), secret, origin, ..OpenCommand::default() }))
            .result
        {
            Reply::Opened { result, .. } => result,
            other => panic!("{other:?}"),
        }
    };
    let limit = limits::SESSIONS_PER_ORIGIN_MAX;
    let first = open(&mut log, 1, Origin(9)).unwrap();
    for n in 2..=limit {
        open(&mut log, n, Origin(9)).unwrap();
    }
    assert_eq!(open(&mut log, limit + 1, Origin(9)), Err(ErrorCode::TooManySessions));
    open(&mut log, limit + 2, Origin(0)).expect("local sessions should not be limited");
    open(&mut log, limit + 3, Origin(8)).expect("other networks should not be affected");
    log.close(first);
    let session = open(&mut log, limit + 4, Origin(9)).expect("closing a session should free its slot");
    let create = |log: &mut TestLog, room: u32| {
        let operation = Operation::Create { room: name(&format!("room{room}")), or_find: false };
        log.next(session, |head, user| Command::Act(SequencedOperation { head, user, act: operation })).0
    };
    for room in 0..limits::ROOMS_PER_ORIGIN_MAX {
        assert!(matches!(create(&mut log, room), Outcome::Room { created: true, .. }), "{room}");
    }
    assert_eq!(create(&mut log, u32::MAX), Outcome::Refused(ErrorCode::TooManyOwnRooms));
}

#[test]
fn delayed_retry_does_not_undo_a_later_change() {
    let mut log = TestLog::new();
    log.register(Actor::Anonymous, "ann", 1).unwrap();
    let account = log.account("ann").id;
    let mut suspend = |ticket, is_suspended| {
        let change = Change::Suspend { account, is_suspended };
        let (by, author, name) = (Actor::Operator, "root".into(), "ann".into());
        let applied = log.apply(&Command::Account(AccountCommand { ticket, by, author, name, change }.into()));
        assert_eq!(applied.result, Reply::Account { ticket, result: Ok(()) });
        log.account("ann").is_suspended
    };
    assert!(suspend(101, true) && !suspend(102, false));
    assert!(!suspend(101, true), "the delayed retry should have no effect");
    assert!(suspend(103, true));
}

#[test]
fn network_ban_lasts_until_lifted_or_expired() {
    let mut log = TestLog::new();
    let network: Network = "192.0.2.0/24".parse().unwrap();
    let from = Origin::of("192.0.2.7".parse().unwrap());
    let expires_ms = log.state.clock().time_ms + 1000;
    let ban = |expires_ms| Change::Ban { network, expires_ms };
    assert_eq!(log.change(Actor::Anonymous, "", ban(0)).0, Err(ErrorCode::LoginNeeded));
    assert_eq!(log.change(Actor::Operator, "", ban(expires_ms)), (Ok(()), 1));
    let is_banned = |log: &TestLog, now_ms| log.state.bans().is_banned(from, now_ms);
    assert!(is_banned(&log, expires_ms - 1) && !is_banned(&log, expires_ms));
    assert_eq!(log.change(Actor::Operator, "", ban(0)), (Ok(()), 1), "the ban should be extended");
    assert_eq!(log.change(Actor::Operator, "", ban(0)), (Ok(()), 0));
    assert!(is_banned(&log, u64::MAX) && !log.state.bans().is_banned(Origin(0), 0));
    let unban = || Change::Unban { network };
    assert_eq!(
        [log.change(Actor::Operator, "", unban()), log.change(Actor::Operator, "", unban())],
        [(Ok(()), 1), (Ok(()), 0)]
    );
    assert!(!is_banned(&log, 0));
    for n in 0..=limits::BANS_MAX {
        let network = format!("10.0.{}.{}", n / 256, n % 256).parse().unwrap();
        let expected = if n < limits::BANS_MAX { Ok(()) } else { Err(ErrorCode::BansFull) };
        assert_eq!(log.change(Actor::Operator, "", Change::Ban { network, expires_ms: 0 }).0, expected);
    }
}

#[test]
fn a_membership_entry_is_audited_once_and_its_ids_are_remembered() {
    let mut log = TestLog::new();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::MEMBERSHIP }));
    let id = |n: u64| ServerId::new(&format!("s{n}")).unwrap();
    let mut audit = |entry, n| {
        let (entry, members, author, text) = (LogIndex(entry), vec![id(0), id(n)], "ann".into(), "added".into());
        log.apply(&Command::Leader(LeaderCommand::AuditMembers { entry, members, author, text })).items.len()
    };
    assert_eq!([audit(2, 1), audit(2, 1), audit(1, 1), audit(99, 1)], [1, 0, 0, 0]);
    assert!((3..100).all(|n| audit(n, n) == 1));
    let known = &log.state.cluster().member_audit().known;
    assert_eq!(known.len(), limits::KNOWN_MEMBERS_MAX);
    assert!(known.contains(&id(0)) && known.contains(&id(98)) && !known.contains(&id(3)), "{known:?}");
    assert_eq!(log.state.room_named(None, AUDIT_ROOM).map(|room| room.seq), Some(Seq(98)));
    assert_eq!(super::snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
}
