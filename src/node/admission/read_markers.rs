//! Collects the read markers of this server's clients, and proposes them in batches.

use std::collections::BTreeMap;

use crate::chat::accounts::Principal;
use crate::chat::command::{Command, ServerCommand};
use crate::limits;
use crate::model::Scope;
use crate::node::{Context, View};
use crate::types::{AccountId, ConnId, FeatureLevel, RoomId, Seq, Tick};

/// The key starts with whether the marker skips the replies that stay in their threads.
type Markers = BTreeMap<(bool, AccountId, RoomId), Seq>;

/// The read markers that are not applied yet.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct PendingMarkers {
    unsent: Markers,
    proposed: Markers,
    due: Option<Tick>,
}

impl PendingMarkers {
    pub fn deadline(&self) -> Option<Tick> {
        self.due
    }

    /// Moves the next batch forward, because the user may reconnect to another server.
    pub fn on_disconnect(&mut self, now: Tick) {
        self.due = self.due.min(Some(now.after(limits::READ_MARKERS_DISCONNECT_DELAY)));
    }

    /// Keeps a marker for the next batch. Too many are waiting only if the cluster does not commit them.
    pub fn insert(&mut self, now: Tick, key: (bool, AccountId, RoomId), seq: Seq) {
        let before = self.proposed.remove(&key).or_else(|| self.unsent.remove(&key));
        if self.unsent.len() + self.proposed.len() < limits::READ_MARKERS_MAX {
            self.unsent.insert(key, seq.max(before.unwrap_or_default()));
            self.due.get_or_insert(now.after(limits::READ_MARKERS_INTERVAL));
        }
    }

    pub fn discard(&mut self, account: AccountId, room: RoomId) {
        for key in [(false, account, room), (true, account, room)] {
            self.unsent.remove(&key);
            self.proposed.remove(&key);
        }
    }

    /// Forgets the markers that a command has stored. The state may already have evicted them at the next batch.
    pub fn on_applied(&mut self, markers: &[(AccountId, RoomId, Seq)]) {
        for &(account, room, seq) in markers {
            for key in [(false, account, room), (true, account, room)] {
                if self.proposed.get(&key).is_some_and(|proposed| *proposed <= seq) {
                    self.proposed.remove(&key);
                }
            }
        }
    }

    /// Records the marker of a connection's account, if it may read the room. A read-only token changes nothing.
    pub fn record(&mut self, view: &View, conn: ConnId, (room, seq): (RoomId, Seq), skips_replies: bool) {
        if let Principal::Account(account, reach) = view.principal_of(conn)
            && reach.scope > Scope::Read
            && view.readable_room(conn, room).is_some()
        {
            let skips_replies = skips_replies && view.state.level() >= FeatureLevel::THREADS;
            self.insert(view.now.tick, (skips_replies, account.id, room), seq);
        }
    }

    /// Proposes the pending read markers at intervals until they are applied, and new ones as soon as they fill a command.
    pub fn propose(&mut self, cx: &mut Context<'_>) {
        if self.due.take_if(|at| *at <= cx.now.tick).is_some() {
            self.unsent.append(&mut self.proposed);
        } else if self.unsent.len() < limits::READ_MARKERS_PER_COMMAND {
            return;
        }
        let state = &cx.state;
        let markers =
            std::mem::take(&mut self.unsent).into_iter().filter_map(|(key @ (skips_replies, account, room), seq)| {
                let seq = seq.min(state.room(room)?.seq);
                // A marker at 0 makes the first messages of an empty room count as unread.
                let is_new = state.read_markers().of(account, room) < Some(seq)
                    || state.read_markers().late_mentions_in(account, room).any(|mention| mention <= seq)
                    || (!skips_replies && state.read_markers().has_unread_reply_near(account, room, seq));
                (is_new && state.unread().accepts_marker(state.access(), account, room, seq)).then_some((key, seq))
            });
        let markers: Vec<_> = markers.collect();
        self.proposed.extend(markers.iter().copied());
        let kinds = markers.chunk_by(|((one, ..), _), ((next, ..), _)| one == next);
        for markers in kinds.flat_map(|markers| markers.chunks(limits::READ_MARKERS_PER_COMMAND)) {
            let ((skips_replies, ..), _) = markers[0];
            let marks = markers.iter().map(|&((_, account, room), seq)| (account, room, seq)).collect();
            let command =
                if skips_replies { ServerCommand::SeenInTimeline { marks } } else { ServerCommand::Seen { marks } };
            cx.output.push_command(&Command::Server(command));
        }
        if !self.proposed.is_empty() {
            self.due.get_or_insert(cx.now.tick.after(limits::READ_MARKERS_INTERVAL));
        }
    }
}
