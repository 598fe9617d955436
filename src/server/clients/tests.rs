//! Tests of client connections over loopback sockets. One thread drives both the clients and a single-server node.

use std::io::{ErrorKind, Read, Write};
use std::net::{IpAddr, Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::Arc;

use mio::Poll;

use super::*;
use crate::chat::State as Chat;
use crate::config::{self, PlainFrom, TlsConfig};
use crate::consensus::message::Recovered;
use crate::model::AuthMode;
use crate::node::Setup;
use crate::protocol::http;
use crate::protocol::native::decode_response;
use crate::protocol::wire::frame::{Split, split};
use crate::server::ConnIdAllocator;
use crate::server::event_loop::LAST_FIXED_TOKEN;
use crate::server::timers::Timers;
use crate::tls::tests::issued;
use crate::types::{Boot, DirectoryId};

/// A generous timeout that no passing test reaches.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The client-facing part of a server.
struct TestServer {
    poll: Poll,
    listener: TcpListener,
    clients: Clients,
    timers: Timers<TimerKey>,
    ids: ConnIdAllocator,
    now: Now,
    node: Node,
}

impl TestServer {
    fn new() -> TestServer {
        TestServer::with_tls(&TlsConfig::default())
    }

    fn with_tls(tls: &TlsConfig) -> TestServer {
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
        TestServer {
            poll: Poll::new().unwrap(),
            listener: TcpListener::bind("127.0.0.1:0").unwrap(),
            clients: Clients::new(100, 10, Certificates::load_for(tls, Vec::new()).unwrap()),
            timers: Timers::default(),
            ids: ConnIdAllocator::after(LAST_FIXED_TOKEN.0 as u64),
            now: Now::default(),
            node: Node::new(setup, Now::default()).unwrap(),
        }
    }

    fn with<T>(&mut self, work: impl FnOnce(&mut Clients, &mut Node, &mut LoopContext<'_>) -> T) -> T {
        let mut context = LoopContext {
            now: self.now,
            sender: self.node.sender(),
            timers: &mut self.timers,
            registry: self.poll.registry(),
            ids: &mut self.ids,
        };
        work(&mut self.clients, &mut self.node, &mut context)
    }

    fn connect(&mut self) -> TestClient {
        let mut conversation = ClientProtocol::Native(Default::default());
        conversation.next(b"\x0a\0\0\0\0\xfcSYNC\x01\x01\x01x", 0, &mut Vec::new());
        self.connect_as(conversation, Ipv4Addr::LOCALHOST.into())
    }

    /// Connects a client that appears to come from `from`.
    fn connect_as(&mut self, conversation: ClientProtocol, from: IpAddr) -> TestClient {
        let stream = TcpStream::connect(self.listener.local_addr().unwrap()).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        let (accepted, _) = self.listener.accept().unwrap();
        accepted.set_nonblocking(true).unwrap();
        let accepted = mio::net::TcpStream::from_std(accepted);
        self.with(|clients, node, context| {
            clients.accept(accepted, ((from, 1).into(), Origin::of(from)), conversation, node, context)
        });
        TestClient { id: ConnId(self.ids.0), stream, input: Vec::new() }
    }
}

/// The client's end of a connection.
struct TestClient {
    id: ConnId,
    stream: TcpStream,
    input: Vec<u8>,
}

impl TestClient {
    fn receive(&mut self) -> Response {
        loop {
            if let Split::Complete { body, consumed } = split(&self.input, limits::CLIENT_FRAME_BYTES_MAX) {
                let response = decode_response(1, body).unwrap().into_response().unwrap();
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
    let mut server = TestServer::new();
    let mut all: Vec<TestClient> = (0..3).map(|_| server.connect()).collect();
    let pong = |client: &TestClient| Response::Pong { id: client.id.0 };
    all.iter().for_each(|client| server.clients.reply(client.id, &pong(client)));
    for client in &mut all {
        let mut budget = SendBudget { bytes: 1, ..SendBudget::default() };
        server.with(|clients, node, context| clients.flush(node, &mut budget, context));
        assert_eq!(client.receive(), pong(client));
        assert!(server.clients.has_unsent());
        // This client's next response is queued behind the responses for the other clients.
        server.clients.reply(client.id, &Response::Pong { id: 0 });
    }
}

#[test]
fn client_that_never_reads_fills_only_a_small_socket_buffer() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    // Bounds how much the client's side can buffer.
    SockRef::from(&client).set_recv_buffer_size(4096).unwrap();
    let (mut stream, _) = listener.accept().unwrap();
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
    let mut server = TestServer::new();
    let clients = [(); 2].map(|()| server.connect());
    let [greedy, modest] = [clients[0].id, clients[1].id];
    let response = |bytes| Response::Fatal { text: "x".repeat(bytes) };
    server.clients.reply(modest, &response(limits::OUTPUT_BYTES_GUARANTEED));
    let reads = |server: &mut TestServer| {
        let conn = server.clients.table.get_mut(&modest).unwrap();
        (conn.choked, conn.readable) = (false, false);
        conn.input.extend(&[0]);
        server.clients.unread.push(modest);
        server.with(|clients, node, context| clients.read(node, &mut [0; 64], context));
        !server.clients.table.get(&modest).unwrap().choked
    };
    assert!(reads(&mut server));
    while server.clients.output <= limits::CLIENTS_OUTPUT_BYTES_MAX {
        server.clients.reply(greedy, &response(limits::CLIENT_FRAME_BYTES_MAX / 2));
    }
    assert!(!reads(&mut server), "the reduced quota applies");
    assert_eq!(ClientQuota::for_backlog(server.clients.output).commands, limits::COMMANDS_GUARANTEED);
    server.with(|clients, node, context| clients.remove(greedy, node, context));
    assert!(reads(&mut server));
    let mut budget = SendBudget { bytes: usize::MAX, connections: usize::MAX };
    server.with(|clients, node, context| clients.flush(node, &mut budget, context));
    assert_eq!(server.clients.output, 0);
}

#[test]
fn incomplete_frames_use_bounded_memory() {
    let mut server = TestServer::new();
    let many = limits::CLIENTS_INPUT_BYTES_MAX / limits::CLIENT_FRAME_BYTES_MAX + 20;
    server.clients.counter = ConnectionCounter::new(many + 1);
    let mut scratch = vec![0; limits::READ_BYTES_PER_ITERATION];
    let mut send_partial_frame = |server: &mut TestServer, bytes: usize| {
        let mut client = server.connect();
        client.stream.set_nonblocking(true).unwrap();
        server.clients.table.get_mut(&client.id).unwrap().state = ConnectionState::Open;
        let frame = [&(limits::CLIENT_FRAME_BYTES_MAX as u32).to_le_bytes()[..], &vec![7; bytes]].concat();
        let (mut sent, mut received) = (0, 0);
        while received < frame.len() {
            sent += client.stream.write(&frame[sent..]).unwrap_or(0);
            server.clients.ready(client.id, true, false);
            server.with(|clients, node, context| clients.read(node, &mut scratch, context));
            received = server.clients.table.get(&client.id).unwrap().input.len();
        }
        client
    };
    let modest = send_partial_frame(&mut server, 100);
    let mut greedy = Vec::new();
    for _ in 0..many {
        greedy.push(send_partial_frame(&mut server, limits::CLIENT_FRAME_BYTES_MAX - 1));
        let held: usize = server.clients.table.values().map(|conn| conn.input.len()).sum();
        assert_eq!(held, server.clients.input);
        assert!(held <= limits::CLIENTS_INPUT_BYTES_MAX + limits::READ_BYTES_PER_ITERATION);
    }
    let is_served = |client: &TestClient| server.clients.table.get(&client.id).unwrap().state == ConnectionState::Open;
    assert!(is_served(&modest));
    let left = greedy.iter().filter(|client| is_served(client)).count();
    assert!((many / 2..many).contains(&left), "{left} of {many}");
    assert!(greedy.iter().rev().take(left).all(is_served), "the oldest clients were disconnected");
}

#[test]
fn active_sender_is_not_evicted_for_the_backlog_of_others() {
    for choked in [false, true] {
        let mut server = TestServer::new();
        let (others, mut client) = (server.connect(), server.connect());
        let conn = server.clients.table.get_mut(&others.id).unwrap();
        // Simulate a backlog of complete frames. They are waiting for space in the log or, if `choked` is set, for the
        // client to read its responses.
        (conn.state, conn.choked) = (ConnectionState::Open, choked);
        conn.input.extend(&vec![0; limits::CLIENTS_INPUT_BYTES_MAX]);
        server.clients.input = conn.input.len();
        server.clients.table.get_mut(&client.id).unwrap().state = ConnectionState::Open;
        let length = (limits::CLIENT_FRAME_BYTES_MAX as u32).to_le_bytes();
        client.stream.write_all(&length).unwrap();
        for _ in 0..10 {
            client.stream.write_all(&[7; 6000]).unwrap();
            server.clients.ready(client.id, true, false);
            server.with(|clients, node, context| clients.read(node, &mut [0; 65_536], context));
        }
        let state = |client: &TestClient| server.clients.table.get(&client.id).unwrap().state;
        assert_eq!(state(&client), ConnectionState::Open);
        assert_eq!(state(&others), if choked { ConnectionState::Closing } else { ConnectionState::Open });
    }
}

#[test]
fn held_commands_are_read_as_soon_as_the_node_has_room() {
    let mut server = TestServer::new();
    let client = server.connect();
    assert!(!server.clients.has_unread(&server.node));
    server.clients.held.push(client.id);
    assert!(server.node.accepts_commands(client.id, 1));
    assert!(server.clients.has_unread(&server.node));
}

#[test]
fn iteration_sends_to_a_bounded_number_of_clients() {
    let mut server = TestServer::new();
    let all: Vec<TestClient> = (0..3).map(|_| server.connect()).collect();
    all.iter().for_each(|client| server.clients.reply(client.id, &Response::Pong { id: 0 }));
    for left in [true, false] {
        let mut budget = SendBudget { connections: 2, ..SendBudget::default() };
        server.with(|clients, node, context| clients.flush(node, &mut budget, context));
        assert_eq!(server.clients.has_unsent(), left);
    }
}

#[test]
fn client_that_never_reads_does_not_delay_shutdown() {
    let mut server = TestServer::new();
    let mut client = server.connect();
    let response = Response::Fatal { text: "x".repeat(limits::CLIENT_FRAME_BYTES_MAX / 2) };
    let mut budget = SendBudget { bytes: usize::MAX, connections: usize::MAX };
    while server.clients.is_flushed(true) {
        server.clients.reply(client.id, &response);
        assert!(!server.clients.is_flushed(false), "no write has been attempted yet");
        server.with(|clients, node, context| clients.flush(node, &mut budget, context));
    }
    assert!(server.clients.is_flushed(false));
    // Once the client reads again, shutdown waits for its pending output again.
    assert_eq!(client.receive(), response);
    server.clients.ready(client.id, false, true);
    assert!(!server.clients.is_flushed(false));
}

/// Runs a few iterations and returns everything the client receives until its connection closes.
fn read_until_closed(server: &mut TestServer, mut client: TestClient) -> String {
    for _ in 0..3 {
        server.clients.ready(client.id, true, true);
        server.with(|clients, node, context| {
            clients.read(node, &mut [0; 4096], context);
            clients.flush(node, &mut SendBudget::default(), context);
        });
    }
    let mut received = Vec::new();
    client.stream.read_to_end(&mut received).unwrap();
    String::from_utf8_lossy_owned(received)
}

#[test]
fn plaintext_client_gets_a_tls_error_in_its_own_protocol() {
    let (_dir, files) = issued();
    let mut server = TestServer::with_tls(&TlsConfig { files: Some(files), plain: PlainFrom::Loopback });
    let remote = IpAddr::from([192, 0, 2, 1]);
    let native = || ClientProtocol::Native(Default::default());
    let web = |from| {
        ClientProtocol::Web(http::HttpProtocol::new(Arc::default(), (from, Origin::of(from)), AuthMode::Open).into())
    };
    let request = b"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

    let mut client = server.connect_as(native(), remote);
    client.stream.write_all(b"\x0a\0\0\0\0\xfcSYNC\x01\x01\x01x").unwrap();
    assert!(read_until_closed(&mut server, client).contains("requires TLS for remote clients: add --tls"));
    let mut client = server.connect_as(web(remote), remote);
    client.stream.write_all(request).unwrap();
    let received = read_until_closed(&mut server, client);
    assert!(received.starts_with("HTTP/1.1 403 ") && received.contains("https://"), "{received}");

    let local = Ipv4Addr::LOCALHOST.into();
    let mut client = server.connect_as(web(local), local);
    client.stream.write_all(request).unwrap();
    assert!(read_until_closed(&mut server, client).starts_with("HTTP/1.1 200 "));
    assert_eq!(server.clients.output, 0);
}

#[test]
fn unfinished_tls_handshake_times_out_like_a_missing_hello() {
    let (_dir, files) = issued();
    let mut server = TestServer::with_tls(&TlsConfig { files: Some(files), plain: PlainFrom::Anywhere });
    let mut client = server.connect_as(ClientProtocol::Native(Default::default()), Ipv4Addr::LOCALHOST.into());
    client.stream.write_all(&[22, 3, 1, 2, 0, 1, 0]).unwrap();
    server.clients.ready(client.id, true, true);
    server.with(|clients, node, context| clients.read(node, &mut [0; 4096], context));
    let id = client.id;
    assert!(server.clients.table.get(&id).unwrap().stream.is_handshaking());
    assert!(server.timers.next().is_some(), "the hello timeout is set");
    server.with(|clients, _, context| clients.hello_timeout(id, context));
    read_until_closed(&mut server, client);
    assert_eq!(server.clients.table.get(&id).unwrap().state, ConnectionState::Lingering);
}

#[test]
fn iteration_performs_a_bounded_number_of_handshakes() {
    let (_dir, files) = issued();
    let mut server = TestServer::with_tls(&TlsConfig { files: Some(files), plain: PlainFrom::Anywhere });
    let many = 2 * limits::CLIENT_HANDSHAKE_READS_PER_ITERATION;
    let clients: Vec<TestClient> = (0..many)
        .map(|_| {
            let mut client = server.connect_as(ClientProtocol::Native(Default::default()), Ipv4Addr::LOCALHOST.into());
            client.stream.write_all(&[22, 3, 1, 2, 0, 1, 0]).unwrap();
            server.clients.ready(client.id, true, true);
            client
        })
        .collect();
    let unread =
        |server: &TestServer| clients.iter().filter(|c| server.clients.table.get(&c.id).unwrap().readable).count();
    server.with(|clients, node, context| clients.read(node, &mut [0; 4096], context));
    assert!((many / 2..many).contains(&unread(&server)), "{}", unread(&server));
    assert!(server.clients.has_unread(&server.node), "the next poll must not block");
    for _ in 0..4 {
        server.with(|clients, node, context| clients.read(node, &mut [0; 4096], context));
    }
    assert_eq!(unread(&server), 0);
}

#[test]
fn a_large_http_request_is_charged_by_size_and_waits_for_the_budget() {
    let mut server = TestServer::new();
    let from = IpAddr::from(Ipv4Addr::LOCALHOST);
    let conversation = http::HttpProtocol::new(Arc::default(), (from, Origin(0)), AuthMode::Open);
    let mut client = server.connect_as(ClientProtocol::Web(conversation.into()), from);
    let body = " ".repeat(3 * limits::BYTES_PER_QUERY);
    let token = crate::model::KeySecret([1; 32]).token();
    let request = format!(
        "POST / HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    );
    client.stream.write_all(request.as_bytes()).unwrap();
    let TestServer { clients: Clients { table, rate_limiter, proxied, .. }, node, now, .. } = &mut server;
    let conn = table.get_mut(&client.id).unwrap();
    while conn.input.len() < request.len() {
        assert!(matches!(conn.read(&mut [0; 4096]), Ok(ReadStatus::Bytes(_) | ReadStatus::Drained)));
    }
    let mut dispatch = |has_budget| {
        dispatch_next(
            conn,
            RequestGate { conn: client.id, node, proxied, uploads: &mut Uploads::default() },
            *now,
            has_budget,
            &ClientQuota::for_backlog(0),
            rate_limiter,
        )
    };
    assert!(matches!(dispatch(false), Dispatch::OverBudget));
    assert!(matches!(dispatch(true), Dispatch::Consumed { cost: 4 }));
    assert!(matches!(dispatch(true), Dispatch::Consumed { cost: 4 }), "the body is parsed after authentication");
}

#[test]
fn a_limited_number_of_transfers_have_large_socket_buffers_while_they_progress() {
    let mut server = TestServer::new();
    let clients: Vec<TestClient> = (0..=limits::FILE_SOCKETS_MAX).map(|_| server.connect()).collect();
    let sizes = |server: &mut TestServer, client: &TestClient| {
        SockRef::from(&*server.clients.table.get_mut(&client.id).unwrap().stream.socket()).send_buffer_size().unwrap()
    };
    let written = |offset| Response::File { id: 1, response: crate::model::FileResponse::Written { offset }.into() };
    let (first, last) = (&clients[0], &clients[limits::FILE_SOCKETS_MAX]);
    let normal = sizes(&mut server, first);
    let is_large = |size| size > normal;
    server.clients.reply(first.id, &written(1000));
    assert_eq!(sizes(&mut server, first), normal);
    clients.iter().for_each(|client| server.clients.reply(client.id, &written(1 << 20)));
    assert!(is_large(sizes(&mut server, first)));
    assert_eq!(sizes(&mut server, last), normal);

    for _ in 0..2 {
        server.clients.reply(first.id, &written(2 << 20));
        server.with(|clients, node, context| clients.flush(node, &mut SendBudget::default(), context));
        server.clients.keepalive(server.now);
    }
    server.clients.reply(last.id, &written(2 << 20));
    assert!(is_large(sizes(&mut server, first)) && is_large(sizes(&mut server, last)));
    assert_eq!(sizes(&mut server, &clients[1]), normal);
}

#[test]
fn a_receive_buffer_that_has_grown_is_set_back_when_reading_pauses_unless_it_transfers_a_file() {
    for is_transfer in [false, true] {
        let mut server = TestServer::new();
        let TestClient { id, mut stream, .. } = server.connect();
        if is_transfer {
            let response = crate::model::FileResponse::Written { offset: 1 << 20 }.into();
            server.clients.reply(id, &Response::File { id: 1, response });
        }
        server.clients.reply(id, &Response::Fatal { text: "x".repeat(limits::OUTPUT_BYTES_MAX) });
        let conn = server.clients.table.get_mut(&id).unwrap();
        // This stands in for the kernel's auto-tuning.
        SockRef::from(&*conn.stream.socket()).set_recv_buffer_size(2 * limits::CLIENT_SOCKET_BYTES).unwrap();
        conn.input.extend(&[0]);
        server.clients.input += 1;
        server.clients.unread.push(id);
        let is_normal = |server: &mut TestServer| {
            let socket = SockRef::from(&*server.clients.table.get_mut(&id).unwrap().stream.socket());
            socket.recv_buffer_size().unwrap() == 2 * limits::CLIENT_SOCKET_BYTES
        };
        server.with(|clients, node, context| clients.read(node, &mut [0; 64], context));
        assert_eq!(is_normal(&mut server), !is_transfer);
        (0..2).for_each(|_| server.clients.keepalive(server.now));
        assert_eq!(is_normal(&mut server), !is_transfer, "a slow reader keeps its buffers");
        while !server.clients.is_flushed(true) {
            server.clients.ready(id, false, true);
            server.with(|clients, node, context| clients.flush(node, &mut SendBudget::default(), context));
            assert!(stream.read(&mut [0; 65_536]).unwrap() > 0);
        }
        server.clients.keepalive(server.now);
        assert!(is_normal(&mut server));
    }
}
