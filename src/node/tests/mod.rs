//! Tests of a single node. Most cover how the leader manages its log, including retention and delivery to subscribers.

mod backup;
mod batching;
mod continuity;
mod fairness;
mod inbox;
mod logins;
mod members;
mod problem_alerts;
mod settings;

mod access;

use super::*;
use crate::chat::State;
use crate::chat::command::{Command, LeaderCommand};
use crate::config::{ChatConfig, Config, Election, LeaderMode, LogConfig, Retention, Routing, ServerConfig, Timing};
use crate::consensus::message::Recovered;
use crate::model::{
    AuthMode, ErrorCode, Name, Operation, OperationHeader, Outcome, Request, SequencedOperation, StartAt, StopAt,
};
use crate::protocol::Codec;
use crate::protocol::native::decode_response;
use crate::protocol::wire::frame::{Split, split};
use crate::protocol::wire::{command, entry};
use crate::storage::log::ReadFrom;
use crate::storage::maintenance::{MaintenanceJob, MaintenanceReport, RetainedCheckpoint, RetentionStatus};
use crate::types::{
    AccountId, Boot, ClientSeq, DirectoryId, Lamport, Origin, Position, RingPosition, RoomId, Seq, SessionId, Span,
};

const ANN: ConnId = ConnId(1);

/// Returns the configuration of a single-server cluster.
pub(super) fn config(retention: Retention) -> Config {
    let me = ServerId::new("server1").unwrap();
    let span = Span::from_ms;
    Config {
        name: "test".to_string(),
        secrets: Vec::new(),
        election: Election::Highest,
        leader: LeaderMode::Preferred,
        routing: Routing::Forward,
        ordering: crate::model::RoomOrdering::Leader,
        timing: Timing {
            heartbeat_interval: span(100),
            failure_timeout: span(500),
            election_timeout: span(500),
            connect_timeout: span(3000),
        },
        multicast: None,
        interface: None,
        files: Default::default(),
        http: Default::default(),
        tls: Default::default(),
        local: Default::default(),
        omitted: Default::default(),
        log: LogConfig {
            segment_size: 1 << 20,
            checkpoint_every: 1000,
            digest_every: limits::DIGEST_INTERVAL,
            retention,
        },
        chat: ChatConfig {
            read_without_quorum: None,
            message_size_max: 1 << 16,
            messages_per_second: 0,
            session_expiry: span(60_000),
            name_release: span(60_000),
            touch_interval: span(20_000),
            auth: AuthMode::Open,
        },
        servers: vec![ServerConfig {
            id: me,
            ring: RingPosition(1),
            host: "127.0.0.1".to_string(),
            listen: None,
            client_port: 0,
            http_port: None,
            heartbeat_port: 0,
            peer_port: 0,
            public: Default::default(),
        }],
    }
}

/// Returns a configuration with a second server, which has a higher ring position.
fn config_of_two(retention: Retention) -> Config {
    let mut config = config(retention);
    config.servers.push(ServerConfig {
        id: ServerId::new("server2").unwrap(),
        ring: RingPosition(2),
        ..config.servers[0].clone()
    });
    config
}

/// A node under test. Its appends become durable immediately, and all other effects are collected in `effects`.
struct TestNode {
    node: Node,
    ms: u64,
    effects: Vec<Effect>,
}

impl TestNode {
    fn new(retention: Retention) -> TestNode {
        let mut server = TestNode::started(config(retention));
        server.run(5_000);
        assert_eq!(server.node.cluster().role(), ReplicaRole::Leader);
        server
    }

    fn started(config: Config) -> TestNode {
        TestNode::started_as(config, 0)
    }

    fn started_as(config: Config, me: usize) -> TestNode {
        let setup = Setup {
            me: config.servers[me].id,
            directory: DirectoryId(me as u64),
            boot: Boot(1),
            recovered: Recovered::default(),
            state: State::new(),
            replaced: false,
            seed: 1,
            config: Arc::new(config),
        };
        let node = Node::new(setup, Now::default()).unwrap();
        TestNode { node, ms: 0, effects: Vec::new() }
    }

    fn hello(&mut self, conn: ConnId) {
        self.step(Input::ClientCame(conn, Codec::Native(2), Origin(0)));
    }

    /// Returns the quorum status updates sent to the client since the last call.
    fn quorum_updates(&mut self, conn: ConnId) -> Vec<bool> {
        let effects = std::mem::take(&mut self.effects);
        let told = effects.into_iter().filter_map(|effect| match effect {
            Effect::Reply(to, Response::Welcome { quorum, .. }) if to == conn => Some(quorum),
            Effect::Reply(to, Response::Quorum { available, .. }) if to == conn => Some(available),
            _ => None,
        });
        told.collect()
    }

    fn now(&self) -> Now {
        Now { tick: Tick::from_ms(self.ms), wall_ms: self.ms }
    }

    fn step(&mut self, input: Input) {
        let mut next = Some(input);
        while let Some(input) = next.take() {
            self.node.step(self.now(), input);
            while let Some(effect) = self.node.poll() {
                match effect {
                    Effect::Append(append) => next = Some(Input::Persisted(append.id)),
                    other => self.effects.push(other),
                }
            }
        }
    }

    /// Runs the node for `ms`, waking it only at its deadlines.
    fn run(&mut self, ms: u64) {
        let end = self.ms + ms;
        while let Some(at) = self.node.deadline() {
            let at = at.0.div_ceil(1000);
            if at > end {
                break;
            }
            self.ms = self.ms.max(at);
            self.step(Input::Timer);
        }
        self.ms = end;
    }

    fn report_checkpoints(&mut self, marks: Vec<RetainedCheckpoint>) {
        let first = LogIndex(1);
        self.step(Input::Kept(MaintenanceReport::Holdings(RetentionStatus { first, marks })));
    }

    fn trims(&mut self) -> Vec<u64> {
        let effects = std::mem::take(&mut self.effects);
        let trims = effects.iter().filter_map(|effect| match effect {
            Effect::Trim(index) => Some(index.0),
            _ => None,
        });
        trims.collect()
    }

    fn receive(&mut self) -> Vec<Response> {
        let bytes = self.node.next_delivery(ANN).map(<[u8]>::to_vec).unwrap_or_default();
        self.node.consume_delivery(ANN, bytes.len());
        let mut rest = &bytes[..];
        let mut received = Vec::new();
        while let Split::Complete { body, consumed } = split(rest, 1 << 20) {
            received.push(decode_response(2, body).unwrap().into_response().unwrap());
            rest = &rest[consumed..];
        }
        received
    }
}

fn mark(index: u64, age_ms: u64, bytes_after: u64) -> RetainedCheckpoint {
    RetainedCheckpoint { index: LogIndex(index), age_ms, bytes_after }
}

#[test]
fn size_retention_proposes_one_trim() {
    let mut server = TestNode::new(Retention::Size(4 << 20));
    assert!(server.trims().is_empty());
    server.report_checkpoints(vec![mark(1, 0, 6 << 20), mark(2, 0, 5 << 20), mark(3, 0, 3 << 20)]);
    assert_eq!(server.trims(), [2]);
    assert_eq!(server.node.state().trimmed(), LogIndex(2));
    let applied = server.node.state().applied();
    server.report_checkpoints(vec![mark(2, 0, 5 << 20), mark(3, 0, 3 << 20)]);
    server.run(5_000);
    assert!(server.trims().is_empty());
    assert_eq!(server.node.state().applied(), applied, "no redundant trim is proposed");
}

#[test]
fn only_checkpoint_of_a_trimmed_log_triggers_another_at_the_next_entry() {
    let mut server = TestNode::new(Retention::Size(4 << 20));
    let checkpoint_jobs = |server: &mut TestNode| -> usize {
        let effects = std::mem::take(&mut server.effects);
        let is_checkpoint_job = |effect: &&Effect| matches!(effect, Effect::Keep(MaintenanceJob::Make { .. }));
        effects.iter().filter(is_checkpoint_job).count()
    };
    // Each of these reports makes the node propose an entry, because the checkpoint qualifies for a trim.
    let report = |first: u64, index: u64| {
        let (first, marks) = (LogIndex(first), vec![mark(index, 0, 5 << 20)]);
        Input::Kept(MaintenanceReport::Holdings(RetentionStatus { first, marks }))
    };
    checkpoint_jobs(&mut server);
    server.step(report(1, 1));
    assert_eq!(checkpoint_jobs(&mut server), 0, "the state can be rebuilt from entry 1");
    server.step(report(2, 2));
    assert_eq!(checkpoint_jobs(&mut server), 1);
}

#[test]
fn age_retention_trims_when_the_log_is_old_enough() {
    let mut server = TestNode::new(Retention::Age(Span::from_ms(60_000)));
    let age_ms = server.node.state().clock().age_ms;
    server.report_checkpoints(vec![mark(2, age_ms, 1)]);
    server.run(50_000);
    assert!(server.trims().is_empty());
    server.run(15_000);
    assert_eq!(server.trims(), [2]);
}

#[test]
fn subscriber_receives_a_gap_for_trimmed_events() {
    let mut server = TestNode::new(Retention::Size(4 << 20));
    server.hello(ANN);
    let room = RoomId::LOBBY;
    server.effects.clear();
    server.step(Input::Client(
        ANN,
        Request::Subscribe { id: 1, room, from: StartAt::AfterSeq(Seq(0)), until: StopAt::Forever },
    ));
    // The lobby is actually empty. The test acts as the log reader and simulates a longer history whose start was
    // trimmed.
    assert!(server.receive().is_empty());
    server.node.fanout.reset([(room, Position(80))]);
    assert!(server.receive().is_empty());
    server.step(Input::Timer);
    let read_token = server.effects.iter().find_map(|effect| match effect {
        Effect::Read(ReadRequest::Items { token, .. }) => Some(*token),
        _ => None,
    });
    server.step(Input::Read(ReadResponse::Items {
        token: read_token.expect("a read request"),
        room,
        start: Position(81),
        before: Seq(70),
        items: Vec::new(),
    }));
    let gap = Response::Gap { room, positions: (Position(1), Position(80)), seqs: (Seq(1), Seq(70)) };
    assert_eq!(server.receive(), [gap]);
    assert!(server.receive().is_empty());
}

#[test]
fn connection_at_the_subscription_limit_can_resubscribe() {
    let mut server = TestNode::new(Retention::Forever);
    server.hello(ANN);
    let subscribe =
        |id| Request::Subscribe { id, room: RoomId::LOBBY, from: StartAt::AfterSeq(Seq(0)), until: StopAt::Forever };
    let rejected = |server: &mut TestNode| {
        let effects = std::mem::take(&mut server.effects);
        let is_rejection = |effect: &Effect| matches!(effect, Effect::Reply(ANN, Response::Refused { .. }));
        effects.iter().any(is_rejection)
    };
    let others = limits::SUBSCRIPTIONS_PER_CONNECTION_MAX as u64;
    let follow = |server: &mut TestNode, n| {
        let (room, from) = (RoomId(1000 + n), ReadFrom::Position(Position(1)));
        server.node.fanout.subscribe(ANN, (room, Codec::Native(2)), from, None, ("ops".into(), Position(0)));
    };
    (1..others).for_each(|n| follow(&mut server, n));
    for id in 0..2 {
        server.step(Input::Client(ANN, subscribe(id)));
        assert!(!rejected(&mut server));
    }
    server.node.fanout.unsubscribe(ANN, RoomId::LOBBY);
    follow(&mut server, others);
    server.step(Input::Client(ANN, subscribe(2)));
    assert!(rejected(&mut server), "an additional room exceeds the limit");
}

#[test]
fn quorum_loss_is_not_reported_during_the_startup_grace_period() {
    let mut server = TestNode::started(config(Retention::Forever));
    server.hello(ANN);
    server.run(5_000);
    let updates = server.quorum_updates(ANN);
    assert!(updates.len() > 1 && updates.iter().all(|&quorum| quorum), "{updates:?}");

    let mut follower = TestNode::started(config_of_two(Retention::Forever));
    let notice = limits::NO_QUORUM_NOTICE.as_ms();
    follower.hello(ANN);
    follower.run(notice - 1);
    assert_eq!(follower.quorum_updates(ANN), [true]);
    follower.run(1);
    assert_eq!(follower.quorum_updates(ANN), [false]);
    follower.hello(ConnId(2));
    assert_eq!(follower.quorum_updates(ConnId(2)), [false]);
}

#[test]
fn repeated_attach_requests_occupy_one_slot() {
    let mut follower = TestNode::started(config_of_two(Retention::Forever));
    follower.hello(ANN);
    follower.run(limits::NO_QUORUM_NOTICE.as_ms());
    let attach = |n| Request::Attach { session: SessionId(n), secret: [7; 16] };
    follower.step(Input::Client(ANN, attach(9)));
    let once = follower.node.queries.clone();
    for n in 1..1000 {
        follower.step(Input::Client(ANN, attach(n)));
    }
    follower.step(Input::Client(ANN, attach(9)));
    assert_eq!(follower.node.queries, once);
}

#[test]
fn pipelined_opens_create_only_one_session() {
    let mut server = TestNode::new(Retention::Forever);
    server.hello(ANN);
    server.effects.clear();
    for n in 1..=3 {
        let open = Request::Open {
            name: "ann".to_string(),
            key: [1; 32],
            secret: [n; 16],
            lamport: Lamport(0),
            is_guess: false,
        };
        server.node.step(server.now(), Input::Client(ANN, open));
    }
    server.run(1_000);
    let count_replies = |found: fn(&Response) -> bool| {
        let count_replies = |effect: &&Effect| matches!(effect, Effect::Reply(ANN, response) if found(response));
        server.effects.iter().filter(count_replies).count()
    };
    assert_eq!(count_replies(|response| matches!(response, Response::Opened { .. })), 1);
    let rejected = |response: &Response| matches!(response, Response::OpenRefused { code: ErrorCode::Busy, .. });
    assert_eq!(count_replies(rejected), 2);
}

#[test]
fn renames_are_rate_limited() {
    let mut server = TestNode::new(Retention::Forever);
    server.hello(ANN);
    let open =
        Request::Open { name: "ann".to_string(), key: [1; 32], secret: [1; 16], lamport: Lamport(0), is_guess: false };
    server.step(Input::Client(ANN, open));
    let opened = server.effects.iter().find_map(|effect| match effect {
        Effect::Reply(_, Response::Opened { session, .. }) => Some(*session),
        _ => None,
    });
    let (session, mut seq) = (opened.unwrap(), ClientSeq(0));
    let mut rejected = |server: &mut TestNode, operation: &Operation<'static>| {
        seq = seq.next();
        let unacknowledged = seq;
        let head = OperationHeader { session, seq, unacknowledged, lamport: Lamport(0) };
        server.step(Input::Client(
            ANN,
            Request::Act(SequencedOperation { head, user: "ann".into(), act: operation.clone() }),
        ));
        match server.node.state().outcome(session, seq).unwrap() {
            Outcome::Refused(code) => Some(*code),
            _ => None,
        }
    };
    let join = Operation::Join { room: "lobby".into() };
    assert_eq!(rejected(&mut server, &join), None);
    let rename = Operation::Rename { name: "ann".into() };
    let limit = limits::RENAME_BURST_PER_CLIENT.0 / limits::RENAME_EVENT_COST.0 + 1;
    for _ in 0..limit {
        assert_eq!(rejected(&mut server, &rename), None);
    }
    assert_eq!(rejected(&mut server, &rename), Some(ErrorCode::Busy));
    server.run(2 * limits::RENAME_EVENT_COST.as_ms());
    assert_eq!(rejected(&mut server, &rename), None, "the budget has refilled");
}

#[test]
fn commands_are_batched_but_creations_get_their_own_entry() {
    let mut server = TestNode::new(Retention::Forever);
    let head =
        |lamport| OperationHeader { session: SessionId(9), lamport: Lamport(lamport), ..OperationHeader::default() };
    let post = |lamport: u64| {
        Command::Act(SequencedOperation {
            head: head(lamport),
            user: "ann".into(),
            act: Operation::Post { room: RoomId::LOBBY, text: "hi".into(), dedup: None },
        })
    };
    let (room, user) = (Name::new("ops", "ops"), "ann");
    let create = Command::Act(SequencedOperation {
        head: head(0),
        user: user.into(),
        act: Operation::Create { room: room.clone(), or_find: false },
    });
    let join = Command::Act(SequencedOperation { head: head(0), user: user.into(), act: Operation::Join { room } });
    let mut commands = vec![post(0); limits::ENTRY_COMMANDS_MAX + 6];
    // The second-to-last command comes from a client that has seen a later Lamport time than this server.
    commands.extend([create, post(0), join, post(5_000), post(0)]);
    let forward = PeerMessage::Forward {
        group: GroupId::ROOT,
        term: server.node.cluster().term(),
        commands: commands.iter().map(command::encode).collect(),
    };
    let applied = server.node.state().applied();
    let sender = ServerId::new("server2").unwrap();
    server.step(Input::Peer(sender, forward));
    // The leader records the sender as the new room's home.
    let created = LeaderCommand::Homes(crate::chat::LeaderHomeCommand::Created { server: sender });
    commands.insert(limits::ENTRY_COMMANDS_MAX + 7, Command::Leader(created));
    let (mut last, mut sizes) = (Lamport(0), Vec::new());
    let mut sent = commands.iter();
    for index in applied.0 + 1..=server.node.state().applied().0 {
        let entry = server.node.cluster().entry(LogIndex(index)).unwrap();
        let mut size = 0;
        for (stamp, command) in entry::parse_commands(&entry.payload).unwrap().map(Result::unwrap) {
            assert_eq!(Some(&command), sent.next());
            assert!(stamp.lamport > last && command.head().is_none_or(|head| stamp.lamport > head.lamport));
            (last, size) = (stamp.lamport, size + 1);
        }
        sizes.push(size);
    }
    assert_eq!(sizes, [limits::ENTRY_COMMANDS_MAX, 6, 2, 2, 2]);
}

#[test]
fn failed_read_is_retried_only_while_its_subscriber_is_connected() {
    let mut server = TestNode::new(Retention::Forever);
    let room = RoomId::LOBBY;
    for conn in [ANN, ConnId(2)] {
        server.hello(conn);
        let (id, from, until) = (1, StartAt::AfterSeq(Seq(0)), StopAt::Forever);
        server.step(Input::Client(conn, Request::Subscribe { id, room, from, until }));
    }
    server.node.fanout.reset([(room, Position(80))]);
    assert!(server.receive().is_empty());
    server.step(Input::Timer);
    // Runs for `ms` milliseconds, failing every read, and returns the number of reads.
    let fail_reads = |server: &mut TestNode, ms: u64| {
        let mut reads = 0;
        for _ in 0..ms / 10 {
            for effect in std::mem::take(&mut server.effects) {
                if let Effect::Read(ReadRequest::Items { token, .. }) = effect {
                    reads += 1;
                    server.step(Input::Read(ReadResponse::Damaged {
                        token,
                        group: GroupId::ROOT,
                        holes: Vec::new(),
                        what: "a test".to_owned(),
                    }));
                }
            }
            server.run(10);
        }
        reads
    };
    assert!(fail_reads(&mut server, 1_000) > 5);
    server.step(Input::ClientGone(ANN));
    fail_reads(&mut server, 200);
    assert_eq!(fail_reads(&mut server, 1_000), 0, "the other subscriber has not requested the read yet");
    // A subscriber that reaches the same position later starts its own read.
    server.node.next_delivery(ConnId(2));
    server.step(Input::Timer);
    assert!(fail_reads(&mut server, 1_000) > 5);
}

#[test]
fn retention_removes_entries_without_datagrams() {
    let mut config = config_of_two(Retention::Size(4 << 20));
    config.log.digest_every = 1;
    let ids = [config.servers[0].id, config.servers[1].id];
    let mut both = [0, 1].map(|me| TestNode::started_as(config.clone(), me));
    for (at, other) in [(0, 1), (1, 0)] {
        both[at].step(Input::LinkUp {
            server: ids[other],
            directory: DirectoryId(other as u64),
            boot: Boot(1),
            version: crate::protocol::wire::peer::VERSIONS.1,
        });
    }
    let mut trims = [0, 0];
    for ms in 0..10_000 {
        for (at, other) in [(0, 1), (1, 0)] {
            if ms == 5_000 {
                both[at].report_checkpoints(vec![mark(2, 0, 5 << 20)]);
            }
            both[at].run(1);
            for effect in std::mem::take(&mut both[at].effects) {
                match effect {
                    Effect::Peer(_, message) => both[other].step(Input::Peer(ids[at], message)),
                    Effect::Keep(MaintenanceJob::Trim { .. }) => trims[at] += 1,
                    _ => {}
                }
            }
        }
    }
    assert_eq!(trims, [1, 1]);
}
