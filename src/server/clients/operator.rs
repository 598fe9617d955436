//! The server's side of the [operator channel](crate::protocol::wire::operator)'s handshake.

use mio::net::TcpStream;
use socket2::SockRef;

use super::connection::{Connection, ConnectionState};
use super::outcome::Dispatch;
use super::record_layer::RecordLayer;
use crate::limits;
use crate::node::Node;
use crate::protocol::ClientProtocol;
use crate::protocol::wire::frame::Split;
use crate::protocol::wire::operator::{self, PREAMBLE, Rejection};
use crate::types::Now;

/// The share of an iteration's query budget that a handshake uses. It costs about as much as a TLS handshake.
const HANDSHAKE_COST: usize = limits::CLIENT_QUERIES_PER_ITERATION / limits::CLIENT_HANDSHAKE_READS_PER_ITERATION;

/// Returns whether the client has opened its connection with the handshake of the operator channel.
pub(super) fn is_offered(conn: &Connection<TcpStream>) -> bool {
    conn.state == ConnectionState::New
        && matches!(conn.conversation, ClientProtocol::Native(_))
        && !conn.stream.is_tls()
        && conn.input.pending().starts_with(&PREAMBLE)
}

/// Returns whether the client has sent something other than that handshake.
pub(super) fn is_excluded(conn: &Connection<TcpStream>) -> bool {
    !conn.input.is_empty() && !is_offered(conn) && conn.stream.operator_channel().is_none()
}

/// Responds to the client's offer once it is complete, and encrypts the connection if the offer matches a secret.
pub(super) fn handshake(conn: &mut Connection<TcpStream>, node: &mut Node, now: Now) -> Dispatch {
    let input = conn.input.pending();
    let body = match operator::split_message(input) {
        Some(Split::Incomplete) => return Dispatch::Incomplete,
        // Bytes after the offer are not encrypted, so they must never be taken for the operator's requests.
        Some(Split::Complete { body, consumed }) if consumed == input.len() => body,
        _ => return Dispatch::Invalid("malformed handshake for the operator channel".to_owned()),
    };
    let mut response = Vec::new();
    let (cluster, secrets) = node.cluster_credentials();
    let accepted = if secrets.is_empty() {
        Err(Rejection::NoSecret)
    } else if let Some(cipher) = operator::accept(cluster, secrets, body, &mut response) {
        // A secret is too long to guess, so failures from the same network need not keep its holder out.
        Ok(cipher)
    } else if node.may_prove_secret(now.tick, conn.origin) {
        node.record_wrong_secret(now, conn.origin);
        Err(Rejection::WrongSecret)
    } else {
        Err(Rejection::TooManyTries)
    };
    conn.input.consume(conn.input.len());
    let dispatch = match accepted {
        Ok(cipher) => {
            conn.stream.encrypt(RecordLayer::new(cipher, response.len(), node.cluster_credentials().1));
            Dispatch::Consumed { cost: HANDSHAKE_COST }
        }
        Err(rejection) => {
            operator::reject(rejection, &mut response);
            Dispatch::Invalid("the operator channel was rejected".to_owned())
        }
    };
    conn.queue_bytes(&response);
    dispatch
}

/// Lifts the limit on the socket's send buffer, which would slow a backup to one small buffer per round trip.
pub(super) fn widen(socket: &TcpStream) {
    let _ = SockRef::from(socket).set_send_buffer_size(limits::OPERATOR_SOCKET_BYTES);
}
