//! Queues what an account change means for a room, until the leader posts it. The change's own log entry cannot have that
//! text, because it depends on the state in which the entry is applied.

use serde::{Deserialize, Serialize};

use super::Alerts;
use super::cluster_notice::{ClusterNotice, NoticeCause};
use crate::chat::access::Access;
use crate::chat::operation::Mentions;
use crate::limits;
use crate::types::{Lamport, RoomId};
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

impl Alerts {
    /// Queues a notice. A command can have one per room.
    pub(in crate::chat) fn announce(&mut self, access: Access<'_>, room: RoomId, mut announcement: Announcement) {
        if access.rooms.get(room).is_some_and(|room| !room.is_archived()) {
            announcement.text = shorten(&announcement.text, limits::ANNOUNCEMENT_BYTES_MAX);
            self.queue_announcement((room, access.env.clock.lamport), announcement);
        }
    }

    pub(super) fn queue_announcement(&mut self, id @ (room, _): (RoomId, Lamport), announcement: Announcement) {
        self.announcements.insert(id, announcement);
        let mut queued = self.announcements.range((room, Lamport(0))..=(room, Lamport(u64::MAX)));
        if let Some((&oldest, _)) = queued.nth_back(limits::ANNOUNCEMENTS_PER_ROOM_MAX) {
            self.announcements.remove(&oldest);
        }
    }

    pub(super) fn due_announcements(&self) -> impl Iterator<Item = ClusterNotice> {
        self.announcements.iter().map(|((room, id), Announcement { text, mentions })| {
            ClusterNotice::plain(*room, NoticeCause::Announcement(*id, mentions.clone()), ANNOUNCER, text.clone())
        })
    }
}
