//! The handshake of the operator channel: an encrypted connection to the client port whose client has proved that it
//! knows the cluster secret.
//!
//! Each side sends [`PREAMBLE`] and one frame. The client's frame holds the first Noise message for each of its secrets.
//! The server's holds a status byte and, on success, the second Noise message. All further bytes are encrypted records
//! that carry ordinary native frames.
//!
//! An offer can be replayed, so it proves nothing by itself. The first record that decrypts does.

use super::encryption::{self, LinkCipher, MESSAGE_BYTES, NoiseOffers};
use super::frame::{Split, frame, split};
use crate::config::Secret;
use crate::limits;

/// The first bytes in each direction. They start neither a TLS record nor a valid native frame.
pub const PREAMBLE: [u8; 4] = *b"\xffOP1";

const ACCEPTED: u8 = 0;

/// Why a server rejects an offer. The values are the status bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rejection {
    WrongSecret = 1,
    NoSecret = 2,
    TooManyTries = 3,
}

/// Parses the handshake message at the start of `bytes`. Returns `None` if they do not start with the preamble.
#[must_use]
pub fn split_message(bytes: &[u8]) -> Option<Split<'_>> {
    let Some(rest) = bytes.strip_prefix(&PREAMBLE) else {
        return PREAMBLE.starts_with(bytes).then_some(Split::Incomplete);
    };
    Some(match split(rest, limits::SECRETS_MAX * MESSAGE_BYTES) {
        Split::Complete { body, consumed } => Split::Complete { body, consumed: PREAMBLE.len() + consumed },
        other => other,
    })
}

fn write_message(body: &[u8], out: &mut Vec<u8>) {
    out.extend_from_slice(&PREAMBLE);
    frame(out, |out| out.extend_from_slice(body));
}

/// Binds the handshake to the cluster, and separates it from that of a peer link.
fn prologue(cluster: &str) -> Vec<u8> {
    [b"syncnet operator channel ", cluster.as_bytes()].concat()
}

/// Appends the client's message to `out`.
pub(crate) fn offer(cluster: &str, secrets: &[Secret], out: &mut Vec<u8>) -> NoiseOffers {
    let secrets = secrets.get(..limits::SECRETS_MAX).unwrap_or(secrets);
    let (offers, messages) = NoiseOffers::create(secrets, &prologue(cluster));
    write_message(&messages.concat(), out);
    offers
}

/// Checks the body of the client's message. If it matches a secret, appends the server's message to `out`.
pub fn accept(cluster: &str, secrets: &[Secret], body: &[u8], out: &mut Vec<u8>) -> Option<LinkCipher> {
    let offers: Vec<Vec<u8>> = body.chunks(MESSAGE_BYTES).map(<[u8]>::to_vec).collect();
    let (response, cipher) = encryption::accept(secrets, &prologue(cluster), &offers)?;
    write_message(&[&[ACCEPTED], &response[..]].concat(), out);
    Some(cipher)
}

/// Appends the server's message for a rejected offer to `out`.
pub(crate) fn reject(rejection: Rejection, out: &mut Vec<u8>) {
    write_message(&[rejection as u8], out);
}

/// Completes the handshake with the body of the server's message. A server that cannot prove the secret itself counts
/// as having another one.
pub(crate) fn finish(offers: NoiseOffers, body: &[u8]) -> Result<LinkCipher, Rejection> {
    match body {
        [ACCEPTED, response @ ..] => offers.finish(response).ok_or(Rejection::WrongSecret),
        [status] if *status == Rejection::NoSecret as u8 => Err(Rejection::NoSecret),
        [status] if *status == Rejection::TooManyTries as u8 => Err(Rejection::TooManyTries),
        _ => Err(Rejection::WrongSecret),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    fn secrets(known: &[u8]) -> Vec<Secret> {
        known.iter().map(|byte| Secret(vec![*byte; 32])).collect()
    }

    fn body(message: &[u8]) -> &[u8] {
        let Some(Split::Complete { body, consumed }) = split_message(message) else { panic!("{message:?}") };
        assert_eq!(consumed, message.len());
        body
    }

    fn connects((name, client): (&str, &[u8]), server: &[u8]) -> bool {
        let (mut request, mut response) = (Vec::new(), Vec::new());
        let offers = offer(name, &secrets(client), &mut request);
        accept("ours", &secrets(server), body(&request), &mut response).is_some()
            && finish(offers, body(&response)).is_ok()
    }

    #[test]
    fn needs_the_cluster_name_and_one_common_secret() {
        for (client, server) in [(&[7][..], &[7][..]), (&[7], &[7, 8]), (&[8], &[7, 8]), (&[7, 8], &[8])] {
            assert!(connects(("ours", client), server), "{client:?} {server:?}");
            assert!(!connects(("other", client), server), "{client:?} {server:?}");
        }
        for (client, server) in [(&[7][..], &[8][..]), (&[], &[7]), (&[7], &[]), (&[], &[])] {
            assert!(!connects(("ours", client), server), "{client:?} {server:?}");
        }
    }

    #[test]
    fn a_truncated_offer_is_incomplete_and_a_modified_one_is_rejected() {
        for seed in 0..100 {
            let (mut rng, mut request) = (Rng::new(seed), Vec::new());
            offer("ours", &secrets(&[7]), &mut request);
            let at = rng.below(request.len() as u64) as usize;
            assert_eq!(split_message(&request[..at]), Some(Split::Incomplete), "seed {seed}");
            request[at] ^= 1 << rng.below(8);
            if let Some(Split::Complete { body, .. }) = split_message(&request) {
                assert!(accept("ours", &secrets(&[7]), body, &mut Vec::new()).is_none(), "seed {seed}");
            }
        }
    }

    #[test]
    fn rejections_have_fixed_bytes() {
        for (rejection, status) in [(Rejection::WrongSecret, 1), (Rejection::NoSecret, 2), (Rejection::TooManyTries, 3)]
        {
            let mut response = Vec::new();
            reject(rejection, &mut response);
            assert_eq!(response, [0xff, b'O', b'P', b'1', 1, 0, 0, 0, status]);
            assert_eq!(finish(offer("ours", &[], &mut Vec::new()), body(&response)).err(), Some(rejection));
        }
    }
}
