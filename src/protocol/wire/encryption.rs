//! Encryption for peer links and the operator channel: the Noise `NNpsk0` handshake, keyed by the cluster secret, and
//! the record layer. It performs no I/O, but takes its ephemeral keys from the operating system.
//!
//! A record is a frame with an encrypted body. Record boundaries are independent of peer protocol frames: one record
//! may hold thousands of frames, and a long frame spans several records. Decryption fails if a record is replayed,
//! reordered or modified.

use snow::{Builder, HandshakeState, TransportState};

use crate::config::Secret;
use crate::limits;
use crate::protocol::wire::auth::link_key;
use crate::protocol::wire::frame::{LENGTH_BYTES, Split, frame, split};

const PATTERN: &str = "Noise_NNpsk0_25519_ChaChaPoly_BLAKE2s";
/// Size of a record's authentication tag.
const TAG_BYTES: usize = 16;
/// Size of a handshake message: a public key and an authentication tag.
pub(super) const MESSAGE_BYTES: usize = 32 + TAG_BYTES;
/// Each direction derives a new key from the old one after this many records, so that a key read from process memory
/// cannot decrypt earlier traffic.
const RECORDS_PER_KEY: u64 = 1 << 16;

/// The error for a record that cannot be decrypted.
const DECRYPTION_FAILED: &str = "decryption failed: a record was modified, replayed or lost in transit";

fn new_handshake(secret: &Secret, hellos: &[u8], is_initiator: bool) -> Option<HandshakeState> {
    let key = link_key(secret);
    let builder = Builder::new(PATTERN.parse().ok()?).psk(0, &key).ok()?.prologue(hellos).ok()?;
    if is_initiator { builder.build_initiator().ok() } else { builder.build_responder().ok() }
}

fn write_handshake_message(state: &mut HandshakeState) -> Option<Vec<u8>> {
    let mut message = vec![0; MESSAGE_BYTES];
    let n = state.write_message(&[], &mut message).ok()?;
    message.truncate(n);
    Some(message)
}

/// The initiator's pending handshakes. It starts one per secret, since it does not know which secret the peer has.
#[derive(Debug)]
pub struct NoiseOffers(Vec<HandshakeState>);

impl NoiseOffers {
    /// Starts one handshake per secret and returns the first message of each. `hellos` is the initiator's hello body
    /// followed by the responder's. It is used as the Noise prologue, so the handshake fails if the two sides saw
    /// different hellos.
    #[must_use]
    pub fn create(secrets: &[Secret], hellos: &[u8]) -> (NoiseOffers, Vec<Vec<u8>>) {
        let started = secrets.iter().filter_map(|secret| {
            let mut state = new_handshake(secret, hellos, true)?;
            let message = write_handshake_message(&mut state)?;
            Some((state, message))
        });
        let (states, messages) = started.unzip();
        (NoiseOffers(states), messages)
    }

    /// Completes the handshake with the responder's reply. Returns `None` if the reply matches none of the secrets.
    #[must_use]
    pub fn finish(self, response: &[u8]) -> Option<LinkCipher> {
        let mut states = self.0.into_iter();
        states.find_map(|mut state| state.read_message(response, &mut []).ok().and_then(|_| LinkCipher::new(state)))
    }
}

/// Accepts the first offer that matches one of the responder's secrets, and returns the reply and the cipher. Returns
/// `None`, before any expensive computation, if no offer matches.
#[must_use]
pub fn accept(secrets: &[Secret], hellos: &[u8], offers: &[Vec<u8>]) -> Option<(Vec<u8>, LinkCipher)> {
    let mut offers = offers.iter().take(limits::SECRETS_MAX);
    let mut state = offers.find_map(|offer| {
        let mut states = secrets.iter().filter_map(|secret| new_handshake(secret, hellos, false));
        states.find_map(|mut state| state.read_message(offer, &mut []).ok().map(|_| state))
    })?;
    let response = write_handshake_message(&mut state)?;
    Some((response, LinkCipher::new(state)?))
}

/// Encrypts and decrypts the records of one link.
#[derive(Debug)]
pub struct LinkCipher {
    noise: TransportState,
    /// The start of an incomplete incoming record.
    partial: Vec<u8>,
}

impl LinkCipher {
    fn new(state: HandshakeState) -> Option<LinkCipher> {
        Some(LinkCipher { noise: state.into_transport_mode().ok()?, partial: Vec::new() })
    }

    /// Encrypts as much of `bytes` as fits into one record and appends it to `out`. Returns the number of bytes
    /// consumed, or `None` if the cipher can no longer be used.
    pub fn encrypt(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Option<usize> {
        let n = bytes.len().min(limits::RECORD_BYTES_MAX - TAG_BYTES);
        let mut encrypted = None;
        frame(out, |out| {
            let start = out.len();
            out.resize(start + n + TAG_BYTES, 0);
            encrypted = self.noise.write_message(&bytes[..n], &mut out[start..]).ok();
        });
        if self.noise.sending_nonce().is_multiple_of(RECORDS_PER_KEY) {
            self.noise.rekey_outgoing();
        }
        encrypted.map(|_| n)
    }

    /// Processes newly received `bytes`. Decrypts every record that is now complete and appends the plaintext to `out`.
    ///
    /// # Errors
    /// Returns the reason if the link must be closed.
    pub fn decrypt(&mut self, mut bytes: &[u8], out: &mut Vec<u8>) -> Result<(), String> {
        // Avoid copying: only incomplete records are buffered. Complete the length first, and then the record.
        while !self.partial.is_empty() && !bytes.is_empty() {
            let length = self.partial.first_chunk().map_or(0, |length| u32::from_le_bytes(*length) as usize);
            let lacking = LENGTH_BYTES.saturating_add(length).saturating_sub(self.partial.len());
            let (start, rest) = bytes.split_at(lacking.clamp(1, bytes.len()));
            self.partial.extend_from_slice(start);
            let used = decrypt_complete(&mut self.noise, &self.partial, out)?;
            self.partial.drain(..used);
            bytes = rest;
        }
        let used = decrypt_complete(&mut self.noise, bytes, out)?;
        self.partial.extend_from_slice(bytes.get(used..).unwrap_or_default());
        Ok(())
    }
}

/// Decrypts the complete records in `bytes` and returns the number of bytes consumed.
fn decrypt_complete(noise: &mut TransportState, bytes: &[u8], out: &mut Vec<u8>) -> Result<usize, String> {
    let mut used = 0;
    loop {
        let (record, consumed) = match split(bytes.get(used..).unwrap_or_default(), limits::RECORD_BYTES_MAX) {
            Split::Complete { body, consumed } => (body, consumed),
            Split::Incomplete => return Ok(used),
            Split::TooLong(_) => return Err(DECRYPTION_FAILED.to_owned()),
        };
        let start = out.len();
        out.resize(start + record.len(), 0);
        let n = noise.read_message(record, &mut out[start..]).map_err(|_| DECRYPTION_FAILED.to_owned())?;
        out.truncate(start + n);
        if noise.receiving_nonce().is_multiple_of(RECORDS_PER_KEY) {
            noise.rekey_incoming();
        }
        used += consumed;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    fn secret(byte: u8) -> Secret {
        Secret(vec![byte; 32])
    }

    fn pair() -> (LinkCipher, LinkCipher) {
        let (offers, messages) = NoiseOffers::create(&[secret(7)], b"hellos");
        let (response, responder) = accept(&[secret(7)], b"hellos", &messages).unwrap();
        (offers.finish(&response).unwrap(), responder)
    }

    fn encrypt_all(cipher: &mut LinkCipher, mut bytes: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        while !bytes.is_empty() {
            let n = cipher.encrypt(bytes, &mut out).unwrap();
            bytes = &bytes[n..];
        }
        out
    }

    #[test]
    fn round_trips_with_any_fragmentation() {
        for seed in 0..50 {
            let mut rng = Rng::new(seed);
            let (mut one, mut two) = pair();
            let (mut sent, mut received) = (Vec::new(), Vec::new());
            for _ in 0..10 {
                // Most batches are short, and some are longer than a record.
                let max = if rng.chance(30) { 200_000 } else { 500 };
                let batch: Vec<u8> = (0..=rng.below(max)).map(|n| (n * 7 + seed) as u8).collect();
                sent.extend_from_slice(&batch);
                let encrypted = encrypt_all(&mut one, &batch);
                let mut rest = &encrypted[..];
                while !rest.is_empty() {
                    let max = if rng.chance(50) { 30 } else { 300_000 };
                    let n = (1 + rng.below(max) as usize).min(rest.len());
                    two.decrypt(&rest[..n], &mut received).unwrap();
                    rest = &rest[n..];
                }
            }
            assert!(sent == received, "seed {seed}");
            assert!(two.partial.is_empty());
            std::mem::swap(&mut one, &mut two);
        }
    }

    #[test]
    fn burst_uses_as_few_records_as_possible() {
        let (mut one, _) = pair();
        let encrypted = encrypt_all(&mut one, &[7; 200_000]);
        assert_eq!(encrypted.len(), 200_000 + 4 * (4 + TAG_BYTES));
    }

    #[test]
    fn modified_replayed_or_lost_record_fails() {
        let whole = encrypt_all(&mut pair().0, b"hello").len();
        for at in 0..whole {
            let (mut one, mut two) = pair();
            let mut record = encrypt_all(&mut one, b"hello");
            record[at] ^= 1;
            let (mut out, more) = (Vec::new(), encrypt_all(&mut one, &[0; 1000]));
            // A modified length may extend into the next record.
            let decrypted = two.decrypt(&record, &mut out).and_then(|()| two.decrypt(&more, &mut out));
            assert_eq!(decrypted, Err(DECRYPTION_FAILED.to_owned()), "byte {at}");
        }
        let (mut one, mut two) = pair();
        let [first, second, third] = [b"1", b"2", b"3"].map(|text| encrypt_all(&mut one, text));
        two.decrypt(&first, &mut Vec::new()).unwrap();
        assert!(two.decrypt(&first, &mut Vec::new()).is_err(), "replayed");
        assert!(two.decrypt(&third, &mut Vec::new()).is_err(), "a record is missing");
        assert!(one.decrypt(&second, &mut Vec::new()).is_err(), "reflected");
        assert!(pair().1.decrypt(&first, &mut Vec::new()).is_err(), "from another link");
    }

    #[test]
    fn rekeys_periodically() {
        let (mut one, mut two) = pair();
        for n in 0..2 * RECORDS_PER_KEY + 10 {
            let (mut record, mut out) = (Vec::new(), Vec::new());
            one.encrypt(b"x", &mut record).unwrap();
            two.decrypt(&record, &mut out).unwrap_or_else(|error| panic!("record {n}: {error}"));
            assert_eq!(out, b"x");
        }
    }

    /// Pins the bytes that different releases must agree on.
    #[test]
    fn golden_bytes() {
        let key = link_key(&secret(7));
        let state = |own: &[u8], is_initiator: bool| {
            let builder = Builder::new(PATTERN.parse().unwrap()).psk(0, &key).unwrap().prologue(b"hellos").unwrap();
            let builder = builder.fixed_ephemeral_key_for_testing_only(own);
            if is_initiator { builder.build_initiator().unwrap() } else { builder.build_responder().unwrap() }
        };
        let (mut initiator, mut responder) = (state(&[1; 32], true), state(&[2; 32], false));
        let offer = write_handshake_message(&mut initiator).unwrap();
        responder.read_message(&offer, &mut []).unwrap();
        let response = write_handshake_message(&mut responder).unwrap();
        initiator.read_message(&response, &mut []).unwrap();
        let record = encrypt_all(&mut LinkCipher::new(initiator).unwrap(), b"abc");
        assert_eq!(
            [hex::encode(key), hex::encode(&offer), hex::encode(&response), hex::encode(&record)],
            [
                "360cd083e341829c3c15c791ff9e6c66dc80ec742c10d9f41efae13b12581f44",
                "a4e09292b651c278b9772c569f5fa9bb13d906b46ab68c9df9dc2b4409f8a209f5e667afb75a01144edd84580a7bb012",
                "ce8d3ad1ccb633ec7b70c17814a5c76ecd029685050d344745ba05870e587d5922e8fe9a3a4ceaed316b0bacf23079b0",
                "13000000781da7093a4e24fea74f882805a65dfc328476",
            ]
        );
    }
}
