//! Holds the operations whose admission needs [facts from the log](crate::chat::messages::recall), and reads those facts.
//!
//! A session's operations must reach the log in sequence, so the later ones wait too. They count against the connection's
//! limits like all pending operations.

use std::collections::{BTreeMap, VecDeque};

use super::context::Context;
use super::events::{command_of, visible_event};
use super::output::PendingRead;
use super::view::View;
use crate::chat::authors::{AuthorLog, Authorship};
use crate::chat::command::{Command, LeaderCommand};
use crate::chat::messages::recall::{Recall, RecalledThread, Sought, Target};
use crate::chat::messages::replies::answered;
use crate::chat::messages::replies::participants_named;
use crate::chat::messages::versions::{Slot, with_author_suffix};
use crate::limits;
use crate::model::{Amendment, ErrorCode, Operation, OperationHeader, SequencedOperation};
use crate::storage::log::{FoundEvent, FoundTarget, LinkQuery, LinkResult};
use crate::types::{Blob, ConnId, Lamport, LogIndex, RoomId, Seq, SessionId, Tick};
use crate::util::marks::mark;

#[derive(Clone, Debug, Default)]
pub(super) struct Recalls {
    /// The authors since the last checkpoint. The author index has the earlier ones.
    pub authors: AuthorLog,
    /// Each of these connections is in `ready` or `delayed`, or has a read in flight.
    waiting: BTreeMap<ConnId, Waiting>,
    ready: VecDeque<ConnId>,
    delayed: VecDeque<(Tick, ConnId)>,
    in_flight: usize,
}

#[derive(Clone, Debug)]
struct Waiting {
    read: TargetRead,
    /// The encoded operations. The read is for the first, unless the client has since resent an earlier one.
    operations: VecDeque<(OperationHeader, Blob)>,
}

/// The message that a reply answers, and its thread.
type ThreadOf = ((RoomId, Seq), RecalledThread);

/// A read for one operation.
#[derive(Clone, Debug)]
pub(super) struct TargetRead {
    sought: (RoomId, Sought),
    /// The author-specific form of the sought key, which is read instead once the key itself has matched nothing.
    qualified: Option<String>,
    /// See `Recall::read_at`.
    started_at: (Seq, Lamport),
    /// The last applied entry at that time.
    applied: LogIndex,
    /// The thread of a reply that also replaces a message, and so needs a second read.
    thread: Option<ThreadOf>,
    /// For a reminder, the message that its client named, if that only quotes the sought one.
    quote: Option<Seq>,
    result: LinkResult,
    failures: u32,
}

impl TargetRead {
    fn new(sought: (RoomId, Sought), thread: Option<ThreadOf>, failures: u32) -> TargetRead {
        let (started_at, applied, result) = (Default::default(), LogIndex(0), LinkResult::Incomplete);
        TargetRead { sought, qualified: None, started_at, applied, thread, quote: None, result, failures }
    }

    fn retry(self) -> NotAdmitted {
        if self.failures < limits::RECALL_ATTEMPTS { NotAdmitted::Waits(self.into()) } else { ErrorCode::Busy.into() }
    }
}

/// Why an operation cannot be proposed as it is.
pub(super) enum NotAdmitted {
    Rejected(ErrorCode),
    Waits(Box<TargetRead>),
}

impl From<ErrorCode> for NotAdmitted {
    fn from(code: ErrorCode) -> NotAdmitted {
        NotAdmitted::Rejected(code)
    }
}

impl Recalls {
    pub fn new(applied: LogIndex) -> Recalls {
        Recalls { authors: AuthorLog::after(applied), ..Recalls::default() }
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.delayed.front().map(|(at, _)| *at)
    }

    pub fn forget(&mut self, conn: ConnId) {
        self.waiting.remove(&conn);
    }

    /// Queues an operation if an earlier one of its connection is waiting. Returns whether it did.
    pub fn queue_behind(&mut self, conn: ConnId, head: OperationHeader, bytes: &[u8]) -> bool {
        let Some(Waiting { operations, .. }) = self.waiting.get_mut(&conn) else { return false };
        // The client may have been asked to resend.
        while operations.pop_back_if(|(held, _)| held.session != head.session || held.seq >= head.seq).is_some() {}
        operations.push_back((head, Blob::new(bytes)));
        true
    }

    pub fn wait(&mut self, now: Tick, conn: ConnId, read: TargetRead, operations: VecDeque<(OperationHeader, Blob)>) {
        match read.result {
            LinkResult::Incomplete => self.ready.push_back(conn),
            _ => self.delayed.push_back((now.after(limits::RECALL_RETRY_INTERVAL), conn)),
        }
        self.waiting.insert(conn, Waiting { read, operations });
    }

    /// Starts reads. Call it only after the log reader has been told about this iteration's events.
    pub fn advance(&mut self, cx: &mut Context<'_>) {
        while let Some((_, conn)) = self.delayed.pop_front_if(|(at, _)| *at <= cx.now.tick) {
            self.ready.push_back(conn);
        }
        while let Some(conn) = self.ready.pop_front_if(|_| self.in_flight < limits::RECALLS_MAX) {
            let Some(Waiting { read, .. }) = self.waiting.get_mut(&conn) else { continue };
            let (room, mut sought) = read.sought.clone();
            if let (Sought::Key { key, .. }, Some(qualified)) = (&mut sought, &read.qualified) {
                key.clone_from(qualified);
            }
            if read.qualified.is_none() {
                read.started_at = (cx.state.room(room).map_or(Seq(0), |room| room.seq), cx.state.clock().lamport);
                read.applied = cx.state.applied();
            }
            self.in_flight += 1;
            let tracked = if let Sought::Number(seq) = sought {
                cx.state.message_tables().tracked_versions(room, seq)
            } else {
                Vec::new()
            };
            let query = match sought {
                Sought::Thread(message) => LinkQuery::Thread { room, message },
                sought => LinkQuery::Target { room, sought, authors_until: self.authors.start(), tracked },
            };
            cx.output.read_links(PendingRead::Recall(conn), query);
        }
    }

    /// Returns the finished read, and the operations to admit again.
    pub fn on_read(
        &mut self,
        conn: ConnId,
        result: LinkResult,
    ) -> Option<(TargetRead, VecDeque<(OperationHeader, Blob)>)> {
        self.in_flight -= 1;
        self.waiting.remove(&conn).map(|Waiting { read, operations }| (TargetRead { result, ..read }, operations))
    }

    /// Returns what the command of an operation must carry. `is_rewritten` says whether admission has changed its
    /// replacement key, which this may also do. It also sets the thread of a reply, and moves a reminder from a quote
    /// to its original.
    pub fn resolve(
        &self,
        view: &View,
        operation: &mut SequencedOperation<'_>,
        is_rewritten: bool,
        mut read: Option<Box<TargetRead>>,
    ) -> Result<Option<Recall>, NotAdmitted> {
        let (session, thread) = (operation.head.session, thread(view, operation, &mut read)?);
        let sender = || view.state.access().authorship(session).id;
        let recall = |read_at, target| Recall { sender: sender(), read_at, target, thread: thread.clone().unzip().1 };
        let quote = read.as_deref().and_then(|read| move_reminder(view, &mut operation.act, read));
        let Some(sought) = view.state.readmission().recall_needed(operation).or_else(|| reminded(view, operation))
        else {
            let depends_on_sender =
                view.state.env().recalls() && (is_rewritten || view.state.readmission().has_unsafe_key(operation));
            return Ok((depends_on_sender || thread.is_some()).then(|| recall(None, None)));
        };
        // Some rewritten keys depend on the time, so the next attempt can look for another one.
        let failures = read.as_ref().map_or(0, |read| read.failures + 1);
        let Some(mut read) = read.filter(|read| read.sought == sought) else {
            return Err(TargetRead::new(sought, thread, failures).retry());
        };
        let is_amendment = matches!(operation.act, Operation::Amend { .. });
        let target = match &read.result {
            LinkResult::Incomplete => return Err(NotAdmitted::Waits(read)),
            LinkResult::Target(Some(found)) if !is_amendment || is_recalled(view, sought.0, &found.message) => {
                self.target(view, sought.0, operation, found).map(Some)
            }
            LinkResult::ExpiredTarget(quotes) => {
                Some(view.state.message_tables().expired_target(view.state.access(), operation, quotes))
            }
            LinkResult::Target(_) => Some(None),
            _ => None,
        };
        let Some(target) = target else {
            return Err(TargetRead { failures, ..*read }.retry());
        };
        if let Operation::Amend { room, seq, amendment: Amendment::Reminder { .. } } = operation.act {
            if target.is_none() && quote.is_none() {
                // The message has expired, so nothing says whose deletion would have to end the reminder.
                return Err(ErrorCode::NoSuchMessage.into());
            }
            if let Some(original) = quoted(&read.result) {
                let read = TargetRead::new((room, Sought::Number(original)), None, read.failures);
                return Err(NotAdmitted::Waits(TargetRead { quote: quote.or(Some(seq)), ..read }.into()));
            }
        }
        let mut recall = recall(Some(read.started_at), target);
        if let Some(notice) = operation.act.notice_mut().filter(|_| !is_rewritten) {
            match (&recall.target, read.qualified.take()) {
                // Another author's message may have expired since it caused the sender's key to be rewritten.
                (None, None) => {
                    read.qualified = Some(with_author_suffix(&notice.key, recall.sender, Lamport(0)));
                    read.result = LinkResult::Incomplete;
                    return Err(NotAdmitted::Waits(read));
                }
                (Some(_), Some(qualified)) => notice.key = qualified.into(),
                _ => {}
            }
        }
        if let Some(notice) = operation.act.notice_mut()
            && recall.target.take_if(|target| target.author.id != recall.sender).is_some()
        {
            notice.key = with_author_suffix(&notice.key, recall.sender, Lamport(0)).into();
        }
        Ok(Some(recall))
    }

    /// Returns `None` if the operation depends on the author, and the author index is being rebuilt.
    fn target(
        &self,
        view: &View,
        room: RoomId,
        operation: &SequencedOperation<'_>,
        found: &FoundTarget,
    ) -> Option<Target> {
        let (state, message) = (&view.state, &found.message);
        let (stamp, command) = command_of(message)?;
        let event = command.event(&stamp, (room, message.position, message.seq))?;
        let author = match event.session {
            SessionId(0) => Some(Authorship::default()),
            session => found.author.or_else(|| self.authors.get(session, event.lamport, message.entry.index)),
        };
        let is_deletion = matches!(operation.act, Operation::Amend { amendment: Amendment::Deleted, .. });
        let versions = found.versions.iter().rev().copied();
        let related = match is_deletion {
            true => versions.chain(found.quotes.iter().copied()).take(limits::DELETED_TOGETHER_MAX).collect(),
            false => versions
                .filter(|seq| state.message_tables().is_followed((room, *seq)))
                .take(limits::RECALLED_VERSIONS_MAX)
                .collect(),
        };
        // Otherwise a token could delete any old message by first replacing it.
        let (id, time_ms) = found.oldest.filter(|_| is_deletion).unwrap_or((event.lamport, event.time_ms));
        let target = Target {
            seq: event.seq,
            id: Slot::of(&event.user, &event.id()),
            family: found.family,
            // The table may have forgotten the author by the time the operation is applied.
            author: author.unwrap_or_else(|| {
                state.message_tables().recent_authorship(state.access(), operation.head.session, (room, event.seq))
            }),
            time_ms: state.cluster().time_resets().ordered_time(id, time_ms),
            latest: found.latest,
            related,
            is_partial: found.is_partial,
        };
        let needs_author = match &operation.act {
            Operation::Amend { amendment, .. } if is_deletion || !target.has_versions() => state
                .message_tables()
                .lacks_author(state.access(), operation.head.session, (room, event.seq), amendment),
            _ => true,
        };
        (author.is_some() || !needs_author).then_some(target)
    }
}

/// Returns whether an amendment carries the facts about its message. For an early version of a deleted message, they are
/// the only evidence from which the state can reject it.
fn is_recalled(view: &View, room: RoomId, found: &FoundEvent) -> bool {
    let is_deleted_version = || {
        let (stamp, command) = command_of(found)?;
        Some(view.state.message_tables().is_deleted_version(&command.event(&stamp, (room, found.position, found.seq))?))
    };
    visible_event(view, room, found).is_some() || is_deleted_version() == Some(true)
}

/// Returns the message on which an operation sets a reminder. Only the log knows whether it is a quote.
fn reminded(view: &View, operation: &SequencedOperation<'_>) -> Option<(RoomId, Sought)> {
    let Operation::Amend { room, seq, amendment: Amendment::Reminder { .. } } = operation.act else { return None };
    let state = &view.state;
    (state.env().recalls()
        && state.access().may_recall(operation)
        && state.message_tables().amendable_room(state.rooms(), (room, seq)).is_ok())
    .then_some((room, Sought::Number(seq)))
}

/// Returns the message that a found escalation or repeat of a reminder quotes.
fn quoted(result: &LinkResult) -> Option<Seq> {
    let LinkResult::Target(Some(found)) = result else { return None };
    match command_of(&found.message)?.1 {
        Command::Leader(LeaderCommand::Remind { seq, .. } | LeaderCommand::Escalate { seq, .. }) => Some(seq),
        _ => None,
    }
}

/// Moves a reminder from a quote to the original that `read` is for, and returns the quote. A reminder can outlast the
/// quote, which is the only record of the original: a deletion or an edit of that would then miss it.
fn move_reminder(view: &View, operation: &mut Operation<'_>, read: &TargetRead) -> Option<Seq> {
    let Operation::Amend { room, seq, amendment: Amendment::Reminder { text, .. } } = operation else { return None };
    let (read_room, Sought::Number(original)) = read.sought else { return None };
    if (read_room, read.quote) != (*room, Some(*seq)) {
        return None;
    }
    mark("reminders moved from a quote to its original", true);
    // The client has sent the text of the quote, which adds its own words and misses later edits.
    if let Some(current) =
        view.state.alerts().reminder_text(view.state.env(), view.state.message_tables(), *room, original)
    {
        *text = current.into();
    }
    Some(std::mem::replace(seq, original))
}

/// Sets the thread of a reply. Returns its facts if they come from the log, and takes `read` if that was for them.
fn thread(
    view: &View,
    operation: &mut SequencedOperation<'_>,
    read: &mut Option<Box<TargetRead>>,
) -> Result<Option<ThreadOf>, NotAdmitted> {
    let own = read.take_if(|read| matches!(read.sought.1, Sought::Thread(_)));
    let answered = answered(view.state.access(), &operation.act).filter(|_| view.state.access().may_recall(operation));
    let Some((room, parent)) = answered else { return Ok(None) };
    let own = own.filter(|read| read.sought == (room, Sought::Thread(parent)));
    let recalled = match own.as_deref() {
        Some(TargetRead { result: LinkResult::Thread(found), applied, .. }) => {
            let participants = participants_named(view.state.access(), &found.writers);
            Some(((room, parent), RecalledThread { root: found.root, participants, read_at: *applied }))
        }
        _ => read.as_ref().and_then(|read| read.thread.clone()).filter(|(message, _)| *message == (room, parent)),
    };
    let Some(root) =
        recalled.as_ref().map(|(_, it)| it.root).or_else(|| view.state.message_tables().thread_root(room, parent))
    else {
        return Err(match own {
            Some(own) if own.result == LinkResult::Incomplete => NotAdmitted::Waits(own),
            Some(own) => TargetRead { failures: own.failures + 1, ..*own }.retry(),
            None => TargetRead::new((room, Sought::Thread(parent)), None, 0).retry(),
        });
    };
    operation.act.place_reply(|place| place.root = root);
    Ok(recalled)
}
