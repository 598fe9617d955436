//! Records who was behind the sessions that have posted. A log entry names only the session, and a user name can pass to
//! someone else. This is not replicated: each server derives it while it applies the log.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::actor::KeyId;
use crate::types::{AccountId, Lamport, LogIndex, SessionId};

/// The author of a message. The default stands for the cluster itself. The order of fields is part of the log format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Authorship {
    /// The account's pseudo key id, the bot's, or the guest's key id.
    pub id: KeyId,
    /// The account, or the bot's creator.
    pub account: Option<AccountId>,
}

impl Authorship {
    /// Returns a short form of the author for the amendment index. It is 0 for the cluster, and for an unknown author.
    pub fn fingerprint(self) -> u64 {
        let bits = u128::from_le_bytes(self.id.0);
        bits as u64 ^ (bits >> 64) as u64
    }

    /// Returns whether a fingerprint may be this author's.
    pub fn matches(self, fingerprint: u64) -> bool {
        [0, self.fingerprint()].contains(&fingerprint)
    }
}

/// The authors of the messages in the entries after `start`.
#[derive(Clone, Debug, Default)]
pub(crate) struct AuthorLog {
    start: LogIndex,
    /// A session's author from a message id on, and the last entry to which that applies. A session changes its author
    /// if its key is added to an account or expires.
    rows: BTreeMap<(SessionId, Lamport), (Authorship, LogIndex)>,
    /// The session and entry of the last message. Authors do not change within an entry.
    last: (SessionId, LogIndex),
}

impl AuthorLog {
    pub fn after(start: LogIndex) -> AuthorLog {
        AuthorLog { start, ..AuthorLog::default() }
    }

    pub fn start(&self) -> LogIndex {
        self.start
    }

    pub(super) fn record(
        &mut self,
        (session, id): (SessionId, Lamport),
        index: LogIndex,
        author: impl FnOnce() -> Authorship,
    ) {
        if std::mem::replace(&mut self.last, (session, index)) == (session, index) {
            return;
        }
        let author = author();
        match self.rows.range_mut(..=(session, id)).next_back() {
            Some(((other, _), (known, last))) if (*other, *known) == (session, author) => *last = index,
            _ => drop(self.rows.insert((session, id), (author, index))),
        }
    }

    /// Returns the author of a message in entry `index`.
    pub fn get(&self, session: SessionId, id: Lamport, index: LogIndex) -> Option<Authorship> {
        let (_, (author, _)) = self.rows.range((session, Lamport(0))..=(session, id)).next_back()?;
        (index > self.start).then_some(*author)
    }

    pub fn rows(&self) -> impl ExactSizeIterator<Item = (SessionId, Lamport, Authorship)> {
        self.rows.iter().map(|((session, since), (author, _))| (*session, *since, *author))
    }

    pub fn forget_until(&mut self, index: LogIndex) {
        self.start = self.start.max(index);
        self.rows.retain(|_, (_, last)| *last > index);
    }
}
