//! Tests of membership requests, on clusters of nodes that exchange their messages directly.

mod files;
mod former;
mod lagging;
mod levels;
mod round_trips;

use super::*;
use crate::chat::command::{LeaderCommand, PasswordHash};
use crate::config::Secret;
use crate::consensus::message::{Entry, EntryKind};
use crate::model::{ChangeError, FileHash, KeySecret, MemberAddress, MemberChange, MemberList, MemberRole};
use crate::protocol::wire::auth::operator_key;
use crate::protocol::wire::peer::VERSIONS;
use crate::storage::files::{FileJob, FileReport};
use crate::types::Blob;

const OPERATOR: ConnId = ConnId(2);
const CHANNEL: ConnId = ConnId(3);
const LOOKUP: fn() -> Request = || Request::Lookup { id: 1, name: "ops".into(), fresh: false };

fn id(n: u16) -> ServerId {
    ServerId::new(&format!("server{n}")).unwrap()
}

fn server(n: u16) -> ServerConfig {
    let template = config(Retention::Forever).servers.remove(0);
    let (client_port, heartbeat_port, peer_port) = (8000 + n, 8020 + n, 8030 + n);
    ServerConfig { id: id(n), ring: RingPosition(n), client_port, heartbeat_port, peer_port, ..template }
}

fn setup(me: u16, servers: std::ops::RangeInclusive<u16>) -> Setup {
    let (secrets, servers) = (vec![Secret(vec![7; 32])], servers.map(server).collect());
    let mut config = Config { secrets, servers, leader: LeaderMode::Sticky, ..config(Retention::Forever) };
    config.chat.session_expiry = limits::SESSION_EXPIRY_DEFAULT;
    let config = config.into();
    let (directory, recovered, state) = (DirectoryId(me.into()), Recovered::default(), State::new());
    Setup { config, me: id(me), directory, boot: Boot(1), recovered, state, replaced: false, seed: me.into() }
}

fn join(n: u16, is_replica: bool) -> MemberChange {
    let (ring, directory, address) = (RingPosition(n), DirectoryId(n.into()), MemberAddress::of(&server(n)));
    MemberChange::Join { id: id(n), ring, directory, address, is_replica }
}

#[derive(Default)]
struct Servers {
    nodes: BTreeMap<ServerId, Node>,
    logs: BTreeMap<ServerId, BTreeMap<LogIndex, Entry>>,
    inputs: VecDeque<(ServerId, Input)>,
    responses: Vec<Response>,
    now: Now,
}

impl Servers {
    /// Forms a cluster whose last server is the leader.
    fn new(count: u16, version: u16) -> Servers {
        let mut servers = Servers::default();
        for n in 1..=count {
            servers.start(Node::new(setup(n, 1..=count), servers.now).unwrap());
            (1..n).for_each(|other| servers.link(n, other, version));
        }
        servers.run(3_000);
        assert_eq!(servers.node(1).view.cluster.leader(), Some(id(count)));
        servers
    }

    fn node(&self, n: u16) -> &Node {
        &self.nodes[&id(n)]
    }

    /// Adds a node, with a guest, an operator and an operator channel.
    fn start(&mut self, node: Node) {
        let (me, key) = (node.view.me, KeySecret(operator_key("test", node.view.config.secrets.first())));
        let came = [ANN, OPERATOR, CHANNEL].map(|conn| Input::ClientCame(conn, Codec::Native(2), Origin(0)));
        let identities = [Input::Client(OPERATOR, Request::Identify { key }), Input::SecretProved(CHANNEL)];
        self.inputs.extend(came.into_iter().chain(identities).map(|input| (me, input)));
        self.nodes.insert(me, node);
    }

    fn link(&mut self, one: u16, other: u16, version: u16) {
        for (at, peer) in [(one, other), (other, one)] {
            let link = Input::LinkUp { server: id(peer), directory: DirectoryId(peer.into()), boot: Boot(1), version };
            self.inputs.push_back((id(at), link));
        }
    }

    fn kill(&mut self, server: ServerId) {
        self.nodes.remove(&server);
        self.inputs.retain(|(_, input)| !matches!(input, Input::Peer(from, _) if *from == server));
        self.inputs.extend(self.nodes.keys().map(|at| (*at, Input::LinkDown { server })));
    }

    /// Delivers one input, or lets 10 ms pass if there is none.
    fn step(&mut self) {
        let Some((at, input)) = self.inputs.pop_front() else {
            self.now = Now { tick: self.now.tick.after(Span::from_ms(10)), wall_ms: self.now.wall_ms + 10 };
            return self.inputs.extend(self.nodes.keys().map(|at| (*at, Input::Timer)));
        };
        let Some(node) = self.nodes.get_mut(&at) else { return };
        node.step(self.now, input);
        let effects: Vec<Effect> = std::iter::from_fn(|| node.poll()).collect();
        effects.into_iter().for_each(|effect| self.perform(at, effect));
    }

    fn perform(&mut self, at: ServerId, effect: Effect) {
        let log = self.logs.entry(at).or_default();
        match effect {
            Effect::Append(append) => {
                for record in append.records {
                    if let Record::Entry { entry, .. } = record {
                        log.split_off(&entry.index);
                        log.insert(entry.index, entry);
                    }
                }
                self.inputs.push_back((at, Input::Persisted(append.id)));
            }
            Effect::Read(ReadRequest::Entries { token, group, from, to, .. }) => {
                let entries = log.range(from..=to).map(|(_, entry)| entry.clone()).collect();
                self.inputs.push_back((at, Input::Read(ReadResponse::Entries { token, group, from, entries })));
            }
            Effect::Peer(to, message) => self.inputs.push_back((to, Input::Peer(at, message))),
            Effect::Reply(_, Response::Welcome { .. } | Response::Quorum { .. }) => {}
            Effect::Reply(_, response) => self.responses.push(response),
            Effect::Hash(job, HashJob { make, .. }) => {
                let made = make.map(|password| PasswordHash(password.0.into()));
                self.inputs.push_back((at, Input::Hashed(job, HashResult { is_right: true, made })));
            }
            Effect::File(FileJob::Read { token, .. }) => {
                let piece = Some((FileHash::default(), Blob::empty()));
                self.inputs.push_back((at, Input::File(FileReport::Piece { token, piece })));
            }
            Effect::Removed(_) => self.kill(at),
            Effect::Misconfigured(text) => panic!("{at}: {text}"),
            _ => {}
        }
    }

    fn run(&mut self, ms: u64) {
        let end = self.now.wall_ms + ms;
        self.run_until(|servers| servers.now.wall_ms >= end);
    }

    /// Runs while the messages that `is_lost` selects by sender and receiver are dropped.
    fn run_with_loss(&mut self, ms: u64, is_lost: impl Fn(ServerId, ServerId) -> bool) {
        let end = self.now.wall_ms + ms;
        while self.now.wall_ms < end {
            self.inputs.retain(|(to, input)| !matches!(input, Input::Peer(from, _) if is_lost(*from, *to)));
            self.step();
        }
    }

    #[track_caller]
    fn run_until(&mut self, is_done: impl Fn(&Servers) -> bool) {
        let deadline = self.now.wall_ms + 20_000;
        while !is_done(self) {
            assert!(self.now.wall_ms < deadline, "timed out");
            self.step();
        }
    }

    fn send(&mut self, at: u16, conn: ConnId, request: Request) {
        self.responses.clear();
        self.inputs.push_back((id(at), Input::Client(conn, request)));
    }

    #[track_caller]
    fn response(&mut self) -> Response {
        self.run_until(|servers| !servers.responses.is_empty());
        self.responses.remove(0)
    }

    fn send_change(&mut self, at: u16, conn: ConnId, change: MemberChange) {
        let base = self.node(at).view.cluster.membership().unwrap().0;
        self.send(at, conn, Request::ChangeMembers { id: 1, base, change: change.into() });
    }

    #[track_caller]
    fn result(&mut self) -> Result<Box<MemberList>, ChangeError> {
        match self.response() {
            Response::MembersChanged { id: 1, result } => result,
            other => panic!("{other:?}"),
        }
    }

    /// Makes a change, and lets the cluster complete it.
    #[track_caller]
    fn change(&mut self, at: u16, change: MemberChange) -> Result<Box<MemberList>, ChangeError> {
        self.send_change(at, CHANNEL, change);
        let result = self.result();
        self.run(500);
        result
    }

    /// Starts a server that has joined through server1, without links.
    fn add(&mut self, n: u16, is_replica: bool) {
        let list = self.change(1, join(n, is_replica)).unwrap();
        self.start(Node::joining(setup(n, n..=n), (list.index, list.membership), self.now).unwrap());
    }

    fn connect(&mut self, n: u16) {
        (1..n).for_each(|other| self.link(n, other, VERSIONS.1));
        self.run(1_000);
    }

    fn list(&mut self, at: u16, conn: ConnId) -> Box<MemberList> {
        self.send(at, conn, Request::Members { id: 1 });
        let Response::Members { list, .. } = self.response() else { panic!("no list") };
        list
    }

    fn roles(&self, at: u16) -> Vec<&'static str> {
        self.node(at).view.roles().map(|(_, role)| role.name()).collect()
    }

    /// Returns the audit commands in a server's log, and checks that each has produced a message.
    fn audit_log(&self, at: u16) -> Vec<String> {
        let mut lines = Vec::new();
        for logged in self.logs[&id(at)].values().filter(|entry| entry.kind == EntryKind::Command) {
            for (_, command) in entry::parse_commands(&logged.payload).unwrap().map(Result::unwrap) {
                if let Command::Leader(LeaderCommand::AuditMembers { author, text, .. }) = command {
                    lines.push(format!("{author}: {text}"));
                }
            }
        }
        assert_eq!(self.node(at).view.state.messages(), lines.len() as u64);
        lines
    }
}

#[test]
fn learners_are_promoted_in_pairs_and_every_step_is_audited() {
    let mut servers = Servers::new(3, VERSIONS.1);
    servers.add(4, false);
    servers.connect(4);
    assert_eq!(servers.roles(1), ["voter", "voter", "voter", "learner"]);
    assert!(servers.node(4).view.is_serving() && !servers.node(4).status_row(ANN).repairing);
    let index = servers.list(1, ANN).index;
    assert_eq!(servers.change(4, join(4, false)).unwrap().index, index, "a repeat changes nothing, even at a learner");
    servers.add(5, false);
    servers.connect(5);
    assert_eq!(servers.roles(5), ["voter"; 5]);
    let expected = [
        "operator of server1: added server4 (127.0.0.1) as a learner",
        "operator of server1: added server5 (127.0.0.1) as a learner",
        "the leader: promoted server4, server5",
    ];
    assert_eq!(servers.audit_log(5), expected);
}

#[test]
fn a_joiner_that_is_dialed_before_its_join_is_committed_catches_up() {
    let mut servers = Servers::new(3, VERSIONS.1);
    servers.send_change(3, CHANNEL, join(4, true));
    servers.run_until(|servers| servers.node(3).view.cluster.is_changing_members());
    // The joiner has had no response, so it starts like a member that has lost its log.
    servers.start(Node::new(Setup { replaced: true, ..setup(4, 4..=4) }, servers.now).unwrap());
    servers.link(4, 3, VERSIONS.1);
    servers.run_with_loss(100, |from, _| from == id(1) || from == id(2));
    assert!(servers.node(3).view.cluster.is_changing_members());
    servers.run(2_000);
    assert!(servers.node(4).view.is_serving());
    assert_eq!(servers.roles(4), ["voter", "voter", "voter", "replica"]);
}

#[test]
fn a_removed_voter_is_dropped_and_remembered() {
    for (removed, at) in [(1, 2), (3, 3), (3, 1)] {
        let mut servers = Servers::new(3, VERSIONS.1);
        let list = servers.change(at, MemberChange::Remove(vec![id(removed)])).unwrap();
        assert_eq!(list.membership.member(id(removed)).unwrap().role, MemberRole::Leaving);
        servers.run(2_000);
        assert!(!servers.nodes.contains_key(&id(removed)));
        let list = servers.list(2, ANN);
        assert_eq!((list.states.len(), list.removed), (2, vec![id(removed)]));
        assert_eq!(servers.audit_log(2).len(), 2);
        let history = servers.node(2).cluster_history(0);
        assert!(history.changes.iter().all(|change| change.server != id(removed)), "{history:?}");
        assert!(!servers.node(2).view.peers.levels.contains_key(&id(removed)));
    }
}

#[test]
fn every_server_reports_that_a_replaced_leader_left_before_its_removal() {
    // In the second case, server1 learns of the replacement only from the new leader.
    for is_cut_off in [false, true] {
        let mut servers = Servers::new(3, VERSIONS.1);
        servers.add(4, false);
        servers.connect(4);
        servers.send_change(3, CHANNEL, MemberChange::Replace { old: id(3), new: id(4) });
        servers.run_with_loss(2_000, |from, to| is_cut_off && (from, to) == (id(3), id(1)));
        for n in [1, 2, 4] {
            let events = servers.node(n).cluster_history(0).events;
            let texts: Vec<_> = events.iter().filter(|event| event.server == id(3)).map(|event| &event.text).collect();
            assert!(
                texts[0].starts_with("Transferred leadership to server4 before its removal."),
                "server{n}, cut off: {is_cut_off}, {texts:?}"
            );
        }
    }
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn a_change_is_audited_once_whenever_the_leader_dies() {
    let mut outcomes = std::collections::BTreeSet::new();
    for steps in 0..40 {
        let mut servers = Servers::new(3, VERSIONS.1);
        servers.send_change(1, CHANNEL, join(4, true));
        (0..steps).for_each(|_| servers.step());
        servers.kill(id(3));
        let result = servers.result();
        servers.run(2_000);
        let is_member = servers.node(1).view.config.server(id(4)).is_some();
        assert!(result.as_ref().map_or_else(|error| *error == ChangeError::NotLeader, |_| is_member), "{result:?}");
        outcomes.insert((result.is_ok(), is_member));
        servers.change(1, join(4, true)).unwrap();
        assert_eq!(servers.audit_log(2).len(), 1, "after {steps} steps");
    }
    assert_eq!(outcomes.len(), 3, "the leader must die before, during and after the change: {outcomes:?}");
}

#[test]
fn no_change_starts_before_the_last_one_is_audited() {
    let mut servers = Servers::new(3, VERSIONS.1);
    servers.send_change(3, CHANNEL, join(4, true));
    let list = servers.result().unwrap();
    let leader = servers.nodes.get_mut(&id(3)).unwrap();
    leader.members.on_change(context!(leader), &mut leader.files, (id(1), 9), list.index, &join(5, true), "ann");
    let busy = PeerMessage::MembersChanged { token: 9, result: Err(ChangeError::Busy) };
    assert_eq!(leader.poll(), Some(Effect::Peer(id(1), busy)));
}

#[test]
fn a_delayed_request_cannot_undo_a_later_change() {
    let mut servers = Servers::new(3, VERSIONS.1);
    let base = servers.list(1, ANN).index;
    servers.change(1, join(4, true)).unwrap();
    servers.send(1, OPERATOR, Request::ChangeMembers { id: 1, base, change: MemberChange::Remove(vec![id(4)]).into() });
    assert_eq!(servers.result(), Err(ChangeError::Outdated));
}

#[test]
fn guests_may_only_list_and_the_operator_key_cannot_join() {
    let mut servers = Servers::new(3, VERSIONS.1);
    let remove = || MemberChange::Remove(vec![id(2)]);
    for (conn, change, expected) in [
        (ANN, remove(), ErrorCode::LoginNeeded),
        (ANN, join(4, false), ErrorCode::NotPermitted),
        (OPERATOR, join(4, false), ErrorCode::NotPermitted),
    ] {
        servers.send_change(1, conn, change);
        assert!(matches!(servers.response(), Response::Refused { code, .. } if code == expected));
    }
    let admit = MemberChange::Admit { id: id(2), directory: DirectoryId(9) };
    for change in [admit, MemberChange::Remove(vec![id(2); 10])] {
        assert!(matches!(servers.change(1, change), Err(ChangeError::Rejected(_))));
    }
    servers.send_change(1, OPERATOR, remove());
    let author = |list: Box<MemberList>| list.membership.change.unwrap().author;
    assert_eq!(author(servers.result().unwrap()), "operator of server1");
    servers.run(500);
    servers.change(1, join(4, true)).unwrap();
    assert_eq!(author(servers.list(1, ANN)), "");
}

#[test]
fn a_cluster_without_a_secret_accepts_no_join() {
    let mut server = TestNode::new(Retention::Forever);
    server.hello(CHANNEL);
    server.step(Input::SecretProved(CHANNEL));
    let request = Request::ChangeMembers { id: 1, base: LogIndex(0), change: join(2, false).into() };
    server.step(Input::Client(CHANNEL, request));
    assert!(matches!(server.effects.last(), Some(Effect::Reply(CHANNEL, Response::Refused { id: 1, .. }))));
}

#[test]
fn a_change_names_the_servers_to_upgrade() {
    let mut servers = Servers::new(2, 6);
    let reason = "not all servers support this feature yet: upgrade server2".to_string();
    assert_eq!(servers.change(1, join(3, false)), Err(ChangeError::Rejected(reason)));
}

#[test]
fn the_members_are_listed_without_a_quorum() {
    let mut servers = Servers::new(3, VERSIONS.1);
    [2, 3].into_iter().for_each(|n| servers.kill(id(n)));
    servers.run(3_000);
    let list = servers.list(1, ANN);
    assert_eq!(list.states.iter().map(|state| state.lag).collect::<Vec<_>>(), [Some(0), None, None]);
    assert_eq!((list.leader, list.states[2].address.peer_port), (None, 8033));
    assert_eq!(servers.change(1, MemberChange::Remove(vec![id(3)])), Err(ChangeError::NotLeader));
}

#[test]
fn a_server_without_the_data_does_not_say_that_a_room_is_missing() {
    let is_busy = |response| matches!(response, Response::Refused { code: ErrorCode::Busy, .. });
    let mut servers = Servers::default();
    servers.start(Node::new(setup(1, 1..=3), servers.now).unwrap());
    servers.send(1, ANN, LOOKUP());
    assert!(is_busy(servers.response()), "an empty server that waits for the others");

    let mut servers = Servers::new(3, VERSIONS.1);
    servers.add(4, true);
    servers.send(4, ANN, LOOKUP());
    assert!(is_busy(servers.response()) && !servers.node(4).view.is_serving(), "a server that has just joined");
    servers.connect(4);
    [1, 2, 3].into_iter().for_each(|n| servers.kill(id(n)));
    servers.run(3_000);
    servers.send(4, ANN, LOOKUP());
    assert!(matches!(servers.response(), Response::Room { room: None, .. }), "a replica without a quorum");
}

#[test]
fn the_history_counts_only_voters_toward_fault_tolerance() {
    let mut servers = Servers::new(3, VERSIONS.1);
    for n in [4, 5] {
        servers.add(n, true);
        servers.connect(n);
    }
    servers.kill(id(1));
    servers.run(2_000);
    let event = servers.node(4).cluster_history(0).events.pop().unwrap();
    assert!(event.text.ends_with("cannot tolerate another failure."), "{event:?}");
}
