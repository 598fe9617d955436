//! What a client says next, and to whom it goes.

use mio::net::TcpStream;

use super::Errand;
use super::allowance::Allowance;
use super::pacing::{Pacing, weight, weight_of_text};
use super::proxied::RequestGate;
use crate::doors::{self, Conversation, Said};
use crate::limits;
use crate::node::Input;
use crate::server::connection::Connection;
use crate::talk::{Answer, Code};
use crate::types::{Now, Tick};

/// What looking for the next request came to.
pub enum Next {
    /// The node has it; for how many questions it counts.
    Taken {
        cost: usize,
    },
    /// For the server itself.
    Errand(Errand),
    Incomplete,
    Held,
    /// Its network writes too fast: when it may go on.
    Paced(Tick),
    Later,
    Choked,
    Bad(String),
}

/// Looks for the next thing that a client said, and hands it to the node.
pub(super) fn next(
    conn: &mut Connection<TcpStream>,
    mut gate: RequestGate<'_>,
    now: Now,
    may_ask: bool,
    allowance: &Allowance,
    pacing: &mut Pacing,
) -> Next {
    if conn.input.is_empty() && !conn.conversation.has_wishes() {
        return if conn.ended && conn.conversation.is_owed(conn.is_flushed()) {
            Next::Choked
        } else {
            Next::Incomplete
        };
    }
    if conn.is_full(allowance.output) {
        return Next::Choked;
    }
    // What a door wants of its own accord is said only once.
    if conn.conversation.has_wishes() && !may_ask {
        return Next::Later;
    }
    // HTTP and WebSocket requests are parsed before their kind is known, so large ones are charged by size.
    let deferred = if let Conversation::Web(http) = &conn.conversation { Some(http.deferred_bytes()) } else { None };
    let parsing = |bytes: usize| deferred.map_or(0, |deferred| (deferred + bytes) / limits::BYTES_PER_QUERY);
    if !may_ask && parsing(conn.input.len()) > 0 {
        return Next::Later;
    }
    // The call that parses an HTTP request returns nothing for the node, so this origin is never out of date.
    let from = if let Conversation::Web(http) = &conn.conversation { http.origin() } else { conn.origin };
    let (said, consumed) = match conn.hear_gated(now, &mut gate) {
        doors::Next::Incomplete => return Next::Incomplete,
        doors::Next::Busy => return Next::Choked,
        doors::Next::Invalid(text) => return Next::Bad(text),
        doors::Next::Complete(Some(said), consumed) => (said, consumed),
        doors::Next::Complete(None, consumed) => {
            conn.input.consume(consumed);
            return Next::Taken { cost: 1 + parsing(consumed) };
        }
    };
    let RequestGate { conn: id, node, .. } = gate;
    // Only acts wait for room: whoever asks how the server is, or whether it lives, is answered.
    let cost = match said {
        Said::Act(..) if !node.accepts_commands(id, allowance.commands) => return Next::Held,
        Said::Act(act, bytes) => {
            let writer = (id, from, node.account_on(id));
            let weight = weight(&act.act, bytes.len()) + node.extra_weight(id, &act.act);
            if let Err(at) = pacing.take(now.tick, writer, weight) {
                return Next::Paced(at);
            }
            node.act(now, id, act, &bytes);
            0
        }
        Said::Ask(_) if !may_ask => return Next::Later,
        Said::Ask(ask) => {
            let cost = node.query_cost(&ask);
            node.step(now, Input::Client(id, ask));
            cost
        }
        Said::Hello(codec) => {
            node.step(now, Input::ClientCame(id, codec, from));
            1
        }
        Said::Post(_) | Said::Figures if !may_ask => return Next::Later,
        Said::Post(posting) => {
            conn.input.consume(consumed);
            let writer = (id, from, node.account_on(id));
            if pacing.take(now.tick, writer, weight_of_text(posting.notice.text.len())).is_err() {
                let text = "you or your network write more than messages_per_second allows; try again in a second";
                conn.answer(&Answer::Refused { id: 0, code: Code::TooFast, text: text.to_string() });
                return Next::Taken { cost: 1 };
            }
            return Next::Errand(Errand::Post(posting));
        }
        Said::Figures => {
            conn.input.consume(consumed);
            return Next::Errand(Errand::Figures);
        }
    };
    conn.input.consume(consumed);
    Next::Taken { cost: cost + parsing(consumed) }
}
