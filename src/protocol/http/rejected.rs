//! The record of a rejected request, for the metrics and the log.

use std::sync::Arc;

use super::{HttpAccess, HttpError};
use crate::limits;
use crate::types::Origin;

/// The status of a rejection that is neither an HTTP response nor a WebSocket close frame.
pub(super) const NO_STATUS: u16 = 0;

#[derive(Clone, Debug)]
pub(crate) struct RejectedRequest {
    /// The client's network.
    pub origin: Origin,
    error: HttpError,
    endpoint: &'static str,
    /// Holds the tokens that must not be logged.
    access: Arc<HttpAccess>,
}

impl RejectedRequest {
    pub(super) fn new(error: HttpError, endpoint: &'static str, origin: Origin, access: Arc<HttpAccess>) -> Self {
        RejectedRequest { origin, error, endpoint, access }
    }

    /// Returns the error code, which is one of a fixed set.
    pub fn reason(&self) -> &str {
        &self.error.code
    }

    /// Returns the last fields of the log line. The error message can quote the request, so it is shortened and
    /// escaped, and tokens are removed.
    pub fn details(&self) -> String {
        let status = if self.error.status == NO_STATUS { "none".to_string() } else { self.error.status.to_string() };
        // Tools such as fail2ban search the log for this field, so a client must not be able to add one.
        let text = self.access.tokens.redact(&self.error.text).replace("source=", "source:");
        let text: String = text.chars().take(limits::LOGGED_ERROR_CHARS_MAX).collect();
        format!("endpoint={} status={status} error={text:?}", self.endpoint)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Secret;
    use crate::model::KeySecret;
    use crate::protocol::http::Tokens;

    #[test]
    fn details_contain_no_token_control_character_or_forged_field() {
        let access =
            HttpAccess { tokens: Tokens(vec![Secret(b"0123456789+abcdef".to_vec())]), ..HttpAccess::default() };
        let token = KeySecret([7; 32]).token();
        let text = format!("x{token}, 0123456789+abcdef\n\u{1b}[2J\u{202e} source=192.0.2.7 {}", "é ".repeat(9000));
        let error = HttpError::new(400, "bad_since", &text);
        let details = RejectedRequest::new(error, "subscribe", Origin(0), access.into()).details();
        let start = r#"endpoint=subscribe status=400 error="[token], [token]\n\u{1b}[2J\u{202e} source:192.0.2.7 é "#;
        assert!(details.starts_with(start) && details.len() < 500, "{details}");
    }
}
