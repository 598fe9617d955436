//! Queues what a change means for a room or for the audit log, until the leader posts it. The change's own log entry cannot have that
//! text, because it depends on the state in which the entry is applied.

use serde::{Deserialize, Serialize};

use super::Alerts;
use super::cluster_notice::{ClusterNotice, NoticeCause};
use crate::chat::access::Access;
use crate::chat::operation::Mentions;
use crate::chat::rooms::own_rooms::AUDIT_ROOM;
use crate::limits;
use crate::types::{FeatureLevel, Lamport, RoomId};
use crate::util::text::truncate::shorten;

/// The author of the notices and of the releases of alerts. No user can have this name.
pub(in crate::chat) const ANNOUNCER: &str = "account changes";

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct Announcement {
    pub text: String,
    /// At most one account.
    pub mentions: Mentions,
}

impl Announcement {
    pub fn plain(text: String) -> Announcement {
        Announcement { text, mentions: Mentions::default() }
    }

    /// Creates one that reaches the inbox of every reader.
    pub fn for_everyone(text: &str) -> Announcement {
        Announcement { text: format!("@all {text}"), mentions: Mentions { accounts: Vec::new(), everyone: true } }
    }
}

impl Alerts {
    /// Queues an entry of the audit log. Without that room, no account has ever been changed or used to log in.
    pub(in crate::chat) fn audit(&mut self, access: Access<'_>, announcement: Announcement) {
        if let Some(room) = access.accounts.audit_room() {
            self.announce(access, room, announcement);
        }
    }

    /// Queues a notice. A command can have one per room.
    pub(in crate::chat) fn announce(&mut self, access: Access<'_>, room: RoomId, mut announcement: Announcement) {
        if access.rooms.get(room).is_some_and(|room| !room.is_archived()) {
            announcement.text = shorten(&announcement.text, limits::ANNOUNCEMENT_BYTES_MAX);
            self.queue_announcement(access, (room, access.env.clock.lamport), announcement);
        }
    }

    pub(super) fn queue_announcement(
        &mut self,
        access: Access<'_>,
        id @ (room, _): (RoomId, Lamport),
        announcement: Announcement,
    ) {
        let is_audit = access.env.level >= FeatureLevel::ROOM_AUDIT
            && access.rooms.named(AUDIT_ROOM).is_some_and(|it| it.id == room);
        let max = if is_audit { limits::AUDIT_ANNOUNCEMENTS_MAX } else { limits::ANNOUNCEMENTS_PER_ROOM_MAX };
        self.announcements.insert(id, announcement);
        let mut queued = self.announcements.range((room, Lamport(0))..=(room, Lamport(u64::MAX)));
        if let Some((&oldest, _)) = queued.nth_back(max) {
            self.announcements.remove(&oldest);
        }
    }

    pub(super) fn due_announcements(&self) -> impl Iterator<Item = ClusterNotice> {
        self.announcements.iter().map(|((room, id), Announcement { text, mentions })| {
            ClusterNotice::plain(*room, NoticeCause::Announcement(*id, mentions.clone()), ANNOUNCER, text.clone())
        })
    }
}
