//! The HTTP response that a request is waiting for, and how it is built from the node's response.

use super::refusal::Refusal;
use super::reply::Manner;
use super::{OK, PLAIN, monitoring, stream};
use crate::agent::resident::Posting;
use crate::talk::{Ack, Answer, Item, Notice, Outcome, StatusRow, What};
use crate::types::{ClientSeq, SessionId};

/// The ntfy CLI reads at most this many bytes of a response and treats a longer one as a failure.
const ANSWER_BYTES_MAX: usize = 4096;

/// The kind of HTTP response to build from the node's response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Page {
    Ready,
    Health,
    /// A health check in ntfy's format.
    Healthy,
    /// Prometheus metrics.
    Figures,
    /// The posted message and its author's name.
    Message(Box<Posting>, Box<str>),
    /// The fixed body that webhook senders expect.
    Hooked,
}

impl Page {
    /// Writes the HTTP response if `answer` completes the request. Returns false for unsolicited messages.
    pub(super) fn respond(&self, manner: Manner, answer: &Answer, out: &mut Vec<u8>) -> bool {
        match answer {
            Answer::Status { row, .. } => self.monitor(manner, row, out),
            Answer::Acks(acks) => self.posted(manner, acks, out),
            Answer::Refused { code, text, .. } => {
                manner.refuse(&Refusal::of(*code, text), out);
                true
            }
            _ => false,
        }
    }

    /// Writes the response to a health check. Returns false if none was pending.
    fn monitor(&self, manner: Manner, row: &StatusRow, out: &mut Vec<u8>) -> bool {
        let trouble = monitoring::trouble(row);
        let status = if trouble.is_none() { 200 } else { 503 };
        match self {
            Page::Ready => {
                let text = trouble.map_or("ready".to_string(), |why| format!("not ready: {why}"));
                manner.text(status, &text, out);
            }
            Page::Health => manner.json(status, &monitoring::health(row), out),
            Page::Healthy => manner.json(status, &format!(r#"{{"healthy":{}}}"#, trouble.is_none()), out),
            Page::Figures | Page::Message(..) | Page::Hooked => return false,
        }
        true
    }

    /// Writes the result of posting a message. Returns false if `acks` does not answer this request.
    fn posted(&self, manner: Manner, acks: &[Ack], out: &mut Vec<u8>) -> bool {
        let Some(Ack { outcome, .. }) = acks.first() else { return false };
        match (outcome, self) {
            (Outcome::Refused(code), _) => manner.refuse(&Refusal::of(*code, &code.to_string()), out),
            (Outcome::Posted { .. }, Page::Hooked) => manner.bytes(PLAIN, OK, out),
            (&Outcome::Posted { room, seq, position, lamport, time_ms }, Page::Message(posting, author)) => {
                let Posting { room: name, notice, .. } = &**posting;
                let told = |notice: &Notice<'_>| {
                    let (session, client_seq, user) = (SessionId(0), ClientSeq(0), (**author).into());
                    let what = What::Notice(notice.by_ref().into());
                    stream::json(name, &Item { room, position, seq, lamport, time_ms, session, client_seq, user, what })
                };
                let mut json = told(notice);
                if json.len() >= ANSWER_BYTES_MAX {
                    // Truncate the echoed text, which the client already has.
                    let text: String = notice.text.chars().take(200).chain(['…']).collect();
                    json = told(&Notice { text: text.into(), ..notice.by_ref() });
                }
                manner.json(200, &json, out);
            }
            _ => return false,
        }
        true
    }
}
