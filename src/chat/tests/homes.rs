//! Tests of fencing and of transactions.

use super::accounts::new_key;
use super::snapshot::build;
use super::*;
use crate::chat::homes::{Route, Target};
use crate::chat::{LeaderHomeCommand, Proposal, Requester, RoomAction, ServerHomeCommand};
use crate::model::{Abort, AbortCause, AccountRole, RoomChange, RoomOrdering};
use crate::types::{Boot, DirectoryId, FeatureLevel};

fn server(id: &str) -> ServerId {
    ServerId::new(id).unwrap()
}

fn decision(command: LeaderHomeCommand) -> Command<'static> {
    Command::Leader(LeaderCommand::Homes(command))
}

/// The servers `a` and `b` have leases, and ann has created a room at `a`.
struct Fixture {
    log: TestLog,
    ann: SessionId,
    room: RoomId,
}

impl Fixture {
    fn new(create: Operation<'static>) -> Fixture {
        let mut log = TestLog::new();
        log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::HOMES }));
        log.apply(&decision(LeaderHomeCommand::Ordering(RoomOrdering::Home)));
        let (rank, key) = (AccountRole::Member, Some(new_key(1)));
        let register = Change::Register { name: name("ann"), password: None, rank, key, invitation: None };
        assert_eq!(log.change(Actor::Operator, "ann", register).0, Ok(()));
        let mut fixture = Fixture { ann: log.open("ann", 1), log, room: RoomId(0) };
        fixture.grant("a");
        fixture.grant("b");
        fixture.entry(&[fixture.operation(create), decision(LeaderHomeCommand::Created { server: server("a") })]);
        Fixture { room: RoomId(fixture.log.state.applied().0), ..fixture }
    }

    fn public() -> Fixture {
        Fixture::new(Operation::Create { room: name("ops"), or_find: false })
    }

    /// Applies an entry, checks that the state survives a snapshot, and returns the last reply.
    fn entry(&mut self, commands: &[Command<'_>]) -> Reply {
        let (stamp, state) = (self.log.stamp(), &mut self.log.state);
        state.begin(state.applied().next());
        let replies: Vec<_> = commands.iter().map(|command| state.command(&stamp, command).result).collect();
        assert_eq!(build(state.rows()).as_ref(), Ok(&*state));
        replies.last().cloned().unwrap()
    }

    fn grant(&mut self, id: &str) -> LogIndex {
        self.entry(&[decision(LeaderHomeCommand::Grant {
            server: server(id),
            incarnation: (DirectoryId(1), Boot(1)),
        })]);
        self.log.state.applied()
    }

    fn next_seq(&self) -> ClientSeq {
        self.log.state.session(self.ann).unwrap().last.next()
    }

    fn operation(&self, act: Operation<'static>) -> Command<'static> {
        Command::Act(SequencedOperation { head: head(self.ann, self.next_seq().0), user: "ann".into(), act })
    }

    /// Returns whether a post takes effect in a batch with this home, epoch and number, or outside any batch.
    fn posts(&mut self, batch: Option<(&str, LogIndex, u64)>) -> bool {
        let header =
            batch.map(|(id, epoch, first)| LeaderHomeCommand::Ordered { server: server(id), epoch, first, count: 1 });
        let post = self.operation(Operation::Post { room: self.room, text: "hi".into(), dedup: None });
        match self.entry(&header.map(decision).into_iter().chain([post]).collect::<Vec<_>>()) {
            Reply::Act { fate: OperationStatus::Outcome(Outcome::Posted { .. }), .. } => true,
            Reply::Act { seq, fate: OperationStatus::Gap { expected }, .. } if seq == expected => false,
            other => panic!("{other:?}"),
        }
    }

    fn epoch(&self, id: &str) -> LogIndex {
        self.log.state.homes().lease(server(id)).unwrap().epoch
    }

    fn deletion(&self) -> Command<'static> {
        self.operation(Operation::Change { room: self.room, change: RoomChange::Deleted })
    }

    fn prepare(&mut self, by: Actor) -> LogIndex {
        let (room, requester) = (self.room, Requester::Operation(self.ann, self.next_seq()));
        let proposal = Proposal { room, action: RoomAction::Delete, requester, by, coordinator: server("a") };
        self.entry(&[Command::Server(ServerCommand::Homes(ServerHomeCommand::Prepare(proposal.into())))]);
        self.log.state.applied()
    }

    fn vote(&mut self, id: LogIndex, voter: &str, refusal: Option<AbortCause>) {
        let vote = ServerHomeCommand::Vote { room: self.room, id, server: server(voter), refusal };
        self.entry(&[Command::Server(ServerCommand::Homes(vote))]);
    }

    fn exists(&self) -> bool {
        self.log.state.room(self.room).is_some()
    }
}

#[test]
fn only_the_current_home_adds_to_a_room() {
    let mut fixture = Fixture::public();
    let (old, other) = (fixture.epoch("a"), fixture.epoch("b"));
    assert!(fixture.posts(Some(("a", old, 5))));
    assert!(!fixture.posts(Some(("a", old, 5))), "the number does not rise");
    assert!(!fixture.posts(Some(("b", other, 0))), "another home");
    assert!(!fixture.posts(None), "the leader");
    fixture.entry(&[decision(LeaderHomeCommand::Revoke { server: server("a") })]);
    assert!(!fixture.posts(Some(("a", old, 6))), "no lease");
    assert!(fixture.posts(None));
    let new = fixture.grant("a");
    assert!(!fixture.posts(Some(("a", old, 7))), "an old epoch");
    assert!(fixture.posts(Some(("a", new, 0))));
    fixture.entry(&[decision(LeaderHomeCommand::Ordering(RoomOrdering::Leader))]);
    assert!(!fixture.posts(Some(("a", new, 1))), "homes are turned off");
    assert!(fixture.posts(None));
}

#[test]
fn a_deletion_waits_for_every_vote() {
    let mut fixture = Fixture::public();
    fixture.entry(&[fixture.deletion()]);
    let id = fixture.prepare(Actor::Key(key(1)));
    fixture.vote(id, "a", None);
    fixture.vote(id.previous(), "b", None);
    fixture.entry(&[fixture.deletion()]);
    assert!(fixture.exists());
    fixture.vote(id, "b", None);
    fixture.entry(&[fixture.deletion()]);
    let homes = fixture.log.state.homes();
    assert!(!fixture.exists() && homes.transactions().is_empty());
    assert_eq!((homes.transactions().counts().committed, homes.public_rooms(server("a"))), (1, 0));
}

#[test]
fn an_abort_is_final_and_names_the_server() {
    for (votes, blamed, cause) in [
        (&[("a", None), ("b", Some(AbortCause::NotDrained))][..], "b", AbortCause::NotDrained),
        (&[("a", None)], "b", AbortCause::NoVote),
        (&[("a", None), ("b", None)], "a", AbortCause::NoCommit),
    ] {
        let mut fixture = Fixture::public();
        let (id, late_commit) = (fixture.prepare(Actor::Key(key(1))), fixture.deletion());
        votes.iter().for_each(|(voter, refusal)| fixture.vote(id, voter, *refusal));
        fixture.log.age_ms += limits::TRANSACTION_TIMEOUT.as_ms();
        fixture.log.apply_due();
        assert_eq!(outcome(&fixture.log.apply(&late_commit)), rejected(ErrorCode::Busy));
        let transactions = fixture.log.state.homes().transactions();
        assert!(fixture.exists() && transactions.is_empty());
        assert_eq!(transactions.last_abort().map(|last| last.1), Some(Abort { server: server(blamed), cause }));
    }
}

#[test]
fn an_outsider_can_neither_pause_a_private_room_nor_notice_its_home() {
    let mut fixture = Fixture::new(Operation::Gather { name: Some(name("plans")), people: Vec::new() });
    let (eve, room) = (fixture.log.open("eve", 2), fixture.room);
    for outsider in [Actor::Key(key(2)), Actor::Operator] {
        fixture.prepare(outsider);
        assert!(fixture.log.state.homes().transactions().is_empty());
    }
    fixture.prepare(Actor::Key(key(1)));
    let state = &fixture.log.state;
    let view = |session| {
        (
            state.homes().route(state.access(), session, Target::Room(room)),
            state.homes().is_paused(state.access(), session, room),
        )
    };
    assert_eq!([view(fixture.ann), view(eve)], [(Route::Home(server("a")), true), (Route::Leader, false)]);
    assert_eq!(fixture.log.post_text(eve, room, "hi"), rejected(ErrorCode::NoSuchRoom));
}

#[test]
fn a_bot_posts_to_a_private_room_through_its_home() {
    let Fixture { mut log, room, .. } =
        Fixture::new(Operation::Gather { name: Some(name("plans")), people: Vec::new() });
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::AGING }));
    let bot = log.add_bot(("ann", 1), 11, "plans").unwrap();
    assert_eq!(log.state.homes().route(log.state.access(), bot, Target::Room(room)), Route::Home(server("a")));
}
