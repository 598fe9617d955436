//! Collects the read markers of this server's clients, and proposes them in batches.

use std::collections::BTreeMap;

use super::context::Context;
use super::view::View;
use crate::chat::accounts::Principal;
use crate::chat::command::{Command, ServerCommand};
use crate::limits;
use crate::model::Scope;
use crate::types::{AccountId, ConnId, RoomId, Seq, Tick};

type Markers = BTreeMap<(AccountId, RoomId), Seq>;

/// The read markers that are not applied yet.
#[derive(Clone, Debug, Default)]
pub(super) struct PendingMarkers {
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
    pub fn insert(&mut self, now: Tick, account: AccountId, room: RoomId, seq: Seq) {
        let key = (account, room);
        let before = self.proposed.remove(&key).or_else(|| self.unsent.remove(&key));
        if self.unsent.len() + self.proposed.len() < limits::READ_MARKERS_MAX {
            self.unsent.insert(key, seq.max(before.unwrap_or_default()));
            self.due.get_or_insert(now.after(limits::READ_MARKERS_INTERVAL));
        }
    }

    pub fn discard(&mut self, account: AccountId, room: RoomId) {
        self.unsent.remove(&(account, room));
        self.proposed.remove(&(account, room));
    }

    /// Forgets the markers that a command has stored. The state may already have evicted them at the next batch.
    pub fn on_applied(&mut self, markers: &[(AccountId, RoomId, Seq)]) {
        for &(account, room, seq) in markers {
            if self.proposed.get(&(account, room)).is_some_and(|proposed| *proposed <= seq) {
                self.proposed.remove(&(account, room));
            }
        }
    }

    /// Records the marker of a connection's account, if it may read the room. A read-only token changes nothing.
    pub fn record(&mut self, view: &View, conn: ConnId, room: RoomId, seq: Seq) {
        if let Principal::Account(account, reach) = view.principal_of(conn)
            && reach.scope > Scope::Read
            && view.readable_room(conn, room).is_some()
        {
            self.insert(view.now.tick, account.id, room, seq);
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
        let markers = std::mem::take(&mut self.unsent).into_iter().filter_map(|((account, room), seq)| {
            let seq = seq.min(state.room(room)?.seq);
            // A marker at 0 makes the first messages of an empty room count as unread.
            let is_new = state.read_markers().of(account, room) < Some(seq)
                || state.read_markers().late_mentions_in(account, room).any(|mention| mention <= seq);
            (is_new && state.accepts_marker(account, room, seq)).then_some((account, room, seq))
        });
        let markers: Vec<_> = markers.collect();
        self.proposed.extend(markers.iter().map(|&(account, room, seq)| ((account, room), seq)));
        for markers in markers.chunks(limits::READ_MARKERS_PER_COMMAND) {
            cx.output.push_command(&Command::Server(ServerCommand::Seen { marks: markers.to_vec() }));
        }
        if !self.proposed.is_empty() {
            self.due.get_or_insert(cx.now.tick.after(limits::READ_MARKERS_INTERVAL));
        }
    }
}
