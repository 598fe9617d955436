//! Example-based tests of the state machine's guarantees. Randomized tests are in [`random`].

mod accounts;
mod identities;
mod image;
mod outsiders;
mod random;
mod rooms;
mod shares;

use crate::chat::command::{LeaderCommand, Open, ServerCommand};
use crate::talk::{Act, Numbered};
use crate::talk::{Code, DedupKey, Head, Name, Outcome};
use std::borrow::Cow;

use super::command::*;
use super::*;
use crate::limits;
use crate::types::{ClientSeq, Lamport, LogIndex, Position, RoomId, Seq, ServerId, SessionId};

const LOBBY: RoomId = RoomId::LOBBY;

fn name(shown: &str) -> Name {
    Name::new(shown, &shown.to_lowercase())
}

fn key(n: u8) -> KeyId {
    KeyId([n; 16])
}

/// A test harness that applies each command as the next log entry, one millisecond of log age after the previous one.
struct Log {
    state: State,
    age_ms: u64,
}

impl Log {
    fn new() -> Log {
        let mut state = State::new();
        state.skip(LogIndex(1));
        Log { state, age_ms: 0 }
    }

    fn stamp(&self) -> Stamp {
        Stamp { lamport: Lamport(self.state.applied().0 + 100), time_ms: 1_000_000 + self.age_ms, age_ms: self.age_ms }
    }

    fn apply(&mut self, command: &Command) -> Applied {
        self.age_ms += 1;
        let stamp = self.stamp();
        self.state.apply(self.state.applied().next(), &stamp, command)
    }

    fn try_open(&mut self, user: &str, holder: u8, secret: u8) -> Result<SessionId, Code> {
        let command = Command::Open(Open {
            name: name(user),
            key: key(holder),
            secret: SecretHash([secret; 16]),
            lamport: Lamport(0),
            ..Open::default()
        });
        match self.apply(&command).result {
            Reply::Opened { result, .. } => result,
            other => panic!("expected Reply::Opened, got {other:?}"),
        }
    }

    fn open(&mut self, user: &str, n: u8) -> SessionId {
        self.try_open(user, n, n).expect("name should be free")
    }

    /// Applies the session's next command, which `make` builds from its header and name. Returns the outcome and
    /// events.
    fn next(
        &mut self,
        id: SessionId,
        make: impl FnOnce(Head, Cow<'static, str>) -> Command<'static>,
    ) -> (Outcome, Vec<(RoomId, Position, Seq)>) {
        let session = self.state.session(id).expect("session should be open");
        let command = make(head(id, session.last.0 + 1), session.name.shown.to_string().into());
        let applied = self.apply(&command);
        (outcome(&applied), applied.items.to_vec())
    }

    fn say(&mut self, id: SessionId, room: RoomId, text: &str) -> Outcome {
        let text = text.to_string().into();
        self.next(id, |head, user| Command::Act(Numbered { head, user, act: Act::Post { room, text, dedup: None } })).0
    }

    fn join(&mut self, id: SessionId, room: &str) -> (Outcome, usize) {
        let room = name(room);
        let (outcome, items) =
            self.next(id, |head, user| Command::Act(Numbered { head, user, act: Act::Join { room } }));
        (outcome, items.len())
    }

    fn leave(&mut self, id: SessionId, room: RoomId) -> (Outcome, usize) {
        let (outcome, items) =
            self.next(id, |head, user| Command::Act(Numbered { head, user, act: Act::Leave { room } }));
        (outcome, items.len())
    }

    fn rename(&mut self, id: SessionId, to: &str) -> (Outcome, usize) {
        let name = name(to);
        let (outcome, items) =
            self.next(id, |head, user| Command::Act(Numbered { head, user, act: Act::Rename { name } }));
        (outcome, items.len())
    }

    fn close(&mut self, id: SessionId) -> (Outcome, usize) {
        let (outcome, items) = self.next(id, |head, user| Command::Act(Numbered { head, user, act: Act::Close }));
        (outcome, items.len())
    }

    fn touch(&mut self, id: SessionId) {
        let server = ServerId::new("valid server id").expect("an id");
        self.apply(&Command::Server(ServerCommand::Touch { server, sessions: vec![id] }));
    }

    /// Applies due commands, as a leader would, until none are left.
    fn settle(&mut self) -> Vec<Applied> {
        let mut all = Vec::new();
        // Far more rounds than any test needs, so that a command that stays due fails the test instead of hanging it.
        for _ in 0..10_000 {
            let due = self.state.due(self.age_ms, 3);
            if due.is_empty() {
                return all;
            }
            for command in due {
                let stamp = self.stamp();
                all.push(self.state.apply(self.state.applied().next(), &stamp, &command));
            }
        }
        panic!("commands are still due: {:?}", self.state.due(self.age_ms, 3));
    }
}

fn head(session: SessionId, seq: u64) -> Head {
    Head { session, seq: ClientSeq(seq), ..Head::default() }
}

fn post(id: SessionId, seq: u64, user: &str) -> Command<'_> {
    Command::Act(Numbered {
        head: head(id, seq),
        user: user.into(),
        act: Act::Post { room: LOBBY, text: "hello".into(), dedup: None },
    })
}

fn fate(applied: &Applied) -> ActFate {
    match &applied.result {
        Reply::Act { fate, .. } => fate.clone(),
        other => panic!("expected a reply to the session, got {other:?}"),
    }
}

fn outcome(applied: &Applied) -> Outcome {
    match fate(applied) {
        ActFate::Outcome(outcome) => outcome,
        other => panic!("expected an outcome, got {other:?}"),
    }
}

fn refused(code: Code) -> Outcome {
    Outcome::Refused(code)
}

// --- Exactly once -------------------------------------------------------------------------------

#[test]
fn retry_returns_the_first_outcome_and_posts_nothing() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    let first = log.apply(&post(ann, 1, "ann"));
    assert_eq!(*first.items, [(LOBBY, Position(1), Seq(1))]);
    let again = log.apply(&post(ann, 1, "ann"));
    assert_eq!(fate(&again), fate(&first));
    assert!(again.items.is_empty());
    assert_eq!(log.state.messages(), 1);
    assert_eq!(log.state.outcome(ann, ClientSeq(1)), Some(&outcome(&first)));
}

#[test]
fn sequence_gap_is_not_skipped() {
    // If operations up to 10 are lost with a leader and 11 reaches the next one, accepting it would acknowledge them.
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    log.apply(&post(ann, 1, "ann"));
    let ahead = log.apply(&post(ann, 11, "ann"));
    assert_eq!(fate(&ahead), ActFate::Gap { expected: ClientSeq(2) });
    assert!(ahead.items.is_empty());
    assert_eq!(log.state.outcome(ann, ClientSeq(11)), None);
    assert!(matches!(fate(&log.apply(&post(ann, 2, "ann"))), ActFate::Outcome(Outcome::Posted { .. })));
}

#[test]
fn rejection_consumes_its_sequence_number() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    let code = Code::TextTooLong;
    let skip = Command::Server(ServerCommand::Skip { head: head(ann, 1), code });
    assert_eq!(outcome(&log.apply(&skip)), refused(code));
    assert_eq!(log.say(ann, RoomId(99), "x"), refused(Code::NoSuchRoom));
    assert_eq!(log.state.session(ann).map(|s| s.last), Some(ClientSeq(2)));
    assert_eq!(log.state.outcome(ann, ClientSeq(2)), Some(&refused(Code::NoSuchRoom)));
    assert!(matches!(log.say(ann, LOBBY, "x"), Outcome::Posted { .. }));
}

#[test]
fn acknowledged_outcomes_are_forgotten_and_the_window_is_bounded() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    for seq in 1..=10 {
        log.apply(&post(ann, seq, "ann"));
    }
    let mut head = head(ann, 11);
    head.unacknowledged = ClientSeq(8);
    log.apply(&Command::Server(ServerCommand::Skip { head, code: Code::BadText }));
    assert_eq!(fate(&log.apply(&post(ann, 7, "ann"))), ActFate::Forgotten);
    assert!(matches!(fate(&log.apply(&post(ann, 8, "ann"))), ActFate::Outcome(Outcome::Posted { .. })));
    // An acknowledgment beyond the last operation discards all stored outcomes, but not later ones.
    head.seq = ClientSeq(12);
    head.unacknowledged = ClientSeq(u64::MAX);
    log.apply(&Command::Server(ServerCommand::Skip { head, code: Code::BadText }));
    assert_eq!(log.state.session(ann).map(Session::outcomes), Some(1));

    for seq in 13..=2 * limits::SESSION_RESULTS_MAX as u64 {
        log.apply(&post(ann, seq, "ann"));
    }
    assert_eq!(log.state.session(ann).map(Session::outcomes), Some(limits::SESSION_RESULTS_MAX));
    let oldest = limits::SESSION_RESULTS_MAX as u64 + 1;
    assert!(log.state.outcome(ann, ClientSeq(oldest)).is_some());
    assert_eq!(log.state.outcome(ann, ClientSeq(oldest - 1)), None);
}

#[test]
fn an_idempotency_key_posts_once_across_sessions_of_its_key() {
    let mut log = Log::new();
    let one = log.open("ann", 1);
    let two = log.try_open("ann", 1, 2).expect("same key should share the name");
    let bob = log.open("bob", 3);
    let keyed = |head, user| {
        Command::Act(Numbered {
            head,
            user,
            act: Act::Post { room: LOBBY, text: "x".into(), dedup: Some(DedupKey([7; 16])) },
        })
    };
    let (first, items) = log.next(one, keyed);
    assert_eq!(items.len(), 1);
    let (second, items) = log.next(two, keyed);
    assert_eq!((second, items.len()), (first.clone(), 0));
    let (other, items) = log.next(bob, keyed);
    assert_ne!(other, first, "idempotency keys should be scoped to the client key");
    assert_eq!(items.len(), 1);
    assert_eq!(log.state.messages(), 2);

    // Once the key has expired, it posts a new message.
    log.age_ms += limits::SESSION_EXPIRY_DEFAULT.as_ms() + limits::FORGET_KEYS_INTERVAL.as_ms();
    log.touch(one);
    log.settle();
    assert_eq!(log.state.sizes().2, 0);
    assert_eq!(log.next(one, keyed).1.len(), 1);
}

#[test]
fn secret_reopens_its_session_only_with_the_same_key() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    assert_eq!(log.try_open("ann", 1, 1), Ok(ann));
    assert_eq!(log.try_open("ann", 2, 1), Err(Code::WrongSecret));
    assert_eq!(log.state.session_by_secret(&SecretHash([1; 16])), Some(ann));
}

// --- Names --------------------------------------------------------------------------------------

#[test]
fn a_name_belongs_to_one_key_until_its_last_session_ends() {
    let mut log = Log::new();
    let one = log.open("Ann", 1);
    let two = log.try_open("ann", 1, 2).expect("same key should share the name");
    assert_eq!(log.state.session(two).map(|s| &*s.name.shown), Some("Ann"));
    assert_eq!(log.try_open("ANN", 9, 9), Err(Code::NameTaken));
    assert_eq!(log.close(one).0, Outcome::Done);
    assert_eq!(log.try_open("ann", 9, 9), Err(Code::NameTaken));
    assert_eq!(log.close(two).0, Outcome::Done);
    assert!(log.try_open("ann", 9, 9).is_ok());
}

#[test]
fn user_list_of_a_large_room_is_truncated() {
    let mut log = Log::new();
    for n in 0..=limits::WHO_USERS_MAX as u64 {
        let mut secret = SecretHash([1; 16]);
        secret.0[..8].copy_from_slice(&n.to_le_bytes());
        let open = Command::Open(Open {
            name: name(&format!("user{n:06}")),
            key: KeyId([1; 16]),
            secret,
            lamport: Lamport(0),
            ..Open::default()
        });
        log.apply(&open);
        let id = log.state.session_by_secret(&secret).expect("session should have been opened");
        log.join(id, "lobby");
    }
    let users = log.state.users_in(LOBBY);
    assert_eq!(users.len(), limits::WHO_USERS_MAX);
    assert_eq!((&*users[0], &*users[9]), ("user000000", "user000009"));
}

#[test]
fn idle_session_loses_its_name_and_reacquires_it_if_free() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    log.join(ann, "lobby");
    let release = Command::Leader(LeaderCommand::Release { session: ann, user: "ann".into() });
    log.age_ms += limits::NAME_RELEASE.as_ms() - 10;
    log.touch(ann);
    assert!(log.apply(&release).items.is_empty(), "session was active after the release was proposed");
    assert_eq!(log.state.users_in(LOBBY), ["ann"]);

    let due_ms = log.state.next_due().expect("name release should be scheduled");
    assert!(log.state.due(due_ms - 1, 10).is_empty());
    assert_eq!(log.state.due(due_ms, 10), [release]);
    log.age_ms = due_ms;
    assert_eq!(log.settle().iter().map(|a| a.items.len()).sum::<usize>(), 1);
    assert!(log.state.users_in(LOBBY).is_empty());

    assert!(matches!(log.say(ann, LOBBY, "back"), Outcome::Posted { .. }));
    assert_eq!(log.try_open("ann", 2, 2), Err(Code::NameTaken));
}

#[test]
fn session_that_lost_its_name_is_rejected_until_it_renames() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    log.age_ms += limits::NAME_RELEASE.as_ms() + 1;
    log.settle();
    let thief = log.open("ann", 2);
    assert_eq!(log.say(ann, LOBBY, "x"), refused(Code::NameTaken));
    assert_eq!(log.try_open("ann", 1, 1), Err(Code::NameTaken));
    assert_eq!(log.rename(ann, "ann"), (refused(Code::NameTaken), 0));
    assert_eq!(log.rename(ann, "anna"), (Outcome::Done, 0));
    assert!(matches!(log.say(ann, LOBBY, "x"), Outcome::Posted { .. }));
    // Closing the session does not free a name that another key holds.
    assert_eq!(log.close(ann).0, Outcome::Done);
    assert_eq!(log.try_open("ann", 1, 3), Err(Code::NameTaken));
    assert_eq!(log.close(thief).0, Outcome::Done);
    assert_eq!(log.state.sizes(), (0, 0, 0));
}

#[test]
fn an_expired_session_is_forgotten() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    log.join(ann, "lobby");
    log.apply(&Command::Leader(LeaderCommand::Expire { session: ann }));
    assert!(log.state.session(ann).is_some(), "session has not been idle long enough");
    log.age_ms += limits::SESSION_EXPIRY_DEFAULT.as_ms() + 1;
    log.settle();
    assert!(log.state.session(ann).is_none());
    assert!(log.state.users_in(LOBBY).is_empty());
    assert_eq!(log.state.next_due(), None);
    let late = log.apply(&post(ann, 2, "ann"));
    assert_eq!(outcome(&late), refused(Code::NoSuchSession));
    assert!(late.items.is_empty());
}

#[test]
fn operation_under_another_name_is_rejected() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    let (outcome, items) = log.next(ann, |head, _| post(head.session, head.seq.0, "bob"));
    assert_eq!((outcome, items.len()), (refused(Code::WrongName), 0));
}

// --- Rooms --------------------------------------------------------------------------------------

#[test]
fn concurrent_creates_produce_one_room() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    let bob = log.open("bob", 2);
    let create = |or_find| {
        move |head, user| Command::Act(Numbered { head, user, act: Act::Create { room: name("Ops"), or_find } })
    };
    let (first, items) = log.next(ann, create(false));
    let Outcome::Room { room, created: true, .. } = first else { panic!("expected a new room, got {first:?}") };
    assert_eq!(items, [(room, Position(1), Seq(0))]);
    assert_eq!(log.next(bob, create(false)), (refused(Code::RoomExists), vec![]));
    let (found, items) = log.next(bob, create(true));
    assert!(matches!(found, Outcome::Room { room: same, created: false, .. } if same == room));
    assert!(items.is_empty());
    assert_eq!(log.state.room_named(None, "ops").map(|r| &*r.name.shown), Some("Ops"));
    assert!(log.state.users_in(room).is_empty(), "creating a room should not join it");
    let all: Vec<RoomId> = log.state.rooms_after(RoomId(0)).map(|r| r.id).collect();
    assert_eq!(all, [LOBBY, room]);
    assert_eq!(log.state.rooms_after(LOBBY).count(), 1);
}

#[test]
fn user_with_several_sessions_joins_and_leaves_once() {
    let mut log = Log::new();
    let one = log.open("ann", 1);
    let two = log.try_open("ann", 1, 2).expect("same key should share the name");
    assert_eq!(log.join(one, "nowhere"), (refused(Code::NoSuchRoom), 0));
    assert_eq!(log.join(one, "lobby").1, 1);
    assert_eq!(log.join(one, "lobby").1, 0);
    assert_eq!(log.join(two, "lobby").1, 0);
    assert_eq!(log.state.users_in(LOBBY), ["ann"]);
    assert_eq!(log.leave(one, LOBBY), (Outcome::Done, 0));
    assert_eq!(log.leave(one, LOBBY), (refused(Code::NotMember), 0));
    assert_eq!(log.leave(one, RoomId(77)), (refused(Code::NoSuchRoom), 0));
    assert_eq!(log.close(two), (Outcome::Done, 1));
    assert!(log.state.users_in(LOBBY).is_empty());
}

#[test]
fn setting_the_topic_requires_membership() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    let topic =
        |head, user| Command::Act(Numbered { head, user, act: Act::Topic { room: LOBBY, text: "news".into() } });
    assert_eq!(log.next(ann, topic), (refused(Code::NotMember), vec![]));
    log.join(ann, "lobby");
    assert_eq!(log.next(ann, topic), (Outcome::Done, vec![(LOBBY, Position(2), Seq(0))]));
    assert_eq!(log.state.room(LOBBY).map(|r| &*r.topic), Some("news"));
}

#[test]
fn rename_updates_the_rooms_of_the_session() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    let other = log.try_open("ann", 1, 2).expect("same key should share the name");
    let bob = log.open("bob", 3);
    log.join(ann, "lobby");
    assert_eq!(log.rename(ann, "bob"), (refused(Code::NameTaken), 0));
    assert_eq!(log.rename(ann, "ann"), (Outcome::Done, 0));
    assert_eq!(log.rename(ann, "Ann"), (Outcome::Done, 1));
    assert_eq!(log.state.users_in(LOBBY), ["Ann"]);
    log.join(other, "lobby");
    assert_eq!(log.rename(ann, "cy"), (Outcome::Done, 1));
    assert_eq!(log.state.users_in(LOBBY), ["Ann", "cy"]);
    assert_eq!(log.rename(ann, "Ann"), (Outcome::Done, 1));
    assert_eq!(log.state.users_in(LOBBY), ["Ann"]);
    log.close(bob);
    assert_eq!(log.rename(ann, "bob").0, Outcome::Done);
}

#[test]
fn rooms_per_session_are_limited() {
    let mut log = Log::new();
    let ann = log.open("ann", 1);
    for n in 0..=limits::ROOMS_PER_SESSION_MAX {
        let room = name(&format!("r{n}"));
        log.next(ann, |head, user| Command::Act(Numbered { head, user, act: Act::Create { room, or_find: false } }));
    }
    for n in 0..limits::ROOMS_PER_SESSION_MAX {
        assert_eq!(log.join(ann, &format!("r{n}")).1, 1);
    }
    assert_eq!(log.join(ann, "lobby"), (refused(Code::TooManyRooms), 0));
    // One entry produces an event in each room.
    assert_eq!(log.close(ann), (Outcome::Done, limits::ROOMS_PER_SESSION_MAX));
}

// --- Trimming ---

#[test]
fn trim_point_never_decreases_or_reaches_its_own_entry() {
    let mut log = Log::new();
    for _ in 0..10 {
        log.apply(&Command::Leader(LeaderCommand::ForgetKeys));
    }
    let trim = |log: &mut Log, index| {
        let applied = log.apply(&Command::Leader(LeaderCommand::Trim { index: LogIndex(index) }));
        assert_eq!((applied.result, applied.items.len()), (Reply::None, 0));
        log.state.trimmed().0
    };
    assert_eq!(trim(&mut log, 5), 5);
    assert_eq!(trim(&mut log, 3), 5);
    let own = log.state.applied().0 + 1;
    assert_eq!(trim(&mut log, own), own - 1);
    assert_eq!(trim(&mut log, u64::MAX), own);
}

#[test]
fn digest_detects_different_trim_points() {
    let mut one = Log::new();
    for _ in 0..10 {
        one.apply(&Command::Leader(LeaderCommand::ForgetKeys));
    }
    let mut two = Log { state: one.state.clone(), ..one };
    one.apply(&Command::Leader(LeaderCommand::Trim { index: LogIndex(5) }));
    two.apply(&Command::Leader(LeaderCommand::Trim { index: LogIndex(6) }));
    assert_ne!(one.state.digest(), two.state.digest());
}
