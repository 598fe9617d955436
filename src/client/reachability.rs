//! Follows a client's connection attempts, to explain an outage and to tell whether retrying can end it.

use std::collections::BTreeSet;

use crate::protocol::TLS_REQUIRED;
use crate::tls::trust::TlsFailure;

/// Explains a frame length that exceeds the limit. The start of an HTTP response reads as one.
pub(crate) fn describe_oversized_frame(length: u32) -> String {
    match &length.to_le_bytes() {
        b"HTTP" => "this is an HTTP port, not a client port".to_string(),
        _ => format!("the server sent an oversized frame ({length} bytes)"),
    }
}

/// What has happened since the last successful connection.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reachability {
    /// The address of that connection, and every address tried since.
    tried: BTreeSet<String>,
    last_failure: Option<String>,
    last_tls_failure: Option<String>,
    is_outage: bool,
    /// Whether any connection has ever succeeded, or has failed for a reason other than TLS.
    can_retry: bool,
}

impl Reachability {
    pub fn on_connected(&mut self, address: &str) {
        *self = Reachability { tried: [address.to_string()].into(), can_retry: true, ..Reachability::default() };
    }

    pub fn on_disconnected(&mut self, address: &str, reason: &str) {
        self.last_failure = Some(format!("{address}: {reason}"));
        match TlsFailure::of(reason) {
            Some(_) => self.last_tls_failure.clone_from(&self.last_failure),
            // No release sends a code with this rejection.
            None if reason.starts_with(TLS_REQUIRED) => self.last_tls_failure.clone_from(&self.last_failure),
            None => self.can_retry = true,
        }
    }

    /// Records a failed attempt. Returns true if it is the one that establishes an outage.
    pub fn on_unreachable(&mut self, address: &str, reason: &str) -> bool {
        self.on_disconnected(address, reason);
        // Seeing an address again means that all others have been tried.
        !self.tried.insert(address.to_string()) && !std::mem::replace(&mut self.is_outage, true)
    }

    /// Returns whether every server has failed.
    pub fn is_outage(&self) -> bool {
        self.is_outage
    }

    /// Returns whether every attempt at every server has failed TLS verification, so that retrying is pointless.
    pub fn is_untrusted(&self) -> bool {
        self.is_outage && !self.can_retry
    }

    pub fn last_failure(&self) -> Option<&str> {
        self.last_failure.as_deref()
    }

    /// Like [`Reachability::last_failure`], but prefers a TLS failure, because others may be temporary.
    pub fn main_failure(&self) -> Option<&str> {
        self.last_tls_failure.as_deref().or(self.last_failure())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retrying_without_tls_is_pointless_if_the_servers_require_it() {
        for (reason, is_pointless) in
            [("this server requires TLS for remote clients: add --tls", true), ("connection refused", false)]
        {
            let mut servers = Reachability::default();
            assert!(!servers.on_unreachable("a:1", reason) && servers.on_unreachable("a:1", reason));
            assert_eq!(servers.is_untrusted(), is_pointless);
        }
    }
}
