//! Posts and amends messages, and passes them on to files, alerts and inboxes.

use std::borrow::Cow;

use super::State;
use super::notifications::accept_missed_pages;
use crate::chat::alerts::cluster_notice::{ClusterNotice, NoticeCause};
use crate::chat::alerts::tracking::{Responder, SourceFacts, Urgency};
use crate::chat::applied::EventLocations;
use crate::chat::authors::Authorship;
use crate::chat::delivery::calls::Rating;
use crate::chat::delivery::take_links::{LinkedAlert, LinkedTake};
use crate::chat::env::{Owner, Stamp};
use crate::chat::messages::dedup::PostedMessage;
use crate::chat::messages::reminders::Reminder;
use crate::chat::messages::thread_spans::AlertStep;
use crate::chat::operation::{Author, ON_CALL, OperationContext, Recall, Target, mentions_in};
use crate::chat::rooms::own_rooms::HEALTH_ROOM;
use crate::chat::unread::following::thread_of_taken;
use crate::chat::unread::sender::Poster;
use crate::model::{
    AlertChange, Amendment, Attachment, ErrorCode, IdempotencyKey, Notice, Operation, Outcome, Report, Slot,
};
use crate::types::{AccountId, FeatureLevel, Lamport, MessageRef, RoomId, SessionId};

impl State {
    /// Appends a message to a room, or finds the one that was posted with the same idempotency key.
    pub(super) fn post(
        &mut self,
        cx: &mut OperationContext<'_>,
        room: RoomId,
        dedup: Option<IdempotencyKey>,
    ) -> Result<Outcome, ErrorCode> {
        let OperationContext { operation, session: id, author, stamp, .. } = *cx;
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let key = dedup.map(|dedup| (session.key, dedup));
        if let Some(key) = &key
            && let Some(posted) = self.messages.check_idempotency_key(&self.env, key, author.owner)?
        {
            return Ok(posted.outcome());
        }
        let quoted;
        let (notice, report) = match operation.act {
            Operation::PostFile { notice, attachment, .. } => {
                quoted = quoted_notice(notice, attachment);
                (Some(&quoted), None)
            }
            Operation::Notify { notice, .. } => (Some(&**notice), None),
            Operation::Report { notice, report, .. } => (Some(&**notice), Some(&**report)),
            _ => (None, None),
        };
        let replacement = notice.filter(|notice| self.env.is_hardened() && !notice.key.is_empty());
        // Admission rewrites keys that could match another author's message (see `qualified_key`). Such a key can still
        // get here if the name passed to another user while the message was in flight.
        if replacement.is_some_and(|notice| {
            self.alerts.is_foreign_key(&self.env, &self.messages, room, (&session.name, author.id), &notice.key)
        }) {
            return Err(ErrorCode::NotAuthor);
        }

        let mut update = None;
        if let Some((notice, report)) = notice.zip(report) {
            self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
            let is_current = match report {
                Report::Alerts(group) => {
                    update = self.alerts.accept_group(access!(self), id, room, group, notice)?;
                    update.is_some()
                }
                Report::Version(version) => self.alerts.accept_version(
                    &self.env,
                    (&session.name.shown, author.owner),
                    room,
                    &notice.key,
                    *version,
                ),
            };
            if !is_current {
                return Ok(Outcome::Done);
            }
        }

        let location @ (room, position, seq) =
            self.rooms.append_message(room, cx.events).ok_or(ErrorCode::NoSuchRoom)?;
        let posted = PostedMessage { room, seq, position, lamport: stamp.lamport, time_ms: stamp.time_ms };
        self.messages.record_post(&self.env, (&session.name, author), key, &posted);
        let (priority, is_unrated) = (notice.map_or(0, |notice| notice.priority), operation.extensions.is_unrated);
        let notice = notice.map(|notice| (notice, session.name.shown.clone()));
        if let Owner::Account(account) = author.owner {
            self.confirm_room(account, room);
        }
        let urgency = notice.map_or(Urgency::Ordinary, |(notice, user)| {
            self.track_notice(
                &user,
                (Some(id), author),
                &posted,
                (notice, operation.recall),
                SourceFacts { update, is_unrated },
            )
        });
        if !self.accounts.is_unused() {
            if self.env.level >= FeatureLevel::AGING {
                self.rooms.note_post(&self.env, room);
            }
            self.unread.add_post(access!(self), &self.alerts, cx, location, &urgency);
            if urgency == Urgency::Alert {
                self.page(
                    Poster::Session(id),
                    location,
                    Rating { priority, threshold: self.alerts.threshold(room, is_unrated) },
                );
            }
        }
        Ok(posted.outcome())
    }

    pub(super) fn post_file(&mut self, cx: &mut OperationContext<'_>) -> Result<Outcome, ErrorCode> {
        let id = cx.session;
        let Operation::PostFile { room, notice, attachment, dedup } = cx.operation.act else {
            return Err(ErrorCode::Malformed);
        };
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let (user, file) = (session.name.shown.clone(), attachment.id);
        if let Some(posted) =
            dedup.and_then(|dedup| self.messages.idempotency_keys().get(&(session.key, dedup))).copied()
        {
            self.files.cancel(&self.sessions, id, file);
            return Ok(posted.outcome());
        }
        self.files.check_stored(&self.sessions, id, *room, attachment)?;
        let outcome = self.post(cx, *room, *dedup)?;
        if let Outcome::Posted { seq, lamport, .. } = outcome {
            let own = Slot::of(&user, &lamport.message_id());
            let slots = [
                own,
                if notice.key.is_empty() {
                    own
                } else {
                    self.messages.identity_of_new(&self.env, room.at(seq), Slot::of(&user, &notice.key))
                },
            ];
            self.files.mark_posted(&self.env, attachment, seq, cx.author.id, slots);
        }
        Ok(outcome)
    }

    /// Posts a notice of the leader, unless it is no longer due. Its text is not searched for mentions.
    pub(super) fn post_cluster_notice(&mut self, stamp: &Stamp, posted: &ClusterNotice, events: &mut EventLocations) {
        let monitor_owner = self.alerts.monitor_owner(&self.env, posted);
        let accepted = match posted.cause {
            NoticeCause::MissedPages { until_ms } => {
                accept_missed_pages(self, posted.room, until_ms).map(|it| (Authorship::default().id, it))
            }
            _ => self.alerts.accept_notice(access!(self), stamp, posted),
        };
        let Some((id, owner)) = accepted else { return };
        let mentions = posted.mentions();
        let poster = match posted.passes_mutes() {
            true => Poster::Urgent(owner),
            false => Poster::Cluster(monitor_owner.unwrap_or(owner)),
        };
        if let NoticeCause::Problem(_) = posted.cause {
            self.rooms.add_cluster_room(posted.room, HEALTH_ROOM);
        }
        let Some(location @ (room, position, seq)) = self.rooms.append_message(posted.room, events) else { return };
        self.rooms.note_post(&self.env, room);
        let (user, notice, cause) = (&posted.user, posted.notice(), &posted.cause);
        let posted = PostedMessage { room, seq, position, lamport: stamp.lamport, time_ms: stamp.time_ms };
        let urgency = match (
            self.track_notice(user, (None, Author { id, owner }), &posted, (&notice, None), SourceFacts::default()),
            cause,
        ) {
            (_, NoticeCause::Problem(change)) if !change.recipients.inboxes => Urgency::Repeat,
            (Urgency::Ordinary | Urgency::Repeat, NoticeCause::Problem(_)) if notice.is_firing() => {
                self.alerts.note_notification(&self.env, room.at(seq));
                Urgency::Alert
            }
            (urgency, _) => urgency,
        };
        if !self.accounts.is_unused() {
            self.unread.notify_post(access!(self), &self.alerts, poster, location, &mentions, &urgency);
            if urgency == Urgency::Alert {
                self.page(
                    poster,
                    location,
                    Rating { priority: notice.priority, threshold: self.alerts.threshold(room, false) },
                );
            }
        }
        self.messages.evict_versions();
    }

    /// Updates the versions, files, alerts and threads for a notice that was just posted.
    fn track_notice(
        &mut self,
        user: &str,
        (session, author): (Option<SessionId>, Author),
        posted: &PostedMessage,
        (notice, recall): (&Notice<'_>, Option<&Recall>),
        facts: SourceFacts,
    ) -> Urgency {
        let (room, mut identity) = (posted.room, None);
        if self.env.is_hardened() && !notice.key.is_empty() {
            let recorded = recall.and_then(Recall::identity).map(|identity| identity.slot);
            let [named, key] = self.messages.add_version(&self.env, user, author, posted, (notice, recorded));
            // Any message can be named by its id, so this would let a limited token erase all of its account's files.
            let keeps_old = self.env.recalls()
                && Lamport::from_message_id(&notice.key).is_some()
                && session.is_some_and(|session| self.access().is_limited_token(session, room));
            self.files.remove_replaced_files(&self.env, &self.messages, author, posted, [named, key], keeps_old);
            self.messages.compact_versions(room, key);
            let previous = self.alerts.with_identity(room, key).and_then(|alert| alert.state().map(|_| alert.seq));
            identity = Some((key, AlertStep { previous, resolves: recall.is_some_and(Recall::resolves) }));
        }
        let urgency =
            self.alerts.track(&self.env, &self.messages, (user, author.id, author.owner), posted, notice, facts);
        if let Some((identity, step)) = identity {
            self.destinations.close_unlisted(page_inputs!(self), room, identity, notice.is_firing());
            let (version, alert_start) = ((room.at(posted.seq), author.owner), |seq| self.alerts.start_of(room, seq));
            self.messages.extend_thread_span(&self.env, version, (identity, notice, step), alert_start);
        }
        if let Urgency::Resolution(_, notifications) = &urgency {
            self.unread.add_resolution(&self.env, author.owner, room.at(posted.seq), notifications.clone());
        }
        urgency
    }

    /// Changes a room's alert settings, and posts a message that says so.
    pub(super) fn configure_alerts(
        &mut self,
        cx: &mut OperationContext<'_>,
        room: RoomId,
        change: &AlertChange,
    ) -> Result<Outcome, ErrorCode> {
        let former = self.alerts.on_call(room).to_vec();
        if !self.alerts.change_settings(access!(self), &self.messages, cx, room, change)? {
            return Ok(Outcome::Done);
        }
        let location = self.rooms.append_message(room, cx.events).ok_or(ErrorCode::NoSuchRoom)?;
        match change {
            AlertChange::OnCall(_) => {
                self.unread.notify_on_call(access!(self), &self.alerts, cx.session, location, vec![ON_CALL], &former)
            }
            AlertChange::Rotation(_) | AlertChange::Override(_) => {
                let users = change.scheduled_users().iter().filter_map(|user| self.accounts.named(&user.folded));
                let users = users.map(|account| account.id).collect();
                self.unread.notify_on_call(access!(self), &self.alerts, cx.session, location, users, &former)
            }
            AlertChange::Escalation { steps, .. } if steps.is_empty() => {
                self.destinations.dismiss_losses(&self.env, room)
            }
            _ => {}
        }
        Ok(Outcome::Done)
    }

    /// Validates and applies an amendment to a message.
    pub(super) fn amend(
        &mut self,
        cx: &mut OperationContext<'_>,
        message @ MessageRef { room, seq }: MessageRef,
        amendment: &Amendment<'_>,
    ) -> Result<Outcome, ErrorCode> {
        let id = cx.session;
        let target = cx.operation.recall.and_then(|recall| recall.target.as_ref());
        let position = self.messages.check_amendment(access!(self), id, message, amendment, target)?;
        let (session, author) = self.access().author_in(id)?;
        let (user, key) = (session.name.shown.clone(), session.key);
        let account = self.access().writer(id);
        let snooze_ms = cx.operation.extensions.snooze_ms;
        if snooze_ms.is_some() && self.alerts.alert_of(&self.env, &self.messages, room, seq).is_none() {
            return Err(ErrorCode::NoOpenAlert);
        }
        let responder = Responder { name: &user, account, snooze_ms };
        for version in self.alerts.amend(&self.env, &self.messages, message, responder, amendment) {
            self.messages.cancel_reminder(room, version);
        }
        match amendment {
            Amendment::Reminder { text, every_ms } => {
                let user = user.to_string();
                let reminder = Reminder { user, text: text.to_string(), every_ms: *every_ms, repeats: Vec::new() };
                self.messages.set_reminder(access!(self), message, reminder, (key, author.owner))?;
            }
            Amendment::Deleted => self.delete_message(message, author.owner, target)?,
            Amendment::Taken | Amendment::Settled => self.messages.cancel_reminder(room, seq),
            Amendment::Text(text) => {
                self.messages.edit(&self.env, (room, position, seq), (&user, author.owner), text);
                if self.env.has_notifications() {
                    let mentions = mentions_in(&self.accounts, text, cx.operation.mentions);
                    self.unread.notify_edit(access!(self), &self.alerts, id, (room, position, seq), &mentions);
                }
            }
            Amendment::Pinned(is_on) => self.messages.set_pinned(&self.env, message, author.owner, *is_on, target)?,
            Amendment::Reopened => self.alerts.reopen(&self.env, &self.messages, room, seq)?,
            Amendment::Reaction(..) | Amendment::Released => {}
        }
        if self.env.tracks_unread() {
            follow_amended(self, account, message, amendment);
        }
        self.rooms.announce(room, cx.events);
        Ok(Outcome::Done)
    }

    /// Hides a message with its versions, and removes their alerts, inbox items and files.
    fn delete_message(&mut self, message: MessageRef, owner: Owner, target: Option<&Target>) -> Result<(), ErrorCode> {
        let MessageRef { room, seq } = message;
        let deletion = if self.env.recalls() {
            self.messages.delete(access!(self), message, owner, target)
        } else {
            self.messages.delete_within_quota(&self.env, room, seq, owner)?
        };
        if let Some((latest, family)) = deletion.family {
            self.files.remove_deleted_file(room, latest, Some(family));
        }
        for (seq, slot) in deletion.messages {
            self.alerts.delete(&self.env, &self.messages, room, seq);
            self.unread.withdraw_items(room, seq);
            self.files.remove_deleted_file(room, seq, slot);
        }
        Ok(())
    }
}

/// Takes the alert of a link, unless a user has it. `user` is the name of the link's account.
pub(super) fn take_by_link(
    state: &mut State,
    user: &str,
    take: &LinkedTake,
    events: &mut EventLocations,
) -> Result<(), ErrorCode> {
    let linked @ LinkedAlert { account, alert } = state.destinations.check_link(page_inputs!(state), take.link)?;
    if !linked.accepts(take.snooze_ms) {
        return Err(ErrorCode::AlreadyTaken);
    }
    // The alert may have a later message than the one that the event names.
    let (room, account) = (take.message().room, Some(account.id));
    let (latest, responder) = (room.at(alert.seq), Responder { name: user, account, snooze_ms: take.snooze_ms });
    let versions = state.alerts.amend(&state.env, &state.messages, latest, responder, &Amendment::Taken);
    versions.into_iter().chain([latest.seq]).for_each(|version| state.messages.cancel_reminder(room, version));
    follow_amended(state, account, latest, &Amendment::Taken);
    state.rooms.announce(room, events);
    Ok(())
}

/// Makes the account that has taken a message follow its thread, and also those that an edit of a reply newly mentions.
fn follow_amended(state: &mut State, writer: Option<AccountId>, message: MessageRef, amendment: &Amendment<'_>) {
    let MessageRef { room, seq } = message;
    let access = access!(state);
    let (env, messages, alerts, unread) = (&state.env, &mut state.messages, &state.alerts, &mut state.unread);
    match amendment {
        Amendment::Taken => {
            let root = thread_of_taken(env, messages, alerts, room, seq);
            messages.add_followers(access, room.at(root), writer);
        }
        Amendment::Text(_) => {
            let root = messages.leading_to_thread(room, seq);
            let added =
                Vec::from_iter(unread.inbox().added_by(env.clock.lamport, room, seq).filter_map(|it| it.account()));
            added.iter().for_each(|account| unread.mark_reply_unread(messages, (room, *account), (seq, root)));
            if root != seq {
                messages.add_followers(access, room.at(root), added);
            }
        }
        _ => {}
    }
}

/// Returns what alerts and reminders quote of a message with a file: its notice, or else the file's name.
fn quoted_notice<'a>(notice: &'a Notice<'_>, attachment: &'a Attachment) -> Notice<'a> {
    let notice = notice.by_ref();
    if notice.is_empty() { Notice { text: Cow::Borrowed(&attachment.name), ..notice } } else { notice }
}
