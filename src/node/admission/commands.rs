//! Validates and queues commands from this server's clients.

use super::first_post::{self, FirstPost};
use super::mentions::resolve_mentions;
use super::recalls::{NotAdmitted, TargetRead};
use super::room_changes::explain_room_change;
use crate::chat::admission;
use crate::chat::command::{Change, Command};
use crate::chat::operation::OperationDraft;
use crate::limits;
use crate::model::{
    Ack, Amendment, ErrorCode, FirstPostRequest, Operation, OperationHeader, Outcome, PersonalChange, Report, Response,
};
use crate::node::files::{bind_uploads, explain_file_limit};
use crate::node::homes::explain_abort;
use crate::node::view::SequenceCheck;
use crate::node::{CommandMetadata, Node, View, context};
use crate::protocol::wire::command;
use crate::storage::log::LinkResult;
use crate::types::{Blob, ClientSeq, ConnId, FeatureLevel, SessionId};

impl Node {
    /// Queues the commands of account requests. Moving or deleting a room may need a transaction first.
    pub(in crate::node) fn route_account_changes(&mut self) {
        for command in self.accounts.take_proposals() {
            match command.change {
                Change::Room(room, action) => self.homes.coordinate_change(context!(self), (room, action), command),
                _ => self.output.push_command(&Command::Account(command.into())),
            }
        }
    }

    /// Handles an operation from a client. `bytes` is the operation in its log encoding.
    pub(in crate::node) fn handle_operation(&mut self, conn: ConnId, operation: OperationDraft<'_>, bytes: &[u8]) {
        let head @ OperationHeader { session, seq, .. } = operation.head;
        if let Some(outcome) = self.known_outcome(conn, session, seq) {
            explain_file_limit(context!(self), conn, &operation.view(), &outcome);
            explain_room_change(context!(self), conn, &operation.view(), &outcome);
            explain_abort(context!(self), conn, session, seq);
            self.view.connections.applied(self.view.now.tick, conn, seq);
            return self.acks.entry(conn).or_default().push(Ack { seq, outcome });
        }
        if self.redirect(conn) {
            return;
        }
        match self.view.connections.accept_command(self.view.now.tick, conn, &operation.head, bytes.len()) {
            SequenceCheck::Ignored => {}
            SequenceCheck::NotOpen => {
                self.reject(conn, seq.0, ErrorCode::NotOpen);
            }
            SequenceCheck::Next if self.recalls.queue_behind(conn, head, bytes) => {}
            SequenceCheck::Next => {
                if let Some(read) = self.propose_operation(conn, operation, bytes, None) {
                    self.recalls.wait(self.view.now.tick, conn, *read, [(head, Blob::new(bytes))].into());
                }
            }
        }
    }

    /// Queues the opening of a session together with its first post. Returns `None` if it declines both.
    pub(in crate::node) fn propose_first_post(&mut self, conn: ConnId, request: FirstPostRequest) -> Option<()> {
        let FirstPost { open, mut post } = first_post::prepare(&self.view, conn, request)?;
        self.admit(conn, &mut post).ok()?;
        let Ok(None) = self.recalls.resolve(&self.view, &mut post, false, None) else { return None };
        let mentions = resolve_mentions(context!(self), &self.presence, conn, &post.view());
        // If this is lost, only the opening is repeated.
        self.view.connections.begin_opening(self.view.now.tick, conn, open.clone());
        self.output.queue_command(CommandMetadata::of_first_post(&open), |out| {
            command::encode_into(&Command::Open(open), out);
            command::encode_into(&Command::admitted(post, mentions, None), out);
        });
        Some(())
    }

    /// Continues with the operations that have waited for a log read.
    pub(in crate::node) fn resume_operations(&mut self, conn: ConnId, result: LinkResult) {
        let Some((read, mut operations)) = self.recalls.on_read(conn, result) else { return };
        let mut read = Some(read.into());
        while let Some((_, bytes)) = operations.front().cloned() {
            if let Ok(operation) = command::decode_operation(&bytes)
                && let Some(read) = self.propose_operation(conn, OperationDraft::of(operation), &bytes, read.take())
            {
                return self.recalls.wait(self.view.now.tick, conn, *read, operations);
            }
            operations.pop_front();
        }
    }

    /// Queues the command for an operation, or returns the log read that it needs first.
    fn propose_operation(
        &mut self,
        conn: ConnId,
        mut operation: OperationDraft<'_>,
        bytes: &[u8],
        read: Option<Box<TargetRead>>,
    ) -> Option<Box<TargetRead>> {
        let (head, key) = (operation.head, operation.act.replacement_key().map(|(_, key)| key.to_string()));
        let admitted = self.admit(conn, &mut operation).map_err(NotAdmitted::from).and_then(|is_modified| {
            let is_rewritten = operation.act.replacement_key().map(|(_, key)| key) != key.as_deref();
            let recall = self.recalls.resolve(&self.view, &mut operation, is_rewritten, read)?;
            Ok((is_modified || operation.act.reply_to().is_some(), recall))
        });
        let (command, is_modified) = match admitted {
            Ok((is_modified, recall)) => {
                let mentions = resolve_mentions(context!(self), &self.presence, conn, &operation.view());
                // In its thread, it would be unread only for the followers.
                if mentions.as_ref().is_some_and(|it| it.everyone) && self.view.state.env().tracks_unread() {
                    operation.extras.place_reply(&operation.act, |place| place.is_thread_only = false);
                }
                let is_modified = is_modified || mentions.is_some() || recall.is_some();
                (Command::admitted(operation, mentions, recall), is_modified)
            }
            Err(NotAdmitted::Waits(read)) => return Some(read),
            Err(NotAdmitted::Rejected(code)) => (Command::rejection(head, code, self.view.state.level()), true),
        };
        self.homes.route_operation(context!(self), conn, head, &command, |out| match is_modified {
            true => command::encode_into(&command, out),
            false => out.extend_from_slice(bytes),
        });
        if let Some(Operation::ReserveFile { .. }) = command.act() {
            bind_uploads(context!(self), conn);
        }
        None
    }

    /// Returns the outcome of an operation that was already applied, so that a retry is acknowledged immediately.
    fn known_outcome(&mut self, conn: ConnId, session: SessionId, seq: ClientSeq) -> Option<Outcome> {
        let bound = self.view.connections.get(conn)?.bound.as_ref()?;
        if bound.session != session {
            return None;
        }
        self.view.state.outcome(session, seq).cloned()
    }

    /// Runs the checks that can be done before the operation is proposed, and normalizes names. Returns whether the
    /// operation was modified.
    fn admit(&mut self, conn: ConnId, draft: &mut OperationDraft<'_>) -> Result<bool, ErrorCode> {
        let mut changed = reduce_to_level(&self.view, draft);
        let level = draft.view().level();
        let OperationDraft { head, user, act: operation, extras } = draft;
        if level > self.view.state.level() {
            let text = self.view.upgrade_needed_message(level);
            self.reply(conn, Response::Refused { id: head.seq.0, code: ErrorCode::NotYet, text });
            return Err(ErrorCode::NotYet);
        }
        if user.len() > limits::NAME_BYTES_MAX {
            return Err(ErrorCode::WrongName);
        }
        changed |= admission::check_extras(operation, extras)?
            | admission::check_act(operation, self.view.config.chat.message_size_max)?;
        self.view.check_local_auth(conn, head.session, operation)?;
        self.view.confusables.check(&self.view.state, || self.view.account_on(conn), operation)?;
        // All cluster tokens post with the same key id, and differ only in their origin. The session lacks the origin
        // if it was opened before the cluster had accounts.
        if let Operation::Report { report, .. } = operation
            && let Report::Alerts(group) = &mut **report
            && self.view.origin_of(conn).is_cluster_token()
        {
            group.group ^= self.view.origin_of(conn).0;
        }
        // Only `Recalls::resolve` may choose a thread.
        if let Some(parent) = operation.reply_to() {
            changed |= extras.place_reply(operation, |place| place.root = parent);
        }
        // A marker that waits for its batch would undo it.
        if let Operation::Personal { change } = operation
            && let (PersonalChange::MarkUnread { room, .. }, Some(account)) = (&**change, self.view.account_on(conn))
        {
            self.read_markers.discard(account, *room);
        }
        changed |= self.view.state.alerts().add_next_run(operation, self.view.now.wall_ms);
        self.view.state.alerts().resolve_times(operation, self.view.now.wall_ms)?;
        changed |= name_target(&self.view, head.session, operation);
        if let Operation::Rename { .. } = operation {
            let rooms = self.view.state.session(head.session).map_or(0, |session| session.rooms().len());
            if !self.view.connections.try_charge_rename(self.view.now.tick, conn, rooms) {
                return Err(ErrorCode::Busy);
            }
        }
        Ok(changed)
    }
}

/// Removes what the cluster's feature level lacks, if the operation is useful without it. Returns whether it was modified.
fn reduce_to_level(view: &View, OperationDraft { act: operation, extras, .. }: &mut OperationDraft<'_>) -> bool {
    // During an upgrade, ntfy clients get the links that other clients get, and the room shows every reply.
    let mut changed = view.state.level() < FeatureLevel::AGING && extras.presentation.take().is_some();
    // During an upgrade, a webhook's notice is posted without its report.
    if let Operation::Report { room, notice, dedup, .. } = operation
        && !view.state.env().has_notifications()
    {
        *operation = Operation::Notify { room: *room, notice: std::mem::take(notice), dedup: *dedup };
        changed = true;
    }
    if let Operation::Report { report, .. } = operation
        && let Report::Alerts(group) = &mut **report
        && !view.state.env().has_alerting()
    {
        changed |= !std::mem::take(&mut group.subjects).is_empty();
    }
    // Every alert that is not quiet rings during an upgrade.
    changed |= !view.state.env().has_paging_policies() && std::mem::take(&mut extras.extensions.is_unrated);
    if let Operation::Ping { ping, .. } = operation {
        changed |= ping.reduce_to(view.state.level());
    }
    changed
}

/// Rewrites an operation so that its event identifies the right message for every client. Returns whether the
/// operation was modified.
fn name_target(view: &View, session: SessionId, operation: &mut Operation<'_>) -> bool {
    let (access, messages, alerts) = (view.state.access(), view.state.message_tables(), view.state.alerts());
    if let Operation::Report { room, notice, report, .. } = operation
        && let Report::Alerts(group) = &mut **report
    {
        alerts.restate(access, messages, session, *room, group, notice);
        return true;
    }
    match operation {
        Operation::Notify { room, notice, .. }
        | Operation::Report { room, notice, .. }
        | Operation::PostFile { room, notice, .. } => alerts
            .qualified_key(access, messages, session, *room, &notice.key)
            .map(|key| notice.key = key.into())
            .is_some(),
        // Taking an escalation or a reminder takes the alert that it is about.
        Operation::Amend { room, seq, amendment: Amendment::Taken | Amendment::Released | Amendment::Settled } => {
            alerts
                .alert_of(access.env, messages, *room, *seq)
                .is_some_and(|(_, alert)| std::mem::replace(seq, alert.seq) != alert.seq)
        }
        Operation::Amend { room, seq, amendment: Amendment::Reopened } => alerts
            .any_alert_of(access.env, messages, *room, *seq)
            .is_some_and(|(_, alert)| std::mem::replace(seq, alert.seq) != alert.seq),
        _ => false,
    }
}
