//! Collects the read markers of this server's clients, and proposes them in batches.

use std::collections::BTreeMap;

use super::context::Context;
use super::view::View;
use crate::chat::accounts::Principal;
use crate::chat::command::{Command, ServerCommand};
use crate::limits;
use crate::model::Scope;
use crate::types::{AccountId, ConnId, RoomId, Seq, Tick};

/// The read markers that are not applied yet.
#[derive(Clone, Debug, Default)]
pub(super) struct PendingMarkers {
    pending: BTreeMap<(AccountId, RoomId), Seq>,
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

    /// Keeps a marker for the next batch, unless too many are waiting.
    pub fn insert(&mut self, now: Tick, account: AccountId, room: RoomId, seq: Seq) {
        if self.pending.len() < limits::READ_MARKERS_MAX {
            let marker = self.pending.entry((account, room)).or_default();
            *marker = (*marker).max(seq);
            self.due.get_or_insert(now.after(limits::READ_MARKERS_INTERVAL));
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

    /// Proposes the pending read markers. They are proposed again at intervals until they are applied.
    pub fn propose(&mut self, cx: &mut Context<'_>) {
        if self.due.is_none_or(|at| cx.now.tick < at) {
            return;
        }
        let state = &cx.state;
        // Clamp markers to the room's last message.
        self.pending.retain(|(account_id, room), seq| {
            *seq = (*seq).min(state.room(*room).map_or(Seq(0), |room| room.seq));
            // Drop markers that the state machine would ignore. Otherwise they would be proposed forever.
            let is_storable =
                state.accounts().get(*account_id).is_some() && state.read_markers().has_share(*account_id, *room);
            // A marker at 0 makes the first messages of an empty room count as unread.
            is_storable && state.room(*room).is_some() && state.read_markers().of(*account_id, *room) < Some(*seq)
        });
        let markers: Vec<_> = self.pending.iter().map(|((account_id, room), seq)| (*account_id, *room, *seq)).collect();
        for markers in markers.chunks(limits::READ_MARKERS_PER_COMMAND) {
            cx.output.push_command(&Command::Server(ServerCommand::Seen { marks: markers.to_vec() }));
        }
        self.due = (!self.pending.is_empty()).then(|| cx.now.tick.after(limits::READ_MARKERS_INTERVAL));
    }
}
