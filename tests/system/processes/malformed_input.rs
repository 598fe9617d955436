//! Checks that malformed input on any port gets an error and does not affect other clients.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream, UdpSocket};

use syncnet::limits;
use syncnet::model::{Request, Response};
use syncnet::protocol::native::{ResponseFrame, decode_response, encode_request};
use syncnet::protocol::wire::frame::{self, Split};

use crate::support::cluster::{Cluster, Options};
use crate::support::{TIMEOUT, wait_until};

/// Connects to a local port, with a read timeout.
fn connect(port: u16) -> TcpStream {
    let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connect to the server");
    stream.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
    stream
}

/// Reads until the server closes the connection.
#[track_caller]
fn read_until_closed(mut stream: TcpStream) -> Vec<u8> {
    let mut bytes = Vec::new();
    match stream.read_to_end(&mut bytes) {
        Ok(_) => {}
        // The server closed the connection without reading everything that we sent.
        Err(error) if error.kind() == std::io::ErrorKind::ConnectionReset => {}
        Err(error) => panic!("the connection wasn't closed: {error}"),
    }
    bytes
}

/// Decodes a stream of response frames.
#[track_caller]
fn decode_responses(mut bytes: &[u8]) -> Vec<Response> {
    let mut found = Vec::new();
    while let Split::Complete { body, consumed } = frame::split(bytes, limits::CLIENT_FRAME_BYTES_MAX) {
        found.push(
            decode_response(2, body)
                .ok()
                .and_then(ResponseFrame::into_response)
                .expect("a valid frame from the server"),
        );
        bytes = &bytes[consumed..];
    }
    assert!(bytes.is_empty(), "incomplete trailing frame");
    found
}

fn hello() -> Vec<u8> {
    let mut bytes = Vec::new();
    let hello = Request::Hello { agent: "test".to_string() };
    encode_request(&hello, &mut bytes);
    bytes
}

fn framed(body: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    frame::frame(&mut bytes, |out| out.extend_from_slice(body));
    bytes
}

/// Runs `misbehave`, and checks that a reader, a writer and all servers are unaffected.
fn assert_others_unaffected(misbehave: impl FnOnce(&Cluster)) {
    let cluster = Cluster::start(Options::default());
    let server = cluster.address("server1");
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "--only", "-s", &server, "ops"]);
    sender.write_stdin("before\n");
    wait_until("the first message is acknowledged", || sender.output().contains("\"seq\":1"));
    let reader =
        cluster.spawn_syncnet(&["tail", "--only", "-s", &server, "--after", "0", "--count", "2", "--json", "ops"]);
    wait_until("the reader receives the first message", || reader.output().contains("before"));
    misbehave(&cluster);
    sender.write_stdin("after\n");
    assert_eq!(sender.wait().code(0).numbers("seq"), [1, 2]);
    assert_eq!(reader.wait().code(0).texts("text"), ["before", "after"]);
    let report = cluster.status(&["--json"]).code(0).json().remove(0);
    for row in report["servers"].as_array().expect("rows") {
        assert_eq!(row["term"], 2, "unexpected election: {row}");
    }
}

#[test]
fn garbage_on_the_client_port_gets_an_error_and_a_disconnect() {
    assert_others_unaffected(|cluster| {
        let port = cluster.servers[0].client_port;
        let oversized = (limits::CLIENT_FRAME_BYTES_MAX as u32 + 1).to_le_bytes();
        let hello_with = |versions: [u8; 2]| {
            let mut bytes = Vec::new();
            encode_request(&Request::Hello { agent: String::new() }, &mut bytes);
            // The versions follow the magic number.
            bytes.splice(10..12, versions);
            bytes
        };
        for (what, bytes) in [
            ("another protocol", b"GET / HTTP/1.1\r\nHost: x\r\n\r\n".to_vec()),
            ("an oversized first frame", u32::MAX.to_le_bytes().to_vec()),
            ("an oversized frame", [hello(), oversized.to_vec()].concat()),
            ("a frame of garbage", [hello(), framed(&[1, 0xFF, 0xFF])].concat()),
            ("an empty frame", [hello(), framed(&[])].concat()),
            ("trailing bytes after a version 1 request", [hello_with([1, 1]), framed(&[10, 1, 0])].concat()),
            ("a request before the hello", framed(&[10, 1])),
            ("a hello of another version", hello_with([200, 201])),
        ] {
            let mut stream = connect(port);
            stream.write_all(&bytes).expect("write to the server");
            let responses = decode_responses(&read_until_closed(stream));
            let fatal = |response: &Response| matches!(response, Response::Fatal { text } if !text.is_empty());
            assert!(responses.iter().any(fatal), "{what}: {responses:?}");
        }
    });
}

#[test]
fn the_first_frame_is_limited_to_the_size_of_a_hello() {
    assert_others_unaffected(|cluster| {
        let mut stream = connect(cluster.servers[0].client_port);
        let announced = (limits::HELLO_BYTES_MAX as u32 + 1).to_le_bytes();
        stream.write_all(&announced).expect("write to the server");
        let limit = format!("exceeds the limit of {}", limits::HELLO_BYTES_MAX);
        let received = decode_responses(&read_until_closed(stream));
        assert!(matches!(&received[..], [Response::Fatal { text }] if text.contains(&limit)), "{received:?}");
    });
}

#[test]
fn truncated_and_stalled_connections_do_no_harm() {
    assert_others_unaffected(|cluster| {
        let port = cluster.servers[0].client_port;
        let hello = hello();
        for end in 0..hello.len() {
            let mut stream = connect(port);
            stream.write_all(&hello[..end]).expect("write to the server");
        }
        let mut truncated = connect(port);
        truncated.write_all(&[&hello[..], &[100, 0, 0, 0, 1, 2, 3]].concat()).expect("write to the server");
        drop(truncated);
        // The server must close a connection that stalls in the hello.
        let mut half = connect(port);
        half.write_all(&hello[..5]).expect("write to the server");
        let silent = connect(port);
        read_until_closed(half);
        read_until_closed(silent);
    });
}

#[test]
fn garbage_on_the_peer_ports_is_dropped() {
    assert_others_unaffected(|cluster| {
        for server in &cluster.servers {
            for bytes in [&b"GET / HTTP/1.1\r\n\r\n"[..], &u32::MAX.to_le_bytes(), &framed(&[0xFF; 64])] {
                let mut stream = connect(server.peer_port);
                stream.write_all(bytes).expect("write to the server");
                read_until_closed(stream);
            }
        }
        let socket = UdpSocket::bind("127.0.0.1:0").expect("a socket");
        for n in 0..500usize {
            let bytes = [&b"SYND\x01\x01"[..], &vec![n as u8; n * 3]].concat();
            for target in [Ipv4Addr::LOCALHOST, Ipv4Addr::new(239, 255, 83, 78)] {
                // Multicast fails on a machine without a route for it. Unicast still reaches one of the servers.
                let _ = socket.send_to(&bytes[n % 7..], (target, cluster.multicast.port()));
            }
        }
    });
}
