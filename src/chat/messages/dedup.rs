//! Idempotency keys. A client that repeats an idempotency key does not post a second message, even from a different
//! session.
//!
//! Keys expire oldest first. Expiry is measured on the log's monotonic clock (the log age), so all replicas remove the
//! same keys.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

use crate::chat::actor::KeyId;
use crate::chat::env::{Counts, Owner, has_share};
use crate::limits;
use crate::model::{IdempotencyKey, Outcome};
use crate::types::{Lamport, Position, RoomId, Seq};

/// An idempotency key, paired with the id of the client key that sent it. Different clients can therefore use the same
/// idempotency key.
pub type ScopedKey = (KeyId, IdempotencyKey);

/// The location and timestamps of the message posted with a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PostedMessage {
    pub room: RoomId,
    /// The message number in the room.
    pub seq: Seq,
    /// The event position in the room.
    pub position: Position,
    pub lamport: Lamport,
    /// The leader's clock, as Unix time in milliseconds.
    pub time_ms: u64,
}

impl PostedMessage {
    /// Converts this to the outcome of the post.
    #[must_use]
    pub fn outcome(self) -> Outcome {
        let PostedMessage { room, seq, position, lamport, time_ms } = self;
        Outcome::Posted { room, seq, position, lamport, time_ms }
    }
}

/// The table of unexpired idempotency keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct IdempotencyKeys {
    posted: BTreeMap<ScopedKey, PostedMessage>,
    /// Each key with the log age at which it was added, oldest first. Appending keeps this sorted, because the log age
    /// never decreases.
    ages: VecDeque<(u64, ScopedKey)>,
    /// The users whose quotas the newest `charged` keys count against, run-length encoded in the order of `ages`. Any
    /// older keys were added before feature level 6 and count against no quota.
    owners: VecDeque<(Owner, u32)>,
    charged: usize,
    counts: Counts<Owner>,
}

impl IdempotencyKeys {
    /// Returns the message that was posted with `key`.
    #[must_use]
    pub fn get(&self, key: &ScopedKey) -> Option<&PostedMessage> {
        self.posted.get(key)
    }

    /// Returns whether the table is at its limit.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.posted.len() >= limits::IDEMPOTENCY_KEYS_MAX
    }

    /// Adds a new key. `age_ms` is the current time on the log's monotonic clock.
    pub fn add(&mut self, key: ScopedKey, posted: PostedMessage, age_ms: u64) {
        self.posted.insert(key, posted);
        self.ages.push_back((age_ms, key));
    }

    pub(super) fn has_share(&self, owner: Owner) -> bool {
        has_share(self.counts.get(owner), self.len(), limits::IDEMPOTENCY_KEYS_MAX)
    }

    /// Counts `count` more keys against the quota of `owner`. Returns false if `count` is 0 or exceeds the number of
    /// keys that have not been charged yet.
    pub(super) fn charge(&mut self, owner: Owner, count: u32) -> bool {
        if count == 0 || count as usize > self.len() - self.charged {
            return false;
        }
        match self.owners.back_mut() {
            Some((last, run)) if *last == owner => *run += count,
            _ => self.owners.push_back((owner, count)),
        }
        self.charged += count as usize;
        self.counts.add(owner, count as usize);
        true
    }

    pub(super) fn owners(&self) -> impl Iterator<Item = (Owner, u32)> {
        self.owners.iter().copied()
    }

    fn release_oldest(&mut self) {
        let Some((owner, run)) = self.owners.front_mut().filter(|_| self.charged > self.ages.len()) else { return };
        self.counts.decrement(*owner);
        self.charged -= 1;
        *run -= 1;
        if *run == 0 {
            self.owners.pop_front();
        }
    }

    /// Returns all keys with the log age at which they were added, oldest first.
    pub(super) fn all(&self) -> impl Iterator<Item = (u64, ScopedKey, PostedMessage)> {
        let posted = |key| self.posted.get(key).copied();
        self.ages.iter().filter_map(move |(age_ms, key)| Some((*age_ms, *key, posted(key)?)))
    }

    /// Returns when the newest key was added, in milliseconds on the log's monotonic clock.
    pub(super) fn newest_ms(&self) -> Option<u64> {
        self.ages.back().map(|(age_ms, _)| *age_ms)
    }

    /// Returns when the oldest key was added, in milliseconds on the log's monotonic clock.
    #[must_use]
    pub fn oldest_ms(&self) -> Option<u64> {
        self.ages.front().map(|(age_ms, _)| *age_ms)
    }

    /// Removes up to `max` keys that were added at or before `until_ms` on the log's monotonic clock.
    pub fn forget(&mut self, until_ms: u64, max: usize) {
        for _ in 0..max {
            match self.ages.front() {
                Some((age_ms, key)) if *age_ms <= until_ms => {
                    self.posted.remove(key);
                    self.ages.pop_front();
                    self.release_oldest();
                }
                _ => return,
            }
        }
    }

    /// Returns the number of keys.
    #[must_use]
    pub fn len(&self) -> usize {
        self.posted.len()
    }
}
