//! Applies the operations of sessions in sequence, and dispatches them.

use super::State;
use super::audit::AuditEntry;
use crate::chat::accounts::Principal;
use crate::chat::applied::{EventLocation, EventLocations, OperationStatus, Reply};
use crate::chat::env::Stamp;
use crate::chat::messages::replies::{ThreadReply, named_thread};
use crate::chat::operation::{Author, OperationContext, OperationView, Recall};
use crate::chat::unread::following::implied_followers;
use crate::model::{AlertChange, ErrorCode, Operation, OperationHeader, Outcome, PersonalChange, wrapper};
use crate::types::ClientSeq;

impl State {
    pub(super) fn apply_operation(
        &mut self,
        stamp: &Stamp,
        mut operation: OperationView<'_>,
        events: &mut EventLocations,
    ) -> Reply {
        operation.recall.take_if(|_| !self.env.recalls());
        let status = self.apply_in_sequence(stamp, operation.head, Ok(&operation), events);
        Reply::Act { session: operation.head.session, seq: operation.head.seq, fate: status }
    }

    /// Consumes the sequence number of an operation that was rejected at admission.
    pub(super) fn skip_operation(&mut self, head: &OperationHeader, code: ErrorCode) -> Reply {
        let status = self.apply_in_sequence(&Stamp::default(), head, Err(code), &mut EventLocations::default());
        Reply::Act { session: head.session, seq: head.seq, fate: status }
    }

    /// Applies an operation if it is next in its session's sequence. An error is that of its admission.
    fn apply_in_sequence(
        &mut self,
        stamp: &Stamp,
        head: &OperationHeader,
        admitted: Result<&OperationView<'_>, ErrorCode>,
        events: &mut EventLocations,
    ) -> OperationStatus {
        let id = head.session;
        self.sessions.touch(&self.env, &self.accounts, id);
        if let Some(status) = self.sessions.check_sequence(head) {
            return status;
        }
        let is_first_post = head.seq == ClientSeq(1) && id.0 == self.env.new_id();
        if is_first_post && !self.sessions.begin_first_post(&self.env, id) {
            return OperationStatus::Forgotten;
        }
        let Some(session) = self.sessions.get(id) else { return OperationStatus::Forgotten };
        let principal = self.accounts.principal(&session.key, self.env.clock.time_ms);
        let author = Author::of(&self.accounts, principal, session);
        let operation = admitted.and_then(|it| self.access().check_operation((session, principal), it).map(|()| it));
        // The session of a bot's HTTP posts outlasts them, so only its operations tell when it was last used.
        if matches!(principal, Principal::Bot(..))
            && self.env.has_ownership()
            && !operation.is_ok_and(|it| *it.act == Operation::Close)
        {
            self.accounts.mark_used(&session.key, self.env.clock.time_ms);
        }
        let result = match operation {
            Ok(&operation) => {
                self.apply_permitted(&mut OperationContext { operation, session: id, author, stamp, events })
            }
            Err(code) => Some(Err(code)),
        };
        // A gap makes the client resend the operation, so that admission finds its facts again.
        let Some(result) = result else { return OperationStatus::Gap { expected: head.seq } };
        self.messages.evict_versions();
        let mut outcome = result.unwrap_or_else(Outcome::Refused);
        self.access().name_room(id, &mut outcome);
        self.sessions.record_outcome(id, outcome.clone());
        OperationStatus::Outcome(outcome)
    }

    /// Applies an operation that has passed the session and permission checks. Returns `None`, and changes nothing, if the
    /// facts from its admission are missing or outdated.
    fn apply_permitted(&mut self, cx: &mut OperationContext<'_>) -> Option<Result<Outcome, ErrorCode>> {
        let operation = cx.operation;
        if self.readmission().needs_readmission(&operation)
            || self.alerts.lacks_next_run(operation.act)
            || self.alerts.lacks_zone(operation.act)
        {
            return None;
        }
        let reply = self.messages.thread_reply(access!(self), &operation).ok()?;
        if let Some(Recall { target: Some(target), .. }) = operation.recall {
            self.messages.restore_versions(access!(self), operation.act, cx.author.owner, target);
        }
        let audit_entry = AuditEntry::prepare(self, cx);
        let result = self.execute(cx);
        if let (Some(entry), Ok(_)) = (audit_entry, &result) {
            entry.write(self, cx);
        }
        if let (Some((root, span)), Ok(_)) = (operation.recall.and_then(Recall::span), &result)
            && let Some(named) = named_thread(self.access(), &operation).filter(|named| root <= named.seq)
        {
            let alert_start = |seq| self.alerts.start_of(named.room, seq);
            self.messages.add_thread_span(&self.env, (named.room.at(root), cx.author.owner), span, alert_start);
        }
        if let (Some(reply), &[location]) = (reply, &cx.events[..]) {
            add_reply(self, cx, location, reply);
        }
        Some(result)
    }

    fn execute(&mut self, cx: &mut OperationContext<'_>) -> Result<Outcome, ErrorCode> {
        let id = cx.session;
        match cx.operation.act {
            Operation::Post { room, dedup, .. }
            | Operation::Notify { room, dedup, .. }
            | Operation::Report { room, dedup, .. } => self.post(cx, *room, *dedup),
            wrapper!() => Err(ErrorCode::Malformed),
            Operation::ReserveFile { room, size, dedup } => {
                self.files.reserve(access!(self), &self.messages, cx, *room, *size, *dedup)
            }
            Operation::PostFile { .. } => self.post_file(cx),
            Operation::CancelFile { file } => {
                self.files.cancel(&self.sessions, id, *file);
                Ok(Outcome::Done)
            }
            Operation::SetNotificationLevel { room, level } => {
                self.unread.set_notification_level(access!(self), id, *room, *level)
            }
            Operation::SetEscalation { room, after_ms, users } => {
                let steps = Vec::from_iter((!users.is_empty()).then(|| (*after_ms, users.clone())));
                self.configure_alerts(cx, *room, &AlertChange::Escalation { steps, repeat_ms: None })
            }
            Operation::ConfigureAlerts { room, change } => self.configure_alerts(cx, *room, change),
            Operation::Personal { change } => self.change_personal(cx, change),
            Operation::Ping { room, ping } => self.alerts.ping(access!(self), &self.messages, cx, *room, ping),
            Operation::Create { room, or_find } => self.create(cx, room, *or_find),
            Operation::Join { room } => {
                let room = self.access().room_to_join(id, room)?;
                self.sessions.join(&mut self.rooms, id, room, cx.events)
            }
            Operation::Leave { room } => {
                let is_visible = self.access().is_visible_to(id, *room);
                self.sessions.leave(&mut self.rooms, id, (*room, is_visible), cx.events)
            }
            Operation::Topic { room, text } => {
                let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
                self.rooms.set_topic((*room, session.is_in(*room)), text, cx.events)
            }
            Operation::Rename { name } => {
                self.sessions.rename(&self.env, &self.accounts, &mut self.rooms, id, name, cx.events)
            }
            Operation::Gather { name, people: members } => self.create_private_room(cx, name.as_ref(), members),
            Operation::Place { room, person: user, standing: role } => self.set_role(cx, *room, user, *role),
            Operation::Change { room, change } => self.change_room(cx, *room, change),
            Operation::Amend { room, seq, amendment } => self.amend(cx, room.at(*seq), amendment),
            Operation::Close => {
                self.sessions.close(&mut self.rooms, id, Some(cx.events));
                self.files.remove_uploads_of(id);
                Ok(Outcome::Done)
            }
        }
    }

    fn change_personal(&mut self, cx: &OperationContext<'_>, change: &PersonalChange) -> Result<Outcome, ErrorCode> {
        let account = self.access().account_of(cx.session)?;
        match *change {
            PersonalChange::Follow { room, thread, is_on } => {
                self.rooms.check_message(room, thread)?;
                let root = cx.operation.recall.and_then(|recall| recall.thread.as_ref()).map_or(thread, |it| it.root);
                self.messages.follow_thread(&self.env, account, room.at(root), is_on)?;
                if !is_on {
                    self.unread.mark_thread_read((room, account), root);
                }
            }
            PersonalChange::MarkUnread { room, seq } => {
                self.rooms.check_message(room, seq)?;
                self.unread.mark_unread(access!(self), account, room, seq);
            }
            PersonalChange::ReadReplies { room, ref replies } => {
                self.unread.mark_replies_read(account, room, replies);
                for &seq in replies {
                    self.unread.mark_seen(access!(self), &self.messages, account, room.at(seq));
                }
            }
            PersonalChange::UnreadReplies { room, thread, ref replies } => {
                self.rooms.check_message(room, thread)?;
                for &reply in replies {
                    let root = self.messages.thread_root(room, reply).unwrap_or(thread);
                    self.unread.mark_reply_unread(&self.messages, (room, account), (reply, root));
                }
            }
            PersonalChange::Star { room, is_on } => self.unread.set_star(access!(self), account, room, is_on)?,
            PersonalChange::FullName(ref name) => self.accounts.set_full_name(account, name)?,
        }
        Ok(Outcome::Done)
    }
}

/// Adds a reply that was just posted to its thread, and notifies the followers.
fn add_reply(state: &mut State, cx: &OperationContext<'_>, location: EventLocation, reply: ThreadReply) {
    let ((room, _, seq), root) = (location, reply.root());
    if state.env.tracks_unread() {
        let mut added = implied_followers(&state.env, (&state.messages, &state.alerts, &state.unread), room.at(root));
        added.extend(state.unread.inbox().mentioned_in(room, seq));
        state.messages.add_followers(access!(state), room.at(root), added);
    }
    let followers = state.messages.add_reply(access!(state), cx, room.at(seq), reply);
    state.unread.notify_followers(
        access!(state),
        &state.messages,
        &state.alerts,
        cx.session,
        location,
        (root, &followers),
    );
}
