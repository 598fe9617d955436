//! The sans-IO handshake of a peer link. It consumes and produces frames, and yields the peer's identity.
//!
//! 1. The initiator sends its hello, which names the server that it expects to reach.
//! 2. The responder replies with its own hello.
//! 3. The initiator, now holding both hellos, starts a Noise handshake keyed by the cluster secret.
//! 4. The responder completes it. All further traffic is encrypted.
//!
//! The responder sends no proof and does no expensive computation until the initiator has proved that it knows the
//! secret. This costs one extra round trip per link.
//!
//! If there is no secret, or one side runs an older release, the link is not encrypted. Instead, each side sends a
//! proof as soon as it has received the other side's hello. The proof is a MAC, keyed by the secret, over the sender's
//! role (initiator or responder) and both hellos. Without a secret the proof is empty, and it is accepted only by a
//! peer that has no secret either.
//!
//! Both the Noise handshake and the MAC authenticate the two hellos, each of which contains a fresh nonce. This
//! prevents replay on another link as well as version downgrade attacks. It also authenticates the magic number, which
//! tells a file link from a main link.
//!
//! During secret rotation a server holds two secrets. Two servers can connect if they have at least one in common.

use crate::config::Secret;
use crate::consensus::members::ANY_SERVERS;
use crate::consensus::message::SenderIdentity;
use crate::protocol::wire::auth::{LinkSide, link_proof, verify_link};
use crate::protocol::wire::encryption::{LinkCipher, NoiseOffers, accept};
use crate::protocol::wire::frame::LENGTH_BYTES;
use crate::protocol::wire::peer::{
    ENCRYPTED_SINCE, FILE_LINK_MAGIC, Handshake, MAGIC, PROVES_TO_OTHER_CLUSTER, decode_handshake, encode_handshake,
};
use crate::protocol::wire::{Error, common_version};
use crate::types::ServerId;

/// This server's identity and what it requires of its peers.
#[derive(Clone, Debug)]
pub struct HandshakeParams<'a> {
    /// The supported peer protocol versions: (lowest, highest).
    pub versions: (u16, u16),
    /// The cluster name, which must match on both sides.
    pub cluster_name: &'a str,
    /// The cluster secrets. Only the first is used in proofs sent to older releases.
    pub secrets: &'a [Secret],
    /// This server's identity.
    pub sender: SenderIdentity,
    /// The servers that are allowed to connect while both sides take the servers from their files.
    pub servers: &'a [ServerId],
}

/// A handshake in progress.
#[derive(Debug)]
pub struct PeerHandshake {
    side: LinkSide,
    /// The magic number of both hellos. The initiator chooses it.
    magic: u32,
    /// The server that was dialed, if this side is the initiator.
    dialed: Option<ServerId>,
    nonce: [u8; 16],
    /// The body of our hello.
    ours: Vec<u8>,
    /// The body of the peer's hello and the identity that it claims.
    theirs: Option<(Vec<u8>, SenderIdentity)>,
    /// The highest common protocol version, or 0 until the peer's hello arrives.
    version: u16,
    /// The initiator's pending Noise handshakes, kept until the responder replies.
    offers: Option<NoiseOffers>,
    /// Whether the peer has proved the secret but belongs to another cluster.
    pub(super) is_outsider: bool,
}

/// The result of a successful handshake.
#[derive(Debug)]
pub struct EstablishedLink {
    /// The peer's identity.
    pub sender: SenderIdentity,
    /// The highest common protocol version.
    pub version: u16,
    /// The cipher for all further traffic, if the link is encrypted.
    pub seal: Option<LinkCipher>,
}

/// The reason why a handshake failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HandshakeRejection {
    /// A human-readable message.
    pub text: String,
    /// Whether to send the message to the peer. False if the rejection came from the peer.
    pub tell: bool,
}

impl PeerHandshake {
    /// Starts a handshake as the initiator and appends its hello to `out`.
    #[must_use]
    pub fn initiate(
        identity: &HandshakeParams<'_>,
        dialed: ServerId,
        nonce: [u8; 16],
        out: &mut Vec<u8>,
    ) -> PeerHandshake {
        PeerHandshake::respond(nonce).into_initiator(identity, dialed, out)
    }

    /// Like [`PeerHandshake::initiate`], for a file link.
    pub(super) fn initiate_file_link(
        identity: &HandshakeParams<'_>,
        dialed: ServerId,
        nonce: [u8; 16],
        out: &mut Vec<u8>,
    ) -> PeerHandshake {
        PeerHandshake { magic: FILE_LINK_MAGIC, ..PeerHandshake::respond(nonce) }.into_initiator(identity, dialed, out)
    }

    fn into_initiator(mut self, identity: &HandshakeParams<'_>, dialed: ServerId, out: &mut Vec<u8>) -> PeerHandshake {
        (self.dialed, self.side) = (Some(dialed), LinkSide::Caller);
        self.send_hello(identity, out);
        self
    }

    pub(super) fn is_file_link(&self) -> bool {
        self.magic == FILE_LINK_MAGIC
    }

    /// Starts a handshake as the responder, which waits for the initiator's hello.
    #[must_use]
    pub fn respond(nonce: [u8; 16]) -> PeerHandshake {
        PeerHandshake {
            side: LinkSide::Called,
            magic: MAGIC,
            dialed: None,
            nonce,
            ours: Vec::new(),
            theirs: None,
            version: 0,
            offers: None,
            is_outsider: false,
        }
    }

    /// Processes a frame from the peer. Returns the result once the handshake is complete.
    ///
    /// # Errors
    /// Returns the reason if either side rejects the link.
    pub fn receive(
        &mut self,
        identity: &HandshakeParams<'_>,
        body: &[u8],
        out: &mut Vec<u8>,
    ) -> Result<Option<EstablishedLink>, HandshakeRejection> {
        let is_encrypted = self.version >= ENCRYPTED_SINCE && !identity.secrets.is_empty();
        let cipher = match (decode_handshake(body), self.theirs()) {
            (Ok(Handshake::Refused { text }), _) => {
                return Err(HandshakeRejection { text: sanitize(&text), tell: false });
            }
            (Ok(hello @ Handshake::Hello { .. }), None) => {
                let sender = self.check_hello(identity, hello)?;
                self.theirs = Some((body.to_vec(), sender));
                if self.side == LinkSide::Called {
                    self.send_hello(identity, out);
                }
                self.prove(identity, out);
                return Ok(None);
            }
            (Ok(Handshake::Proof { mac }), Some(_)) if !is_encrypted => {
                self.verify(identity.secrets, &mac).then_some(None)
            }
            (Ok(Handshake::Noise { messages }), Some(_)) if is_encrypted => {
                self.complete_noise(identity.secrets, &messages, out).map(Some)
            }
            // Only one side has a secret.
            (Ok(Handshake::Proof { .. } | Handshake::Noise { .. }), Some(_)) => None,
            (Ok(_), _) => return Err(reject("unexpected handshake frame".to_owned())),
            (Err(error), _) => return Err(reject(error.to_string())),
        };
        match (cipher, self.theirs()) {
            (Some(_), Some(sender)) if let Err(text) = check_cluster_id(&identity.sender, &sender) => {
                self.is_outsider = true;
                Err(reject(text))
            }
            (Some(cipher), Some(sender)) => Ok(Some(EstablishedLink { sender, version: self.version, seal: cipher })),
            _ => Err(reject(Error::NotAuthentic.to_string())),
        }
    }

    /// Returns the identity that the peer claims. It is unverified until the handshake completes.
    #[must_use]
    pub fn theirs(&self) -> Option<SenderIdentity> {
        self.theirs.as_ref().map(|(_, sender)| *sender)
    }

    /// Returns the bodies of the initiator's and the responder's hellos.
    fn hellos(&self) -> (&[u8], &[u8]) {
        let theirs = self.theirs.as_ref().map_or(&[][..], |(body, _)| body);
        match self.side {
            LinkSide::Caller => (&self.ours, theirs),
            LinkSide::Called => (theirs, &self.ours),
        }
    }

    /// Sends this side's proof or first Noise message, once both hellos are known.
    fn prove(&mut self, identity: &HandshakeParams<'_>, out: &mut Vec<u8>) {
        let (initiator, responder) = self.hellos();
        let proof = match (identity.secrets, self.side) {
            ([], _) => Handshake::Proof { mac: Vec::new() },
            ([used, ..], side) if self.version < ENCRYPTED_SINCE => {
                Handshake::Proof { mac: link_proof(used, side, initiator, responder).to_vec() }
            }
            (secrets, LinkSide::Caller) => {
                let (offers, messages) = NoiseOffers::create(secrets, &[initiator, responder].concat());
                self.offers = Some(offers);
                Handshake::Noise { messages }
            }
            (_, LinkSide::Called) => return,
        };
        encode_handshake(&proof, out);
    }

    fn verify(&self, secrets: &[Secret], mac: &[u8]) -> bool {
        let (initiator, responder) = self.hellos();
        let side = match self.side {
            LinkSide::Caller => LinkSide::Called,
            LinkSide::Called => LinkSide::Caller,
        };
        let is_valid = |secret| verify_link(secret, side, initiator, responder, mac);
        if secrets.is_empty() { mac.is_empty() } else { secrets.iter().any(is_valid) }
    }

    /// Completes the Noise handshake. Returns `None` if the peer has none of the secrets.
    fn complete_noise(&mut self, secrets: &[Secret], messages: &[Vec<u8>], out: &mut Vec<u8>) -> Option<LinkCipher> {
        if self.side == LinkSide::Caller {
            return self.offers.take()?.finish(messages.first()?);
        }
        let (initiator, responder) = self.hellos();
        let (response, cipher) = accept(secrets, &[initiator, responder].concat(), messages)?;
        encode_handshake(&Handshake::Noise { messages: vec![response] }, out);
        Some(cipher)
    }

    fn send_hello(&mut self, identity: &HandshakeParams<'_>, out: &mut Vec<u8>) {
        let start = out.len();
        let hello = Handshake::Hello {
            magic: self.magic,
            versions: identity.versions,
            cluster_name: identity.cluster_name.to_owned(),
            sender: identity.sender,
            to: self.dialed,
            nonce: self.nonce,
        };
        encode_handshake(&hello, out);
        self.ours = out.get(start + LENGTH_BYTES..).unwrap_or_default().to_vec();
    }

    fn check_hello(
        &mut self,
        identity: &HandshakeParams<'_>,
        hello: Handshake,
    ) -> Result<SenderIdentity, HandshakeRejection> {
        let Handshake::Hello { magic, versions, cluster_name, sender, to, .. } = hello else {
            return Err(reject("expected a hello frame".to_owned()));
        };
        let ours = identity.sender.server;
        if self.side == LinkSide::Called && magic == FILE_LINK_MAGIC {
            self.magic = magic;
        } else if magic != self.magic {
            return Err(reject(Error::NotOurs.to_string()));
        }
        self.version = common_version(identity.versions, versions).map_err(|error| reject(error.to_string()))?;
        if cluster_name != identity.cluster_name {
            let theirs = sanitize(&cluster_name);
            return Err(reject(format!(
                "cluster name mismatch: {ours} has \"{}\" but {} has \"{theirs}\"",
                identity.cluster_name, sender.server
            )));
        }
        if let Some(to) = to
            && to != ours
        {
            return Err(reject(format!(
                "expected {to} but reached {ours}: check the hosts and peer ports in the configuration"
            )));
        }
        if sender.server == ours {
            return Err(reject(format!("another process uses the same id as this server ({ours})")));
        }
        if follow_files(&identity.sender, &sender) && !identity.servers.contains(&sender.server) {
            return Err(reject(format!("{} is not listed in the configuration of {ours}", sender.server)));
        }
        if let Some(dialed) = self.dialed
            && sender.server != dialed
        {
            return Err(reject(format!("expected {dialed} but reached {}", sender.server)));
        }
        // A second cluster raises an alarm, so it is rejected only after its proof, which makes the report credible.
        if self.version < PROVES_TO_OTHER_CLUSTER || check_cluster_id(&identity.sender, &sender).is_ok() {
            check_same_cluster(&identity.sender, &sender).map_err(reject)?;
        }
        Ok(sender)
    }
}

/// Returns whether both servers take the list of servers from their files. Otherwise one of them may have missed a
/// membership change, which it can only learn from the other.
pub(super) fn follow_files(ours: &SenderIdentity, theirs: &SenderIdentity) -> bool {
    ours.members != ANY_SERVERS && theirs.members != ANY_SERVERS
}

/// Checks that two servers belong to the same cluster and, if both follow their files, that these list the same servers.
///
/// # Errors
/// Returns a description of the mismatch.
pub fn check_same_cluster(ours: &SenderIdentity, theirs: &SenderIdentity) -> Result<(), String> {
    let (us, them) = (ours.server, theirs.server);
    check_cluster_id(ours, theirs)?;
    if follow_files(ours, theirs) && ours.members != theirs.members {
        return Err(format!(
            "{us} and {them} have different sets of servers: their configurations must list the same servers, \
             unless a new server is started with --join"
        ));
    }
    Ok(())
}

fn check_cluster_id(ours: &SenderIdentity, theirs: &SenderIdentity) -> Result<(), String> {
    let (us, them) = (ours.server, theirs.server);
    if ours.cluster.0 != 0 && theirs.cluster.0 != 0 && ours.cluster != theirs.cluster {
        return Err(format!(
            "{us} belongs to cluster {:016x} but {them} belongs to {:016x}: one of them uses a data directory from \
                 another cluster",
            ours.cluster.0, theirs.cluster.0
        ));
    }
    Ok(())
}

fn reject(text: String) -> HandshakeRejection {
    HandshakeRejection { text, tell: true }
}

/// Makes untrusted text safe to log.
fn sanitize(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(300).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits;
    use crate::protocol::wire::frame::{Split, split};
    use crate::protocol::wire::peer::VERSIONS;
    use crate::types::{Boot, ClusterId, DirectoryId};

    fn id(n: u64) -> ServerId {
        ServerId::new(&format!("server{n}")).unwrap()
    }

    fn sender(n: u64) -> SenderIdentity {
        SenderIdentity { cluster: ClusterId(0), members: 9, server: id(n), directory: DirectoryId(n), boot: Boot(1) }
    }

    struct TestPeer {
        versions: (u16, u16),
        servers: Vec<ServerId>,
        secrets: Vec<Secret>,
        sender: SenderIdentity,
        name: String,
    }

    impl TestPeer {
        fn new(n: u64) -> TestPeer {
            TestPeer {
                versions: VERSIONS,
                servers: (1..=3).map(id).collect(),
                secrets: secrets(&[7]),
                sender: sender(n),
                name: "syncnet".to_owned(),
            }
        }
        fn with(n: u64, versions: (u16, u16), known: &[u8]) -> TestPeer {
            TestPeer { versions, secrets: secrets(known), ..TestPeer::new(n) }
        }
        fn identity(&self) -> HandshakeParams<'_> {
            HandshakeParams {
                versions: self.versions,
                cluster_name: &self.name,
                secrets: &self.secrets,
                sender: self.sender,
                servers: &self.servers,
            }
        }
    }

    fn secrets(known: &[u8]) -> Vec<Secret> {
        known.iter().map(|byte| Secret(vec![*byte; 32])).collect()
    }

    /// The version ranges of the first release and of a release with notices but no link encryption.
    const OLD: [(u16, u16); 2] = [(3, 3), (3, 4)];

    /// Removes the first frame from a stream.
    fn next(stream: &mut Vec<u8>) -> Option<Vec<u8>> {
        let Split::Complete { body, consumed } = split(stream, limits::HANDSHAKE_BYTES_MAX) else { return None };
        let body = body.to_vec();
        stream.drain(..consumed);
        Some(body)
    }

    /// Runs both sides until they finish or one of them rejects the link. `tamper` may modify each frame. Its arguments
    /// are whether the initiator sent the frame, and the frame body.
    fn run_tampered(
        a: &TestPeer,
        b: &TestPeer,
        mut tamper: impl FnMut(bool, &mut Vec<u8>),
    ) -> Result<[EstablishedLink; 2], HandshakeRejection> {
        let (mut to_b, mut to_a) = (Vec::new(), Vec::new());
        let mut initiator = PeerHandshake::initiate(&a.identity(), id(2), [1; 16], &mut to_b);
        let mut responder = PeerHandshake::respond([2; 16]);
        let mut ends = (None, None);
        while !to_a.is_empty() || !to_b.is_empty() {
            if let Some(mut body) = next(&mut to_b) {
                tamper(true, &mut body);
                ends.1 = responder.receive(&b.identity(), &body, &mut to_a)?.or(ends.1);
            }
            if let Some(mut body) = next(&mut to_a) {
                tamper(false, &mut body);
                ends.0 = initiator.receive(&a.identity(), &body, &mut to_b)?.or(ends.0);
            }
        }
        Ok([ends.0.expect("the initiator finished"), ends.1.expect("the responder finished")])
    }

    fn run_handshake(a: &TestPeer, b: &TestPeer) -> Result<[EstablishedLink; 2], HandshakeRejection> {
        run_tampered(a, b, |_, _| {})
    }

    /// Runs a handshake and returns whether the link is encrypted. If so, checks that the ciphers match.
    fn is_encrypted(a: &TestPeer, b: &TestPeer) -> Result<bool, String> {
        let [initiator, responder] = run_handshake(a, b).map_err(|rejection| rejection.text)?;
        assert_eq!((initiator.sender, responder.sender), (b.sender, a.sender));
        assert_eq!((initiator.version, responder.version), (a.versions.1.min(b.versions.1), initiator.version));
        let (Some(mut one), Some(mut two)) = (initiator.seal, responder.seal) else { return Ok(false) };
        for _ in 0..2 {
            let (mut record, mut out) = (Vec::new(), Vec::new());
            one.encrypt(b"hello", &mut record).unwrap();
            two.decrypt(&record, &mut out).unwrap();
            assert_eq!(out, b"hello");
            std::mem::swap(&mut one, &mut two);
        }
        Ok(true)
    }

    const NOT_AUTHENTIC: &str = "authentication failed: invalid or missing proof of the cluster secret";

    #[test]
    fn link_is_encrypted_when_both_sides_have_the_secret_and_support_it() {
        for a in [OLD[0], OLD[1], VERSIONS] {
            for b in [OLD[0], OLD[1], VERSIONS] {
                let encrypted = is_encrypted(&TestPeer::with(1, a, &[7]), &TestPeer::with(2, b, &[7]));
                assert_eq!(encrypted, Ok((a, b) == (VERSIONS, VERSIONS)), "{a:?} calls {b:?}");
                assert_eq!(
                    is_encrypted(&TestPeer::with(1, a, &[]), &TestPeer::with(2, b, &[])),
                    Ok(false),
                    "{a:?} calls {b:?}"
                );
                for (one, two) in [(&[7][..], &[8][..]), (&[7], &[]), (&[], &[7])] {
                    let rejected = is_encrypted(&TestPeer::with(1, a, one), &TestPeer::with(2, b, two));
                    assert_eq!(rejected, Err(NOT_AUTHENTIC.to_owned()), "{a:?} {one:?} calls {b:?} {two:?}");
                }
            }
        }
    }

    #[test]
    fn links_come_up_in_every_phase_of_secret_rotation() {
        // First each server in turn adds the new secret. Then each server in turn removes the old secret.
        let (old, both, next) = (&[7][..], &[7, 8][..], &[8][..]);
        for pair in [[old, old], [old, both], [both, both], [both, next], [next, next]] {
            for [a, b] in [pair, [pair[1], pair[0]]] {
                let encrypted = is_encrypted(&TestPeer::with(1, VERSIONS, a), &TestPeer::with(2, VERSIONS, b));
                assert_eq!(encrypted, Ok(true), "{a:?} calls {b:?}");
            }
        }
        // Older releases hold only one secret, so links to them work until the old secret is removed.
        for version in OLD {
            for [a, b] in [[(version, old), (VERSIONS, both)], [(VERSIONS, both), (version, old)]] {
                assert_eq!(is_encrypted(&TestPeer::with(1, a.0, a.1), &TestPeer::with(2, b.0, b.1)), Ok(false));
            }
        }
    }

    #[test]
    fn any_modified_byte_fails_the_handshake() {
        for version in [OLD[1], VERSIONS] {
            let (a, b) = (TestPeer::with(1, version, &[7]), TestPeer::with(2, version, &[7]));
            let mut frames = Vec::new();
            run_tampered(&a, &b, |from_initiator, body| frames.push((from_initiator, body.len()))).unwrap();
            assert_eq!(frames.len(), 4);
            for (n, (_, length)) in frames.into_iter().enumerate() {
                for at in 0..length {
                    let mut count = 0;
                    let tampered = run_tampered(&a, &b, |_, body| {
                        if count == n {
                            body[at] ^= 1;
                        }
                        count += 1;
                    });
                    assert!(tampered.is_err(), "byte {at} of frame {n} at version {version:?}");
                }
            }
        }
    }

    #[test]
    fn version_downgrade_is_detected() {
        let hello = |versions: (u16, u16), body: &mut Vec<u8>| {
            if let Ok(Handshake::Hello { magic, cluster_name, sender, to, nonce, .. }) = decode_handshake(body) {
                let mut out = Vec::new();
                encode_handshake(&Handshake::Hello { magic, versions, cluster_name, sender, to, nonce }, &mut out);
                *body = out.split_off(LENGTH_BYTES);
            }
        };
        for (to_responder, to_initiator) in [(true, false), (false, true), (true, true)] {
            let rejected = run_tampered(&TestPeer::new(1), &TestPeer::new(2), |from_initiator, body| {
                if if from_initiator { to_responder } else { to_initiator } {
                    hello(OLD[1], body);
                }
            });
            assert_eq!(rejected.unwrap_err().text, NOT_AUTHENTIC);
        }
    }

    #[test]
    fn a_main_link_cannot_be_turned_into_a_file_link() {
        let rejected = run_tampered(&TestPeer::new(1), &TestPeer::new(2), |from_initiator, body| {
            if let Some(at) = body.windows(3).position(|it| it == b"SYN").filter(|_| body[0] == 0) {
                body[at + 3] = if from_initiator { b'F' } else { b'P' };
            }
        });
        assert_eq!(rejected.unwrap_err().text, NOT_AUTHENTIC);
    }

    #[test]
    fn responder_sends_no_proof_to_an_unauthenticated_peer() {
        let (mut hello, mut response) = (Vec::new(), Vec::new());
        let _ = PeerHandshake::initiate(&TestPeer::with(1, VERSIONS, &[9]).identity(), id(2), [1; 16], &mut hello);
        let mut responder = PeerHandshake::respond([2; 16]);
        responder.receive(&TestPeer::new(2).identity(), &hello[LENGTH_BYTES..], &mut response).unwrap();
        assert!(matches!(decode_handshake(&next(&mut response).unwrap()), Ok(Handshake::Hello { .. })));
        assert!(response.is_empty());
    }

    #[test]
    fn replayed_handshake_is_rejected() {
        let (a, b) = (TestPeer::new(1), TestPeer::new(2));
        let mut recorded = Vec::new();
        run_tampered(&a, &b, |from_initiator, body| {
            if from_initiator {
                recorded.push(body.clone())
            }
        })
        .unwrap();
        let mut responder = PeerHandshake::respond([3; 16]);
        responder.receive(&b.identity(), &recorded[0], &mut Vec::new()).unwrap();
        assert_eq!(responder.receive(&b.identity(), &recorded[1], &mut Vec::new()).unwrap_err().text, NOT_AUTHENTIC);
    }

    #[test]
    fn reflected_proof_is_rejected() {
        let (a, b) = (TestPeer::with(1, OLD[1], &[7]), TestPeer::new(2));
        let (mut hello, mut response) = (Vec::new(), Vec::new());
        let _ = PeerHandshake::initiate(&a.identity(), id(2), [1; 16], &mut hello);
        let mut responder = PeerHandshake::respond([2; 16]);
        responder.receive(&b.identity(), &hello[LENGTH_BYTES..], &mut response).unwrap();
        next(&mut response).unwrap();
        let echoed = next(&mut response).unwrap();
        assert!(responder.receive(&b.identity(), &echoed, &mut Vec::new()).is_err());
    }

    #[test]
    fn configuration_mismatches_are_reported() {
        let rejection = |change: &dyn Fn(&mut TestPeer)| {
            let mut b = TestPeer::new(2);
            change(&mut b);
            run_handshake(&TestPeer::new(1), &b).unwrap_err().text
        };
        assert!(rejection(&|b| b.name = "other".to_owned()).contains("\"other\""));
        assert!(rejection(&|b| b.sender.members = 8).contains("different sets of servers"));
        assert!(rejection(&|b| b.sender.server = id(3)).contains("expected server2"));
        assert!(rejection(&|b| b.sender.server = id(1)).contains("but reached"));
        assert!(rejection(&|b| b.servers = vec![id(2), id(3)]).contains("is not listed"));
        let mut a = TestPeer::new(1);
        a.sender.cluster = ClusterId(5);
        let mut b = TestPeer::new(2);
        b.sender.cluster = ClusterId(6);
        assert!(run_handshake(&a, &b).unwrap_err().text.contains("another cluster"));
        b.sender.cluster = ClusterId(0);
        assert!(run_handshake(&a, &b).is_ok(), "a server that does not know the cluster id yet may connect");
    }

    #[test]
    fn an_unknown_server_needs_only_the_secret_and_the_cluster_id_once_either_side_follows_the_log() {
        for (ours, theirs) in [(ANY_SERVERS, 9), (9, ANY_SERVERS), (ANY_SERVERS, ANY_SERVERS)] {
            let (mut a, mut b) = (TestPeer::new(7), TestPeer::new(2));
            (a.sender.members, b.sender.members, b.sender.cluster) = (theirs, ours, ClusterId(5));
            for (cluster, is_accepted) in [(6, false), (0, true), (5, true)] {
                a.sender.cluster = ClusterId(cluster);
                assert_eq!(run_handshake(&a, &b).is_ok(), is_accepted, "{ours} {theirs} {cluster}");
            }
            a.secrets = secrets(&[8]);
            assert_eq!(is_encrypted(&a, &b), Err(NOT_AUTHENTIC.to_owned()));
        }
    }

    #[test]
    fn rejects_a_second_process_with_the_same_id() {
        let mut duplicate = TestPeer::new(2);
        duplicate.sender.directory = DirectoryId(99);
        let rejection = run_handshake(&duplicate, &TestPeer::new(2)).unwrap_err();
        assert!(rejection.text.contains("same id"), "{}", rejection.text);
    }

    #[test]
    fn rejects_unexpected_and_malformed_frames() {
        let peer = TestPeer::new(2);
        let mut responder = PeerHandshake::respond([2; 16]);
        let mut proof = Vec::new();
        encode_handshake(&Handshake::Proof { mac: Vec::new() }, &mut proof);
        assert!(responder.receive(&peer.identity(), &proof[4..], &mut Vec::new()).is_err());
        assert!(responder.receive(&peer.identity(), b"\xff\xff", &mut Vec::new()).is_err());
    }
}
