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
//! Without a secret, or with an older release, each side sends a proof as soon as it has the other's hello, and the
//! link is not encrypted. The proof is a MAC, keyed by the secret, over a side label and both hellos. Without a secret
//! it is empty, and both sides must agree on that. In both variants the proof covers both hellos, each with a fresh
//! nonce, which prevents replay on another link and version downgrade attacks.
//!
//! During secret rotation a server holds two secrets. A link needs one that both sides share.

use crate::cluster::message::SenderIdentity;
use crate::config::Secret;
use crate::types::ServerId;
use crate::wire::auth::{Side, link_proof, verify_link};
use crate::wire::frame::LENGTH_BYTES;
use crate::wire::peer::{Handshake, MAGIC, SEALED, decode_handshake, encode_handshake};
use crate::wire::{Error, common_version};

use super::sealing::{Offers, Seal, accept};

/// This server's identity and what it requires of its peers.
#[derive(Clone, Debug)]
pub struct Identity<'a> {
    /// The supported peer protocol versions: (lowest, highest).
    pub versions: (u16, u16),
    /// The cluster name, which must match on both sides.
    pub cluster_name: &'a str,
    /// The cluster secrets. Only the first is used in proofs sent to older releases.
    pub secrets: &'a [Secret],
    /// This server's identity.
    pub sender: SenderIdentity,
    /// The servers that are allowed to connect.
    pub servers: &'a [ServerId],
}

/// A handshake in progress.
#[derive(Debug)]
pub struct Shake {
    side: Side,
    /// The server that was dialed, if this side is the initiator.
    called: Option<ServerId>,
    nonce: [u8; 16],
    /// The body of our hello.
    ours: Vec<u8>,
    /// The body of the peer's hello and the identity that it claims.
    theirs: Option<(Vec<u8>, SenderIdentity)>,
    /// The highest common protocol version, or 0 until the peer's hello arrives.
    version: u16,
    /// The initiator's Noise handshakes, until the responder replies.
    offers: Option<Offers>,
}

/// The result of a successful handshake.
#[derive(Debug)]
pub struct Linked {
    /// The peer's identity.
    pub sender: SenderIdentity,
    /// The highest common protocol version.
    pub version: u16,
    /// The cipher for all further traffic, if the link is encrypted.
    pub seal: Option<Seal>,
}

/// The reason why a handshake failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// A human-readable message.
    pub text: String,
    /// Whether to send the message to the peer. False if the rejection came from the peer.
    pub tell: bool,
}

impl Shake {
    /// Starts a handshake as the initiator and appends its hello to `out`.
    #[must_use]
    pub fn call(identity: &Identity<'_>, called: ServerId, nonce: [u8; 16], out: &mut Vec<u8>) -> Shake {
        let mut shake = Shake { called: Some(called), side: Side::Caller, ..Shake::answer(nonce) };
        shake.say_hello(identity, out);
        shake
    }

    /// Starts a handshake as the responder, which waits for the initiator's hello.
    #[must_use]
    pub fn answer(nonce: [u8; 16]) -> Shake {
        Shake { side: Side::Called, called: None, nonce, ours: Vec::new(), theirs: None, version: 0, offers: None }
    }

    /// Processes a frame from the peer. Returns the result once the handshake is complete.
    ///
    /// # Errors
    /// Returns the reason if either side rejects the link.
    pub fn take(&mut self, identity: &Identity<'_>, body: &[u8], out: &mut Vec<u8>) -> Result<Option<Linked>, Refusal> {
        let is_sealed = self.version >= SEALED && !identity.secrets.is_empty();
        let seal = match (decode_handshake(body), self.theirs()) {
            (Ok(Handshake::Refused { text }), _) => return Err(Refusal { text: clean(&text), tell: false }),
            (Ok(hello @ Handshake::Hello { .. }), None) => {
                let sender = self.check_hello(identity, hello)?;
                self.theirs = Some((body.to_vec(), sender));
                if self.side == Side::Called {
                    self.say_hello(identity, out);
                }
                self.prove(identity, out);
                return Ok(None);
            }
            (Ok(Handshake::Proof { mac }), Some(_)) if !is_sealed => {
                self.verify(identity.secrets, &mac).then_some(None)
            }
            (Ok(Handshake::Noise { messages }), Some(_)) if is_sealed => {
                self.seal(identity.secrets, &messages, out).map(Some)
            }
            // Only one side has a secret.
            (Ok(Handshake::Proof { .. } | Handshake::Noise { .. }), Some(_)) => None,
            (Ok(_), _) => return Err(refuse("unexpected handshake frame".to_owned())),
            (Err(error), _) => return Err(refuse(error.to_string())),
        };
        match (seal, self.theirs()) {
            (Some(seal), Some(sender)) => Ok(Some(Linked { sender, version: self.version, seal })),
            _ => Err(refuse(Error::NotAuthentic.to_string())),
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
            Side::Caller => (&self.ours, theirs),
            Side::Called => (theirs, &self.ours),
        }
    }

    /// Sends this side's proof or first Noise message, once both hellos are known.
    fn prove(&mut self, identity: &Identity<'_>, out: &mut Vec<u8>) {
        let (caller, called) = self.hellos();
        let proof = match (identity.secrets, self.side) {
            ([], _) => Handshake::Proof { mac: Vec::new() },
            ([used, ..], side) if self.version < SEALED => {
                Handshake::Proof { mac: link_proof(used, side, caller, called).to_vec() }
            }
            (secrets, Side::Caller) => {
                let (offers, messages) = Offers::make(secrets, &[caller, called].concat());
                self.offers = Some(offers);
                Handshake::Noise { messages }
            }
            (_, Side::Called) => return,
        };
        encode_handshake(&proof, out);
    }

    fn verify(&self, secrets: &[Secret], mac: &[u8]) -> bool {
        let (caller, called) = self.hellos();
        let side = match self.side {
            Side::Caller => Side::Called,
            Side::Called => Side::Caller,
        };
        let is_right = |secret| verify_link(secret, side, caller, called, mac);
        if secrets.is_empty() { mac.is_empty() } else { secrets.iter().any(is_right) }
    }

    /// Completes the Noise handshake. Returns `None` if the peer has none of the secrets.
    fn seal(&mut self, secrets: &[Secret], messages: &[Vec<u8>], out: &mut Vec<u8>) -> Option<Seal> {
        if self.side == Side::Caller {
            return self.offers.take()?.take_answer(messages.first()?);
        }
        let (caller, called) = self.hellos();
        let (answer, seal) = accept(secrets, &[caller, called].concat(), messages)?;
        encode_handshake(&Handshake::Noise { messages: vec![answer] }, out);
        Some(seal)
    }

    fn say_hello(&mut self, identity: &Identity<'_>, out: &mut Vec<u8>) {
        let start = out.len();
        let hello = Handshake::Hello {
            magic: MAGIC,
            versions: identity.versions,
            cluster_name: identity.cluster_name.to_owned(),
            sender: identity.sender,
            to: self.called,
            nonce: self.nonce,
        };
        encode_handshake(&hello, out);
        self.ours = out.get(start + LENGTH_BYTES..).unwrap_or_default().to_vec();
    }

    fn check_hello(&mut self, identity: &Identity<'_>, hello: Handshake) -> Result<SenderIdentity, Refusal> {
        let Handshake::Hello { magic, versions, cluster_name, sender, to, .. } = hello else {
            return Err(refuse("expected a hello frame".to_owned()));
        };
        let ours = identity.sender.server;
        if magic != MAGIC {
            return Err(refuse(Error::NotOurs.to_string()));
        }
        self.version = common_version(identity.versions, versions).map_err(|error| refuse(error.to_string()))?;
        if cluster_name != identity.cluster_name {
            let theirs = clean(&cluster_name);
            return Err(refuse(format!(
                "cluster name mismatch: {ours} has \"{}\" but {} has \"{theirs}\"",
                identity.cluster_name, sender.server
            )));
        }
        if let Some(to) = to
            && to != ours
        {
            return Err(refuse(format!(
                "expected {to} but reached {ours}: check the hosts and peer ports in the configuration"
            )));
        }
        if sender.server == ours {
            return Err(refuse(format!("another process uses the same id as this server ({ours})")));
        }
        if !identity.servers.contains(&sender.server) {
            return Err(refuse(format!("{} is not listed in the configuration of {ours}", sender.server)));
        }
        if let Some(called) = self.called
            && sender.server != called
        {
            return Err(refuse(format!("expected {called} but reached {}", sender.server)));
        }
        agree(&identity.sender, &sender).map_err(refuse)?;
        Ok(sender)
    }
}

/// Checks that two servers belong to the same cluster and agree on its members.
///
/// # Errors
/// Returns a description of the mismatch.
pub fn agree(ours: &SenderIdentity, theirs: &SenderIdentity) -> Result<(), String> {
    let (us, them) = (ours.server, theirs.server);
    if ours.cluster.0 != 0 && theirs.cluster.0 != 0 && ours.cluster != theirs.cluster {
        return Err(format!(
            "{us} belongs to cluster {:016x} but {them} to {:016x}: one of them uses a data directory from \
                 another cluster",
            ours.cluster.0, theirs.cluster.0
        ));
    }
    if ours.members != theirs.members {
        return Err(format!(
            "{us} and {them} have different sets of servers: their configurations must list the same servers"
        ));
    }
    Ok(())
}

fn refuse(text: String) -> Refusal {
    Refusal { text, tell: true }
}

/// Makes untrusted text safe to log.
fn clean(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(300).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits;
    use crate::types::{Boot, ClusterId, DirectoryId};
    use crate::wire::frame::{Split, split};
    use crate::wire::peer::VERSIONS;

    fn id(n: u64) -> ServerId {
        ServerId::new(&format!("server{n}")).unwrap()
    }

    fn sender(n: u64) -> SenderIdentity {
        SenderIdentity { cluster: ClusterId(0), members: 9, server: id(n), directory: DirectoryId(n), boot: Boot(1) }
    }

    struct House {
        versions: (u16, u16),
        servers: Vec<ServerId>,
        secrets: Vec<Secret>,
        sender: SenderIdentity,
        name: String,
    }

    impl House {
        fn new(n: u64) -> House {
            House {
                versions: VERSIONS,
                servers: (1..=3).map(id).collect(),
                secrets: secrets(&[7]),
                sender: sender(n),
                name: "syncnet".to_owned(),
            }
        }
        fn with(n: u64, versions: (u16, u16), known: &[u8]) -> House {
            House { versions, secrets: secrets(known), ..House::new(n) }
        }
        fn identity(&self) -> Identity<'_> {
            Identity {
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

    /// Runs both sides until they finish or one rejects. `spoil` may modify each frame, and is passed whether the
    /// initiator sent it and its body.
    fn shake_through(a: &House, b: &House, mut spoil: impl FnMut(bool, &mut Vec<u8>)) -> Result<[Linked; 2], Refusal> {
        let (mut to_b, mut to_a) = (Vec::new(), Vec::new());
        let mut caller = Shake::call(&a.identity(), id(2), [1; 16], &mut to_b);
        let mut called = Shake::answer([2; 16]);
        let mut ends = (None, None);
        while !to_a.is_empty() || !to_b.is_empty() {
            if let Some(mut body) = next(&mut to_b) {
                spoil(true, &mut body);
                ends.1 = called.take(&b.identity(), &body, &mut to_a)?.or(ends.1);
            }
            if let Some(mut body) = next(&mut to_a) {
                spoil(false, &mut body);
                ends.0 = caller.take(&a.identity(), &body, &mut to_b)?.or(ends.0);
            }
        }
        Ok([ends.0.expect("the initiator finished"), ends.1.expect("the responder finished")])
    }

    fn shake(a: &House, b: &House) -> Result<[Linked; 2], Refusal> {
        shake_through(a, b, |_, _| {})
    }

    /// Runs a handshake and returns whether the link is encrypted. If so, checks that the ciphers match.
    fn is_sealed(a: &House, b: &House) -> Result<bool, String> {
        let [caller, called] = shake(a, b).map_err(|refusal| refusal.text)?;
        assert_eq!((caller.sender, called.sender), (b.sender, a.sender));
        assert_eq!((caller.version, called.version), (a.versions.1.min(b.versions.1), caller.version));
        let (Some(mut one), Some(mut two)) = (caller.seal, called.seal) else { return Ok(false) };
        for _ in 0..2 {
            let (mut record, mut out) = (Vec::new(), Vec::new());
            one.seal(b"hello", &mut record).unwrap();
            two.open(&record, &mut out).unwrap();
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
                let sealed = is_sealed(&House::with(1, a, &[7]), &House::with(2, b, &[7]));
                assert_eq!(sealed, Ok((a, b) == (VERSIONS, VERSIONS)), "{a:?} calls {b:?}");
                assert_eq!(is_sealed(&House::with(1, a, &[]), &House::with(2, b, &[])), Ok(false), "{a:?} calls {b:?}");
                for (one, two) in [(&[7][..], &[8][..]), (&[7], &[]), (&[], &[7])] {
                    let refused = is_sealed(&House::with(1, a, one), &House::with(2, b, two));
                    assert_eq!(refused, Err(NOT_AUTHENTIC.to_owned()), "{a:?} {one:?} calls {b:?} {two:?}");
                }
            }
        }
    }

    #[test]
    fn links_come_up_in_every_phase_of_secret_rotation() {
        // The servers add the new secret one by one, then remove the old one one by one.
        let (old, both, next) = (&[7][..], &[7, 8][..], &[8][..]);
        for pair in [[old, old], [old, both], [both, both], [both, next], [next, next]] {
            for [a, b] in [pair, [pair[1], pair[0]]] {
                let sealed = is_sealed(&House::with(1, VERSIONS, a), &House::with(2, VERSIONS, b));
                assert_eq!(sealed, Ok(true), "{a:?} calls {b:?}");
            }
        }
        // Older releases hold only one secret, so links to them work until the old secret is removed.
        for version in OLD {
            for [a, b] in [[(version, old), (VERSIONS, both)], [(VERSIONS, both), (version, old)]] {
                assert_eq!(is_sealed(&House::with(1, a.0, a.1), &House::with(2, b.0, b.1)), Ok(false));
            }
        }
    }

    #[test]
    fn any_modified_byte_fails_the_handshake() {
        for version in [OLD[1], VERSIONS] {
            let (a, b) = (House::with(1, version, &[7]), House::with(2, version, &[7]));
            let mut frames = Vec::new();
            shake_through(&a, &b, |from_caller, body| frames.push((from_caller, body.len()))).unwrap();
            assert_eq!(frames.len(), 4);
            for (n, (_, length)) in frames.into_iter().enumerate() {
                for at in 0..length {
                    let mut count = 0;
                    let spoilt = shake_through(&a, &b, |_, body| {
                        if count == n {
                            body[at] ^= 1;
                        }
                        count += 1;
                    });
                    assert!(spoilt.is_err(), "byte {at} of frame {n} at version {version:?}");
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
        for (to_called, to_caller) in [(true, false), (false, true), (true, true)] {
            let refused = shake_through(&House::new(1), &House::new(2), |from_caller, body| {
                if if from_caller { to_called } else { to_caller } {
                    hello(OLD[1], body);
                }
            });
            assert_eq!(refused.unwrap_err().text, NOT_AUTHENTIC);
        }
    }

    #[test]
    fn responder_sends_no_proof_to_an_unauthenticated_peer() {
        let (mut hello, mut answer) = (Vec::new(), Vec::new());
        let _ = Shake::call(&House::with(1, VERSIONS, &[9]).identity(), id(2), [1; 16], &mut hello);
        let mut called = Shake::answer([2; 16]);
        called.take(&House::new(2).identity(), &hello[LENGTH_BYTES..], &mut answer).unwrap();
        assert!(matches!(decode_handshake(&next(&mut answer).unwrap()), Ok(Handshake::Hello { .. })));
        assert!(answer.is_empty());
    }

    #[test]
    fn replayed_handshake_is_rejected() {
        let (a, b) = (House::new(1), House::new(2));
        let mut said = Vec::new();
        shake_through(&a, &b, |from_caller, body| {
            if from_caller {
                said.push(body.clone())
            }
        })
        .unwrap();
        let mut called = Shake::answer([3; 16]);
        called.take(&b.identity(), &said[0], &mut Vec::new()).unwrap();
        assert_eq!(called.take(&b.identity(), &said[1], &mut Vec::new()).unwrap_err().text, NOT_AUTHENTIC);
    }

    #[test]
    fn reflected_proof_is_rejected() {
        let (a, b) = (House::with(1, OLD[1], &[7]), House::new(2));
        let (mut hello, mut answer) = (Vec::new(), Vec::new());
        let _ = Shake::call(&a.identity(), id(2), [1; 16], &mut hello);
        let mut called = Shake::answer([2; 16]);
        called.take(&b.identity(), &hello[LENGTH_BYTES..], &mut answer).unwrap();
        next(&mut answer).unwrap();
        let echoed = next(&mut answer).unwrap();
        assert!(called.take(&b.identity(), &echoed, &mut Vec::new()).is_err());
    }

    #[test]
    fn configuration_mismatches_are_reported() {
        let refusal = |change: &dyn Fn(&mut House)| {
            let mut b = House::new(2);
            change(&mut b);
            shake(&House::new(1), &b).unwrap_err().text
        };
        assert!(refusal(&|b| b.name = "other".to_owned()).contains("\"other\""));
        assert!(refusal(&|b| b.sender.members = 8).contains("different sets of servers"));
        assert!(refusal(&|b| b.sender.server = id(3)).contains("expected server2"));
        assert!(refusal(&|b| b.sender.server = id(1)).contains("but reached"));
        assert!(refusal(&|b| b.servers = vec![id(2), id(3)]).contains("is not listed"));
        let mut a = House::new(1);
        a.sender.cluster = ClusterId(5);
        let mut b = House::new(2);
        b.sender.cluster = ClusterId(6);
        assert!(shake(&a, &b).unwrap_err().text.contains("another cluster"));
        b.sender.cluster = ClusterId(0);
        assert!(shake(&a, &b).is_ok(), "a server that does not know the cluster id yet may connect");
    }

    #[test]
    fn rejects_a_second_process_with_the_same_id() {
        let mut twin = House::new(2);
        twin.sender.directory = DirectoryId(99);
        let refusal = shake(&twin, &House::new(2)).unwrap_err();
        assert!(refusal.text.contains("same id"), "{}", refusal.text);
    }

    #[test]
    fn rejects_unexpected_and_malformed_frames() {
        let house = House::new(2);
        let mut callee = Shake::answer([2; 16]);
        let mut proof = Vec::new();
        encode_handshake(&Handshake::Proof { mac: Vec::new() }, &mut proof);
        assert!(callee.take(&house.identity(), &proof[4..], &mut Vec::new()).is_err());
        assert!(callee.take(&house.identity(), b"\xff\xff", &mut Vec::new()).is_err());
    }
}
