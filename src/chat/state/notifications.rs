//! Passes new messages and escalations on to inboxes and pages.

use super::State;
use crate::chat::alerts::escalations::Escalation;
use crate::chat::applied::{EventLocation, EventLocations};
use crate::chat::delivery::pages::{Call, Readers};
use crate::chat::unread::sender::Poster;

impl State {
    /// Calls the readers and the responsible users, for a message that has opened, worsened or repeated an alert.
    pub(super) fn page(&mut self, poster: Poster, location @ (room, _, seq): EventLocation, priority: u8) {
        if !self.env.has_paging() {
            return;
        }
        let id = (room, self.alerts.start_of(room, seq).unwrap_or(seq));
        let responsible = self.alerts.responsible(access!(self), id);
        let Some((owner, item)) = self.unread.notify_responsible(access!(self), poster, location, &responsible) else {
            return;
        };
        if let Poster::Cluster(owner) = poster {
            self.alerts.set_sender(id, owner);
        }

        // The notice about missed pages passes the administrators' mutes.
        let readers = if let Poster::Urgent(_) = poster { Readers::All } else { Readers::Unmuted };
        let call = Call::new(&self.env, (self.env.clock.lamport, item), priority, (responsible, readers));
        self.destinations.call(page_inputs!(self), (id, owner), call);
    }

    /// Escalates an alert if that is still due.
    pub(super) fn escalate(&mut self, escalation: &Escalation, events: &mut EventLocations) {
        let Escalation { alert: id @ (room, _), seq, .. } = *escalation;
        let Some((priority, recipients)) = self.alerts.check_escalation(access!(self), escalation) else { return };
        let Some(location) = self.rooms.append_message(room, events) else { return };
        self.messages.add_quote(&self.env, room.at(seq), location.2);
        self.alerts.record_escalation(&self.env, id, location.2);
        let owner = self.alerts.sender_of(id);
        let item =
            self.unread.notify_escalation(access!(self), &self.alerts, location, (owner, seq), recipients.as_deref());
        let audience = recipients.map_or((Vec::new(), Readers::All), |accounts| (accounts, Readers::None));
        let call = Call::new(&self.env, (self.env.clock.lamport, item), priority, audience);
        self.destinations.call(page_inputs!(self), (id, owner), call);
    }
}
