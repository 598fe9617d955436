//! HTTP error responses.

use serde::Serialize;

use crate::model::ErrorCode;
use crate::util::text::json_line;

/// An HTTP error with a machine-readable code and a human-readable message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpError {
    pub status: u16,
    /// A stable, machine-readable error code. It is also a metric label, so it never contains input.
    pub code: String,
    /// A description of the problem and how to fix it.
    pub text: String,
}

impl HttpError {
    #[must_use]
    pub fn new(status: u16, code: &'static str, text: &str) -> HttpError {
        HttpError { status, code: code.to_string(), text: text.to_string() }
    }

    /// Returns the error for a response that might be out of date. `claim` is what the response would assert.
    pub(super) fn unconfirmed(claim: &str) -> HttpError {
        let text = format!(
            "cannot confirm that {claim}, because this server has no quorum or is busy: use another server, or retry \
             later"
        );
        HttpError::new(503, "busy", &text)
    }

    /// Converts a cluster error code into an HTTP error. Transient errors map to 503, because that is the only status
    /// that makes alerting tools retry.
    #[must_use]
    pub fn from_code(code: ErrorCode, text: &str) -> HttpError {
        let status = match code {
            ErrorCode::Busy
            | ErrorCode::KeysFull
            | ErrorCode::SessionsFull
            | ErrorCode::NoSuchSession
            | ErrorCode::NameTaken
            | ErrorCode::NameOwned
            | ErrorCode::TooFast
            | ErrorCode::TooManyUploads
            | ErrorCode::FileNotStored
            | ErrorCode::FileUnavailable
            | ErrorCode::TooManyBadLinks
            | ErrorCode::NotYet => 503,
            ErrorCode::LoginNeeded => 401,
            ErrorCode::NotPermitted
            | ErrorCode::Suspended
            | ErrorCode::Muted
            | ErrorCode::Archived
            | ErrorCode::BadTakeLink
            | ErrorCode::TakeLinkRevoked
            | ErrorCode::NotSender => 403,
            ErrorCode::TakeLinkExpired => 410,
            ErrorCode::TextTooLong | ErrorCode::FileTooLarge | ErrorCode::FileQuotaExceeded | ErrorCode::FilesFull => {
                413
            }
            ErrorCode::FileDiskFull => 507,
            ErrorCode::NoSuchRoom
            | ErrorCode::NoSuchFile
            | ErrorCode::NoSuchMonitor
            | ErrorCode::NoSuchDestination
            | ErrorCode::NoRotation
            | ErrorCode::NoSuchOverride
            | ErrorCode::NoOpenAlert => 404,
            ErrorCode::RoomMoved | ErrorCode::AmbiguousRoom | ErrorCode::ConfusableName | ErrorCode::AlreadyTaken => {
                409
            }
            _ => 400,
        };
        HttpError::new(status, code.name(), text)
    }

    #[must_use]
    pub fn json(&self) -> String {
        #[derive(Serialize)]
        struct ErrorBody<'a> {
            code: &'a str,
            http: u16,
            error: &'a str,
        }
        let body = ErrorBody { code: &self.code, http: self.status, error: &self.text };
        json_line::to_string(&body)
    }
}

pub(super) fn too_long(bytes_max: usize) -> HttpError {
    let text = format!("the body exceeds the limit of {} KiB", bytes_max / 1024);
    HttpError::new(413, "body_too_long", &text)
}

/// Parses a JSON body that holds settings. Returns the cause, for an error with the route's own code.
pub(super) fn parse_settings<T: serde::de::DeserializeOwned>(body: &[u8]) -> Result<T, String> {
    check_settings_size(body)?;
    serde_json::from_slice(body.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(body)).map_err(|error| error.to_string())
}

/// Checks the size of a body that holds settings. Returns the cause, for an error with the route's own code.
pub(super) fn check_settings_size(body: &[u8]) -> Result<(), String> {
    let bytes_max = crate::limits::SETTINGS_BODY_BYTES_MAX;
    if body.len() > bytes_max { Err(too_long(bytes_max).text) } else { Ok(()) }
}
