//! Tests of client connections over loopback sockets. One thread drives both the clients and a single-server node.

use std::io::{ErrorKind, Read, Write};
use std::net::{IpAddr, Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;

use mio::Poll;

use super::*;
use crate::chat::State as Chat;
use crate::cluster::message::Recovered;
use crate::config::{self, PlainFrom, TlsConfig};
use crate::doors::native::decode_answer;
use crate::doors::web;
use crate::node::Setup;
use crate::server::Ids;
use crate::server::poll::LAST;
use crate::server::timers::Timers;
use crate::talk::Auth;
use crate::tls::tests::issued;
use crate::types::{Boot, DirectoryId};
use crate::wire::frame::{Split, split};

/// A generous timeout that no passing test reaches.
const LIMIT: Duration = Duration::from_secs(20);

/// The client-facing part of a server.
struct Side {
    poll: Poll,
    door: TcpListener,
    clients: Clients,
    timers: Timers<Alarm>,
    ids: Ids,
    now: Now,
    node: Node,
}

impl Side {
    fn new() -> Side {
        Side::answering(&TlsConfig::default())
    }

    fn answering(tls: &TlsConfig) -> Side {
        let mut config = config::load(Path::new(config::LOCAL_CONFIG)).unwrap();
        config.servers.truncate(1);
        let setup = Setup {
            me: config.servers[0].id,
            config: Arc::new(config),
            directory: DirectoryId(7),
            boot: Boot(1),
            recovered: Recovered::default(),
            state: Chat::new(),
            replaced: false,
            seed: 1,
        };
        Side {
            poll: Poll::new().unwrap(),
            door: TcpListener::bind("127.0.0.1:0").unwrap(),
            clients: Clients::new(100, 10, Certificates::load(tls).unwrap()),
            timers: Timers::default(),
            ids: Ids::after(LAST.0 as u64),
            now: Now::default(),
            node: Node::new(setup, Now::default()).unwrap(),
        }
    }

    fn with<T>(&mut self, work: impl FnOnce(&mut Clients, &mut Node, &mut Context<'_>) -> T) -> T {
        let mut context = Context {
            now: self.now,
            sender: self.node.sender(),
            timers: &mut self.timers,
            registry: self.poll.registry(),
            ids: &mut self.ids,
        };
        work(&mut self.clients, &mut self.node, &mut context)
    }

    fn connect(&mut self) -> Client {
        let mut conversation = Conversation::Native(Default::default());
        conversation.next(b"\x0a\0\0\0\0\xfcSYNC\x01\x01\x01x", 0, &mut Vec::new());
        self.connect_as(conversation, Ipv4Addr::LOCALHOST.into())
    }

    /// Connects a client that appears to come from `from`.
    fn connect_as(&mut self, conversation: Conversation, from: IpAddr) -> Client {
        let stream = TcpStream::connect(self.door.local_addr().unwrap()).unwrap();
        stream.set_read_timeout(Some(LIMIT)).unwrap();
        let (accepted, _) = self.door.accept().unwrap();
        accepted.set_nonblocking(true).unwrap();
        let accepted = mio::net::TcpStream::from_std(accepted);
        self.with(|clients, node, context| {
            clients.accept(accepted, ((from, 1).into(), Origin::of(from)), conversation, node, context)
        });
        Client { id: ConnId(self.ids.0), stream, input: Vec::new() }
    }
}

/// The client's end of a connection.
struct Client {
    id: ConnId,
    stream: TcpStream,
    input: Vec<u8>,
}

impl Client {
    fn hear(&mut self) -> Answer {
        loop {
            if let Split::Complete { body, consumed } = split(&self.input, limits::CLIENT_FRAME_BYTES_MAX) {
                let response = decode_answer(1, body).unwrap().answer().unwrap();
                self.input.drain(..consumed);
                return response;
            }
            let mut bytes = [0; 4096];
            let n = self.stream.read(&mut bytes).unwrap();
            assert!(n > 0, "disconnected");
            self.input.extend_from_slice(&bytes[..n]);
        }
    }
}

#[test]
fn clients_skipped_for_lack_of_budget_go_first_in_the_next_iteration() {
    let mut side = Side::new();
    let mut all: Vec<Client> = (0..3).map(|_| side.connect()).collect();
    let pong = |client: &Client| Answer::Pong { id: client.id.0 };
    all.iter().for_each(|client| side.clients.reply(client.id, &pong(client)));
    for client in &mut all {
        let mut budget = SendBudget { bytes: 1, ..SendBudget::default() };
        side.with(|clients, node, context| clients.flush(node, &mut budget, context));
        assert_eq!(client.hear(), pong(client));
        assert!(side.clients.has_unsent());
        // Its next response queues behind those of the other clients.
        side.clients.reply(client.id, &Answer::Pong { id: 0 });
    }
}

#[test]
fn client_that_never_reads_fills_only_a_small_socket_buffer() {
    let door = TcpListener::bind("127.0.0.1:0").unwrap();
    let client = TcpStream::connect(door.local_addr().unwrap()).unwrap();
    // Bounds how much the client's side can buffer.
    SockRef::from(&client).set_recv_buffer_size(4096).unwrap();
    let (mut stream, _) = door.accept().unwrap();
    set_options(&SockRef::from(&stream), true);
    assert!(stream.nodelay().unwrap());
    stream.set_nonblocking(true).unwrap();
    let mut sent = 0;
    let error = loop {
        match stream.write(&[0; 64 * 1024]) {
            Ok(bytes) => sent += bytes,
            Err(error) => break error,
        }
    };
    assert_eq!(error.kind(), ErrorKind::WouldBlock);
    assert!(sent <= 4 * limits::CLIENT_SOCKET_BYTES, "{sent} bytes");
}

#[test]
fn large_total_backlog_reduces_each_clients_quota() {
    let mut side = Side::new();
    let clients = [(); 2].map(|()| side.connect());
    let [greedy, modest] = [clients[0].id, clients[1].id];
    let answer = |bytes| Answer::Fatal { text: "x".repeat(bytes) };
    side.clients.reply(modest, &answer(limits::OUTPUT_BYTES_FEW));
    let reads = |side: &mut Side| {
        let conn = side.clients.table.get_mut(&modest).unwrap();
        (conn.choked, conn.readable) = (false, false);
        conn.input.extend(&[0]);
        side.clients.unread.push(modest);
        side.with(|clients, node, context| clients.read(node, &mut [0; 64], context));
        !side.clients.table.get(&modest).unwrap().choked
    };
    assert!(reads(&mut side));
    while side.clients.output <= limits::CLIENTS_OUTPUT_BYTES_MAX {
        side.clients.reply(greedy, &answer(limits::CLIENT_FRAME_BYTES_MAX / 2));
    }
    assert!(!reads(&mut side), "the reduced quota applies");
    assert_eq!(Allowance::of(side.clients.output).commands, limits::COMMANDS_FEW);
    side.with(|clients, node, context| clients.gone(greedy, node, context));
    assert!(reads(&mut side));
    let mut budget = SendBudget { bytes: usize::MAX, connections: usize::MAX };
    side.with(|clients, node, context| clients.flush(node, &mut budget, context));
    assert_eq!(side.clients.output, 0);
}

#[test]
fn incomplete_frames_use_bounded_memory() {
    let mut side = Side::new();
    let many = limits::CLIENTS_INPUT_BYTES_MAX / limits::CLIENT_FRAME_BYTES_MAX + 20;
    side.clients.census = Census::new(many + 1);
    let mut scratch = vec![0; limits::READ_BYTES_PER_TURN];
    let mut begins_a_frame = |side: &mut Side, bytes: usize| {
        let mut client = side.connect();
        client.stream.set_nonblocking(true).unwrap();
        side.clients.table.get_mut(&client.id).unwrap().state = State::Open;
        let frame = [&(limits::CLIENT_FRAME_BYTES_MAX as u32).to_le_bytes()[..], &vec![7; bytes]].concat();
        let (mut sent, mut came) = (0, 0);
        while came < frame.len() {
            sent += client.stream.write(&frame[sent..]).unwrap_or(0);
            side.clients.ready(client.id, true, false);
            side.with(|clients, node, context| clients.read(node, &mut scratch, context));
            came = side.clients.table.get(&client.id).unwrap().input.len();
        }
        client
    };
    let modest = begins_a_frame(&mut side, 100);
    let mut greedy = Vec::new();
    for _ in 0..many {
        greedy.push(begins_a_frame(&mut side, limits::CLIENT_FRAME_BYTES_MAX - 1));
        let held: usize = side.clients.table.values().map(|conn| conn.input.len()).sum();
        assert_eq!(held, side.clients.input);
        assert!(held <= limits::CLIENTS_INPUT_BYTES_MAX + limits::READ_BYTES_PER_TURN);
    }
    let is_served = |client: &Client| side.clients.table.get(&client.id).unwrap().state == State::Open;
    assert!(is_served(&modest));
    let left = greedy.iter().filter(|client| is_served(client)).count();
    assert!((many / 2..many).contains(&left), "{left} of {many}");
    assert!(greedy.iter().rev().take(left).all(is_served), "the oldest clients were disconnected");
}

#[test]
fn active_sender_is_not_evicted_for_the_backlog_of_others() {
    for choked in [false, true] {
        let mut side = Side::new();
        let (others, mut client) = (side.connect(), side.connect());
        let conn = side.clients.table.get_mut(&others.id).unwrap();
        // Complete frames that are waiting for room in the log, or for their client to read its responses.
        (conn.state, conn.choked) = (State::Open, choked);
        conn.input.extend(&vec![0; limits::CLIENTS_INPUT_BYTES_MAX]);
        side.clients.input = conn.input.len();
        side.clients.table.get_mut(&client.id).unwrap().state = State::Open;
        let length = (limits::CLIENT_FRAME_BYTES_MAX as u32).to_le_bytes();
        client.stream.write_all(&length).unwrap();
        for _ in 0..10 {
            client.stream.write_all(&[7; 6000]).unwrap();
            side.clients.ready(client.id, true, false);
            side.with(|clients, node, context| clients.read(node, &mut [0; 65_536], context));
        }
        let state = |client: &Client| side.clients.table.get(&client.id).unwrap().state;
        assert_eq!(state(&client), State::Open);
        assert_eq!(state(&others), if choked { State::Closing } else { State::Open });
    }
}

#[test]
fn held_commands_are_read_as_soon_as_the_node_has_room() {
    let mut side = Side::new();
    let client = side.connect();
    assert!(!side.clients.has_unread(&side.node));
    side.clients.held.push(client.id);
    assert!(side.node.accepts_commands(client.id, 1));
    assert!(side.clients.has_unread(&side.node));
}

#[test]
fn iteration_sends_to_a_bounded_number_of_clients() {
    let mut side = Side::new();
    let all: Vec<Client> = (0..3).map(|_| side.connect()).collect();
    all.iter().for_each(|client| side.clients.reply(client.id, &Answer::Pong { id: 0 }));
    for left in [true, false] {
        let mut budget = SendBudget { connections: 2, ..SendBudget::default() };
        side.with(|clients, node, context| clients.flush(node, &mut budget, context));
        assert_eq!(side.clients.has_unsent(), left);
    }
}

#[test]
fn client_that_never_reads_does_not_delay_shutdown() {
    let mut side = Side::new();
    let mut client = side.connect();
    let answer = Answer::Fatal { text: "x".repeat(limits::CLIENT_FRAME_BYTES_MAX / 2) };
    let mut budget = SendBudget { bytes: usize::MAX, connections: usize::MAX };
    while side.clients.is_flushed(true) {
        side.clients.reply(client.id, &answer);
        assert!(!side.clients.is_flushed(false), "no write has been attempted yet");
        side.with(|clients, node, context| clients.flush(node, &mut budget, context));
    }
    assert!(side.clients.is_flushed(false));
    // Once the client reads again, shutdown waits for its pending output again.
    assert_eq!(client.hear(), answer);
    side.clients.ready(client.id, false, true);
    assert!(!side.clients.is_flushed(false));
}

/// Runs a few iterations and returns everything the client receives until its connection closes.
fn last_words(side: &mut Side, mut client: Client) -> String {
    for _ in 0..3 {
        side.clients.ready(client.id, true, true);
        side.with(|clients, node, context| {
            clients.read(node, &mut [0; 4096], context);
            clients.flush(node, &mut SendBudget::default(), context);
        });
    }
    let mut told = Vec::new();
    client.stream.read_to_end(&mut told).unwrap();
    String::from_utf8_lossy(&told).into_owned()
}

#[test]
fn plaintext_client_gets_a_tls_error_in_its_own_protocol() {
    let (_folder, files) = issued();
    let mut side = Side::answering(&TlsConfig { files: Some(files), plain: PlainFrom::Loopback });
    let elsewhere = IpAddr::from([192, 0, 2, 1]);
    let native = || Conversation::Native(Default::default());
    let web =
        |from| Conversation::Web(web::Conversation::new(Arc::default(), (from, Origin::of(from)), Auth::Open).into());
    let request = b"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

    let mut client = side.connect_as(native(), elsewhere);
    client.stream.write_all(b"\x0a\0\0\0\0\xfcSYNC\x01\x01\x01x").unwrap();
    assert!(last_words(&mut side, client).contains("requires TLS for remote clients: add --tls"));
    let mut client = side.connect_as(web(elsewhere), elsewhere);
    client.stream.write_all(request).unwrap();
    let told = last_words(&mut side, client);
    assert!(told.starts_with("HTTP/1.1 403 ") && told.contains("https://"), "{told}");

    let near = Ipv4Addr::LOCALHOST.into();
    let mut client = side.connect_as(web(near), near);
    client.stream.write_all(request).unwrap();
    assert!(last_words(&mut side, client).starts_with("HTTP/1.1 200 "));
    assert_eq!(side.clients.output, 0);
}

#[test]
fn unfinished_tls_handshake_times_out_like_a_missing_hello() {
    let (_folder, files) = issued();
    let mut side = Side::answering(&TlsConfig { files: Some(files), plain: PlainFrom::Anywhere });
    let mut client = side.connect_as(Conversation::Native(Default::default()), Ipv4Addr::LOCALHOST.into());
    client.stream.write_all(&[22, 3, 1, 2, 0, 1, 0]).unwrap();
    side.clients.ready(client.id, true, true);
    side.with(|clients, node, context| clients.read(node, &mut [0; 4096], context));
    let id = client.id;
    assert!(side.clients.table.get(&id).unwrap().stream.is_shaking());
    assert!(side.timers.next().is_some(), "the hello timeout is set");
    side.with(|clients, _, context| clients.hello_timeout(id, context));
    last_words(&mut side, client);
    assert_eq!(side.clients.table.get(&id).unwrap().state, State::Lingering);
}

#[test]
fn iteration_performs_a_bounded_number_of_handshakes() {
    let (_folder, files) = issued();
    let mut side = Side::answering(&TlsConfig { files: Some(files), plain: PlainFrom::Anywhere });
    let many = 2 * limits::CLIENT_HANDSHAKE_READS_PER_TURN;
    let clients: Vec<Client> = (0..many)
        .map(|_| {
            let mut client = side.connect_as(Conversation::Native(Default::default()), Ipv4Addr::LOCALHOST.into());
            client.stream.write_all(&[22, 3, 1, 2, 0, 1, 0]).unwrap();
            side.clients.ready(client.id, true, true);
            client
        })
        .collect();
    let unread = |side: &Side| clients.iter().filter(|c| side.clients.table.get(&c.id).unwrap().readable).count();
    side.with(|clients, node, context| clients.read(node, &mut [0; 4096], context));
    assert!((many / 2..many).contains(&unread(&side)), "{}", unread(&side));
    assert!(side.clients.has_unread(&side.node), "the next poll must not block");
    for _ in 0..4 {
        side.with(|clients, node, context| clients.read(node, &mut [0; 4096], context));
    }
    assert_eq!(unread(&side), 0);
}

#[test]
fn a_large_http_request_is_charged_by_size_and_waits_for_the_budget() {
    let mut side = Side::new();
    let from = IpAddr::from(Ipv4Addr::LOCALHOST);
    let conversation = web::Conversation::new(Arc::default(), (from, Origin(0)), Auth::Open);
    let mut client = side.connect_as(Conversation::Web(conversation.into()), from);
    let body = " ".repeat(3 * limits::BYTES_PER_QUERY);
    let token = crate::talk::KeySecret([1; 32]).token();
    let request =
        format!("POST / HTTP/1.1\r\nAuthorization: Bearer {token}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    client.stream.write_all(request.as_bytes()).unwrap();
    let Side { clients: Clients { table, pacing, proxied, .. }, node, now, .. } = &mut side;
    let conn = table.get_mut(&client.id).unwrap();
    while conn.input.len() < request.len() {
        assert!(matches!(conn.read(&mut [0; 4096]), Ok(Got::Bytes(_) | Got::Drained)));
    }
    let mut hear = |has_budget| {
        next(conn, RequestGate { conn: client.id, node, proxied }, *now, has_budget, &Allowance::of(0), pacing)
    };
    assert!(matches!(hear(false), Next::Later));
    assert!(matches!(hear(true), Next::Taken { cost: 4 }));
    assert!(matches!(hear(true), Next::Taken { cost: 4 }), "the body is parsed after authentication");
}
