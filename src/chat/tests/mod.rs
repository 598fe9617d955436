//! Example-based tests of the state machine's guarantees. Randomized tests are in [`random`].

mod accounts;
mod alerts;
mod audit;
mod capacities;
mod file_removal;
mod files;
mod first_posts;
mod homes;
mod identities;
mod integrations;
mod outsiders;
mod ownership;
mod pins;
mod random;
mod recall;
mod restore;
mod rooms;
mod settings;
mod shares;
mod sign_on;
mod snapshot;
mod time;
mod unread;

use crate::chat::command::{LeaderCommand, OpenCommand, ServerCommand};
use crate::model::{ErrorCode, IdempotencyKey, Name, Operation, OperationHeader, Outcome, SequencedOperation};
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

/// A test harness that applies each command as the next log entry. The log's clock advances by one millisecond per
/// entry.
struct TestLog {
    state: State,
    age_ms: u64,
}

impl TestLog {
    fn new() -> TestLog {
        let mut state = State::new();
        state.skip(LogIndex(1));
        TestLog { state, age_ms: 0 }
    }

    fn stamp(&self) -> Stamp {
        Stamp { lamport: Lamport(self.state.applied().0 + 100), time_ms: 1_000_000 + self.age_ms, age_ms: self.age_ms }
    }

    fn apply(&mut self, command: &Command) -> Applied {
        self.age_ms += 1;
        let stamp = self.stamp();
        self.state.apply(self.state.applied().next(), &stamp, command)
    }

    fn try_open(&mut self, user: &str, holder: u8, secret: u8) -> Result<SessionId, ErrorCode> {
        let command = Command::Open(OpenCommand {
            name: name(user),
            key: key(holder),
            secret: SecretHash([secret; 16]),
            lamport: Lamport(0),
            ..OpenCommand::default()
        });
        match self.apply(&command).result {
            Reply::Opened { result, .. } => result,
            other => panic!("expected Reply::Opened, got {other:?}"),
        }
    }

    fn open(&mut self, user: &str, n: u8) -> SessionId {
        self.try_open(user, n, n).expect("name should be free")
    }

    /// Applies the session's next command, which `build` creates from the operation header and the user name. Returns
    /// the outcome and the events.
    fn next(
        &mut self,
        id: SessionId,
        build: impl FnOnce(OperationHeader, Cow<'static, str>) -> Command<'static>,
    ) -> (Outcome, Vec<(RoomId, Position, Seq)>) {
        let session = self.state.session(id).expect("session should be open");
        let command = build(head(id, session.last.0 + 1), session.name.shown.to_string().into());
        let applied = self.apply(&self.with_recall(command));
        (outcome(&applied), applied.items.to_vec())
    }

    fn post_text(&mut self, id: SessionId, room: RoomId, text: &str) -> Outcome {
        let text = text.to_string().into();
        self.next(id, |head, user| {
            Command::Act(SequencedOperation { head, user, act: Operation::Post { room, text, dedup: None } })
        })
        .0
    }

    fn join(&mut self, id: SessionId, room: &str) -> (Outcome, usize) {
        let room = name(room);
        let (outcome, events) =
            self.next(id, |head, user| Command::Act(SequencedOperation { head, user, act: Operation::Join { room } }));
        (outcome, events.len())
    }

    fn leave(&mut self, id: SessionId, room: RoomId) -> (Outcome, usize) {
        let (outcome, events) =
            self.next(id, |head, user| Command::Act(SequencedOperation { head, user, act: Operation::Leave { room } }));
        (outcome, events.len())
    }

    fn rename(&mut self, id: SessionId, to: &str) -> (Outcome, usize) {
        let name = name(to);
        let (outcome, events) = self
            .next(id, |head, user| Command::Act(SequencedOperation { head, user, act: Operation::Rename { name } }));
        (outcome, events.len())
    }

    fn close(&mut self, id: SessionId) -> (Outcome, usize) {
        let (outcome, events) =
            self.next(id, |head, user| Command::Act(SequencedOperation { head, user, act: Operation::Close }));
        (outcome, events.len())
    }

    fn touch(&mut self, id: SessionId) {
        let server = ServerId::new("server1").expect("valid server id");
        self.apply(&Command::Server(ServerCommand::Touch { server, sessions: vec![id] }));
    }

    /// Applies due commands, as a leader would, until none are left.
    fn apply_due(&mut self) -> Vec<Applied> {
        let mut all = Vec::new();
        // Bound the loop, far above what any test needs, so that a command that stays due fails the test instead of
        // hanging it.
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

fn head(session: SessionId, seq: u64) -> OperationHeader {
    OperationHeader { session, seq: ClientSeq(seq), ..OperationHeader::default() }
}

fn post(id: SessionId, seq: u64, user: &str) -> Command<'_> {
    Command::Act(SequencedOperation {
        head: head(id, seq),
        user: user.into(),
        act: Operation::Post { room: LOBBY, text: "hello".into(), dedup: None },
    })
}

fn status_of(applied: &Applied) -> OperationStatus {
    match &applied.result {
        Reply::Act { fate: status, .. } => status.clone(),
        other => panic!("expected a reply to the session, got {other:?}"),
    }
}

fn outcome(applied: &Applied) -> Outcome {
    match status_of(applied) {
        OperationStatus::Outcome(outcome) => outcome,
        other => panic!("expected an outcome, got {other:?}"),
    }
}

fn rejected(code: ErrorCode) -> Outcome {
    Outcome::Refused(code)
}

// --- Exactly once -------------------------------------------------------------------------------

#[test]
fn retry_returns_the_first_outcome_and_posts_nothing() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    let first = log.apply(&post(ann, 1, "ann"));
    assert_eq!(*first.items, [(LOBBY, Position(1), Seq(1))]);
    let again = log.apply(&post(ann, 1, "ann"));
    assert_eq!(status_of(&again), status_of(&first));
    assert!(again.items.is_empty());
    assert_eq!(log.state.messages(), 1);
    assert_eq!(log.state.outcome(ann, ClientSeq(1)), Some(&outcome(&first)));
}

#[test]
fn sequence_gap_is_not_skipped() {
    // Suppose operations up to 10 are lost when the leader fails, and operation 11 reaches the new leader. Accepting it
    // would implicitly acknowledge the lost operations.
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    log.apply(&post(ann, 1, "ann"));
    let ahead = log.apply(&post(ann, 11, "ann"));
    assert_eq!(status_of(&ahead), OperationStatus::Gap { expected: ClientSeq(2) });
    assert!(ahead.items.is_empty());
    assert_eq!(log.state.outcome(ann, ClientSeq(11)), None);
    assert!(matches!(status_of(&log.apply(&post(ann, 2, "ann"))), OperationStatus::Outcome(Outcome::Posted { .. })));
}

#[test]
fn rejection_consumes_its_sequence_number() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    let code = ErrorCode::TextTooLong;
    let skip = Command::Server(ServerCommand::Skip { head: head(ann, 1), code });
    assert_eq!(outcome(&log.apply(&skip)), rejected(code));
    assert_eq!(log.post_text(ann, RoomId(99), "x"), rejected(ErrorCode::NoSuchRoom));
    assert_eq!(log.state.session(ann).map(|s| s.last), Some(ClientSeq(2)));
    assert_eq!(log.state.outcome(ann, ClientSeq(2)), Some(&rejected(ErrorCode::NoSuchRoom)));
    assert!(matches!(log.post_text(ann, LOBBY, "x"), Outcome::Posted { .. }));
}

#[test]
fn acknowledged_outcomes_are_forgotten_and_the_window_is_bounded() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    for seq in 1..=10 {
        log.apply(&post(ann, seq, "ann"));
    }
    let mut head = head(ann, 11);
    head.unacknowledged = ClientSeq(8);
    log.apply(&Command::Server(ServerCommand::Skip { head, code: ErrorCode::BadText }));
    assert_eq!(status_of(&log.apply(&post(ann, 7, "ann"))), OperationStatus::Forgotten);
    assert!(matches!(status_of(&log.apply(&post(ann, 8, "ann"))), OperationStatus::Outcome(Outcome::Posted { .. })));
    // Acknowledging a sequence number beyond the last operation discards all stored outcomes, but does not affect
    // future ones.
    head.seq = ClientSeq(12);
    head.unacknowledged = ClientSeq(u64::MAX);
    log.apply(&Command::Server(ServerCommand::Skip { head, code: ErrorCode::BadText }));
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
    let mut log = TestLog::new();
    let one = log.open("ann", 1);
    let two = log.try_open("ann", 1, 2).expect("same key should share the name");
    let bob = log.open("bob", 3);
    let keyed = |head, user| {
        Command::Act(SequencedOperation {
            head,
            user,
            act: Operation::Post { room: LOBBY, text: "x".into(), dedup: Some(IdempotencyKey([7; 16])) },
        })
    };
    let (first, events) = log.next(one, keyed);
    assert_eq!(events.len(), 1);
    let (second, events) = log.next(two, keyed);
    assert_eq!((second, events.len()), (first.clone(), 0));
    let (other, events) = log.next(bob, keyed);
    assert_ne!(other, first, "idempotency keys should be scoped to the client key");
    assert_eq!(events.len(), 1);
    assert_eq!(log.state.messages(), 2);

    // After the idempotency key has expired, reusing it posts a new message.
    log.age_ms += limits::SESSION_EXPIRY_DEFAULT.as_ms() + limits::EXPIRE_KEYS_INTERVAL.as_ms();
    log.touch(one);
    log.apply_due();
    assert_eq!(log.state.sizes().2, 0);
    assert_eq!(log.next(one, keyed).1.len(), 1);
}

#[test]
fn secret_reopens_its_session_only_with_the_same_key() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    assert_eq!(log.try_open("ann", 1, 1), Ok(ann));
    assert_eq!(log.try_open("ann", 2, 1), Err(ErrorCode::WrongSecret));
    assert_eq!(log.state.session_by_secret(&SecretHash([1; 16])), Some(ann));
}

// --- Names --------------------------------------------------------------------------------------

#[test]
fn a_name_belongs_to_one_key_until_its_last_session_ends() {
    let mut log = TestLog::new();
    let one = log.open("Ann", 1);
    let two = log.try_open("ann", 1, 2).expect("same key should share the name");
    assert_eq!(log.state.session(two).map(|s| &*s.name.shown), Some("Ann"));
    assert_eq!(log.try_open("ANN", 9, 9), Err(ErrorCode::NameTaken));
    assert_eq!(log.close(one).0, Outcome::Done);
    assert_eq!(log.try_open("ann", 9, 9), Err(ErrorCode::NameTaken));
    assert_eq!(log.close(two).0, Outcome::Done);
    assert!(log.try_open("ann", 9, 9).is_ok());
}

#[test]
fn user_list_of_a_large_room_is_truncated() {
    let mut log = TestLog::new();
    for n in 0..=limits::WHO_USERS_MAX as u64 {
        let mut secret = SecretHash([1; 16]);
        secret.0[..8].copy_from_slice(&n.to_le_bytes());
        let open = Command::Open(OpenCommand {
            name: name(&format!("user{n:06}")),
            key: KeyId([1; 16]),
            secret,
            lamport: Lamport(0),
            ..OpenCommand::default()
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
    let mut log = TestLog::new();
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
    assert_eq!(log.apply_due().iter().map(|a| a.items.len()).sum::<usize>(), 1);
    assert!(log.state.users_in(LOBBY).is_empty());

    assert!(matches!(log.post_text(ann, LOBBY, "back"), Outcome::Posted { .. }));
    assert_eq!(log.try_open("ann", 2, 2), Err(ErrorCode::NameTaken));
}

#[test]
fn session_that_lost_its_name_is_rejected_until_it_renames() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    log.age_ms += limits::NAME_RELEASE.as_ms() + 1;
    log.apply_due();
    let thief = log.open("ann", 2);
    assert_eq!(log.post_text(ann, LOBBY, "x"), rejected(ErrorCode::NameTaken));
    assert_eq!(log.try_open("ann", 1, 1), Err(ErrorCode::NameTaken));
    assert_eq!(log.rename(ann, "ann"), (rejected(ErrorCode::NameTaken), 0));
    assert_eq!(log.rename(ann, "anna"), (Outcome::Done, 0));
    assert!(matches!(log.post_text(ann, LOBBY, "x"), Outcome::Posted { .. }));
    // Closing the session does not free a name that another key holds.
    assert_eq!(log.close(ann).0, Outcome::Done);
    assert_eq!(log.try_open("ann", 1, 3), Err(ErrorCode::NameTaken));
    assert_eq!(log.close(thief).0, Outcome::Done);
    assert_eq!(log.state.sizes(), (0, 0, 0));
}

#[test]
fn an_expired_session_is_forgotten() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    log.join(ann, "lobby");
    log.apply(&Command::Leader(LeaderCommand::Expire { session: ann }));
    assert!(log.state.session(ann).is_some(), "session has not been idle long enough");
    log.age_ms += limits::SESSION_EXPIRY_DEFAULT.as_ms() + 1;
    log.apply_due();
    assert!(log.state.session(ann).is_none());
    assert!(log.state.users_in(LOBBY).is_empty());
    assert_eq!(log.state.next_due(), None);
    let late = log.apply(&post(ann, 2, "ann"));
    assert_eq!(outcome(&late), rejected(ErrorCode::NoSuchSession));
    assert!(late.items.is_empty());
}

#[test]
fn operation_under_another_name_is_rejected() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    let (outcome, events) = log.next(ann, |head, _| post(head.session, head.seq.0, "bob"));
    assert_eq!((outcome, events.len()), (rejected(ErrorCode::WrongName), 0));
}

// --- Rooms --------------------------------------------------------------------------------------

#[test]
fn concurrent_creates_produce_one_room() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    let bob = log.open("bob", 2);
    let create = |or_find| {
        move |head, user| {
            Command::Act(SequencedOperation { head, user, act: Operation::Create { room: name("Ops"), or_find } })
        }
    };
    let (first, events) = log.next(ann, create(false));
    let Outcome::Room { room, created: true, .. } = first else { panic!("expected a new room, got {first:?}") };
    assert_eq!(events, [(room, Position(1), Seq(0))]);
    assert_eq!(log.next(bob, create(false)), (rejected(ErrorCode::RoomExists), vec![]));
    let (found, events) = log.next(bob, create(true));
    assert!(matches!(found, Outcome::Room { room: same, created: false, .. } if same == room));
    assert!(events.is_empty());
    assert_eq!(log.state.room_named(None, "ops").map(|r| &*r.name.shown), Some("Ops"));
    assert!(log.state.users_in(room).is_empty(), "creating a room should not join it");
    let all: Vec<RoomId> = log.state.rooms_after(RoomId(0)).map(|r| r.id).collect();
    assert_eq!(all, [LOBBY, room]);
    assert_eq!(log.state.rooms_after(LOBBY).count(), 1);
}

#[test]
fn user_with_several_sessions_joins_and_leaves_once() {
    let mut log = TestLog::new();
    let one = log.open("ann", 1);
    let two = log.try_open("ann", 1, 2).expect("same key should share the name");
    assert_eq!(log.join(one, "nowhere"), (rejected(ErrorCode::NoSuchRoom), 0));
    assert_eq!(log.join(one, "lobby").1, 1);
    assert_eq!(log.join(one, "lobby").1, 0);
    assert_eq!(log.join(two, "lobby").1, 0);
    assert_eq!(log.state.users_in(LOBBY), ["ann"]);
    assert_eq!(log.leave(one, LOBBY), (Outcome::Done, 0));
    assert_eq!(log.leave(one, LOBBY), (rejected(ErrorCode::NotMember), 0));
    assert_eq!(log.leave(one, RoomId(77)), (rejected(ErrorCode::NoSuchRoom), 0));
    assert_eq!(log.close(two), (Outcome::Done, 1));
    assert!(log.state.users_in(LOBBY).is_empty());
}

#[test]
fn setting_the_topic_requires_membership() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    let topic = |head, user| {
        Command::Act(SequencedOperation { head, user, act: Operation::Topic { room: LOBBY, text: "news".into() } })
    };
    assert_eq!(log.next(ann, topic), (rejected(ErrorCode::NotMember), vec![]));
    log.join(ann, "lobby");
    assert_eq!(log.next(ann, topic), (Outcome::Done, vec![(LOBBY, Position(2), Seq(0))]));
    assert_eq!(log.state.room(LOBBY).map(|r| &*r.topic), Some("news"));
}

#[test]
fn rename_updates_the_rooms_of_the_session() {
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    let other = log.try_open("ann", 1, 2).expect("same key should share the name");
    let bob = log.open("bob", 3);
    log.join(ann, "lobby");
    assert_eq!(log.rename(ann, "bob"), (rejected(ErrorCode::NameTaken), 0));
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
    let mut log = TestLog::new();
    let ann = log.open("ann", 1);
    for n in 0..=limits::ROOMS_PER_SESSION_MAX {
        let room = name(&format!("r{n}"));
        log.next(ann, |head, user| {
            Command::Act(SequencedOperation { head, user, act: Operation::Create { room, or_find: false } })
        });
    }
    for n in 0..limits::ROOMS_PER_SESSION_MAX {
        assert_eq!(log.join(ann, &format!("r{n}")).1, 1);
    }
    assert_eq!(log.join(ann, "lobby"), (rejected(ErrorCode::TooManyRooms), 0));
    // One entry produces an event in each room.
    assert_eq!(log.close(ann), (Outcome::Done, limits::ROOMS_PER_SESSION_MAX));
}

// --- Trimming ---

#[test]
fn trim_point_never_decreases_or_reaches_its_own_entry() {
    let mut log = TestLog::new();
    for _ in 0..10 {
        log.apply(&Command::Leader(LeaderCommand::ForgetKeys));
    }
    let trim = |log: &mut TestLog, index| {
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
    let mut one = TestLog::new();
    for _ in 0..10 {
        one.apply(&Command::Leader(LeaderCommand::ForgetKeys));
    }
    let mut two = TestLog { state: one.state.clone(), ..one };
    one.apply(&Command::Leader(LeaderCommand::Trim { index: LogIndex(5) }));
    two.apply(&Command::Leader(LeaderCommand::Trim { index: LogIndex(6) }));
    assert_ne!(one.state.digest(), two.state.digest());
}
