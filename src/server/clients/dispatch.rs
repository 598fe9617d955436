//! Parses a client's next request, applies budgets and rate limits, and dispatches it.

use mio::net::TcpStream;

use super::LocalRequest;
use super::budget::ClientQuota;
use super::operator;
use super::outcome::Dispatch;
use super::proxied::RequestGate;
use super::rate_limit::{ClientRateLimiter, too_fast, weight, weight_of_text};
use crate::limits;
use crate::model::{Request, Response};
use crate::node::Input;
use crate::protocol::{self, ClientMessage, ClientProtocol};
use crate::server::clients::connection::Connection;
use crate::types::Now;

/// Parses the connection's next request and passes it to the node.
pub(super) fn dispatch_next(
    conn: &mut Connection<TcpStream>,
    mut gate: RequestGate<'_>,
    now: Now,
    has_query_budget: bool,
    quota: &ClientQuota,
    rate_limiter: &mut ClientRateLimiter,
) -> Dispatch {
    // A new subscription gets here before its response starts, because it has requests for the node.
    if let Some(text) = gate.node.live_stream_outage()
        && conn.http().is_some_and(|http| http.is_live_subscription())
    {
        conn.queue_response(&Response::Fatal { text: text.to_string() });
        return Dispatch::Consumed { cost: 1 };
    }
    if conn.input.is_empty() && !conn.conversation.has_pending() {
        return if conn.ended && conn.conversation.expects_output(conn.is_flushed()) {
            Dispatch::Backpressure
        } else {
            Dispatch::Incomplete
        };
    }
    if conn.is_full(quota.output) {
        return Dispatch::Backpressure;
    }
    if operator::is_offered(conn) {
        return if has_query_budget { operator::handshake(conn, gate.node, now) } else { Dispatch::OverBudget };
    }
    // Parsing removes a pending request from the protocol layer's queue, so the request would be lost if there were no
    // budget to handle it.
    if conn.conversation.has_pending() && !has_query_budget {
        return Dispatch::OverBudget;
    }
    // HTTP and WebSocket requests must be parsed before their type is known, so large ones are charged to the query
    // budget according to their size.
    let deferred = if let ClientProtocol::Web(http) = &conn.conversation { Some(http.deferred_bytes()) } else { None };
    let parse_cost = |bytes: usize| deferred.map_or(0, |deferred| (deferred + bytes) / limits::BYTES_PER_QUERY);
    if !has_query_budget && parse_cost(conn.input.len()) > 0 {
        return Dispatch::OverBudget;
    }
    // It is safe to read the origin before parsing. Parsing an HTTP request may change the origin, but the resulting
    // message for the node is not returned until a later call.
    let origin = if let ClientProtocol::Web(http) = &conn.conversation { http.origin() } else { conn.origin };
    let is_native = matches!(conn.conversation, ClientProtocol::Native(_));
    let (message, consumed) = match conn.parse_next_gated(gate.node.cluster_time(now), &mut gate) {
        protocol::DecodeResult::Incomplete => return Dispatch::Incomplete,
        protocol::DecodeResult::Busy => return Dispatch::Backpressure,
        protocol::DecodeResult::Invalid(text) => return Dispatch::Invalid(text),
        protocol::DecodeResult::Complete(Some(message), consumed) => (message, consumed),
        protocol::DecodeResult::Complete(None, consumed) => {
            conn.input.consume(consumed);
            return Dispatch::Consumed { cost: 1 + parse_cost(consumed) };
        }
    };
    let RequestGate { conn: id, node, .. } = gate;
    let mut post = |conn: &mut Connection<TcpStream>, bytes, request| {
        conn.input.consume(consumed);
        if rate_limiter.charge_write(now.tick, (id, origin, node.account_on(id)), weight_of_text(bytes)).is_ok() {
            return Dispatch::Local(request);
        }
        conn.queue_response(&too_fast());
        Dispatch::Consumed { cost: 1 }
    };
    // Only operations have to wait for space in the log. Queries and pings are served even when the log is backed up.
    let cost = match message {
        ClientMessage::Act(..) if !node.accepts_commands(id, quota.commands) => return Dispatch::Held,
        ClientMessage::Act(operation, bytes) => {
            let writer = (id, origin, node.account_on(id));
            let weight = weight(&operation.act, bytes.len()) + node.extra_weight(id, &operation.act);
            if let Err(at) = rate_limiter.charge_write(now.tick, writer, weight) {
                return Dispatch::RateLimited(at);
            }
            node.submit_operation(now, id, operation, &bytes);
            0
        }
        ClientMessage::Ask(_) if !has_query_budget => return Dispatch::OverBudget,
        // A distant client sends its reads ahead. The response to an earlier one resumes the connection.
        ClientMessage::Ask(request) if is_native && node.is_read_ahead(id, &request) => return Dispatch::Backpressure,
        ClientMessage::Ask(Request::FirstPost { .. }) if !node.accepts_commands(id, quota.commands) => {
            return Dispatch::Held;
        }
        ClientMessage::Ask(request) => {
            if let Request::FirstPost { .. } = request
                && let Err(at) =
                    rate_limiter.charge_write(now.tick, (id, origin, node.account_on(id)), weight_of_text(consumed))
            {
                return Dispatch::RateLimited(at);
            }
            let cost = node.query_cost(&request);
            node.step(now, Input::Client(id, request));
            cost
        }
        ClientMessage::Hello(codec) => {
            let has_proof = conn.stream.operator_channel().map(|it| it.proves_one_of(node.cluster_credentials().1));
            if has_proof == Some(false) {
                return Dispatch::Invalid("the cluster secret has changed since the handshake".to_owned());
            }
            node.step(now, Input::ClientCame(id, codec, origin));
            if has_proof == Some(true) {
                operator::widen(conn.stream.socket());
                node.step(now, Input::SecretProved(id));
            }
            1
        }
        ClientMessage::Post(_) | ClientMessage::Submit(_) | ClientMessage::Metrics if !has_query_budget => {
            return Dispatch::OverBudget;
        }
        ClientMessage::Post(posting) => return post(conn, posting.notice.text.len(), LocalRequest::Post(posting)),
        ClientMessage::Submit(posting) => {
            return post(conn, posting.notice.text.len() + posting.extra_bytes(), LocalRequest::Submit(posting));
        }
        ClientMessage::Metrics => {
            conn.input.consume(consumed);
            return Dispatch::Local(LocalRequest::Metrics);
        }
    };
    conn.input.consume(consumed);
    Dispatch::Consumed { cost: cost + parse_cost(consumed) }
}
