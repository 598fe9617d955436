//! The peer messages with which servers read each other's wall clocks.

use serde::{Deserialize, Serialize};

use crate::types::{ServerId, Span};

/// The first version in which servers send [`ClockMessage::DistantProbe`].
pub(crate) const ANNOUNCES_DISTANCE: u16 = 9;

/// The order of variants and fields is part of the peer protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ClockMessage {
    /// `sent_us` is the sender's monotonic clock, which the response repeats.
    Probe { sent_us: u64 },
    Response {
        sent_us: u64,
        /// The responder's own clock, uncorrected, as Unix time in milliseconds.
        wall_ms: u64,
        /// The other clocks that the responder has read: what each should show by now, and the age of the reading.
        others: Vec<(ServerId, u64, Span)>,
    },
    /// The probe of a leader whose nearest majority is far away, with the round trip to that majority.
    DistantProbe { sent_us: u64, distance: Span },
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::wire::{frame, peer};

    #[test]
    fn golden_bytes() {
        let others = vec![(ServerId::new("a").unwrap(), 3, Span(4))];
        let response = ClockMessage::Response { sent_us: 1, wall_ms: 2, others };
        let distant = ClockMessage::DistantProbe { sent_us: 1, distance: Span(2) };
        for (message, golden) in
            [(ClockMessage::Probe { sent_us: 1 }, "0c0001"), (response, "0c0101020101610304"), (distant, "0c020102")]
        {
            let (message, mut out) = (peer::PeerMessage::Clock(message), Vec::new());
            peer::encode_message(&message, &mut out);
            assert_eq!(hex::encode(&out[frame::LENGTH_BYTES..]), golden);
            assert_eq!(peer::decode_message(&out[frame::LENGTH_BYTES..]), Ok(message));
        }
    }
}
