//! Snapshot records for what unread counts need besides the read markers.

use serde::{Deserialize, Serialize};

use super::super::own_messages::Run;
use super::super::shares::Entry;
use super::super::state::State;
use super::super::thread_replies::ReplyKey;
use crate::types::{AccountId, FeatureLevel, LogIndex, RoomId, Seq};

/// The order of variants and fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum UnreadRecord {
    LastPost(RoomId, LogIndex),
    EvictedMarker(RoomId, Seq),
    EvictedAccount(AccountId),
    OwnMessages((RoomId, AccountId), Entry<Vec<Run>>),
    /// Whether the reply is unread, and its rank.
    ThreadReply(ReplyKey, bool, u64),
}

impl UnreadRecord {
    pub fn all(state: &State) -> impl Iterator<Item = UnreadRecord> {
        let markers = &state.read_markers;
        let used = state.rooms_after(RoomId(0)).filter(|room| room.last_post > LogIndex(0));
        used.map(|room| UnreadRecord::LastPost(room.id, room.last_post))
            .chain(markers.evicted.iter().map(|(room, seq)| UnreadRecord::EvictedMarker(*room, *seq)))
            .chain(markers.evicted_accounts.iter().copied().map(UnreadRecord::EvictedAccount))
            .chain(markers.own.table.iter().map(|(key, entry)| UnreadRecord::OwnMessages(key, entry)))
            .chain(markers.replies.table.iter().map(|(key, it)| UnreadRecord::ThreadReply(key, it.value, it.rank)))
    }

    /// Returns `None` if the record is invalid.
    pub fn restore(self, state: &mut State) -> Option<()> {
        let markers = &mut state.read_markers;
        match self {
            _ if state.level < FeatureLevel::AGING => None,
            UnreadRecord::LastPost(room, index) => {
                let room = state.rooms.get_mut(room)?;
                (room.last_post < index && index <= state.applied).then(|| room.last_post = index)
            }
            UnreadRecord::EvictedMarker(room, seq) => {
                (seq <= state.rooms.get(room)?.seq && markers.evicted.insert(room, seq).is_none()).then_some(())
            }
            UnreadRecord::EvictedAccount(account) => {
                markers.evicted_accounts.insert(state.accounts.get(account)?.id).then_some(())
            }
            UnreadRecord::OwnMessages(key @ (room, account), entry) => {
                state.accounts.get(account)?;
                markers.own.restore(key, entry, state.rooms.get(room)?.seq)
            }
            UnreadRecord::ThreadReply(key, is_unread, rank) => {
                (rank <= state.applied.0).then(|| markers.replies.insert(key, is_unread, rank))
            }
        }
    }
}
