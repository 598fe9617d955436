//! Basic types shared by all modules. Each kind of number is a newtype, so that a term cannot be passed as an index.

mod network;
pub mod tick;

use core::net::IpAddr;
use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Borrow;
use std::fmt;
use std::sync::Arc;

use crate::limits;
pub use network::Network;
pub use tick::{Now, Span, Tick};

released_paths!(types);

/// Identifies a message. It sorts and is encoded like the pair `(room, seq)`, which the checkpoint format relies on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct MessageRef {
    pub room: RoomId,
    pub seq: Seq,
}

impl RoomId {
    pub(crate) fn at(self, seq: Seq) -> MessageRef {
        MessageRef { room: self, seq }
    }
}

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }

        impl $name {
            /// Returns the next value. Saturates, because untrusted clients can send any number.
            #[must_use]
            pub fn next(self) -> Self {
                $name(self.0.saturating_add(1))
            }

            /// Returns the previous value. Saturates at 0.
            #[must_use]
            pub fn previous(self) -> Self {
                $name(self.0.saturating_sub(1))
            }
        }
    };
}

number!(
    /// A Raft term. Each term has at most one leader. The term is 0 before the cluster is formed. The first log entry
    /// has term 1, and the first election is for term 2.
    Term(u64)
);
number!(
    /// The index of an entry in the replicated log. The first entry has index 1; 0 means "none".
    LogIndex(u64)
);
number!(
    /// The zero-based index of a command within its log entry.
    Part(u8)
);
number!(
    /// A log sequence number: a byte offset in one server's on-disk log.
    Lsn(u64)
);
number!(
    /// Identifies a replication group, which is a replicated log with its own leader. A cluster currently has only
    /// [`GroupId::ROOT`].
    GroupId(u32)
);
number!(
    /// Identifies an account by the log index of the entry that created it, plus an offset after a restore.
    AccountId(u64)
);
number!(
    /// The network that a client connects from: its IPv4 address, or the first 64 bits of its IPv6 address. 0 means the
    /// local machine.
    Origin(u64)
);
number!(
    /// Identifies a connection within this process. Never reused.
    ConnId(u64)
);
number!(
    /// The sequence number of an append to the on-disk log. Append *n* is durable once append *n* or any later append
    /// has been reported as persisted.
    AppendId(u64)
);
number!(
    /// A random number assigned when a cluster is formed; 0 means "not formed".
    ClusterId(u64)
);
number!(
    /// A random number assigned when a data directory is created. A server whose data directory was replaced counts as
    /// a different voter.
    DirectoryId(u64)
);
number!(
    /// The number of times that a server has started with its current data directory.
    Boot(u64)
);
number!(
    /// A server's position on the ring used for leader election. The eligible server with the highest position is
    /// preferred as leader.
    RingPosition(u16)
);
number!(
    /// Identifies a client session by the log index of the entry that opened it, plus an offset after a restore.
    SessionId(u64)
);
number!(
    /// Identifies a room by the log index of the entry that created it, plus an offset after a restore. The lobby is
    /// [`RoomId::LOBBY`].
    RoomId(u64)
);
number!(
    /// Identifies a file by the Lamport time of the command that reserved it.
    FileId(u64)
);
number!(
    /// The position of an event (message, join, topic change and so on) in its room. Starts at 1 and has no gaps.
    Position(u64)
);
number!(
    /// The number of a message in its room. Starts at 1 and has no gaps; 0 for events that are not messages.
    Seq(u64)
);
number!(
    /// The sequence number of an operation in its session. Starts at 1 and has no gaps.
    ClientSeq(u64)
);
number!(
    /// A Lamport timestamp.
    Lamport(u64)
);

number!(
    /// Identifies the set of features that all servers in a cluster support. The current level is part of the
    /// replicated state. A release supports all levels up to its highest peer protocol version, and each kind of
    /// command declares the level that it needs.
    FeatureLevel(u16)
);

impl FeatureLevel {
    /// The feature level of the first release. A cluster stays at this level until the level is first raised.
    pub const RELEASED: FeatureLevel = FeatureLevel(3);
    /// Starting at this level, there are accounts.
    pub(crate) const ACCOUNTS: FeatureLevel = FeatureLevel(5);
    /// Starting at this level, authorization uses ids instead of names, and each user can fill only a share of the
    /// size-limited tables.
    pub const HARDENED: FeatureLevel = FeatureLevel(6);
    /// Starting at this level, the state has the open alerts and the inboxes.
    pub const NOTIFICATIONS: FeatureLevel = FeatureLevel(7);
    /// Starting at this level, the members can change.
    pub(crate) const MEMBERSHIP: FeatureLevel = FeatureLevel(7);
    /// Starting at this level, the log can override the cluster-wide settings of the configuration files.
    pub(crate) const SETTINGS: FeatureLevel = FeatureLevel(7);
    /// Starting at this level, a cluster can be backed up and restored.
    pub(crate) const BACKUPS: FeatureLevel = FeatureLevel(7);
    /// Starting at this level, messages can have files.
    pub(crate) const FILES: FeatureLevel = FeatureLevel(7);
    /// Starting at this level, an HTTP upload ends with the server process that receives it.
    pub(crate) const BOUND_UPLOADS: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, rooms have homes.
    pub(crate) const HOMES: FeatureLevel = FeatureLevel(7);
    /// Starting at this level, retention by age does not depend on the traffic.
    pub(crate) const TIMED_RETENTION: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, messages can be pinned.
    pub(crate) const PINS: FeatureLevel = FeatureLevel(7);
    /// Starting at this level, the log's time can be set back.
    pub(crate) const TIME_RESET: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, the state has the time of the last aborted transaction.
    pub(crate) const ABORT_TIMES: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, the audit log names the keys that an administrator revokes.
    pub(crate) const AUDITED_KEYS: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, there are tokens that can only post.
    pub(crate) const BOTS: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, invitations end with their issuer's right, and users are told of password resets.
    pub(crate) const ISSUERS: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, sending cannot create every room, and tokens follow the former names of their rooms.
    pub(crate) const GUARDED_ROOMS: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, full tables free themselves, and commands carry the facts that tables have evicted.
    pub(crate) const AGING: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, rooms have escalation steps, users on call and job monitors.
    pub(crate) const ALERTING: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, accounts have destinations.
    pub(crate) const DELIVERY: FeatureLevel = FeatureLevel(8);
    /// Thread followers, replies that stay in their thread, full names, notes to self, and marking a room as unread.
    pub(crate) const THREADS: FeatureLevel = FeatureLevel(8);
    /// Starting at this level, the log and the checkpoints state their level in a form that halts every older program.
    pub(crate) const MARKED: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, the log distinguishes a password reset from a change that knew the old password.
    pub(crate) const CHECKED_RESETS: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, job monitors have cron schedules and tell runs apart.
    pub(crate) const SCHEDULES: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, a guest keeps their replacement keys when an account of the same name is deleted.
    pub(crate) const KEPT_KEYS: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, the cluster raises its own problems as alerts.
    pub(crate) const HEALTH_ALERTS: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, a takeover keeps the notifications that were pending.
    pub(crate) const TAKEOVER: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, a post can carry its room's name, which is checked when it is applied.
    pub(crate) const NAMED_POSTS: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, the log records the identity of the message that a command replaces, changes or quotes.
    pub(crate) const IDENTITIES: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, pages follow from the open alerts, and a room is told if no one accepts them.
    pub(crate) const PAGING: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, integrations can belong to the team, and what depends on a user is handed over.
    pub(crate) const OWNERSHIP: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, accounts can be linked to an identity provider, and devices can be paired.
    pub(crate) const SINGLE_SIGN_ON: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, rooms count for accounts that have never opened them, and mentions and takes follow threads.
    pub(crate) const UNREAD: FeatureLevel = FeatureLevel(9);
    /// A server that supports this level accepts the reads that a backup sends ahead.
    pub(crate) const BACKUP_READ_AHEAD: FeatureLevel = FeatureLevel(9);
    /// Starting at this level, a pending change of the caller's own account gains nothing from a login to another one.
    pub(crate) const OWN_CHANGES: FeatureLevel = FeatureLevel(10);
    /// Starting at this level, a ping can name the host of its job.
    pub(crate) const PING_HOSTS: FeatureLevel = FeatureLevel(10);
    /// The cluster remembers which scheduled backups have failed.
    pub(crate) const BACKUP_RESULTS: FeatureLevel = FeatureLevel(10);
    /// Starting at this level, a delayed notification that opens an alert counts for all of its members.
    pub(crate) const WHOLE_NOTIFICATIONS: FeatureLevel = FeatureLevel(10);
    /// Starting at this level, only a notification that is certain to be the newest makes a firing alert unreported,
    /// and a later occurrence of an unreported alert is news in any notification.
    pub(crate) const ORDERED_SILENCES: FeatureLevel = FeatureLevel(10);
    /// Takes end, rooms have a paging threshold, and a missed page escalates at once.
    pub(crate) const PAGING_POLICIES: FeatureLevel = FeatureLevel(10);
    /// A room's users on call can follow a rotation.
    pub(crate) const ROTATIONS: FeatureLevel = FeatureLevel(10);
    /// A page can have a link that takes its alert, and the ntfy app can be a destination.
    pub(crate) const TAKE_LINKS: FeatureLevel = FeatureLevel(10);
    /// Starting at this level, a reply stays in an ended thread whose last version follows the start of the next thread.
    pub(crate) const OVERLAPPING_THREADS: FeatureLevel = FeatureLevel(10);
    /// Accounts can star rooms.
    pub(crate) const STARS: FeatureLevel = FeatureLevel(10);
    /// The state lists the threads that each account follows.
    pub(crate) const THREAD_LISTS: FeatureLevel = FeatureLevel(10);
    /// A message after the read marker counts as read once the account has seen it in a thread.
    pub(crate) const SEEN_MESSAGES: FeatureLevel = FeatureLevel(10);
    /// Undoing a link ends what it has granted, refused sign-ons are recorded, and passwords can be turned off.
    pub(crate) const GUARDED_SIGN_ON: FeatureLevel = FeatureLevel(10);
    /// Accounts record the administrators who have given access to them.
    pub(crate) const SPONSORS: FeatureLevel = FeatureLevel(10);
    /// The audit log includes privileged and destructive operations on rooms.
    pub(crate) const ROOM_AUDIT: FeatureLevel = FeatureLevel(10);
    /// A leader accepts a post together with the opening of its session.
    pub(crate) const FIRST_POSTS: FeatureLevel = FeatureLevel(10);
    /// Starting at this level, ending a user's other logins also ends what a login has issued whose key is now another user's.
    pub(crate) const REUSED_KEYS: FeatureLevel = FeatureLevel(10);
    /// The highest level that this program supports.
    pub(crate) const SUPPORTED: FeatureLevel = FeatureLevel(10);

    /// Returns the version of a checkpoint at this level, or `None` if it has the fixed version of the lower levels.
    pub(crate) fn format_version(self) -> Option<u16> {
        (self >= FeatureLevel::MARKED).then_some(self.0)
    }

    /// Returns whether `version` is the [`format_version`](Self::format_version) of a supported level.
    pub(crate) fn is_format_version(version: u32) -> bool {
        (FeatureLevel::MARKED.0.into()..=FeatureLevel::SUPPORTED.0.into()).contains(&version)
    }
}

impl Lamport {
    /// Formats the timestamp as a message id, padded with zeros to 12 digits.
    pub(crate) fn message_id(self) -> String {
        format!("{:012}", self.0)
    }

    /// Parses a message id. Accepts only the exact format that [`Lamport::message_id`] produces.
    pub(crate) fn from_message_id(id: &str) -> Option<Lamport> {
        id.parse().ok().map(Lamport).filter(|lamport| lamport.message_id() == id)
    }
}

impl GroupId {
    /// The group that holds the accounts and the room directory. It currently holds everything else too.
    pub const ROOT: GroupId = GroupId(0);
}

impl Origin {
    /// The origin of loopback clients that are not trusted as local users. Rate limits and quotas apply to this origin,
    /// but it cannot be banned.
    pub(crate) const UNTRUSTED_LOOPBACK: Origin = Origin(0x7F00_0001);

    /// Returns a synthetic origin for a cluster token, used for the token's rate limits and quotas. The value lies in
    /// the IPv6 multicast range, so it cannot collide with the origin of a real client.
    pub(crate) fn of_cluster_token(hash: u64) -> Origin {
        Origin(hash | 0xFF << 56)
    }

    pub(crate) fn is_cluster_token(self) -> bool {
        self.0 >> 56 == 0xFF
    }

    /// Returns the origin of an IP address.
    #[must_use]
    pub fn of(address: IpAddr) -> Origin {
        Origin(match address.to_canonical() {
            ip if ip.is_loopback() => 0,
            IpAddr::V4(ip) => u64::from(ip.to_bits()),
            IpAddr::V6(ip) => (ip.to_bits() >> 64) as u64,
        })
    }
}

impl RoomId {
    /// The lobby, a room that always exists. Its id is 1, the log index of the initial membership entry.
    pub const LOBBY: RoomId = RoomId(1);
    /// Stands for the room of a first post, which the server finds by its name. No room has this id.
    pub(crate) const BY_NAME: RoomId = RoomId(0);
}

/// The severity of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LogLevel {
    /// An operator must act.
    Error,
    /// Something unexpected happened.
    Warn,
    /// Normal events of interest to operators.
    Info,
    /// Details for developers.
    Debug,
}

/// The resource usage of a process so far, as reported by the operating system.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Usage {
    pub user_us: u64,
    pub system_us: u64,
    /// Resident set size, or 0 if unavailable.
    pub resident_bytes: u64,
    /// The CPUs that the process may run on, or empty if unavailable.
    pub processors: Vec<u16>,
    /// The CPU that the reporting thread was running on.
    pub processor: u16,
    /// The 99.9th percentile duration of poll loop iterations over the last one to two minutes, in microseconds. 0 if
    /// the process has no poll loop.
    pub turn_most_us: u64,
    /// The duration of the longest poll loop iteration in the same period, in microseconds.
    pub turn_longest_us: u64,
    /// Whether the program was built without optimization. Encoded separately, because protocol version 1 lacks it.
    #[serde(skip)]
    pub is_unoptimized: bool,
}

/// The `id` of a server in the configuration, stored inline so that it is `Copy`.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct ServerId {
    bytes: [u8; limits::SERVER_ID_BYTES_MAX],
}

/// Compares like the text. The derived comparison would call `memcmp`, dozens of times per event loop iteration.
impl Ord for ServerId {
    #[inline]
    fn cmp(&self, other: &ServerId) -> std::cmp::Ordering {
        const _: () = assert!(limits::SERVER_ID_BYTES_MAX <= 16 + 8);
        let words = |ServerId { bytes }: &ServerId| {
            (bytes.first_chunk().copied().map(u128::from_be_bytes), bytes.last_chunk().copied().map(u64::from_be_bytes))
        };
        words(self).cmp(&words(other))
    }
}

impl PartialOrd for ServerId {
    #[inline]
    fn partial_cmp(&self, other: &ServerId) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl ServerId {
    /// A placeholder id, shown to unauthenticated clients that are not allowed to see the real one.
    pub const UNNAMED: ServerId = ServerId { bytes: padded(b"syncnet") };

    /// Parses an id of 1 to [`limits::SERVER_ID_BYTES_MAX`] ASCII letters, digits, `-`, `_` or `.`. Returns `None` for
    /// anything else.
    #[must_use]
    pub fn new(text: &str) -> Option<ServerId> {
        let fits = !text.is_empty() && text.len() <= limits::SERVER_ID_BYTES_MAX;
        let clean = text.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.'));
        if !fits || !clean {
            return None;
        }
        let mut bytes = [0; limits::SERVER_ID_BYTES_MAX];
        bytes[..text.len()].copy_from_slice(text.as_bytes());
        Some(ServerId { bytes })
    }

    #[must_use]
    pub fn as_str(&self) -> &str {
        let end = self.bytes.iter().position(|&b| b == 0).unwrap_or(self.bytes.len());
        std::str::from_utf8(&self.bytes[..end]).unwrap_or("?")
    }

    /// Joins ids with commas, for a message.
    pub(crate) fn list(ids: impl IntoIterator<Item = impl Borrow<ServerId>>) -> String {
        Vec::from_iter(ids.into_iter().map(|id| id.borrow().to_string())).join(", ")
    }
}

const fn padded(text: &[u8]) -> [u8; limits::SERVER_ID_BYTES_MAX] {
    let mut bytes = [0; limits::SERVER_ID_BYTES_MAX];
    let mut at = 0;
    while at < text.len() {
        bytes[at] = text[at];
        at += 1;
    }
    bytes
}

impl fmt::Display for ServerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl fmt::Debug for ServerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl Serialize for ServerId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for ServerId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ServerId, D::Error> {
        struct Text;
        impl Visitor<'_> for Text {
            type Value = ServerId;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a server id")
            }
            fn visit_str<E: de::Error>(self, text: &str) -> Result<ServerId, E> {
                ServerId::new(text).ok_or_else(|| E::custom("invalid server id"))
            }
        }
        deserializer.deserialize_str(Text)
    }
}

/// Shared, immutable bytes.
///
/// This lets the log batch, the cache and the frames sent to each follower share one copy of an entry's payload. Blobs
/// from the same [`BlobBuilder`] are slices of one allocation, which is freed when the last of them is dropped.
#[derive(Clone)]
pub struct Blob {
    memory: Arc<[u8]>,
    from: usize,
    to: usize,
}

impl Blob {
    /// Copies `bytes` into a new blob.
    #[must_use]
    pub fn new(bytes: &[u8]) -> Blob {
        Blob::of(Arc::from(bytes), 0, bytes.len())
    }

    #[must_use]
    pub fn empty() -> Blob {
        Blob::new(&[])
    }

    /// Returns a subslice that shares this blob's memory.
    ///
    /// # Panics
    /// If the range is out of bounds.
    #[must_use]
    pub fn slice(&self, range: std::ops::Range<usize>) -> Blob {
        assert!(range.start <= range.end && range.end <= self.len(), "blob range is out of bounds");
        Blob::of(Arc::clone(&self.memory), self.from + range.start, self.from + range.end)
    }

    fn of(memory: Arc<[u8]>, from: usize, to: usize) -> Blob {
        Blob { memory, from, to }
    }
}

impl std::ops::Deref for Blob {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        &self.memory[self.from..self.to]
    }
}

impl PartialEq for Blob {
    fn eq(&self, other: &Blob) -> bool {
        **self == **other
    }
}

impl Eq for Blob {}

impl std::hash::Hash for Blob {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        (**self).hash(state);
    }
}

/// Builds many [`Blob`]s with a single allocation. Byte strings ("pieces") are collected in a reusable buffer,
/// typically for one event loop iteration, and [`BlobBuilder::take`] then turns each piece into a blob.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct BlobBuilder {
    bytes: Vec<u8>,
    ends: Vec<usize>,
}

impl BlobBuilder {
    /// Returns the total size of all pieces in bytes.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.bytes.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// Adds a piece by calling `write`, which appends the piece's bytes to the buffer.
    pub fn push_with<T>(&mut self, write: impl FnOnce(&mut Vec<u8>) -> T) -> T {
        let written = write(&mut self.bytes);
        self.ends.push(self.bytes.len());
        written
    }

    pub fn push(&mut self, piece: &[u8]) {
        self.push_with(|bytes| bytes.extend_from_slice(piece));
    }

    /// Appends bytes to the last piece, or starts the first piece if there is none.
    pub fn extend_last(&mut self, more: &[u8]) {
        self.ends.pop();
        self.push(more);
    }

    /// Removes all pieces and returns them as blobs, in order.
    pub fn take(&mut self) -> impl Iterator<Item = Blob> {
        let memory: Arc<[u8]> = Arc::from(self.bytes.as_slice());
        self.bytes.clear();
        self.bytes.shrink_to(limits::PIECES_RETAINED_BYTES);
        let mut from = 0;
        self.ends.drain(..).map(move |to| Blob::of(Arc::clone(&memory), std::mem::replace(&mut from, to), to))
    }
}

impl fmt::Debug for Blob {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.len())
    }
}

impl Serialize for Blob {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self)
    }
}

impl<'de> Deserialize<'de> for Blob {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Blob, D::Error> {
        struct Raw;
        impl Visitor<'_> for Raw {
            type Value = Blob;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("bytes")
            }
            fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Blob, E> {
                Ok(Blob::new(bytes))
            }
            fn visit_byte_buf<E: de::Error>(self, bytes: Vec<u8>) -> Result<Blob, E> {
                Ok(Blob::new(&bytes))
            }
        }
        deserializer.deserialize_bytes(Raw)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_ids_are_ordered_like_their_text() {
        let texts = (0..limits::SERVER_ID_BYTES_MAX).flat_map(|n| ["-", "a", "z"].map(|last| "a".repeat(n) + last));
        let texts: Vec<String> = texts.collect();
        for (one, other) in texts.iter().flat_map(|one| texts.iter().map(move |other| (one, other))) {
            assert_eq!(ServerId::new(one).unwrap().cmp(&ServerId::new(other).unwrap()), one.cmp(other));
        }
    }
}
