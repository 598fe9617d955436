//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `chat`.

use crate::chat::accounts::bans::{Ban, Bans};
use crate::chat::accounts::{Accounts, Principal};
use crate::chat::authorization::Permission;
use crate::chat::command::{AccountCommand, Actor, Command, KeyId, Stamp};
use crate::chat::messages::dedup::IdempotencyKeys;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::groups::Group;
use crate::chat::sessions::Sessions;
use crate::chat::sessions::names::Names;
use crate::chat::unread::read_markers::ReadMarkers;
use crate::chat::{Room, Session, SnapshotBuilder, SnapshotError, SnapshotRow, State};
use crate::model::{ErrorCode, Name, RoomEvent, RoomRole};
use crate::types::{AccountId, ClientSeq, Origin, Position, RoomId, Seq, SessionId};

#[doc(hidden)]
impl Room {
    pub fn insiders(&self) -> impl Iterator<Item = AccountId> {
        self.private_members()
    }

    pub fn people(&self) -> impl Iterator<Item = (&str, &str)> {
        self.user_names()
    }

    pub fn place(&mut self, is_message: bool) -> (RoomId, Position, Seq) {
        self.next_event(is_message)
    }
}

#[doc(hidden)]
impl Session {
    pub fn heard_ms(&self) -> u64 {
        self.last_active_ms()
    }

    pub fn acknowledged_below(&mut self, seq: ClientSeq) {
        self.discard_outcomes_below(seq)
    }
}

#[doc(hidden)]
impl SnapshotBuilder {
    pub fn take(&mut self, row: SnapshotRow) -> Result<(), SnapshotError> {
        self.push(row)
    }
}

#[doc(hidden)]
impl State {
    pub fn is_withdrawn(&self, command: &Command<'_>, event: &RoomEvent<'_>) -> bool {
        self.is_redacted(command, event)
    }

    pub fn limited(&self) -> [(&'static str, usize, usize); 4] {
        self.main_table_usage()
    }

    pub fn marks(&self) -> &ReadMarkers {
        self.read_markers()
    }
}

#[doc(hidden)]
impl Accounts {
    pub fn person(&self, key: &KeyId, now_ms: u64) -> Principal<'_> {
        self.principal(key, now_ms)
    }

    pub fn key_too_many(&self, account: AccountId, now_ms: u64) -> Result<Option<KeyId>, ErrorCode> {
        self.key_to_evict(account, now_ms)
    }

    pub fn used(&mut self, id: &KeyId, now_ms: u64) {
        self.mark_used(id, now_ms)
    }

    pub fn invites(&self, code: &KeyId, now_ms: u64) -> bool {
        self.is_valid_invitation(code, now_ms)
    }
}

#[doc(hidden)]
impl Principal<'_> {
    pub const Agent: Self = Self::Proxy;
}

#[doc(hidden)]
impl Permission<'_> {
    pub const Look: Self = Self::ViewCluster;

    pub const Steer: Self = Self::TransferLeadership;

    pub const Enter: Self = Self::OpenSession;

    pub const Own: Self = Self::ManageOwnAccount;
}

#[doc(hidden)]
impl Ban {
    pub fn holds(&self, now_ms: u64) -> bool {
        self.is_active(now_ms)
    }
}

#[doc(hidden)]
impl Bans {
    pub fn keep_out(&self, origin: Origin, now_ms: u64) -> bool {
        self.is_banned(origin, now_ms)
    }
}

#[doc(hidden)]
impl AccountCommand<'_> {
    pub fn is_recorded(&self) -> bool {
        self.is_audited()
    }

    pub fn words(&self) -> String {
        self.audit_text()
    }
}

#[doc(hidden)]
impl Actor {
    pub const Nobody: Self = Self::Anonymous;
}

#[doc(hidden)]
impl Command<'_> {
    pub fn item(&self, stamp: &Stamp, arg2: (RoomId, Position, Seq)) -> Option<RoomEvent<'_>> {
        self.event(stamp, arg2)
    }
}

#[doc(hidden)]
impl KeyId {
    pub const AGENTS: KeyId = Self::PROXY;
}

#[doc(hidden)]
impl Group {
    pub fn standing(&self, account_id: AccountId) -> Option<RoomRole> {
        self.role(account_id)
    }

    pub fn people(&self) -> impl Iterator<Item = (AccountId, RoomRole)> {
        self.roles()
    }

    pub fn place(&mut self, account_id: AccountId, role: Option<RoomRole>) -> Result<bool, ErrorCode> {
        self.set_role(account_id, role)
    }

    pub fn is_plain(&self) -> bool {
        self.is_default()
    }
}

#[doc(hidden)]
impl Names {
    /// Returns whether no name is in use.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn hand_over(&mut self, folded: &str, holder: KeyId) {
        self.transfer(folded, holder)
    }

    pub fn take(&mut self, name: &Name, holder: KeyId) -> bool {
        self.acquire(name, holder)
    }

    pub fn let_go(&mut self, folded: &str) {
        self.release(folded)
    }
}

#[doc(hidden)]
impl Rooms {
    pub fn place(&mut self, id: RoomId, account_id: AccountId, role: Option<RoomRole>) -> Result<bool, ErrorCode> {
        self.set_role(id, account_id, role)
    }

    pub fn made_from(&self, origin: Origin) -> u32 {
        self.count_from(origin)
    }

    pub fn of(&self, account_id: AccountId) -> impl DoubleEndedIterator<Item = &Room> {
        self.private_rooms_of(account_id)
    }
}

#[doc(hidden)]
impl Sessions {
    pub fn from(&self, origin: Origin) -> u32 {
        self.count_from(origin)
    }

    pub fn hear(&mut self, id: SessionId, last_active_ms: u64, named: bool) {
        self.set_activity(id, last_active_ms, named)
    }

    pub fn rest(&mut self, id: SessionId) {
        self.shrink(id)
    }

    pub fn named_by_silence(&self) -> impl Iterator<Item = (u64, SessionId)> {
        self.named_by_idle_time()
    }

    pub fn nameless_by_silence(&self) -> impl Iterator<Item = (u64, SessionId)> {
        self.nameless_by_idle_time()
    }
}

impl IdempotencyKeys {
    /// Returns whether there are no keys.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}
