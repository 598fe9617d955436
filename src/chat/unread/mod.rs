//! What each account has read and is notified of: read markers, mentions, inboxes, notification levels and stars.

mod baselines;
pub(crate) mod following;
pub(crate) mod inbox;
mod late_mentions;
pub(crate) mod levels;
mod list_table;
pub(super) mod marker_table;
mod marking;
pub(super) mod notifications;
pub(super) mod own_messages;
pub(crate) mod read_markers;
mod seen_messages;
pub(crate) mod selection;
pub(super) mod sender;
mod snapshot;
mod stars;
pub(crate) mod summary;
pub(super) mod thread_replies;
pub(super) mod unread_replies;

use self::baselines::Baselines;
use self::inbox::Inbox;
use self::levels::NotificationTable;
use self::read_markers::ReadMarkers;
use self::stars::Stars;
use crate::chat::access::Access;
use crate::chat::applied::EventLocation;
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::config::Capacity;
use crate::limits;
use crate::model::{ErrorCode, NotificationLevel, Outcome};
use crate::types::{AccountId, FeatureLevel, Lamport, LogIndex, RoomId, Seq, SessionId};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Unread {
    markers: ReadMarkers,
    baselines: Baselines,
    inbox: Inbox,
    levels: NotificationTable,
    stars: Stars,
    /// What the current command has evicted from the inbox. Empty between commands.
    evicted_items: Vec<(usize, Lamport)>,
}

impl Unread {
    pub fn markers(&self) -> &ReadMarkers {
        &self.markers
    }

    pub fn inbox(&self) -> &Inbox {
        &self.inbox
    }

    pub fn levels(&self) -> &NotificationTable {
        &self.levels
    }

    pub fn stars(&self) -> &Stars {
        &self.stars
    }

    pub(super) fn set_star(
        &mut self,
        access: Access<'_>,
        account: AccountId,
        room: RoomId,
        is_on: bool,
    ) -> Result<(), ErrorCode> {
        if is_on {
            return self.stars.add(access, account, room);
        }
        self.stars.remove(account, room);
        Ok(())
    }

    pub(super) fn set_notification_level(
        &mut self,
        access: Access<'_>,
        id: SessionId,
        room: RoomId,
        level: Option<NotificationLevel>,
    ) -> Result<Outcome, ErrorCode> {
        let account = access.account_of(id)?;
        if level.is_some() {
            self.levels.check_share(account, room, access.env.capacity(Capacity::NotificationLevels))?;
        }
        self.levels.set_level(account, room, level);
        Ok(Outcome::Done)
    }

    /// Chooses the seed of the inbox topics. By then the digest covers the random ticket of an account change.
    pub(super) fn seed_topics(&mut self, access: Access<'_>, digest: u64) {
        if self.inbox.topic_seed == 0 && access.env.has_notifications() && !access.accounts.is_unused() {
            self.inbox.topic_seed = digest | 1;
        }
    }

    /// Makes the messages among a command's events count for the accounts that have never opened their rooms.
    pub(super) fn add_events(&mut self, access: Access<'_>, events: &[EventLocation]) {
        for &(room, _, seq) in events.iter().filter(|(.., seq)| *seq > Seq(0)) {
            self.baselines.add_message(access, room, seq);
        }
    }

    /// Migrates the unread replies to feature level 9.
    pub(super) fn start_tracking(&mut self, access: Access<'_>, messages: &Messages) {
        for ((room, account, seq), entry) in std::mem::take(&mut self.markers.replies).table.iter() {
            if entry.value && messages.is_thread_only(room, seq) && access.accounts.get(account).is_some() {
                self.markers.unread_replies.add((room, account), (seq, messages.leading_to_thread(room, seq)));
            }
        }
    }

    /// Returns the table and id of an item that the current command has evicted from the inbox.
    pub(super) fn take_evicted_item(&mut self) -> Option<(usize, Lamport)> {
        self.evicted_items.pop()
    }

    /// Removes a batch of the inbox items whose events retention has removed.
    pub(super) fn prune_trimmed(&mut self, trimmed: LogIndex) {
        self.inbox.prune(trimmed);
    }

    pub(super) fn forget_account(&mut self, account: AccountId) {
        self.markers.forget_account(account);
        self.levels.forget_account(account);
        self.stars.forget_account(account);
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        self.markers.forget_room(room);
        self.baselines.table.change(room, Vec::clear);
        self.levels.forget_room(room);
        self.stars.forget_room(room);
    }

    /// Returns the number of read markers that count against a limit at which new ones are rejected.
    pub(super) fn limited_markers(&self, env: &Env) -> usize {
        if env.level < FeatureLevel::AGING { self.markers.table.len() } else { 0 }
    }

    /// Returns the limit on notification levels at which some account would be rejected now.
    pub(super) fn level_demand(&self) -> usize {
        let shares = self.levels.counts.iter().map(|(_, count)| count * limits::SHARE_DIVISOR);
        shares.fold(self.levels.level_count(), usize::max)
    }

    /// Returns the name, size and capacity of the tables that evict old entries.
    pub(super) fn cache_usage(&self) -> [(&'static str, usize, usize); 8] {
        let [personal, urgent, ordinary] = self.inbox.sizes();
        [
            ("read_markers", self.markers.table.evictable(), limits::EVICTABLE_MARKERS_MAX),
            ("unread_baselines", self.baselines.table.len(), limits::UNREAD_BASELINES_MAX),
            ("unread_replies", self.markers.unread_replies.table.len(), limits::UNREAD_REPLIES_MAX),
            ("seen_messages", self.markers.seen.table.len(), limits::SEEN_MESSAGES_MAX),
            ("own_messages", self.markers.own.table.len(), limits::OWN_MESSAGE_ROOMS_MAX),
            ("inbox_personal", personal, limits::INBOX_PERSONAL_MAX),
            ("inbox_urgent", urgent, limits::INBOX_SHARED_MAX),
            ("inbox_ordinary", ordinary, limits::INBOX_SHARED_MAX),
        ]
    }
}
