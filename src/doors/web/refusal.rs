//! HTTP error responses.

use serde::Serialize;

use crate::talk::Code;

/// An HTTP error with a machine-readable code and a human-readable message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub status: u16,
    /// A stable, machine-readable error code.
    pub code: String,
    /// A description of the problem and how to fix it.
    pub text: String,
}

impl Refusal {
    #[must_use]
    pub fn new(status: u16, code: &str, text: &str) -> Refusal {
        Refusal { status, code: code.to_string(), text: text.to_string() }
    }

    /// Converts a rejection by the cluster. Transient errors map to 503, the only status on which alert senders retry.
    #[must_use]
    pub fn of(code: Code, text: &str) -> Refusal {
        let status = match code {
            Code::Busy
            | Code::KeysFull
            | Code::SessionsFull
            | Code::NoSuchSession
            | Code::NameTaken
            | Code::NameOwned
            | Code::TooFast
            | Code::NotYet => 503,
            Code::LoginNeeded => 401,
            Code::NotPermitted | Code::Suspended | Code::Muted | Code::Archived => 403,
            Code::TextTooLong => 413,
            Code::NoSuchRoom => 404,
            Code::RoomMoved | Code::AmbiguousRoom | Code::ConfusableName => 409,
            _ => 400,
        };
        Refusal::new(status, code.name(), text)
    }

    #[must_use]
    pub fn json(&self) -> String {
        #[derive(Serialize)]
        struct Told<'a> {
            code: &'a str,
            http: u16,
            error: &'a str,
        }
        let told = Told { code: &self.code, http: self.status, error: &self.text };
        // Serializing strings and a number cannot fail.
        serde_json::to_string(&told).unwrap_or_default()
    }
}
