//! The output of proxy sessions and their uploads.

use crate::model::{Request, Response};
use crate::types::{ConnId, Origin};

/// An action that the server must perform for a proxy session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ProxyAction {
    /// Open a connection to the node with this origin, and report it with
    /// [`ProxySession::connected`](super::proxy_session::ProxySession::connected).
    Connect(Origin),
    /// Pass the request to the node on the given connection.
    Ask(ConnId, Request),
    /// Close the given connection.
    Disconnect(ConnId),
    /// Respond to the waiting client on the given connection. The response is `Acks` with one entry, or `Refused` if
    /// the message has no known outcome.
    Tell(ConnId, Response),
}
