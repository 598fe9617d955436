//! The operator channel for a non-blocking connection, and what an operator does if a server rejects the channel.

use super::operator_channel::{ChannelError, handshake_response};
use super::remembered::contains;
use crate::protocol::wire::encryption::{LinkCipher, NoiseOffers};
use crate::protocol::wire::operator;
use crate::tls::trust::OperatorSecrets;

/// How an operator authenticates on an ordinary connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fallback {
    /// With the operator key, at a server of its own cluster that is too old for the channel.
    Key,
    /// Not at all.
    Guest,
}

impl Fallback {
    /// Returns `None` if the error is a failure of the connection, rather than a rejection of the channel.
    pub fn after(error: &ChannelError, operator: &OperatorSecrets, address: &str) -> Option<Fallback> {
        match error {
            ChannelError::Unreachable(_) | ChannelError::Closed(_) | ChannelError::Protocol(_) => None,
            ChannelError::OlderRelease if operator.key_addresses.as_ref().is_none_or(|own| contains(own, address)) => {
                Some(Fallback::Key)
            }
            _ => {
                operator.rejection.get_or_init(|| format!("{address}: {error}"));
                Some(Fallback::Guest)
            }
        }
    }
}

/// Converts between native frames and the bytes on the socket.
pub(super) struct OperatorCodec {
    /// The offers and the bytes received so far, until the handshake is complete.
    handshake: Option<(NoiseOffers, Vec<u8>)>,
    cipher: Option<LinkCipher>,
    /// Frames that have not been encrypted yet.
    pub frames: Vec<u8>,
}

impl OperatorCodec {
    /// Appends the client's handshake message to `out`.
    pub fn start(operator: &OperatorSecrets, out: &mut Vec<u8>) -> OperatorCodec {
        let offers = operator::offer(&operator.cluster, &operator.secrets, out);
        OperatorCodec { handshake: Some((offers, Vec::new())), cipher: None, frames: Vec::new() }
    }

    /// Moves `frames` to `out`, once the server has proved the secret.
    pub fn encrypt(&mut self, out: &mut Vec<u8>) {
        while !self.frames.is_empty()
            && let Some(used) = self.cipher.as_mut().and_then(|cipher| cipher.encrypt(&self.frames, out))
        {
            self.frames.drain(..used);
        }
    }

    /// Appends the frames in the received bytes to `out`.
    pub fn decrypt(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Result<(), ChannelError> {
        if let Some((offers, mut received)) = self.handshake.take() {
            received.extend_from_slice(bytes);
            match handshake_response(&received)? {
                Some(body) => self.cipher = Some(operator::finish(offers, body)?),
                None => self.handshake = Some((offers, received)),
            }
            return Ok(());
        }
        self.cipher.as_mut().map_or(Ok(()), |cipher| cipher.decrypt(bytes, out).map_err(ChannelError::Unreachable))
    }
}
