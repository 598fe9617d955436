//! The agents of a server, one for each name and key under which clients speak that keep no outbox. Pure.

use std::collections::VecDeque;

use sha2::{Digest, Sha256};

use super::resident::{AgentWish, Posting, Resident};
use crate::limits;
use crate::talk::Answer;
use crate::types::{ConnId, LogIndex, Tick};

/// All of them. There is none before its first message.
#[derive(Clone, Debug)]
pub struct Residents {
    /// Random; the agents' own are made from it.
    secret: [u8; 16],
    seed: u64,
    all: Vec<Resident>,
    /// The rooms that they remember by name were found after this entry.
    rooms_since: LogIndex,
    wishes: VecDeque<(usize, AgentWish)>,
}

impl Residents {
    #[must_use]
    pub fn new(secret: [u8; 16], seed: u64) -> Residents {
        Residents { secret, seed, all: Vec::new(), rooms_since: LogIndex(0), wishes: VecDeque::new() }
    }

    /// That entry has renamed or deleted a room: names that were looked up before it may mean other rooms.
    pub fn forget_rooms_before(&mut self, index: LogIndex) {
        if std::mem::replace(&mut self.rooms_since, index) != index {
            self.all.iter_mut().for_each(|resident| resident.rooms.clear());
        }
    }

    /// Takes a message. `asker` is answered, whatever comes of it.
    pub fn post(&mut self, now: Tick, asker: ConnId, posting: Posting) {
        let at = match self.all.iter().position(|resident| resident.is_for(&posting)) {
            Some(at) => at,
            None => self.add(now, &posting),
        };
        self.tell(at, |resident| resident.post(now, asker, posting));
    }

    /// An agent for such messages, in the place of one for whom nobody waits if there are too many.
    fn add(&mut self, now: Tick, posting: &Posting) -> usize {
        self.seed = self.seed.wrapping_add(1);
        // Another secret each time: a session that a former agent has left is none of this one's.
        let hash = Sha256::new().chain_update(self.secret).chain_update(self.seed.to_le_bytes()).finalize();
        let new =
            Resident::new(posting.author, posting.key, posting.origin, std::array::from_fn(|n| hash[n]), self.seed);
        let idle = self.all.iter().enumerate().filter_map(|(at, resident)| Some((resident.idle_since()?, at)));
        let longest = idle.min().map(|(_, at)| at).filter(|_| self.all.len() >= limits::AGENTS_MAX);
        let Some(at) = longest else {
            self.all.push(new);
            return self.all.len() - 1;
        };
        self.tell(at, |old| old.close(now));
        self.all[at] = new;
        at
    }

    /// The connection that an agent wished for is there.
    pub fn connected(&mut self, now: Tick, which: usize, conn: ConnId) {
        self.tell(which, |resident| resident.connected(now, conn));
    }

    /// An answer of the node. Gives it back if that connection is no agent's.
    pub fn hear(&mut self, now: Tick, conn: ConnId, answer: Answer) -> Option<Answer> {
        let Some(at) = self.all.iter().position(|resident| resident.is_own(conn)) else { return Some(answer) };
        self.tell(at, |resident| resident.hear(now, answer));
        None
    }

    /// When [`Residents::timer`] is wanted.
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

    /// What an agent wants, and which.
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
