//! Counts and logs rejected credentials and rejected HTTP and WebSocket requests.
//!
//! For a credential, only its kind and the source network are recorded. The username is left out because it could be a
//! password typed into the wrong field.

use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{AuthMode, ErrorCode, Response};
use crate::node::{RateLimiter, View};
use crate::protocol::http::RejectedRequest;
use crate::types::{ConnId, Network, Origin, Span, Tick};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CredentialKind {
    Password,
    /// An invitation, a reset link, a pairing link or a take link.
    Invitation,
    /// An account's token or login key, or an operator key.
    Token,
    ClusterToken,
    SessionSecret,
    /// A proof on the operator channel.
    ClusterSecret,
}

/// The metric label of each `CredentialKind`, in declaration order.
const LABELS: [&str; 6] = ["password", "invitation", "token", "cluster_token", "session_secret", "cluster_secret"];

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Rejections {
    counts: [u64; LABELS.len()],
    credential_lines: LogLimiter<(CredentialKind, Option<Origin>)>,
    request_lines: LogLimiter<(String, Origin)>,
}

/// Limits log lines per key and in total.
#[derive(Clone, Debug)]
struct LogLimiter<K> {
    /// An entry is added only when a line is logged, so `all` bounds the number of entries.
    by_key: RateLimiter<K>,
    all: RateLimiter<()>,
    /// The number of lines that were not logged since the last one that was.
    suppressed: u64,
}

impl<K: Ord> Default for LogLimiter<K> {
    fn default() -> LogLimiter<K> {
        let all = RateLimiter::new(limits::REJECTION_LOG_INTERVAL);
        LogLimiter { by_key: RateLimiter::new(Span(0)), all, suppressed: 0 }
    }
}

impl<K: Ord> LogLimiter<K> {
    /// Returns the number of suppressed lines if a line may be logged now.
    fn admit(&mut self, now: Tick, key: K) -> Option<u64> {
        if self.by_key.wait(now, &key).or(self.all.wait(now, &())).is_some() {
            self.suppressed += 1;
            return None;
        }
        let interval = limits::REJECTION_LOG_INTERVAL;
        self.by_key.spend(now, key, interval);
        self.all.spend(now, (), Span(interval.0 / limits::REJECTION_LOG_LINES));
        Some(std::mem::take(&mut self.suppressed))
    }
}

impl Rejections {
    /// Counts a rejected credential. Returns the line to log, unless the rate limit is exceeded.
    pub fn record_credential(&mut self, now: Tick, kind: CredentialKind, origin: Option<Origin>) -> Option<String> {
        self.counts[kind as usize] += 1;
        let suppressed = self.credential_lines.admit(now, (kind, origin))?;
        let (kind, source) = (LABELS[kind as usize], origin.map_or("disconnected".to_string(), source));
        Some(format!("credential rejected: kind={kind} source={source} suppressed={suppressed}"))
    }

    /// Returns the line to log for a rejected request, unless the rate limit is exceeded.
    pub fn record_request(&mut self, now: Tick, rejected: &RejectedRequest) -> Option<String> {
        let (reason, origin) = (rejected.reason(), rejected.origin);
        let suppressed = self.request_lines.admit(now, (reason.to_string(), origin))?;
        let (source, details) = (source(origin), rejected.details());
        Some(format!("request rejected: reason={reason} source={source} suppressed={suppressed} {details}"))
    }

    pub fn write_metrics(&self, page: &mut MetricsPage) {
        let counts = LABELS.into_iter().zip(self.counts);
        page.labeled("counter", "syncnet_credentials_rejected_total", "Rejected credentials.", "kind", counts);
    }
}

/// Returns the kind of credential that a response rejects, if any.
pub(super) fn rejected_credential(view: &View, conn: ConnId, response: &Response) -> Option<CredentialKind> {
    let (Response::Refused { code, .. } | Response::OpenRefused { code, .. }) = response else { return None };
    let kind = match code {
        ErrorCode::WrongPassword => CredentialKind::Password,
        ErrorCode::BadInvitation | ErrorCode::BadResetLink | ErrorCode::BadPairing | ErrorCode::BadTakeLink => {
            CredentialKind::Invitation
        }
        ErrorCode::WrongSecret => CredentialKind::SessionSecret,
        ErrorCode::LoginNeeded if matches!(response, Response::OpenRefused { .. }) || has_bad_key(view, conn) => {
            CredentialKind::Token
        }
        _ => return None,
    };
    Some(kind)
}

fn has_bad_key(view: &View, conn: ConnId) -> bool {
    // On an open cluster, a client with an unknown key is an ordinary guest, except over HTTP.
    let is_guest = |key| {
        view.auth() == AuthMode::Open && !view.state.accounts().is_revoked_or_expired_token(&key, view.now.wall_ms)
    };
    view.is_http(conn) || view.key_of(conn).is_some_and(|key| !view.is_valid_key(&key) && !is_guest(key))
}

fn source(origin: Origin) -> String {
    match origin {
        Origin(0) | Origin::UNTRUSTED_LOOPBACK => "local".to_string(),
        origin => Network::of(origin).to_string(),
    }
}
