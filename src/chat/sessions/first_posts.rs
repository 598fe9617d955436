//! Keeps a first post exactly once when the cluster ends its session, for example for a suspension.
//!
//! A first post is applied in the log entry that creates its session, and a client that misses the response learns the outcome
//! by opening the same secret again. If that created a second session, the client would conclude that the post was lost.
//! Likewise, a delayed first post could create a session again that has already posted the same text in the ordinary way.

use super::Sessions;
use crate::chat::actor::SecretHash;
use crate::chat::env::{Env, Owner, SharedTable};
use crate::limits;
use crate::types::{FeatureLevel, SessionId};
use crate::util::ordered_table::OrderedTable;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct FirstPosts {
    /// The existing sessions that began with a first post.
    pub sessions: OrderedTable<SessionId, ()>,
    /// The secrets of the sessions that the cluster has ended, each with whether the session began with a first post.
    pub ended: SharedTable<SecretHash, bool>,
}

impl FirstPosts {
    /// Returns whether the secret may open another session. A client that sends no first post may reuse its secret.
    pub fn can_reopen(&self, secret: &SecretHash) -> bool {
        self.ended.get(secret) != Some(&true)
    }
}

impl Sessions {
    /// Records that the entry that has created a session also has its first operation. Returns false if that operation must
    /// have no effect.
    pub(in crate::chat) fn begin_first_post(&mut self, env: &Env, id: SessionId) -> bool {
        let Some(session) = self.get(id).filter(|_| env.level >= FeatureLevel::FIRST_POSTS) else { return true };
        let is_first_session = self.first_posts.ended.get(&session.secret).is_none();
        if is_first_session {
            self.first_posts.sessions.insert(id, ());
        }
        is_first_session
    }

    /// Remembers the secret of a session that the cluster is about to end.
    pub(in crate::chat) fn record_end(&mut self, env: &Env, id: SessionId) {
        let Some(session) = self.get(id).filter(|_| env.level >= FeatureLevel::FIRST_POSTS) else { return };
        let secret = session.secret;
        let owner = self.owners.owner_of(id).unwrap_or(Owner::Unknown);
        let entry = env.entry(owner, self.first_posts.sessions.contains_key(&id));
        self.first_posts.ended.insert_evicting(secret, entry, limits::evicting(limits::ENDED_SESSIONS_MAX));
    }

    /// Returns the name, size and capacity of the tables that evict old entries.
    pub(in crate::chat) fn cache_usage(&self) -> [(&'static str, usize, usize); 1] {
        [("ended_sessions", self.first_posts.ended.len(), limits::ENDED_SESSIONS_MAX)]
    }
}
