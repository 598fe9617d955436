//! Counts and logs rejected credentials. Only the kind of credential and the source network are recorded. The username
//! is left out because it could be a password typed into the wrong field.

use super::rate_limiter::RateLimiter;
use super::{LogLevel, Node};
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{AuthMode, ErrorCode, Response};
use crate::protocol::Codec;
use crate::types::{ConnId, Network, Origin, Span};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CredentialKind {
    Password,
    Invitation,
    /// An account's token or login key, or an operator key.
    Token,
    ClusterToken,
    SessionSecret,
}

/// The metric label of each `CredentialKind`, in declaration order.
const LABELS: [&str; 5] = ["password", "invitation", "token", "cluster_token", "session_secret"];

#[derive(Clone, Debug)]
pub(super) struct Rejections {
    counts: [u64; LABELS.len()],
    /// Limits the log lines per credential kind and source. An entry is added only when a line is logged, so
    /// `all_lines` bounds the number of entries.
    lines_by_source: RateLimiter<(CredentialKind, Option<Origin>)>,
    all_lines: RateLimiter<()>,
    /// The number of rejections that were not logged since the last log line.
    suppressed: u64,
}

impl Default for Rejections {
    fn default() -> Rejections {
        Rejections {
            counts: Default::default(),
            lines_by_source: RateLimiter::new(Span(0)),
            all_lines: RateLimiter::new(limits::REJECTION_LOG_INTERVAL),
            suppressed: 0,
        }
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
        let (now, interval) = (self.now.tick, limits::REJECTION_LOG_INTERVAL);
        let Rejections { counts, lines_by_source, all_lines, suppressed } = &mut self.access.rejections;
        counts[kind as usize] += 1;
        if lines_by_source.wait(now, &(kind, origin)).or(all_lines.wait(now, &())).is_some() {
            *suppressed += 1;
            return;
        }
        lines_by_source.spend(now, (kind, origin), interval);
        all_lines.spend(now, (), Span(interval.0 / limits::REJECTION_LOG_LINES));
        let source = match origin {
            None => "disconnected".to_string(),
            Some(Origin(0)) => "local".to_string(),
            Some(origin) => Network::of(origin).to_string(),
        };
        let (kind, suppressed) = (LABELS[kind as usize], std::mem::take(suppressed));
        self.log_event(
            LogLevel::Warn,
            format!("credential rejected: kind={kind} source={source} suppressed={suppressed}"),
        );
    }

    pub(super) fn is_native(&self, conn: ConnId) -> bool {
        self.connections.get(conn).is_some_and(|connection| matches!(connection.codec, Some(Codec::Native(_))))
    }
}
