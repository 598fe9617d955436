//! Counts the round trips of posts. Every message between two machines takes one hop, and nothing else takes time.

use super::lagging::{closed, closed_with_unnoticed_login, key};
use super::*;
use crate::client::core::ClientCore;
use crate::client::core::calls::{self, Call, Event, Options, Query, Ticket};
use crate::client::core::proxy_pool::ProxyPool;
use crate::client::core::proxy_session::{ProxyAction, ProxyMessage};
use crate::internals::{first_post, first_post_request};
use crate::model::{AccountRequest, Notice, RoomChange, SecretString};
use crate::protocol::wire::auth::secret_hash;
use crate::server::proxy_sessions;

const FOLLOWER: u16 = 1;
const LEADER: u16 = 3;
const CLIENT: ConnId = ConnId(20);
const KEY: KeySecret = KeySecret([1; 32]);

/// A cluster in which ann has an account, and the proxy sessions of one server.
struct Sites {
    servers: Servers,
    at: u16,
    pool: ProxyPool,
    /// The responses to `CLIENT`.
    responses: Vec<Response>,
    hops: usize,
}

impl Sites {
    fn of(servers: Servers, at: u16) -> Sites {
        Sites { servers, at, pool: ProxyPool::new([3; 16], 1), responses: Vec::new(), hops: 0 }
    }

    fn new(at: u16, level: u16) -> Sites {
        let mut servers = Servers::new(3, level);
        let (password, invitation) = (SecretString("ann-password".into()), SecretString::default());
        let ask = AccountRequest::Register { name: "ann".into(), password, key: key(1), invitation }.into();
        servers.send(LEADER, ANN, Request::Account { id: 1, once: 0, ask });
        servers.run(500);
        Sites::of(servers, at)
    }

    /// Delivers the messages in flight, and runs each server until it needs another.
    fn hop(&mut self) {
        let mut sent = VecDeque::new();
        for _ in 0..10 {
            let now = self.servers.now;
            self.servers.now = Now { tick: now.tick.after(Span::from_ms(1)), wall_ms: now.wall_ms + 1 };
            self.servers.inputs.extend((1..=3).map(|n| (id(n), Input::Timer)));
            while let Some((at, input)) = self.servers.inputs.pop_front() {
                let node = self.servers.nodes.get_mut(&at).unwrap();
                node.step(now, input);
                for effect in Vec::from_iter(std::iter::from_fn(|| node.poll())) {
                    match effect {
                        Effect::Peer(to, message) => sent.push_back((to, Input::Peer(at, message))),
                        Effect::Reply(CLIENT, response) => self.responses.push(response),
                        Effect::Reply(conn, response) => drop(self.pool.on_response(now.tick, conn, response)),
                        other => self.servers.perform(at, other),
                    }
                }
                self.run_pool();
            }
        }
        (self.servers.inputs, self.hops) = (sent, self.hops + 1);
        assert!(self.hops < 200, "no response");
    }

    fn run_pool(&mut self) {
        while let Some((session, action)) = self.pool.poll() {
            match action {
                ProxyAction::Connect(origin) => {
                    self.pool.connected(self.servers.now.tick, session, ConnId(21));
                    self.input(Input::AgentCame(ConnId(21), origin));
                }
                ProxyAction::Ask(conn, request) => self.input(Input::Client(conn, request)),
                ProxyAction::Disconnect(conn) => self.input(Input::ClientGone(conn)),
                ProxyAction::Tell(_, response) => self.responses.push(response),
            }
        }
    }

    fn messages(&self) -> Seq {
        self.servers.node(self.at).state().room(RoomId::LOBBY).unwrap().seq
    }

    fn input(&mut self, input: Input) {
        self.servers.inputs.push_back((id(self.at), input));
    }

    /// Posts as an HTTP client. Returns the room, and the round trips between servers.
    fn post(&mut self, room: &str) -> (RoomId, usize) {
        let notice = Notice { text: "private".into(), ..Notice::default() };
        let message = ProxyMessage {
            author: "web",
            room: room.into(),
            notice,
            report: None,
            dedup: None,
            key: KEY,
            origin: Origin(0),
        };
        proxy_sessions::post(&mut self.pool, self.servers.now.tick, CLIENT, message.into(), self.servers.node(self.at));
        self.hops = 0;
        while self.responses.is_empty() {
            self.hop();
        }
        let Some(Response::Acks(acks)) = self.responses.pop() else { panic!("rejected") };
        let Outcome::Posted { room, .. } = acks[0].outcome else { panic!("{acks:?}") };
        (room, self.hops / 2)
    }

    /// Makes the calls of `syncnet send` with a token. Returns the round trips from the hello to the exit.
    fn send(&mut self) -> usize {
        let options = Options {
            servers: vec!["server".into()],
            in_order: true,
            only: true,
            name: "ann".into(),
            key: KEY.0,
            secret: [4; 16],
            agent: "test".into(),
            is_guess: false,
            shows_key: true,
        };
        let mut core = ClientCore::new(options, 1);
        core.close_early();
        let queries = [Query::Lookup { name: "lobby".into(), fresh: true }, Query::Account(AccountRequest::Whoami)];
        let first = queries.map(|question| Call::Ask { ticket: Ticket(1), question }).into_iter().chain([Call::Open]);
        let first =
            first.chain([Call::Submit { ticket: Ticket(3), act: first_post("lobby", "x".into()), deadline: None }]);
        let (mut inputs, mut answers) = (VecDeque::from_iter(first.map(calls::Input::Call)), 0);
        loop {
            let mut sent = Vec::new();
            while let Some(input) = inputs.pop_front() {
                core.step(self.servers.now.tick, input);
                while let Some(output) = core.poll() {
                    match output {
                        calls::Output::Connect { .. } => inputs.push_back(calls::Input::Connected),
                        calls::Output::Send(Request::Hello { .. }) => {
                            sent.push(Input::ClientCame(CLIENT, Codec::Native(2), Origin(0)))
                        }
                        calls::Output::Send(request) => sent.push(Input::Client(CLIENT, request)),
                        calls::Output::Disconnect => sent.push(Input::ClientGone(CLIENT)),
                        calls::Output::Event(Event::Closed) => {
                            sent.into_iter().for_each(|input| self.input(input));
                            return self.hops.div_ceil(2);
                        }
                        calls::Output::Event(event) => {
                            inputs.extend(next_call(&event, &mut answers).map(calls::Input::Call))
                        }
                    }
                }
            }
            self.hop();
            inputs.extend(self.responses.drain(..).map(calls::Input::Answer));
            sent.into_iter().for_each(|input| self.input(input));
        }
    }
}

/// Posts once both queries are answered and the first post is declined, and closes after the acknowledgment.
fn next_call(event: &Event, answers: &mut usize) -> Option<Call> {
    match event {
        Event::Room { room: Some(_), fresh: true, .. }
        | Event::Account { .. }
        | Event::Done { outcome: Outcome::Refused(ErrorCode::NotYet), .. } => {
            *answers += 1;
            let act = Operation::Post { room: RoomId::LOBBY, text: "x".into(), dedup: None };
            (*answers == 3).then_some(Call::Submit { ticket: Ticket(2), act, deadline: None })
        }
        Event::Done { outcome: Outcome::Posted { .. }, .. } => Some(Call::Close),
        Event::AskRefused { .. } | Event::OpenRefused { .. } => panic!("{event:?}"),
        _ => None,
    }
}

#[test]
fn an_http_post_takes_one_commit_from_level_9_on() {
    for (at, level, expected) in [
        (LEADER, 10, [2, 1, 2, 1]),
        (FOLLOWER, 10, [2, 1, 2, 1]),
        (LEADER, 9, [2, 1, 2, 1]),
        (FOLLOWER, 9, [4, 2, 4, 2]),
        (LEADER, 8, [3, 2, 2, 2]),
        (FOLLOWER, 8, [6, 4, 4, 4]),
    ] {
        let mut sites = Sites::new(at, level);
        assert_eq!(
            ["lobby", "lobby", "new", "new"].map(|room| sites.post(room).1),
            expected,
            "server{at} at level {level}"
        );
    }
}

#[test]
fn an_http_post_at_a_lagging_server_reaches_the_private_room_that_has_taken_the_name() {
    for level in [8, 9] {
        let mut sites = Sites::new(FOLLOWER, level);
        let (public, _) = sites.post("ops");
        let servers = &mut sites.servers;
        servers.send(
            LEADER,
            ANN,
            Request::Open { name: "ann".into(), key: KEY.0, secret: [5; 16], lamport: Lamport(0), is_guess: false },
        );
        let Response::Opened { session, .. } = servers.response() else { panic!("no session") };
        let rename = Operation::Change { room: public, change: RoomChange::Name("old".into()) };
        for (seq, act) in [(1, rename), (2, Operation::Gather { name: Some("ops".into()), people: Vec::new() })] {
            let head = OperationHeader { session, seq: ClientSeq(seq), ..OperationHeader::default() };
            servers.send(LEADER, ANN, Request::Act(SequencedOperation { head, user: "ann".into(), act }));
        }
        servers.run_with_loss(50, |_, to| to == id(FOLLOWER));
        assert_eq!(&*servers.node(FOLLOWER).state().room(public).unwrap().name.shown, "ops");
        assert_ne!(sites.post("ops").0, public);
        assert_eq!(sites.servers.node(LEADER).state().room(public).unwrap().seq, Seq(1));
    }
}

#[test]
fn send_takes_two_exchanges_and_one_commit_from_level_10_on_and_leaves_no_session() {
    for (at, level, expected) in [(LEADER, 10, 3), (FOLLOWER, 10, 3), (LEADER, 9, 5), (FOLLOWER, 9, 7)] {
        let mut sites = Sites::new(at, level);
        sites.servers.inputs.extend((1..=3).map(|n| (id(n), Input::Reload(Some(closed(n).config)))));
        sites.servers.run(1_000);
        assert_eq!(sites.send(), expected, "server{at} at level {level}");
        assert_eq!(sites.messages(), Seq(1));
        let has_session =
            |sites: &Sites| sites.servers.node(at).state().session_by_secret(&secret_hash(&[4; 16])).is_some();
        assert!(has_session(&sites), "server{at} at level {level}");
        sites.servers.run(100);
        assert!(!has_session(&sites));
    }
}

#[test]
fn pipelined_requests_are_repeated_if_the_server_had_to_look_up_the_key() {
    let mut sites = Sites::of(closed_with_unnoticed_login(), FOLLOWER);
    assert!(sites.send() > 5);
    assert_eq!(sites.messages(), Seq(1));
}

#[test]
fn a_first_post_has_no_effect_once_its_session_has_been_opened_elsewhere() {
    let (mut sites, secret) = (Sites::new(LEADER, 10), [4; 16]);
    let servers = &mut sites.servers;
    servers.send(
        LEADER,
        ANN,
        Request::Open { name: "ann".into(), key: KEY.0, secret, lamport: Lamport(0), is_guess: false },
    );
    assert!(matches!(servers.response(), Response::Opened { last: ClientSeq(0), .. }));
    servers.send(FOLLOWER, ANN, Request::Identify { key: KEY });
    servers.send(FOLLOWER, ANN, first_post_request(1, ("ann", false), secret, first_post("lobby", "late".into())));
    assert!(matches!(servers.response(), Response::Opened { last: ClientSeq(0), .. }));
    servers.run(100);
    assert_eq!(sites.messages(), Seq(0));
}

#[test]
fn a_first_post_is_declined_for_an_unknown_token_and_for_a_missing_room() {
    let servers = &mut Servers::new(3, 10);
    servers.send(FOLLOWER, ANN, Request::Identify { key: KEY });
    for (room, requires_account, is_declined) in
        [("lobby", true, true), ("missing", false, true), ("lobby", false, false)]
    {
        let mut request = first_post_request(1, ("ann", false), [4; 16], first_post(room, "x".into()));
        if let Request::FirstPost { post, .. } = &mut request {
            post.requires_account = requires_account;
        }
        servers.send(FOLLOWER, ANN, request);
        let response = servers.response();
        assert_eq!(
            matches!(response, Response::Refused { id: 1, code: ErrorCode::NotYet, .. }),
            is_declined,
            "{response:?}"
        );
    }
}
