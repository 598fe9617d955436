//! Tests of file links.

use super::*;
use crate::model::FileHash;
use crate::protocol::wire::files::{FilePeerMessage, PieceRequest};
use crate::protocol::wire::frame::{Split, split};
use crate::protocol::wire::peer::VERSIONS;
use crate::server::peers::handshake::{HandshakeParams, PeerHandshake};
use crate::types::FileId;

const PIECE_BYTES: usize = limits::FILE_PIECE_BYTES as usize;
/// The connections through the proxy, in the order in which they are opened.
const MAIN: usize = 0;
const FILES: usize = 1;

fn offer(pieces: u64) -> PeerMessage {
    PeerMessage::File(FilePeerMessage::Offer { file: FileId(7), pieces })
}

fn piece(token: u64) -> PeerMessage {
    let hash = FileHash::default();
    let piece = PieceRequest { file: FileId(u64::MAX), index: u64::MAX, content: Some(hash), is_verified: true };
    PeerMessage::File(FilePeerMessage::Piece { token, piece, hash, bytes: Blob::new(&vec![b'x'; PIECE_BYTES]) })
}

impl TestServer {
    fn send(&mut self, to: u64, message: &PeerMessage) {
        self.with(|peers, context| peers.send(id(to), message, context));
    }

    fn messages(&self) -> Vec<PeerMessage> {
        let message = |input: &Input| if let Input::Peer(_, message) = input { Some(message.clone()) } else { None };
        self.inputs.iter().filter_map(message).collect()
    }
}

impl TamperingProxy {
    fn connections(&self) -> usize {
        self.muted.lock().unwrap().len()
    }

    fn mute(&self, connection: usize) {
        self.muted.lock().unwrap()[connection].store(true, Ordering::Relaxed);
    }
}

/// Returns two linked servers, of which only the first can dial the other, and the proxy between them.
fn linked() -> (TestServer, TestServer, TamperingProxy) {
    let proxy = TamperingProxy::default();
    let mut b = TestServer::new(sender(2), id(1), None, b"secret");
    let mut a = TestServer::new(sender(1), id(2), Some(proxy.listen(b.listener.address().unwrap())), b"secret");
    a.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    (a, b, proxy)
}

/// Returns two servers whose file link is established, without any inputs.
fn with_file_link() -> (TestServer, TestServer, TamperingProxy) {
    let (mut a, mut b, proxy) = linked();
    a.send(2, &offer(0));
    run_until(&mut [&mut a, &mut b], |sides| sides[1].messages() == [offer(0)]);
    a.inputs.clear();
    b.inputs.clear();
    (a, b, proxy)
}

/// Runs two servers until `done` holds, with a message on the main link in every iteration, while their clocks advance
/// by a second at a time.
fn run_quickly(a: &mut TestServer, b: &mut TestServer, mut done: impl FnMut(&TestServer, &TestServer) -> bool) {
    let (ping, end) = (PeerMessage::Cluster(ClusterMessage::Ping), Instant::now() + TIMEOUT);
    while !done(a, b) {
        assert!(Instant::now() < end, "timed out waiting for the condition");
        for (side, other) in [(&mut *a, 2), (&mut *b, 1)] {
            side.clock_offset = Span(side.clock_offset.0 + Span::from_ms(1000).0);
            side.send(other, &ping);
        }
        let before = [a.messages().len(), b.messages().len()];
        run_until(&mut [&mut *a, &mut *b], |sides| (0..2).all(|n| sides[n].messages().len() > before[n]));
    }
}

#[test]
fn the_first_messages_open_one_encrypted_link_whichever_side_sends_them() {
    for (from_a, from_b) in [(true, false), (false, true), (true, true)] {
        let (mut a, mut b, proxy) = linked();
        assert_eq!(proxy.connections(), 1);
        let sent = |is_sender: bool| if is_sender { vec![offer(1), offer(2), piece(u64::MAX)] } else { Vec::new() };
        sent(from_a).iter().for_each(|message| a.send(2, message));
        sent(from_b).iter().for_each(|message| b.send(1, message));
        run_until(&mut [&mut a, &mut b], |it| (it[0].messages(), it[1].messages()) == (sent(from_b), sent(from_a)));
        assert_eq!([proxy.connections(), a.ups(), b.ups(), a.downs(), b.downs()], [2, 1, 1, 0, 0]);
        assert!(!proxy.recorded.lock().unwrap().windows(16).any(|bytes| bytes == [b'x'; 16]));
    }
}

#[test]
fn servers_without_a_secret_that_dial_each_other_get_a_file_link() {
    for seed in 0..10 {
        let (mut a, mut b, mut rng) = (dynamic(1), dynamic(2), Rng::new(seed));
        [&mut a, &mut b].into_iter().for_each(|side| side.peers.set_secrets(Vec::new()));
        a.list(&b, true);
        b.list(&a, false);
        let end = Instant::now() + TIMEOUT;
        while a.messages().is_empty() || b.messages().is_empty() {
            assert!(Instant::now() < end, "seed {seed}");
            let (side, other) = if rng.chance(50) { (&mut a, 2) } else { (&mut b, 1) };
            side.run_once();
            side.send(other, &offer(1));
        }
    }
}

#[test]
fn pieces_do_not_delay_the_main_link_and_their_backlog_is_bounded() {
    let (mut a, mut b, _proxy) = with_file_link();
    let (ping, count) = (PeerMessage::Cluster(ClusterMessage::Ping), limits::FILE_LINK_PIECES_MAX as u64);
    (0..count + 10).for_each(|token| a.send(2, &piece(token)));
    a.send(2, &offer(1));
    a.send(2, &ping);
    a.run_once();
    run_until(&mut [&mut b], |sides| sides[0].messages().contains(&ping));
    let mut received = b.inputs.len();
    assert!(received <= 2 + limits::FILE_LINK_BYTES_PER_ITERATION / PIECE_BYTES, "{received}");
    run_until(&mut [&mut a, &mut b], |sides| {
        let new = sides[1].inputs.len() - std::mem::replace(&mut received, sides[1].inputs.len());
        assert!(new <= 2 + limits::FILE_LINK_BYTES_PER_ITERATION / PIECE_BYTES, "{new} in one iteration");
        sides[1].messages().len() as u64 == count + 2
    });
    let files = b.messages().into_iter().filter(|message| *message != ping);
    assert!(files.eq([offer(1)].into_iter().chain((10..count + 10).map(piece))));
}

#[test]
fn an_idle_link_stays_and_a_half_dead_one_is_replaced_without_the_node_noticing() {
    let (mut a, mut b, proxy) = with_file_link();
    let timeout = a.peers.idle_timeout();
    run_quickly(&mut a, &mut b, |a, _| a.clock_offset > timeout.times(2));
    assert_eq!(proxy.connections(), 2);
    proxy.mute(FILES);
    run_quickly(&mut a, &mut b, |_, _| proxy.connections() == 3);
    a.send(2, &offer(1));
    run_until(&mut [&mut a, &mut b], |sides| sides[1].messages().contains(&offer(1)));
    b.send(1, &offer(2));
    run_until(&mut [&mut a, &mut b], |sides| sides[0].messages().contains(&offer(2)));
    assert_eq!([a.ups(), b.ups(), a.downs(), b.downs()], [0; 4]);
}

#[test]
fn a_modified_record_breaks_only_the_file_link() {
    let (mut a, mut b, proxy) = with_file_link();
    proxy.corrupt_next.store(true, Ordering::Relaxed);
    a.send(2, &offer(1));
    run_until(&mut [&mut a, &mut b], |_| proxy.connections() == 3);
    a.send(2, &offer(2));
    run_until(&mut [&mut a, &mut b], |sides| sides[1].messages().contains(&offer(2)));
    assert_eq!(a.inputs, []);
    assert_eq!(b.downs(), 0);
}

#[test]
fn the_link_closes_with_the_main_link() {
    let (mut a, mut b, proxy) = with_file_link();
    proxy.mute(MAIN);
    let main = *b.peers.links.keys().next().unwrap();
    b.with(|peers, context| peers.drop_link(main, "test", context));
    assert!(!b.timers.is_set(TimerKey::FileLink(id(1))));
    // The initiator still has its main link, and dials in vain.
    run_until(&mut [&mut a, &mut b], |_| proxy.connections() == 3);
    a.send(2, &offer(1));
    run_until(&mut [&mut a, &mut b], |_| proxy.connections() == 4);
    assert_eq!(b.inputs, [Input::LinkDown { server: id(1) }]);
}

#[test]
fn another_process_or_secret_gets_no_file_link() {
    let (mut a, mut b, _proxy) = with_file_link();
    for (boot, secret) in [(2, &b"secret"[..]), (1, b"another")] {
        let (secrets, sender) = ([Secret(secret.to_vec())], SenderIdentity { boot: Boot(boot), ..sender(1) });
        let identity = HandshakeParams {
            versions: VERSIONS,
            cluster_name: "syncnet",
            secrets: &secrets,
            sender,
            servers: &[id(2)],
        };
        let mut out = Vec::new();
        let handshake = PeerHandshake::initiate_file_link(&identity, id(2), [1; 16], &mut out);
        let stream = TcpStream::connect(b.listener.address().unwrap()).unwrap();
        shake_hands(&mut b, &identity, (handshake, out), stream, |_| false);
    }
    b.send(1, &offer(1));
    run_until(&mut [&mut a, &mut b], |sides| sides[0].messages() == [offer(1)]);
    assert_eq!(b.inputs, []);
}

#[test]
fn a_released_server_is_never_asked_for_a_file_link() {
    let mut b = TestServer::new(sender(2), id(1), None, b"secret");
    let (secrets, sender) = ([Secret(b"secret".to_vec())], sender(1));
    let identity =
        HandshakeParams { versions: (3, 5), cluster_name: "syncnet", secrets: &secrets, sender, servers: &[id(2)] };
    let mut out = Vec::new();
    let handshake = PeerHandshake::initiate(&identity, id(2), [1; 16], &mut out);
    let stream = TcpStream::connect(b.listener.address().unwrap()).unwrap();
    let _open = stream.try_clone().unwrap();
    shake_hands(&mut b, &identity, (handshake, out), stream, |server| server.ups() == 1);
    b.send(1, &offer(1));
    assert!(b.ups() == 1 && b.peers.is_flushed() && !b.timers.is_set(TimerKey::FileLink(id(1))));
}

/// Plays the initiator of a handshake until `done` holds or the server closes the connection.
fn shake_hands(
    server: &mut TestServer,
    identity: &HandshakeParams<'_>,
    (mut handshake, mut output): (PeerHandshake, Vec<u8>),
    mut stream: TcpStream,
    done: impl Fn(&TestServer) -> bool,
) {
    stream.set_nonblocking(true).unwrap();
    let (mut input, mut bytes) = (Vec::new(), [0; 4096]);
    run_until(&mut [server], |sides| {
        let _ = stream.write_all(&std::mem::take(&mut output));
        match stream.read(&mut bytes) {
            Ok(0) => return true,
            Ok(n) => input.extend(&bytes[..n]),
            Err(_) => {}
        }
        while let Split::Complete { body, consumed } = split(&input, limits::HANDSHAKE_BYTES_MAX) {
            let _ = handshake.receive(identity, body, &mut output);
            input.drain(..consumed);
        }
        done(sides[0])
    });
}
