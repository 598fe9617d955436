//! The token of a take link: four varints and their truncated HMAC, in hexadecimal. That survives text messages, link detection
//! and a change of letter case.

use super::{auth, varint};
use crate::chat::delivery::take_links::TakeLink;
use crate::config::Secret;
use crate::model::{DestinationId, SecretString, TakeLinkKey};
use crate::types::{Lamport, RoomId, Seq};

const MAC_BYTES: usize = 16;
const LABEL: &[u8] = b"syncnet take link";

pub(crate) fn sign(
    key: &TakeLinkKey,
    TakeLink { destination, page: ((room, first), round) }: TakeLink,
) -> SecretString {
    let mut token = Vec::new();
    [destination.0, room.0, first.0, round.0].into_iter().for_each(|number| varint::push(number, &mut token));
    let mac = auth::prove(&Secret(key.0.into()), &[LABEL, &token]);
    token.extend(&mac[..MAC_BYTES]);
    SecretString(hex::encode(token))
}

/// Returns what a token names, if it was signed with this key.
pub(crate) fn verify(key: &TakeLinkKey, token: &str) -> Option<TakeLink> {
    // An app may take the end of a sentence for a part of the link.
    let token = hex::decode(token.trim_end_matches(|c: char| c.is_ascii_punctuation() || c.is_whitespace())).ok()?;
    let (mut fields, mac) = token.split_last_chunk::<MAC_BYTES>()?;
    if !auth::verify(&Secret(key.0.into()), &[LABEL, fields], mac) {
        return None;
    }
    let mut next = || varint::take(&mut fields);
    Some(TakeLink { destination: DestinationId(next()?), page: ((RoomId(next()?), Seq(next()?)), Lamport(next()?)) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    const KEY: TakeLinkKey = TakeLinkKey([7; 32]);

    /// Python's `hmac` has computed the signature.
    #[test]
    fn a_token_keeps_its_format_and_survives_typing() {
        let link = TakeLink { destination: DestinationId(1), page: ((RoomId(2), Seq(3)), Lamport(300)) };
        let token = sign(&KEY, link).0;
        assert_eq!(token, "010203fb2c013a10da887a03f3246be2308d8b98f905");
        for typed in [token.to_uppercase(), format!("{token})."), format!("{token}\r\n")] {
            assert_eq!(verify(&KEY, &typed), Some(link), "{typed}");
        }
    }

    #[test]
    fn a_token_with_any_changed_or_missing_digit_or_another_key_is_rejected() {
        let mut rng = Rng::new(1);
        for _ in 0..500 {
            let [destination, room, first, round] = [(); 4].map(|()| rng.draw() >> rng.below(64));
            let link = TakeLink {
                destination: DestinationId(destination),
                page: ((RoomId(room), Seq(first)), Lamport(round)),
            };
            let token = sign(&KEY, link).0;
            assert_eq!([verify(&KEY, &token), verify(&TakeLinkKey([8; 32]), &token)], [Some(link), None]);
            let (start, rest) = token.split_at(rng.below(token.len() as u64) as usize);
            let other = if rest.starts_with('0') { '1' } else { '0' };
            for changed in [
                start.to_string(),
                format!("{start}{other}{}", &rest[1..]),
                format!("{start}00{rest}"),
                format!("{start}é"),
            ] {
                assert_eq!(verify(&KEY, &changed), None, "{changed}");
            }
        }
    }
}
