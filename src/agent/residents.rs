//! A server's proxy sessions, one for each author name and key used by clients without an outbox. Performs no I/O.

use std::collections::VecDeque;

use sha2::{Digest, Sha256};

use super::resident::{AgentWish, Posting, Resident};
use crate::limits;
use crate::talk::{Answer, Code};
use crate::types::{AccountId, ConnId, LogIndex, Origin, Tick};

/// The owner whose share of sessions and queues a message is charged to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Owner {
    Account(AccountId),
    /// A cluster token, or all local callers.
    Origin(Origin),
}

/// The pool of proxy sessions. Each is created at its first message.
#[derive(Clone, Debug)]
pub struct Residents {
    /// A random secret from which the session secrets are derived.
    secret: [u8; 16],
    seed: u64,
    all: Vec<Resident>,
    /// The owner of each entry of `all`.
    owners: Vec<Owner>,
    /// The sessions' cached room names were resolved after this entry.
    rooms_since: LogIndex,
    wishes: VecDeque<(usize, AgentWish)>,
}

impl Residents {
    #[must_use]
    pub fn new(secret: [u8; 16], seed: u64) -> Residents {
        Residents {
            secret,
            seed,
            all: Vec::new(),
            owners: Vec::new(),
            rooms_since: LogIndex(0),
            wishes: VecDeque::new(),
        }
    }

    /// Clears the cached room names if `index` is new. That entry renamed or deleted a room, so names may now resolve
    /// differently.
    pub fn forget_rooms_before(&mut self, index: LogIndex) {
        if std::mem::replace(&mut self.rooms_since, index) != index {
            self.all.iter_mut().for_each(|resident| resident.rooms.clear());
        }
    }

    /// Posts a message. `asker` always receives a response.
    pub fn post(&mut self, now: Tick, asker: ConnId, posting: Posting) {
        self.post_as(now, asker, posting, None);
    }

    /// Like [`Residents::post`], within the share of the account that the message's key belongs to.
    pub(crate) fn post_as(&mut self, now: Tick, asker: ConnId, posting: Posting, account: Option<AccountId>) {
        let owner = account.map_or(Owner::Origin(posting.origin), Owner::Account);
        if let Some(at) = self.session_for(now, &posting, owner) {
            return self.tell(at, |resident| resident.post(now, asker, posting));
        }
        let text = "too many messages from this account or token are queued; retry in a moment".to_string();
        self.wishes.push_back((0, AgentWish::Tell(asker, Answer::Refused { id: 0, code: Code::Busy, text })));
    }

    /// Finds or opens the session for a message. Returns `None` if the owner's share is used up.
    fn session_for(&mut self, now: Tick, posting: &Posting, owner: Owner) -> Option<usize> {
        let own = (0..self.all.len()).filter(|at| self.owners[*at] == owner);
        let queues = own.clone().map(|at| self.all[at].queued());
        let (messages, bytes) = queues.fold((0, 0), |sum, queue| (sum.0 + queue.0, sum.1 + queue.1));
        let is_full = messages >= limits::PROXY_QUEUE_PER_OWNER_MAX || bytes >= limits::PROXY_QUEUE_BYTES_PER_OWNER_MAX;
        if is_full && owner != Owner::Origin(Origin(0)) {
            return None;
        }
        if let Some(at) = self.all.iter().position(|resident| resident.is_for(posting)) {
            return Some(at);
        }
        let replaced = if own.clone().count() >= limits::PROXY_SESSIONS_PER_OWNER_MAX {
            Some(self.longest_idle(own)?)
        } else {
            self.longest_idle(0..self.all.len()).filter(|_| self.all.len() >= limits::AGENTS_MAX)
        };
        Some(self.add(now, posting, owner, replaced))
    }

    fn longest_idle(&self, among: impl Iterator<Item = usize>) -> Option<usize> {
        among.filter_map(|at| Some((self.all[at].idle_since()?, at))).min().map(|(_, at)| at)
    }

    /// Adds a session for this kind of message, in place of `replaced` if that is given.
    fn add(&mut self, now: Tick, posting: &Posting, owner: Owner, replaced: Option<usize>) -> usize {
        self.seed = self.seed.wrapping_add(1);
        // Use a new secret each time, so that the session of an earlier proxy is not resumed.
        let hash = Sha256::new().chain_update(self.secret).chain_update(self.seed.to_le_bytes()).finalize();
        let new =
            Resident::new(posting.author, posting.key, posting.origin, std::array::from_fn(|n| hash[n]), self.seed);
        let Some(at) = replaced else {
            self.owners.push(owner);
            self.all.push(new);
            return self.all.len() - 1;
        };
        self.tell(at, |old| old.close(now));
        (self.all[at], self.owners[at]) = (new, owner);
        at
    }

    /// Reports that the connection requested by session `which` is open.
    pub fn connected(&mut self, now: Tick, which: usize, conn: ConnId) {
        self.tell(which, |resident| resident.connected(now, conn));
    }

    /// Handles a response from the node. Returns it if the connection does not belong to a proxy session.
    pub fn hear(&mut self, now: Tick, conn: ConnId, answer: Answer) -> Option<Answer> {
        let Some(at) = self.all.iter().position(|resident| resident.is_own(conn)) else { return Some(answer) };
        self.tell(at, |resident| resident.hear(now, answer));
        None
    }

    /// Returns when [`Residents::timer`] must be called.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        self.all.iter().filter_map(Resident::deadline).min()
    }

    pub fn timer(&mut self, now: Tick) {
        for at in 0..self.all.len() {
            if self.all[at].deadline().is_some_and(|deadline| deadline <= now) {
                self.tell(at, |resident| resident.timer(now));
            }
        }
    }

    /// Returns the next action, and the index of the session that requested it.
    pub fn poll(&mut self) -> Option<(usize, AgentWish)> {
        self.wishes.pop_front()
    }

    fn tell(&mut self, at: usize, what: impl FnOnce(&mut Resident)) {
        let resident = &mut self.all[at];
        what(resident);
        while let Some(wish) = resident.poll() {
            self.wishes.push_back((at, wish));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::talk::{KeySecret, Notice};

    /// Posts a message that is never acknowledged, and returns what the server is asked to do.
    fn post(
        residents: &mut Residents,
        key: u8,
        origin: Origin,
        account: Option<u64>,
        bytes: usize,
    ) -> Option<AgentWish> {
        let notice = Notice { text: "x".repeat(bytes).into(), ..Notice::default() };
        let posting =
            Posting { author: "web", room: "ops".into(), notice, dedup: None, key: KeySecret([key; 32]), origin };
        residents.post_as(Tick(0), ConnId(1), posting, account.map(AccountId));
        std::iter::from_fn(|| residents.poll()).last().map(|(_, wish)| wish)
    }

    #[test]
    fn each_cluster_token_has_its_own_session_and_queue() {
        let mut residents = Residents::new([1; 16], 1);
        for origin in [1, 2].map(Origin::of_cluster_token) {
            let mut post = || post(&mut residents, 0, origin, None, limits::PROXY_QUEUE_BYTES_PER_OWNER_MAX / 2);
            assert_eq!((post(), post()), (Some(AgentWish::Connect(origin)), None));
            assert!(matches!(post(), Some(AgentWish::Tell(_, Answer::Refused { code: Code::Busy, .. }))));
        }
    }

    #[test]
    fn many_keys_do_not_enlarge_the_share_of_an_account() {
        for (keys, share) in [(200, limits::PROXY_SESSIONS_PER_OWNER_MAX), (50, limits::PROXY_QUEUE_PER_OWNER_MAX)] {
            let mut residents = Residents::new([1; 16], 1);
            let is_refused =
                |key| matches!(post(&mut residents, key, Origin(7), Some(1), 1), Some(AgentWish::Tell(..)));
            assert_eq!((1..=keys).cycle().position(is_refused), Some(share));
            assert_eq!(post(&mut residents, 255, Origin(7), Some(2), 1), Some(AgentWish::Connect(Origin(7))));
        }
    }
}
