//! Holds back the status line of a read until the node has authorized every room in the request.

use super::follow::{self, Follower};
use super::refusal::Refusal;
use super::reply::Manner;
use super::request::Request;
use super::stream::Form;
use super::{Stage, after, socket};
use crate::talk::{Answer, Ask};

/// A request that waits for the lookups of its rooms.
#[derive(Clone, Debug)]
pub(super) struct Authorizing {
    pub manner: Manner,
    /// Sent if no lookup is rejected.
    response: Vec<u8>,
    /// The stage that follows the response.
    next: Stage,
    lookups: usize,
    /// The results so far, which are replayed to the next stage.
    rooms: Vec<Answer>,
}

impl Authorizing {
    /// Prepares a stream. Also returns the lookups to send.
    pub fn stream(request: &Request, form: Form, rooms: &str, now_ms: u64) -> Result<(Authorizing, Vec<Ask>), Refusal> {
        let mut follower = Follower::new(request, form, rooms)?;
        let mut response = stream_head(request, form)?.into_bytes();
        let has_body = form == Form::Socket || request.method != "HEAD";
        if has_body && !follower.is_poll() {
            form.event("open", rooms, now_ms, &mut response);
        }
        let lookups = follower.questions();
        let next = if has_body { Stage::Following(follower) } else { Stage::Over };
        let manner = Manner::of(request);
        Ok((Authorizing { manner, response, next, lookups: lookups.len(), rooms: Vec::new() }, lookups))
    }

    /// Prepares the response to `/ROOMS/auth`. Also returns the lookups to send.
    pub fn probe(manner: Manner, rooms: &str) -> Result<(Authorizing, Vec<Ask>), Refusal> {
        let lookups = follow::count(rooms)?;
        let mut response = Vec::new();
        manner.json(200, r#"{"success":true}"#, &mut response);
        let asks = follow::names(rooms).map(|name| Ask::Lookup { id: 0, name: name.to_string(), fresh: false });
        Ok((Authorizing { manner, response, next: after(manner), lookups, rooms: Vec::new() }, asks.collect()))
    }

    /// Records a response from the node. Returns true once all rooms are authorized. A missing room counts as
    /// authorized, and the node reports an invisible one as missing.
    pub fn record(&mut self, answer: &Answer) -> Result<bool, Refusal> {
        match answer {
            Answer::Room { .. } => self.rooms.push(answer.clone()),
            Answer::Refused { code, text, .. } => return Err(Refusal::of(*code, text)),
            Answer::Fatal { text } => return Err(Refusal::new(503, "busy", text)),
            _ => {}
        }
        Ok(self.rooms.len() == self.lookups)
    }

    /// Writes the HTTP response. Returns the next stage and the node responses to replay to it.
    pub fn accept(self, out: &mut Vec<u8>) -> (Stage, Vec<Answer>) {
        out.extend_from_slice(&self.response);
        (self.next, self.rooms)
    }
}

fn stream_head(request: &Request, form: Form) -> Result<String, Refusal> {
    if form == Form::Socket {
        return socket::accept(request);
    }
    if !request.is_modern {
        let text = "streaming needs HTTP/1.1. For nginx, set `proxy_http_version 1.1` and `proxy_set_header \
                    X-Forwarded-For $proxy_add_x_forwarded_for`: without that header, all clients of a local proxy \
                    count as local";
        return Err(Refusal::new(505, "old_http", text));
    }
    Ok(format!(
        "HTTP/1.1 200 OK\r\nContent-Type: {}\r\nTransfer-Encoding: chunked\r\nCache-Control: no-store\r\n\
         X-Accel-Buffering: no\r\nConnection: close\r\n\r\n",
        form.content_type()
    ))
}
