//! Tests of a server connection against a TLS client, over an in-memory pipe with configurable throughput.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::net::Ipv4Addr;
use std::rc::Rc;

use super::*;
use crate::config::PlainFrom;
use crate::limits;
use crate::model::Response;
use crate::protocol::ClientProtocol;
use crate::server::clients::connection::{
    Connection, ConnectionState, EventSource, ReadStatus, SendStatus, TlsRequired,
};
use crate::tls::identity::TlsIdentity;
use crate::tls::tests::issued;
use crate::tls::trust::{TlsConnector, TlsMode};
use crate::types::{ConnId, Origin};

#[test]
fn detects_tls_from_the_first_bytes() {
    let hello = |length: u32| detect_transport(&length.to_le_bytes());
    // Covers every valid hello length, including 790, whose first two bytes match TLS.
    assert!((0..=limits::HELLO_BYTES_MAX as u32).all(|length| hello(length) == Transport::Plain));
    assert_eq!([detect_transport(b""), detect_transport(&[22]), detect_transport(&[22, 3])], [Transport::Unknown; 3]);
    assert_eq!([detect_transport(&[22, 3, 1]), detect_transport(&[22, 3, 3, 0, 200, 1])], [Transport::Tls; 2]);
    assert_eq!(
        [
            detect_transport(b"G"),
            detect_transport(b"POST /ops"),
            detect_transport(&[21, 3, 1]),
            detect_transport(&[22, 4])
        ],
        [Transport::Plain; 4]
    );
}

/// One end of an in-memory pipe.
#[derive(Clone, Default)]
struct PipeEnd {
    incoming: Rc<RefCell<VecDeque<u8>>>,
    outgoing: Rc<RefCell<VecDeque<u8>>>,
    is_cut: Rc<RefCell<bool>>,
    /// Maximum number of bytes in flight. `step` is the maximum number of bytes per read or write.
    capacity: usize,
    step: usize,
}

fn pipe(capacity: usize, step: usize) -> (PipeEnd, PipeEnd) {
    let one = PipeEnd { capacity, step, ..PipeEnd::default() };
    let (incoming, outgoing) = (one.outgoing.clone(), one.incoming.clone());
    let other = PipeEnd { incoming, outgoing, ..one.clone() };
    (one, other)
}

impl Read for PipeEnd {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let mut incoming = self.incoming.borrow_mut();
        if incoming.is_empty() && !*self.is_cut.borrow() {
            return Err(ErrorKind::WouldBlock.into());
        }
        let n = out.len().min(self.step).min(incoming.len());
        out.iter_mut().zip(incoming.drain(..n)).for_each(|(to, byte)| *to = byte);
        Ok(n)
    }
}

impl Write for PipeEnd {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut outgoing = self.outgoing.borrow_mut();
        match bytes.len().min(self.step).min(self.capacity - outgoing.len().min(self.capacity)) {
            0 => Err(ErrorKind::WouldBlock.into()),
            n => {
                outgoing.extend(&bytes[..n]);
                Ok(n)
            }
        }
    }
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Events of ten bytes each.
struct MockEvents(Vec<u8>, usize);

impl EventSource for MockEvents {
    fn pump(&mut self, _: ConnId) -> Option<&[u8]> {
        self.0.get(self.1..).filter(|rest| !rest.is_empty())
    }
    fn taken(&mut self, _: ConnId, n: usize) -> &[u8] {
        let sent = self.1 + n;
        self.1 = sent.div_ceil(10) * 10;
        &self.0[sent..self.1]
    }
}

/// Returns a server connection and a client that trusts its certificate.
fn connected_pair(capacity: usize, step: usize) -> (Connection<PipeEnd>, tls::stream::MaybeTlsStream<PipeEnd>) {
    let (dir, files) = issued();
    let identity = Some(TlsIdentity::load(&files).unwrap().config);
    let (server, client) = pipe(capacity, step);
    let from = Ipv4Addr::new(192, 0, 2, 1).into();
    let stream = DetectingStream::new(server, from, &TlsSettings { identity, plain: PlainFrom::Loopback });
    let conn = Connection::new((from, Origin(0)), stream, ClientProtocol::Native(Default::default()));
    let trust = TlsConnector::new(&TlsMode::Authorities(dir.path().join("ca.crt"))).unwrap();
    (conn, trust.connect(client, "localhost:8000").unwrap())
}

/// Reads everything that is available to the client.
fn receive(client: &mut tls::stream::MaybeTlsStream<PipeEnd>, received: &mut Vec<u8>) -> io::Result<()> {
    let mut scratch = [0; 5000];
    loop {
        match client.read(&mut scratch) {
            Ok(0) => return Ok(()),
            Ok(n) => received.extend_from_slice(&scratch[..n]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

fn read(conn: &mut Connection<PipeEnd>) {
    while !matches!(conn.read(&mut [0; 4096]), Ok(ReadStatus::Drained | ReadStatus::Closed)) {}
}

#[test]
fn data_arrives_in_both_directions_at_any_throughput() {
    for (capacity, step) in [(1 << 20, 1 << 20), (1 << 20, 1), (700, 13), (1, 1)] {
        let (mut conn, mut client) = connected_pair(capacity, step);
        let payload: Vec<u8> = (0..=255).cycle().take(20_000).collect();
        let mut events = MockEvents((0..=255).cycle().take(60_000).collect(), 0);
        let (mut sent, mut received) = (0, Vec::new());
        conn.state = ConnectionState::Open;
        while received.len() < events.0.len() || conn.input.len() < payload.len() {
            if let Ok(n) = client.write(&payload[sent..]) {
                sent += n;
            }
            let _ = client.flush();
            read(&mut conn);
            conn.set_writable();
            if !conn.stream.is_handshaking() {
                conn.delivering = true;
            }
            let mut all = usize::MAX;
            assert_ne!(conn.send(ConnId(1), &mut events, &mut all), SendStatus::Broken);
            assert!(receive(&mut client, &mut received).unwrap_err().kind() == ErrorKind::WouldBlock);
        }
        assert!(conn.input.pending() == payload && received == events.0, "{capacity} {step}");
    }
}

#[test]
fn input_that_arrives_while_decrypted_bytes_are_buffered_is_read() {
    let (mut conn, mut client) = connected_pair(1 << 20, 1 << 20);
    while conn.stream.is_handshaking() || client.is_handshaking() {
        let _ = receive(&mut client, &mut Vec::new());
        read(&mut conn);
    }
    let mut scratch = [0; 4096];
    (conn.readable, conn.awaits_hangup) = (true, true);
    // A short read completes a record that is larger than `scratch`.
    client.write_all(&[1; 5000]).unwrap();
    assert_eq!(conn.read(&mut scratch), Ok(ReadStatus::Bytes(0)));
    assert_eq!(conn.read(&mut scratch), Ok(ReadStatus::Bytes(4096)));
    // The readiness event for these bytes changes nothing, because the connection is still readable.
    client.write_all(&[2; 100]).unwrap();
    while conn.readable {
        assert!(matches!(conn.read(&mut scratch), Ok(ReadStatus::Bytes(_))), "no read should block");
    }
    assert_eq!(conn.input.len(), 5100);
}

#[test]
fn client_that_never_reads_buffers_one_record() {
    let (mut conn, mut client) = connected_pair(4096, 4096);
    let mut events = MockEvents(vec![7; 1_000_000], 0);
    conn.state = ConnectionState::Open;
    while conn.stream.is_handshaking() || client.is_handshaking() {
        let _ = receive(&mut client, &mut Vec::new());
        read(&mut conn);
    }
    conn.delivering = true;
    for _ in 0..3 {
        conn.set_writable();
        assert_eq!(conn.send(ConnId(1), &mut events, &mut usize::MAX.clone()), SendStatus::Blocked);
        assert!(events.1 <= limits::TLS_HELD_BYTES_MAX + 10, "the cursor advances only by what was accepted");
        assert!(!conn.is_flushed() && !conn.can_send());
    }
    conn.set_writable();
    assert!(conn.can_send(), "buffered TLS data counts as pending output");
}

#[test]
fn clean_close_and_truncation_both_end_the_connection() {
    let (mut conn, mut client) = connected_pair(1 << 20, 1 << 20);
    let mut received = Vec::new();
    while client.is_handshaking() || conn.stream.is_handshaking() {
        let _ = receive(&mut client, &mut received);
        read(&mut conn);
    }
    conn.queue_response(&Response::Pong { id: 1 });
    assert_eq!(conn.send(ConnId(1), &mut MockEvents(Vec::new(), 0), &mut usize::MAX.clone()), SendStatus::All);
    conn.stream.finish();
    receive(&mut client, &mut received).expect("a clean close");
    assert!(!received.is_empty());
    // The client can still send after the server's close_notify.
    client.write_all(b"more").unwrap();
    read(&mut conn);
    assert_eq!(conn.input.pending(), b"more");

    for sent_bytes in [0, 1, 3, 100] {
        let (mut conn, mut client) = connected_pair(1 << 20, 1 << 20);
        client.flush().unwrap();
        let pipe = client.socket.clone();
        pipe.outgoing.borrow_mut().truncate(sent_bytes);
        *pipe.is_cut.borrow_mut() = true;
        read(&mut conn);
        assert!(conn.ended, "cut after {sent_bytes} bytes");
    }
}

#[test]
fn malformed_tls_ends_the_connection() {
    let (mut conn, _client) = connected_pair(1 << 20, 1 << 20);
    conn.stream.socket().incoming.borrow_mut().extend([22, 3, 1, 0, 4, 9, 9, 9, 9]);
    read(&mut conn);
    assert!(conn.ended);
}

#[test]
fn a_failed_handshake_sends_an_alert() {
    let (mut conn, _client) = connected_pair(1 << 20, 1 << 20);
    // An empty ClientHello.
    conn.stream.socket().incoming.borrow_mut().extend([22, 3, 1, 0, 4, 1, 0, 0, 0]);
    read(&mut conn);
    let (alert, fatal) = (21, 2);
    let output = conn.stream.socket().outgoing.borrow();
    assert_eq!((output.len(), output[0], output[5]), (7, alert, fatal));
}

#[test]
fn a_handshake_message_in_endless_small_records_ends_the_connection() {
    let (mut conn, _client) = connected_pair(1 << 20, 1 << 20);
    let message = [1, 0, 0xf0, 0].into_iter().chain(std::iter::repeat(0));
    let records: Vec<u8> = message.take(12_000).flat_map(|byte| [22, 3, 1, 0, 1, byte]).collect();
    for (part, has_ended) in records.chunks(60_000).zip([false, true]) {
        conn.stream.socket().incoming.borrow_mut().extend(part);
        read(&mut conn);
        assert_eq!(conn.ended, has_ended);
    }
}

#[test]
fn plaintext_is_rejected_before_any_input_is_consumed() {
    let (mut conn, _client) = connected_pair(1 << 20, 1 << 20);
    conn.stream.socket().incoming.borrow_mut().extend(b"GET / HTTP/1.1\r\n\r\n");
    assert_eq!(conn.read(&mut [0; 4096]), Err(TlsRequired));
    assert!(conn.input.is_empty());
    conn.queue_tls_required();
    conn.send(ConnId(1), &mut MockEvents(Vec::new(), 0), &mut usize::MAX.clone());
    let output: Vec<u8> = conn.stream.socket().outgoing.borrow().iter().copied().collect();
    assert!(String::from_utf8_lossy(&output).contains("requires TLS"), "{output:?}");
}
