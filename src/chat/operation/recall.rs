//! Facts about old messages that a command carries. `apply` cannot read the log, and its tables keep only recent messages,
//! so the server that admits an operation *recalls* what they lack. The order of all fields is part of the log format.

use serde::{Deserialize, Serialize};

use crate::chat::actor::KeyId;
use crate::chat::authors::Authorship;
use crate::model::Slot;
use crate::types::{AccountId, Lamport, LogIndex, Seq};

/// The message that an operation is about.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Sought {
    Number(Seq),
    /// The message that a post with this user name and replacement key replaces.
    Key {
        user: String,
        key: String,
    },
    /// The thread of the message that is answered or followed.
    Thread(Seq),
    /// Like `Number`, for a message whose identity the state knows. That is used if the message has expired.
    Version(Seq, Identity),
}

/// What the admission of an operation has relied on. Its contents are not part of the library's API.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Recall {
    /// The author behind the session.
    pub(crate) sender: KeyId,
    /// The room's last message and the Lamport time when the log was read, if it was.
    pub(crate) read_at: Option<(Seq, Lamport)>,
    /// `None` if there is no such message, or it has expired.
    pub(crate) target: Option<Target>,
    /// For a reply or a choice to follow, its thread, if that was read from the log.
    pub(crate) thread: Option<RecalledThread>,
    /// A command that has these is of another kind in the log.
    #[serde(skip)]
    pub(crate) details: Option<RecallDetails>,
}

/// What feature level 9 adds for an amendment, a replacement by id, a resolution or a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct RecallDetails {
    /// Set for a replacement, an edit, a reminder and a deletion. The edit of a quote has that of the quoted message.
    pub identity: Option<Identity>,
    /// The last expired entry when the log was read.
    pub trimmed: LogIndex,
    /// The versions of the first message of [`Recall::thread`], if its root has not expired.
    pub span: Option<ThreadSpan>,
    /// Whether the message resolves an alert without the tag, which nothing else shows once the firing versions have
    /// expired. `apply` does not verify it: it affects only the display, and must not delay a resolution.
    pub resolves: bool,
}

/// The identity of a message, with its author. A command records it because it can outlast the
/// versions through which it would otherwise be found. Its contents are not part of the library's API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Identity {
    pub(crate) slot: Slot,
    /// Once all versions have expired, another author with the same user name may use the slot.
    pub(crate) author: Authorship,
}

impl Identity {
    pub(in crate::chat) fn new(slot: Slot, author: KeyId) -> Identity {
        Identity { slot, author: Authorship { id: author, account: None } }
    }
}

impl Recall {
    pub(crate) fn identity(&self) -> Option<Identity> {
        self.details?.identity
    }

    pub(crate) fn resolves(&self) -> bool {
        self.details.is_some_and(|details| details.resolves)
    }

    /// Returns the root of the thread, with the span that starts there.
    pub(crate) fn span(&self) -> Option<(Seq, ThreadSpan)> {
        Some((self.thread.as_ref()?.root, self.details?.span?))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct RecalledThread {
    pub root: Seq,
    /// The accounts that have written in it, the latest last.
    pub participants: Vec<AccountId>,
    /// The last applied entry when the log was read.
    pub read_at: LogIndex,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Target {
    pub seq: Seq,
    /// The slots of the message's id, and of its first version.
    pub id: Slot,
    pub family: Slot,
    /// While the author index is being rebuilt, it has at most the account.
    pub author: Authorship,
    /// The Unix time in milliseconds from which the edit window counts.
    pub time_ms: u64,
    /// The latest version, and its entry.
    pub latest: (Seq, LogIndex),
    /// For a deletion, the messages to hide. Otherwise, the versions that are pinned or have a reminder.
    pub related: Vec<Seq>,
    /// Whether a deletion must hide further versions through `family`.
    pub is_partial: bool,
}

impl Target {
    pub fn has_versions(&self) -> bool {
        self.family != self.id || self.latest.0 != self.seq
    }
}

/// The versions that share a thread. The order of fields is part of the log and checkpoint formats.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ThreadSpan {
    pub identity: Slot,
    /// The entry of the root.
    pub first: LogIndex,
    /// The latest version and its entry.
    pub latest: (Seq, LogIndex),
    /// Whether one of the versions has fired, or is a resolution.
    pub is_alert: bool,
    /// False once the identity has passed to a new message.
    pub is_open: bool,
    /// The last trim that the span has survived only because its alert was open.
    pub renewed: LogIndex,
}
