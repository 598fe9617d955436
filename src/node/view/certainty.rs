//! Decides whether this server knows enough to deny a request for good. If it does not, access is still denied, but with
//! `busy`, so that the client tries again instead of dropping its message or its login.

use super::View;
use crate::chat::accounts::Principal;
use crate::consensus::JoinStage;
use crate::model::{ErrorCode, INVALID_TOKEN, Response};
use crate::types::ConnId;

const JOINING: &str = "this server is waiting to join its cluster: use another server, or retry later";
const EMPTY: &str = "this server has not received the cluster's data yet: use another server, or retry later";
const REPLAYING: &str = "this server is replaying its log: use another server, or retry later";
const HALTED: &str = "this server cannot apply its log, and may be too old: use another server, or run `syncnetctl check` \
                      on this one";
const UNKNOWN_KEY: &str = "this server has no quorum and cannot verify your key: use another server, or retry later";
const POST_ONLY: &str = "permission denied: a token of scope post can only post, and only to its rooms";

impl View {
    /// Returns why this server's state is not the cluster's yet, as an error message for clients.
    pub fn provisional_reason(&self) -> Option<&'static str> {
        if self.lacks_data() {
            return Some(if self.cluster.join_stage() == JoinStage::Requesting { JOINING } else { EMPTY });
        }
        let reason = if self.halted.is_some() { HALTED } else { REPLAYING };
        (self.is_catching_up() || self.is_auth_provisional()).then_some(reason)
    }

    /// Returns whether the connection has a key that this server knows neither as valid nor as an invalid token.
    pub fn has_unknown_key(&self, conn: ConnId) -> bool {
        let is_invalid_token = |key| self.state.accounts().is_revoked_or_expired_token(&key, self.now.wall_ms);
        self.principal_of(conn) == Principal::Guest && self.key_of(conn).is_some_and(|key| !is_invalid_token(key))
    }

    /// Returns whether the connection's key has expired only by a clock that the cluster has not confirmed.
    fn has_doubtful_expiry(&self, conn: ConnId) -> bool {
        let is_valid_in_log =
            |key| self.state.accounts().principal(&key, self.state.clock().time_ms) != Principal::Guest;
        (!self.is_current() || self.awaits_leader_clock)
            && self.principal_of(conn) == Principal::Guest
            && self.key_of(conn).is_some_and(is_valid_in_log)
    }

    /// Returns why a server with the current state might not reject the connection's request with this code.
    pub fn doubt_about(&self, conn: ConnId, code: ErrorCode) -> Option<&'static str> {
        if !matches!(code, ErrorCode::LoginNeeded | ErrorCode::NotPermitted | ErrorCode::Suspended) {
            return None;
        }
        // The key may have been issued while this server was without a quorum.
        let may_be_new = code == ErrorCode::LoginNeeded && !self.is_current() && self.has_unknown_key(conn);
        self.provisional_reason().or((may_be_new || self.has_doubtful_expiry(conn)).then_some(UNKNOWN_KEY))
    }

    /// Turns a denial that is in doubt into `busy`. Replaces advice that does not apply to the connection's token.
    pub fn soften_denial(&self, conn: ConnId, response: &mut Response) {
        let (Response::Refused { code, text, .. } | Response::OpenRefused { code, text }) = response else { return };
        let is_invalid_token = |key| self.state.accounts().is_revoked_or_expired_token(&key, self.now.wall_ms);
        if let Some(reason) = self.doubt_about(conn, *code) {
            (*code, *text) = (ErrorCode::Busy, reason.to_owned());
        } else if *code == ErrorCode::LoginNeeded && self.key_of(conn).is_some_and(is_invalid_token) {
            INVALID_TOKEN.clone_into(text);
        } else if *code == ErrorCode::NotPermitted && self.is_bot(conn) {
            POST_ONLY.clone_into(text);
        }
    }
}
