//! Why a request wasn't done, for programs and for people.

use serde::Serialize;

use crate::talk::Code;

/// An answer that isn't what was asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub status: u16,
    /// For programs; never changes.
    pub code: String,
    /// For people: what is wrong, and what helps.
    pub text: String,
}

impl Refusal {
    #[must_use]
    pub fn new(status: u16, code: &str, text: &str) -> Refusal {
        Refusal { status, code: code.to_string(), text: text.to_string() }
    }

    /// Of something that the cluster refused. What may work a moment later is 503: those who send alerts repeat it then, and at no other status.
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
        // Texts and a number always have a JSON form.
        serde_json::to_string(&told).unwrap_or_default()
    }
}
