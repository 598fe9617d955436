//! Tests of a single node, mainly of the leader's decisions about its log: from retention to subscribers.

mod fairness;
mod logins;

mod access;

use super::*;
use crate::chat::State;
use crate::chat::command::Command;
use crate::cluster::message::Recovered;
use crate::config::{ChatConfig, Election, LeaderMode, LogConfig, Retention, Routing, ServerConfig, Timing};
use crate::doors::Codec;
use crate::doors::native::decode_answer;
use crate::keep::{KeepJob, Kept, Mark};
use crate::talk::{Act, Ask, Auth, Begin, Code, Head, Name, Numbered, Outcome, Until};
use crate::types::{Boot, ClientSeq, DirectoryId, Lamport, Origin, Position, RingPosition, RoomId, Seq, SessionId};
use crate::wire::frame::{Split, split};
use crate::wire::{command, entry};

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
        timing: Timing {
            heartbeat_interval: span(100),
            failure_timeout: span(500),
            election_timeout: span(500),
            connect_timeout: span(3000),
        },
        multicast: None,
        interface: None,
        http: Default::default(),
        tls: Default::default(),
        log: LogConfig { segment_size: 1 << 20, checkpoint_every: 1000, digest_every: limits::DIGEST_EVERY, retention },
        chat: ChatConfig {
            read_without_quorum: None,
            message_size_max: 1 << 16,
            messages_per_second: 0,
            session_expiry: span(60_000),
            name_release: span(60_000),
            touch_interval: span(20_000),
            auth: Auth::Open,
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

/// A node whose appends are durable immediately, and its other effects.
struct Alone {
    node: Node,
    ms: u64,
    effects: Vec<Effect>,
}

impl Alone {
    fn new(retention: Retention) -> Alone {
        let mut alone = Alone::started(config(retention));
        alone.run(5_000);
        assert_eq!(alone.node.cluster().role(), ReplicaRole::Leader);
        alone
    }

    fn started(config: Config) -> Alone {
        Alone::started_as(config, 0)
    }

    fn started_as(config: Config, me: usize) -> Alone {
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
        Alone { node, ms: 0, effects: Vec::new() }
    }

    fn hello(&mut self, conn: ConnId) {
        self.step(Input::ClientCame(conn, Codec::Native(2), Origin(0)));
    }

    /// Returns the quorum status updates sent to the client since the last call.
    fn told(&mut self, conn: ConnId) -> Vec<bool> {
        let effects = std::mem::take(&mut self.effects);
        let told = effects.into_iter().filter_map(|effect| match effect {
            Effect::Reply(to, Answer::Welcome { quorum, .. }) if to == conn => Some(quorum),
            Effect::Reply(to, Answer::Quorum { available, .. }) if to == conn => Some(available),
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

    fn keeps(&mut self, marks: Vec<Mark>) {
        let first = LogIndex(1);
        self.step(Input::Kept(Kept::Holdings(Holdings { first, marks })));
    }

    fn trims(&mut self) -> Vec<u64> {
        let effects = std::mem::take(&mut self.effects);
        let trims = effects.iter().filter_map(|effect| match effect {
            Effect::Trim(index) => Some(index.0),
            _ => None,
        });
        trims.collect()
    }

    fn hear(&mut self) -> Vec<Answer> {
        let bytes = self.node.pump(ANN).map(<[u8]>::to_vec).unwrap_or_default();
        self.node.taken(ANN, bytes.len());
        let mut rest = &bytes[..];
        let mut heard = Vec::new();
        while let Split::Complete { body, consumed } = split(rest, 1 << 20) {
            heard.push(decode_answer(2, body).unwrap().answer().unwrap());
            rest = &rest[consumed..];
        }
        heard
    }
}

fn mark(index: u64, age_ms: u64, bytes_after: u64) -> Mark {
    Mark { index: LogIndex(index), age_ms, bytes_after }
}

#[test]
fn size_retention_proposes_one_trim() {
    let mut alone = Alone::new(Retention::Size(4 << 20));
    assert!(alone.trims().is_empty());
    alone.keeps(vec![mark(1, 0, 6 << 20), mark(2, 0, 5 << 20), mark(3, 0, 3 << 20)]);
    assert_eq!(alone.trims(), [2]);
    assert_eq!(alone.node.state().trimmed(), LogIndex(2));
    let applied = alone.node.state().applied();
    alone.keeps(vec![mark(2, 0, 5 << 20), mark(3, 0, 3 << 20)]);
    alone.run(5_000);
    assert!(alone.trims().is_empty());
    assert_eq!(alone.node.state().applied(), applied, "no redundant trim is proposed");
}

#[test]
fn only_checkpoint_of_a_trimmed_log_triggers_another_at_the_next_entry() {
    let mut alone = Alone::new(Retention::Size(4 << 20));
    let makes = |alone: &mut Alone| -> usize {
        let effects = std::mem::take(&mut alone.effects);
        let make = |effect: &&Effect| matches!(effect, Effect::Keep(KeepJob::Make { .. }));
        effects.iter().filter(make).count()
    };
    // Each of these makes the node propose an entry, because the checkpoint qualifies for a trim.
    let held = |first: u64, index: u64| {
        let (first, marks) = (LogIndex(first), vec![mark(index, 0, 5 << 20)]);
        Input::Kept(Kept::Holdings(Holdings { first, marks }))
    };
    makes(&mut alone);
    alone.step(held(1, 1));
    assert_eq!(makes(&mut alone), 0, "the state can be rebuilt from entry 1");
    alone.step(held(2, 2));
    assert_eq!(makes(&mut alone), 1);
}

#[test]
fn age_retention_trims_when_the_log_is_old_enough() {
    let mut alone = Alone::new(Retention::Age(Span::from_ms(60_000)));
    let age_ms = alone.node.state().clock().age_ms;
    alone.keeps(vec![mark(2, age_ms, 1)]);
    alone.run(50_000);
    assert!(alone.trims().is_empty());
    alone.run(15_000);
    assert_eq!(alone.trims(), [2]);
}

#[test]
fn subscriber_receives_a_gap_for_trimmed_events() {
    let mut alone = Alone::new(Retention::Size(4 << 20));
    alone.hello(ANN);
    let room = RoomId::LOBBY;
    alone.effects.clear();
    alone
        .step(Input::Client(ANN, Ask::Subscribe { id: 1, room, from: Begin::AfterSeq(Seq(0)), until: Until::Forever }));
    // This log's lobby is empty. The log reader simulates a longer one whose start was trimmed.
    assert!(alone.hear().is_empty());
    alone.node.fanout.reset([(room, Position(80))]);
    assert!(alone.hear().is_empty());
    alone.step(Input::Timer);
    let asked = alone.effects.iter().find_map(|effect| match effect {
        Effect::Read(ReadRequest::Items { token, .. }) => Some(*token),
        _ => None,
    });
    alone.step(Input::Read(ReadAnswer::Items {
        token: asked.expect("a read request"),
        room,
        start: Position(81),
        before: Seq(70),
        items: Vec::new(),
    }));
    let gap = Answer::Gap { room, positions: (Position(1), Position(80)), seqs: (Seq(1), Seq(70)) };
    assert_eq!(alone.hear(), [gap]);
    assert!(alone.hear().is_empty());
}

#[test]
fn connection_at_the_subscription_limit_can_resubscribe() {
    let mut alone = Alone::new(Retention::Forever);
    alone.hello(ANN);
    let subscribe =
        |id| Ask::Subscribe { id, room: RoomId::LOBBY, from: Begin::AfterSeq(Seq(0)), until: Until::Forever };
    let refused = |alone: &mut Alone| {
        let effects = std::mem::take(&mut alone.effects);
        let is_refused = |effect: &Effect| matches!(effect, Effect::Reply(ANN, Answer::Refused { .. }));
        effects.iter().any(is_refused)
    };
    let others = limits::SUBSCRIPTIONS_PER_CONNECTION_MAX as u64;
    let follow = |alone: &mut Alone, n| {
        let (room, from) = (RoomId(1000 + n), ReadFrom::Position(Position(1)));
        alone.node.fanout.subscribe(ANN, (room, Codec::Native(2)), from, None, ("ops".into(), Position(0)));
    };
    (1..others).for_each(|n| follow(&mut alone, n));
    for id in 0..2 {
        alone.step(Input::Client(ANN, subscribe(id)));
        assert!(!refused(&mut alone));
    }
    alone.node.fanout.unsubscribe(ANN, RoomId::LOBBY);
    follow(&mut alone, others);
    alone.step(Input::Client(ANN, subscribe(2)));
    assert!(refused(&mut alone), "an additional room exceeds the limit");
}

#[test]
fn quorum_loss_is_not_reported_during_the_startup_grace_period() {
    let mut alone = Alone::started(config(Retention::Forever));
    alone.hello(ANN);
    alone.run(5_000);
    let told = alone.told(ANN);
    assert!(told.len() > 1 && told.iter().all(|&quorum| quorum), "{told:?}");

    let mut waits = Alone::started(config_of_two(Retention::Forever));
    let notice = limits::NO_QUORUM_NOTICE.as_ms();
    waits.hello(ANN);
    waits.run(notice - 1);
    assert_eq!(waits.told(ANN), [true]);
    waits.run(1);
    assert_eq!(waits.told(ANN), [false]);
    waits.hello(ConnId(2));
    assert_eq!(waits.told(ConnId(2)), [false]);
}

#[test]
fn repeated_attach_requests_occupy_one_slot() {
    let mut waits = Alone::started(config_of_two(Retention::Forever));
    waits.hello(ANN);
    waits.run(limits::NO_QUORUM_NOTICE.as_ms());
    let attach = |n| Ask::Attach { session: SessionId(n), secret: [7; 16] };
    waits.step(Input::Client(ANN, attach(9)));
    let once = waits.node.questions.clone();
    for n in 1..1000 {
        waits.step(Input::Client(ANN, attach(n)));
    }
    waits.step(Input::Client(ANN, attach(9)));
    assert_eq!(waits.node.questions, once);
}

#[test]
fn pipelined_opens_create_only_one_session() {
    let mut alone = Alone::new(Retention::Forever);
    alone.hello(ANN);
    alone.effects.clear();
    for n in 1..=3 {
        let open =
            Ask::Open { name: "ann".to_string(), key: [1; 32], secret: [n; 16], lamport: Lamport(0), is_guess: false };
        alone.node.step(alone.now(), Input::Client(ANN, open));
    }
    alone.run(1_000);
    let told = |found: fn(&Answer) -> bool| {
        let told = |effect: &&Effect| matches!(effect, Effect::Reply(ANN, response) if found(response));
        alone.effects.iter().filter(told).count()
    };
    assert_eq!(told(|response| matches!(response, Answer::Opened { .. })), 1);
    let refused = |response: &Answer| matches!(response, Answer::OpenRefused { code: Code::Busy, .. });
    assert_eq!(told(refused), 2);
}

#[test]
fn renames_are_rate_limited() {
    let mut alone = Alone::new(Retention::Forever);
    alone.hello(ANN);
    let open =
        Ask::Open { name: "ann".to_string(), key: [1; 32], secret: [1; 16], lamport: Lamport(0), is_guess: false };
    alone.step(Input::Client(ANN, open));
    let opened = alone.effects.iter().find_map(|effect| match effect {
        Effect::Reply(_, Answer::Opened { session, .. }) => Some(*session),
        _ => None,
    });
    let (session, mut seq) = (opened.unwrap(), ClientSeq(0));
    let mut refused = |alone: &mut Alone, act: &Act<'static>| {
        seq = seq.next();
        let unacknowledged = seq;
        let head = Head { session, seq, unacknowledged, lamport: Lamport(0) };
        alone.step(Input::Client(ANN, Ask::Act(Numbered { head, user: "ann".into(), act: act.clone() })));
        match alone.node.state().outcome(session, seq).unwrap() {
            Outcome::Refused(code) => Some(*code),
            _ => None,
        }
    };
    let join = Act::Join { room: "lobby".into() };
    assert_eq!(refused(&mut alone, &join), None);
    let rename = Act::Rename { name: "ann".into() };
    let most = limits::RENAMES_AHEAD_OF_ONE.0 / limits::RENAME_ITEM_TIME.0 + 1;
    for _ in 0..most {
        assert_eq!(refused(&mut alone, &rename), None);
    }
    assert_eq!(refused(&mut alone, &rename), Some(Code::Busy));
    alone.run(2 * limits::RENAME_ITEM_TIME.as_ms());
    assert_eq!(refused(&mut alone, &rename), None, "the budget has refilled");
}

#[test]
fn commands_are_batched_but_creations_get_their_own_entry() {
    let mut alone = Alone::new(Retention::Forever);
    let head = |lamport| Head { session: SessionId(9), lamport: Lamport(lamport), ..Head::default() };
    let post = |lamport: u64| {
        Command::Act(Numbered {
            head: head(lamport),
            user: "ann".into(),
            act: Act::Post { room: RoomId::LOBBY, text: "hi".into(), dedup: None },
        })
    };
    let (room, user) = (Name::new("ops", "ops"), "ann");
    let create = Command::Act(Numbered {
        head: head(0),
        user: user.into(),
        act: Act::Create { room: room.clone(), or_find: false },
    });
    let join = Command::Act(Numbered { head: head(0), user: user.into(), act: Act::Join { room } });
    let mut commands = vec![post(0); limits::ENTRY_COMMANDS_MAX + 6];
    // The second to last comes from a client that has seen a later Lamport time than this server.
    commands.extend([create, post(0), join, post(5_000), post(0)]);
    let forward = PeerMessage::Forward {
        group: GroupId::ROOT,
        term: alone.node.cluster().term(),
        commands: commands.iter().map(command::encode).collect(),
    };
    let applied = alone.node.state().applied();
    alone.step(Input::Peer(ServerId::new("server2").unwrap(), forward));
    let (mut last, mut sizes) = (Lamport(0), Vec::new());
    let mut sent = commands.iter();
    for index in applied.0 + 1..=alone.node.state().applied().0 {
        let entry = alone.node.cluster().entry(LogIndex(index)).unwrap();
        let mut size = 0;
        for (stamp, command) in entry::open(&entry.payload).unwrap().map(Result::unwrap) {
            assert_eq!(Some(&command), sent.next());
            assert!(stamp.lamport > last && stamp.lamport > command.head().unwrap().lamport);
            (last, size) = (stamp.lamport, size + 1);
        }
        sizes.push(size);
    }
    assert_eq!(sizes, [limits::ENTRY_COMMANDS_MAX, 6, 1, 2, 2]);
}

#[test]
fn failed_read_is_retried_only_while_its_subscriber_is_connected() {
    let mut alone = Alone::new(Retention::Forever);
    let room = RoomId::LOBBY;
    for conn in [ANN, ConnId(2)] {
        alone.hello(conn);
        let (id, from, until) = (1, Begin::AfterSeq(Seq(0)), Until::Forever);
        alone.step(Input::Client(conn, Ask::Subscribe { id, room, from, until }));
    }
    alone.node.fanout.reset([(room, Position(80))]);
    assert!(alone.hear().is_empty());
    alone.step(Input::Timer);
    // Fails every read for `ms`, and returns the number of reads.
    let ask = |alone: &mut Alone, ms: u64| {
        let mut asked = 0;
        for _ in 0..ms / 10 {
            for effect in std::mem::take(&mut alone.effects) {
                if let Effect::Read(ReadRequest::Items { token, .. }) = effect {
                    asked += 1;
                    alone.step(Input::Read(ReadAnswer::Damaged {
                        token,
                        group: GroupId::ROOT,
                        holes: Vec::new(),
                        what: "a test".to_owned(),
                    }));
                }
            }
            alone.run(10);
        }
        asked
    };
    assert!(ask(&mut alone, 1_000) > 5);
    alone.step(Input::ClientGone(ANN));
    ask(&mut alone, 200);
    assert_eq!(ask(&mut alone, 1_000), 0, "the other subscriber has not requested the read yet");
    // A subscriber that reaches the same position later starts its own read.
    alone.node.pump(ConnId(2));
    alone.step(Input::Timer);
    assert!(ask(&mut alone, 1_000) > 5);
}

#[test]
fn retention_removes_entries_without_datagrams() {
    let mut config = config_of_two(Retention::Size(4 << 20));
    config.log.digest_every = 1;
    let ids = [config.servers[0].id, config.servers[1].id];
    let mut both = [0, 1].map(|me| Alone::started_as(config.clone(), me));
    for (at, other) in [(0, 1), (1, 0)] {
        both[at].step(Input::LinkUp {
            server: ids[other],
            directory: DirectoryId(other as u64),
            boot: Boot(1),
            version: crate::wire::peer::VERSIONS.1,
        });
    }
    let mut trims = [0, 0];
    for ms in 0..10_000 {
        for (at, other) in [(0, 1), (1, 0)] {
            if ms == 5_000 {
                both[at].keeps(vec![mark(2, 0, 5 << 20)]);
            }
            both[at].run(1);
            for effect in std::mem::take(&mut both[at].effects) {
                match effect {
                    Effect::Peer(_, message) => both[other].step(Input::Peer(ids[at], message)),
                    Effect::Keep(KeepJob::Trim { .. }) => trims[at] += 1,
                    _ => {}
                }
            }
        }
    }
    assert_eq!(trims, [1, 1]);
}
