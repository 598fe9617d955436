//! The pool of proxy sessions through which a server posts for clients that have no outbox, such as HTTP clients. There
//! is one session per combination of author name and key. Performs no I/O.

use std::collections::VecDeque;

use sha2::{Digest, Sha256};

use super::proxy_session::{ProxyAction, ProxyMessage, ProxySession};
use crate::limits;
use crate::model::{ErrorCode, Response, Submission, UploadStep};
use crate::types::{AccountId, ConnId, LogIndex, Origin, Tick};

/// Whose session and queue quotas a message counts against.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum QuotaOwner {
    Account(AccountId),
    /// A sender without an account. Each cluster token has its own `Origin`, and all local callers share one.
    Origin(Origin),
}

/// The pool of proxy sessions. A session is created when the first message for it arrives.
#[derive(Clone, Debug)]
pub struct ProxyPool {
    /// A random secret from which the session secrets are derived.
    secret: [u8; 16],
    seed: u64,
    sessions: Vec<ProxySession>,
    /// The quota owner of each session, at the same index as in `sessions`.
    owners: Vec<QuotaOwner>,
    /// The index of the log entry that last invalidated the sessions' cached room IDs.
    rooms_since: LogIndex,
    actions: VecDeque<(usize, ProxyAction)>,
}

impl ProxyPool {
    #[must_use]
    pub fn new(secret: [u8; 16], seed: u64) -> ProxyPool {
        ProxyPool {
            secret,
            seed,
            sessions: Vec::new(),
            owners: Vec::new(),
            rooms_since: LogIndex(0),
            actions: VecDeque::new(),
        }
    }

    /// Clears the cached room IDs if `index` has changed since the last call. `index` is the latest log entry that
    /// renamed or deleted a room, after which a name may refer to a different room.
    pub fn forget_rooms_before(&mut self, index: LogIndex) {
        if std::mem::replace(&mut self.rooms_since, index) != index {
            self.sessions.iter_mut().for_each(|proxy| proxy.rooms.clear());
        }
    }

    /// Posts a message. `requester` always receives a response.
    pub fn post(&mut self, now: Tick, requester: ConnId, message: ProxyMessage) {
        self.post_as(now, requester, message.into(), None);
    }

    /// Like [`ProxyPool::post`], but counts the message against the quota of `account`, which owns the message's key.
    pub(crate) fn post_as(&mut self, now: Tick, requester: ConnId, message: Submission, account: Option<AccountId>) {
        if let Some(at) = self.admit(now, requester, &message, account) {
            self.with_session(at, |proxy| proxy.post_or_submit(now, requester, message));
        }
    }

    /// Handles a step of an upload. `account` is that of a new upload's key.
    pub(crate) fn upload(&mut self, now: Tick, requester: ConnId, step: UploadStep, account: Option<AccountId>) {
        let session = match &step {
            UploadStep::Start(message, _) => self.admit(now, requester, message, account),
            UploadStep::Write(_) | UploadStep::Finish => {
                self.sessions.iter().position(|it| it.is_transferring(requester))
            }
            UploadStep::Cancel => self.sessions.iter().position(|it| it.has_upload(requester)),
        };
        if let Some(at) = session {
            self.with_session(at, |proxy| proxy.upload(now, requester, step));
        }
    }

    /// Returns the index of the session for a message, or rejects the message.
    fn admit(
        &mut self,
        now: Tick,
        requester: ConnId,
        message: &ProxyMessage,
        account: Option<AccountId>,
    ) -> Option<usize> {
        let owner = account.map_or(QuotaOwner::Origin(message.origin), QuotaOwner::Account);
        let session = self.session_for(now, message, owner);
        if session.is_none() {
            let text = "too many messages from this account or token are queued; retry in a moment".to_string();
            let rejection = Response::Refused { id: 0, code: ErrorCode::Busy, text };
            self.actions.push_back((0, ProxyAction::Tell(requester, rejection)));
        }
        session
    }

    /// Finds or opens the session for a message and returns its index. Returns `None` if `owner` has reached its quota.
    fn session_for(&mut self, now: Tick, message: &ProxyMessage, owner: QuotaOwner) -> Option<usize> {
        let own = (0..self.sessions.len()).filter(|at| self.owners[*at] == owner);
        let queues = own.clone().map(|at| self.sessions[at].queued());
        let (messages, bytes) = queues.fold((0, 0), |sum, queue| (sum.0 + queue.0, sum.1 + queue.1));
        let is_full = messages >= limits::PROXY_QUEUE_PER_OWNER_MAX || bytes >= limits::PROXY_QUEUE_BYTES_PER_OWNER_MAX;
        if is_full && owner != QuotaOwner::Origin(Origin(0)) {
            return None;
        }
        if let Some(at) = self.sessions.iter().position(|proxy| proxy.is_for(message)) {
            return Some(at);
        }
        let replaced = if own.clone().count() >= limits::PROXY_SESSIONS_PER_OWNER_MAX {
            Some(self.longest_idle(own)?)
        } else {
            self.longest_idle(0..self.sessions.len()).filter(|_| self.sessions.len() >= limits::PROXY_SESSIONS_MAX)
        };
        Some(self.add(now, message, owner, replaced))
    }

    fn longest_idle(&self, among: impl Iterator<Item = usize>) -> Option<usize> {
        among.filter_map(|at| Some((self.sessions[at].idle_since()?, at))).min().map(|(_, at)| at)
    }

    /// Creates a session for the message's author and key, and returns its index. If `replaced` is given, the session
    /// at that index is closed and its slot is reused.
    fn add(&mut self, now: Tick, message: &ProxyMessage, owner: QuotaOwner, replaced: Option<usize>) -> usize {
        self.seed = self.seed.wrapping_add(1);
        // Derive a new secret each time. Reusing one would resume the session of an earlier proxy.
        let hash = Sha256::new().chain_update(self.secret).chain_update(self.seed.to_le_bytes()).finalize();
        let new =
            ProxySession::new(message.author, message.key, message.origin, std::array::from_fn(|n| hash[n]), self.seed);
        let Some(at) = replaced else {
            self.owners.push(owner);
            self.sessions.push(new);
            return self.sessions.len() - 1;
        };
        self.with_session(at, |old| old.close(now));
        (self.sessions[at], self.owners[at]) = (new, owner);
        at
    }

    /// Reports that the connection requested by session `which` is open.
    pub fn connected(&mut self, now: Tick, which: usize, conn: ConnId) {
        self.with_session(which, |proxy| proxy.connected(now, conn));
    }

    /// Passes a response from the node to the proxy session that owns `conn`. If there is none, returns the response.
    pub fn on_response(&mut self, now: Tick, conn: ConnId, response: Response) -> Option<Response> {
        let Some(at) = self.sessions.iter().position(|proxy| proxy.is_own(conn)) else { return Some(response) };
        self.with_session(at, |proxy| proxy.on_response(now, response));
        None
    }

    /// Returns when [`ProxyPool::timer`] must be called.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        self.sessions.iter().filter_map(ProxySession::deadline).min()
    }

    pub fn timer(&mut self, now: Tick) {
        for at in 0..self.sessions.len() {
            if self.sessions[at].deadline().is_some_and(|deadline| deadline <= now) {
                self.with_session(at, |proxy| proxy.timer(now));
            }
        }
    }

    /// Returns the next action, and the index of the session that requested it.
    pub fn poll(&mut self) -> Option<(usize, ProxyAction)> {
        self.actions.pop_front()
    }

    fn with_session(&mut self, at: usize, update: impl FnOnce(&mut ProxySession)) {
        let proxy = &mut self.sessions[at];
        update(proxy);
        while let Some(action) = proxy.poll() {
            self.actions.push_back((at, action));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{KeySecret, Notice};

    /// Posts a message that is never acknowledged, and returns what the server is asked to do.
    fn post(pool: &mut ProxyPool, key: u8, origin: Origin, account: Option<u64>, bytes: usize) -> Option<ProxyAction> {
        let notice = Notice { text: "x".repeat(bytes).into(), ..Notice::default() };
        let message = ProxyMessage {
            author: "web",
            room: "ops".into(),
            notice,
            report: None,
            dedup: None,
            key: KeySecret([key; 32]),
            origin,
        };
        pool.post_as(Tick(0), ConnId(1), message.into(), account.map(AccountId));
        std::iter::from_fn(|| pool.poll()).last().map(|(_, action)| action)
    }

    #[test]
    fn each_cluster_token_has_its_own_session_and_queue() {
        let mut pool = ProxyPool::new([1; 16], 1);
        for origin in [1, 2].map(Origin::of_cluster_token) {
            let mut post = || post(&mut pool, 0, origin, None, limits::PROXY_QUEUE_BYTES_PER_OWNER_MAX / 2);
            assert_eq!((post(), post()), (Some(ProxyAction::Connect(origin)), None));
            assert!(matches!(post(), Some(ProxyAction::Tell(_, Response::Refused { code: ErrorCode::Busy, .. }))));
        }
    }

    #[test]
    fn many_keys_do_not_enlarge_the_share_of_an_account() {
        for (keys, share) in [(200, limits::PROXY_SESSIONS_PER_OWNER_MAX), (50, limits::PROXY_QUEUE_PER_OWNER_MAX)] {
            let mut pool = ProxyPool::new([1; 16], 1);
            let is_rejected = |key| matches!(post(&mut pool, key, Origin(7), Some(1), 1), Some(ProxyAction::Tell(..)));
            assert_eq!((1..=keys).cycle().position(is_rejected), Some(share));
            assert_eq!(post(&mut pool, 255, Origin(7), Some(2), 1), Some(ProxyAction::Connect(Origin(7))));
        }
    }
}
