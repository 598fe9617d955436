//! Counts and logs rejected credentials and rejected HTTP and WebSocket requests.
//!
//! For a credential, only its kind and the source network are recorded. The username is left out because it could be a
//! password typed into the wrong field.

use super::rate_limiter::RateLimiter;
use super::{LogLevel, Node};
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{AuthMode, ErrorCode, Response};
use crate::protocol::Codec;
use crate::protocol::http::RejectedRequest;
use crate::types::{ConnId, Network, Origin, Span, Tick};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CredentialKind {
    Password,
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
pub(super) struct Rejections {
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
    pub fn write_metrics(&self, page: &mut MetricsPage) {
        let counts = LABELS.into_iter().zip(self.counts);
        page.labeled("counter", "syncnet_credentials_rejected_total", "Rejected credentials.", "kind", counts);
    }
}

impl Node {
    /// Records a credential rejection if the response reports one.
    pub(super) fn track_rejection(&mut self, conn: ConnId, response: &Response) {
        let (Response::Refused { code, .. } | Response::OpenRefused { code, .. }) = response else { return };
        let kind = match code {
            ErrorCode::WrongPassword => CredentialKind::Password,
            ErrorCode::BadInvitation => CredentialKind::Invitation,
            ErrorCode::WrongSecret => CredentialKind::SessionSecret,
            ErrorCode::LoginNeeded if matches!(response, Response::OpenRefused { .. }) || self.has_bad_key(conn) => {
                CredentialKind::Token
            }
            _ => return,
        };
        self.record_rejection(kind, self.connections.get(conn).map(|connection| connection.origin));
    }

    fn has_bad_key(&self, conn: ConnId) -> bool {
        // On an open cluster, a client with an unknown key is an ordinary guest, except over HTTP.
        let is_guest = |key| {
            self.auth() == AuthMode::Open && !self.state.accounts().is_revoked_or_expired_token(&key, self.now.wall_ms)
        };
        self.is_http(conn) || self.key_of(conn).is_some_and(|key| !self.is_valid_key(&key) && !is_guest(key))
    }

    /// Counts a rejection, and logs it unless the rate limit is exceeded. `origin` is `None` if the client has
    /// disconnected.
    pub(crate) fn record_rejection(&mut self, kind: CredentialKind, origin: Option<Origin>) {
        let rejections = &mut self.access.rejections;
        rejections.counts[kind as usize] += 1;
        let Some(suppressed) = rejections.credential_lines.admit(self.now.tick, (kind, origin)) else { return };
        let (kind, source) = (LABELS[kind as usize], origin.map_or("disconnected".to_string(), source));
        self.log_event(
            LogLevel::Warn,
            format!("credential rejected: kind={kind} source={source} suppressed={suppressed}"),
        );
    }

    /// Counts a rejected HTTP or WebSocket request, and logs it unless the rate limit is exceeded.
    pub(crate) fn record_rejected_request(&mut self, now: Tick, rejected: &RejectedRequest) {
        let (reason, origin) = (rejected.reason(), rejected.origin);
        self.counters.count_rejection(reason);
        let Some(suppressed) = self.access.rejections.request_lines.admit(now, (reason.to_string(), origin)) else {
            return;
        };
        let (source, details) = (source(origin), rejected.details());
        self.log_event(
            LogLevel::Info,
            format!("request rejected: reason={reason} source={source} suppressed={suppressed} {details}"),
        );
    }

    pub(super) fn is_native(&self, conn: ConnId) -> bool {
        self.connections.get(conn).is_some_and(|connection| matches!(connection.codec, Some(Codec::Native(_))))
    }
}

fn source(origin: Origin) -> String {
    match origin {
        Origin(0) | Origin::UNTRUSTED_LOOPBACK => "local".to_string(),
        origin => Network::of(origin).to_string(),
    }
}
