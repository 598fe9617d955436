//! Tests of a server connection against a TLS client, over an in-memory pipe with configurable throughput.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::net::Ipv4Addr;
use std::rc::Rc;

use super::*;
use crate::doors::Conversation;
use crate::limits;
use crate::server::connection::{Barred, Connection, Got, Sent, Source, State};
use crate::talk::Answer;
use crate::tls::identity::Identity;
use crate::tls::tests::issued;
use crate::tls::trust::{Trust, Verify};
use crate::types::{ConnId, Origin};

#[test]
fn detects_tls_from_the_first_bytes() {
    let hello = |length: u32| speech(&length.to_le_bytes());
    // Covers every valid hello length, including 790, whose first two bytes match TLS.
    assert!((0..=limits::HELLO_BYTES_MAX as u32).all(|length| hello(length) == Speech::Plain));
    assert_eq!([speech(b""), speech(&[22]), speech(&[22, 3])], [Speech::Unknown; 3]);
    assert_eq!([speech(&[22, 3, 1]), speech(&[22, 3, 3, 0, 200, 1])], [Speech::Tls; 2]);
    assert_eq!([speech(b"G"), speech(b"POST /ops"), speech(&[21, 3, 1]), speech(&[22, 4])], [Speech::Plain; 4]);
}

/// One end of an in-memory pipe.
#[derive(Clone, Default)]
struct End {
    incoming: Rc<RefCell<VecDeque<u8>>>,
    outgoing: Rc<RefCell<VecDeque<u8>>>,
    is_cut: Rc<RefCell<bool>>,
    /// Maximum bytes in flight. `step` is the maximum per call.
    room: usize,
    step: usize,
}

fn wire(room: usize, step: usize) -> (End, End) {
    let one = End { room, step, ..End::default() };
    let (incoming, outgoing) = (one.outgoing.clone(), one.incoming.clone());
    let other = End { incoming, outgoing, ..one.clone() };
    (one, other)
}

impl Read for End {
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

impl Write for End {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut outgoing = self.outgoing.borrow_mut();
        match bytes.len().min(self.step).min(self.room - outgoing.len().min(self.room)) {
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
struct Items(Vec<u8>, usize);

impl Source for Items {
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
fn sides(room: usize, step: usize) -> (Connection<End>, tls::stream::Stream<End>) {
    let (folder, files) = issued();
    let identity = Some(Identity::load(&files).unwrap().config);
    let (server, client) = wire(room, step);
    let from = Ipv4Addr::new(192, 0, 2, 1).into();
    let stream = Stream::new(server, from, &Encryption { identity, plain: PlainFrom::Loopback });
    let conn = Connection::new((from, Origin(0)), stream, Conversation::Native(Default::default()));
    let trust = Trust::new(&Verify::Authorities(folder.path().join("ca.crt"))).unwrap();
    (conn, trust.connect(client, "localhost:8000").unwrap())
}

/// Reads everything that is available to the client.
fn hear(client: &mut tls::stream::Stream<End>, heard: &mut Vec<u8>) -> io::Result<()> {
    let mut scratch = [0; 5000];
    loop {
        match client.read(&mut scratch) {
            Ok(0) => return Ok(()),
            Ok(n) => heard.extend_from_slice(&scratch[..n]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

fn read(conn: &mut Connection<End>) {
    while !matches!(conn.read(&mut [0; 4096]), Ok(Got::Drained | Got::End)) {}
}

#[test]
fn data_arrives_in_both_directions_at_any_throughput() {
    for (room, step) in [(1 << 20, 1 << 20), (1 << 20, 1), (700, 13), (1, 1)] {
        let (mut conn, mut client) = sides(room, step);
        let said: Vec<u8> = (0..=255).cycle().take(20_000).collect();
        let mut items = Items((0..=255).cycle().take(60_000).collect(), 0);
        let (mut sent, mut heard) = (0, Vec::new());
        conn.state = State::Open;
        while heard.len() < items.0.len() || conn.input.len() < said.len() {
            if let Ok(n) = client.write(&said[sent..]) {
                sent += n;
            }
            let _ = client.flush();
            read(&mut conn);
            conn.set_writable();
            if !conn.stream.is_shaking() {
                conn.delivering = true;
            }
            let mut all = usize::MAX;
            assert_ne!(conn.send(ConnId(1), &mut items, &mut all), Sent::Broken);
            assert!(hear(&mut client, &mut heard).unwrap_err().kind() == ErrorKind::WouldBlock);
        }
        assert!(conn.input.pending() == said && heard == items.0, "{room} {step}");
    }
}

#[test]
fn client_that_never_reads_buffers_one_record() {
    let (mut conn, mut client) = sides(4096, 4096);
    let mut items = Items(vec![7; 1_000_000], 0);
    conn.state = State::Open;
    while conn.stream.is_shaking() || client.is_shaking() {
        let _ = hear(&mut client, &mut Vec::new());
        read(&mut conn);
    }
    conn.delivering = true;
    for _ in 0..3 {
        conn.set_writable();
        assert_eq!(conn.send(ConnId(1), &mut items, &mut usize::MAX.clone()), Sent::Blocked);
        assert!(items.1 <= limits::TLS_HELD_BYTES_MAX + 10, "the cursor advances only by what was accepted");
        assert!(!conn.is_flushed() && !conn.can_send());
    }
    conn.set_writable();
    assert!(conn.can_send(), "buffered TLS data counts as pending output");
}

#[test]
fn clean_close_and_truncation_both_end_the_connection() {
    let (mut conn, mut client) = sides(1 << 20, 1 << 20);
    let mut heard = Vec::new();
    while client.is_shaking() || conn.stream.is_shaking() {
        let _ = hear(&mut client, &mut heard);
        read(&mut conn);
    }
    conn.answer(&Answer::Pong { id: 1 });
    assert_eq!(conn.send(ConnId(1), &mut Items(Vec::new(), 0), &mut usize::MAX.clone()), Sent::All);
    conn.stream.finish();
    hear(&mut client, &mut heard).expect("a clean close");
    assert!(!heard.is_empty());
    // The client can still send after the server's close_notify.
    client.write_all(b"more").unwrap();
    read(&mut conn);
    assert_eq!(conn.input.pending(), b"more");

    for said in [0, 1, 3, 100] {
        let (mut conn, mut client) = sides(1 << 20, 1 << 20);
        client.flush().unwrap();
        let wire = client.socket.clone();
        wire.outgoing.borrow_mut().truncate(said);
        *wire.is_cut.borrow_mut() = true;
        read(&mut conn);
        assert!(conn.ended, "cut after {said} bytes");
    }
}

#[test]
fn malformed_tls_ends_the_connection() {
    let (mut conn, _client) = sides(1 << 20, 1 << 20);
    conn.stream.socket().incoming.borrow_mut().extend([22, 3, 1, 0, 4, 9, 9, 9, 9]);
    read(&mut conn);
    assert!(conn.ended);
}

#[test]
fn plaintext_is_rejected_before_any_input_is_consumed() {
    let (mut conn, _client) = sides(1 << 20, 1 << 20);
    conn.stream.socket().incoming.borrow_mut().extend(b"GET / HTTP/1.1\r\n\r\n");
    assert_eq!(conn.read(&mut [0; 4096]), Err(Barred));
    assert!(conn.input.is_empty());
    conn.bar();
    conn.send(ConnId(1), &mut Items(Vec::new(), 0), &mut usize::MAX.clone());
    let told: Vec<u8> = conn.stream.socket().outgoing.borrow().iter().copied().collect();
    assert!(String::from_utf8_lossy(&told).contains("requires TLS"), "{told:?}");
}
