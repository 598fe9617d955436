//! Passes new messages and escalations on to inboxes and pages.

use super::State;
use crate::chat::alerts::steps::Escalation;
use crate::chat::applied::{EventLocation, EventLocations};
use crate::chat::delivery::calls::{CalledAlert, Callees, Rating};
use crate::chat::delivery::pages::{Call, CallCause, Readers};
use crate::chat::env::Owner;
use crate::chat::unread::sender::Poster;
use crate::types::RoomId;

impl State {
    /// Calls the readers and the responsible users, for a message that has opened, worsened or repeated an alert.
    pub(super) fn page(&mut self, poster: Poster, location @ (room, _, seq): EventLocation, rating: Rating) {
        if !self.env.has_paging() {
            return;
        }
        let id = (room, self.alerts.start_of(room, seq).unwrap_or(seq));
        // A notice about some members of a group leaves the alert's rating as it is.
        let threshold = self.alerts.table().get(id).map_or(rating.threshold, |it| self.alerts.threshold_of(room, it));
        let rating = Rating { threshold, ..rating };
        let responsible = self.alerts.responsible(access!(self), id);
        let Some((owner, item)) = self.unread.notify_responsible(access!(self), poster, location, &responsible) else {
            return;
        };
        if let Poster::Cluster(owner) = poster {
            self.alerts.set_sender(id, owner);
        }

        // The notice about missed pages passes the administrators' mutes.
        let readers = if let Poster::Urgent(_) = poster { Readers::All } else { Readers::Unmuted };
        let callees = Callees { accounts: responsible, readers };
        let call = Call::new(&self.env, (self.env.clock.lamport, item), rating, callees, CallCause::Unanswered);
        let identity = self.messages.versions().get(room.at(seq)).map(|version| version.key);
        self.destinations.call(page_inputs!(self), CalledAlert { id, owner, identity }, call);
        if self.destinations.pages().of(id).is_some_and(|(_, page)| page.deadline.is_some()) {
            self.alerts.hint_at_threshold(id);
        }
    }

    /// Escalates an alert if that is still due.
    pub(super) fn escalate(&mut self, escalation: &Escalation, events: &mut EventLocations) {
        let Escalation { alert: id @ (room, _), seq, .. } = *escalation;
        let Some(step) = self.alerts.check_escalation(access!(self), escalation) else { return };
        let Some(rating) = self.alerts.table().get(id).map(|alert| Rating::of(&self.alerts, room, alert)) else {
            return;
        };
        let Some(location) = self.rooms.append_message(room, events) else { return };
        self.messages.add_quote(&self.env, room.at(seq), location.2);
        self.alerts.record_escalation(&self.env, id, location.2, &step);
        let owner = self.alerts.sender_of(id);
        let item = self.unread.notify_escalation(
            access!(self),
            &self.alerts,
            location,
            (owner, seq),
            step.recipients.as_deref(),
        );
        let readers = if step.recipients.is_some() { Readers::None } else { Readers::All };
        let callees = Callees { accounts: step.recipients.unwrap_or_default(), readers };
        let call = Call::new(&self.env, (self.env.clock.lamport, item), rating, callees, CallCause::MoreUrgent);
        self.destinations.call(page_inputs!(self), CalledAlert { id, owner, identity: None }, call);
    }
}

/// Records that a room is told of missed pages, and makes their alerts escalate. Returns who has sent one of them, or `None`
/// if no notice is due.
pub(super) fn accept_missed_pages(state: &mut State, room: RoomId, until_ms: u64) -> Option<Owner> {
    let State { env, alerts, destinations, .. } = state;
    let missed = destinations.accept_notice(env, room, until_ms)?;
    // While delivery is paused, the next step would reach no one either.
    if env.has_paging_policies() && !env.is_delivery_paused() {
        missed.unreached.into_iter().for_each(|(alert, unreached)| alerts.start_miss(env, alert, unreached));
    }
    Some(missed.owner)
}
