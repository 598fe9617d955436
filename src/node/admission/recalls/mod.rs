//! Holds the operations whose admission needs [facts from the log](crate::chat::operation::recall), and reads those facts.
//!
//! A session's operations must reach the log in sequence, so the later ones wait too. They count against the connection's
//! limits like all pending operations.

mod targets;

use std::collections::{BTreeMap, VecDeque};

use crate::chat::authors::AuthorLog;
use crate::chat::messages::replies::{named_thread, participants_named};
use crate::chat::messages::versions::with_author_suffix;
use crate::chat::operation::{
    Identity, OperationDraft, OperationView, Recall, RecallDetails, RecalledThread, Sought, ThreadSpan,
};
use crate::limits;
use crate::model::{Amendment, ErrorCode, Operation, OperationHeader};
use crate::node::{Context, PendingRead, View};
use crate::storage::log::{LinkQuery, LinkResult};
use crate::types::{Blob, ConnId, Lamport, LogIndex, MessageRef, RoomId, Seq, Tick};
use crate::util::marks::mark;

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Recalls {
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

/// The message that is answered or followed, its thread, and the span that the command records.
type ThreadOf = (MessageRef, RecalledThread, Option<ThreadSpan>);

/// A read for one operation.
#[derive(Clone, Debug)]
pub(in crate::node) struct TargetRead {
    sought: (RoomId, Sought),
    /// The author-specific form of the sought key, which is read instead once the key itself has matched nothing.
    qualified: Option<String>,
    /// See `Recall::read_at`.
    started_at: (Seq, Lamport),
    /// The last applied entry and the last expired one at that time.
    applied: LogIndex,
    trimmed: LogIndex,
    /// The identity of a replacement by id if the log has no target. It is chosen first, because the alert that holds the id
    /// can be closed by a version that the read misses.
    fallback: Option<Identity>,
    /// The thread of a reply that also replaces a message, and so needs a second read.
    thread: Option<ThreadOf>,
    /// For a reminder, the message that its client named, if that only quotes the sought one.
    quote: Option<Seq>,
    result: LinkResult,
    failures: u32,
}

impl TargetRead {
    fn new(sought: (RoomId, Sought), thread: Option<ThreadOf>, failures: u32) -> TargetRead {
        let (started_at, applied, trimmed, fallback, qualified, quote) = Default::default();
        let result = LinkResult::Incomplete;
        TargetRead { sought, qualified, started_at, applied, trimmed, fallback, thread, quote, result, failures }
    }

    fn retry(self) -> NotAdmitted {
        if self.failures < limits::RECALL_ATTEMPTS { NotAdmitted::Waits(self.into()) } else { ErrorCode::Busy.into() }
    }
}

/// Why an operation cannot be proposed as it is.
pub(in crate::node) enum NotAdmitted {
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
                (read.applied, read.trimmed) = (cx.state.applied(), cx.state.trimmed());
            }
            self.in_flight += 1;
            let tracked = if let Sought::Number(seq) = sought {
                cx.state.message_tables().tracked_versions(room, seq)
            } else {
                Vec::new()
            };
            if let Sought::Number(seq) = sought
                && let Some(identity) = cx.state.readmission().known_identity(room.at(seq))
            {
                sought = Sought::Version(seq, identity);
            }
            let query = match sought {
                Sought::Thread(message) => LinkQuery::Thread { room, message, continued: cx.continued_threads(room) },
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
        let Waiting { read, operations } = self.waiting.remove(&conn)?;
        Some((TargetRead { result, ..read }, operations))
    }

    /// Returns what the command of an operation must carry. `is_rewritten` says whether admission has changed its
    /// replacement key, which this may also do. It also sets the thread of a reply, and moves a reminder from a quote
    /// to its original.
    pub fn resolve(
        &self,
        view: &View,
        operation: &mut OperationDraft<'_>,
        is_rewritten: bool,
        mut read: Option<Box<TargetRead>>,
    ) -> Result<Option<Recall>, NotAdmitted> {
        let (session, thread) = (operation.head.session, find_thread(view, operation, &mut read)?);
        let span = thread.as_ref().and_then(|(.., span)| *span);
        let rules = view.state.readmission();
        let details_of_post = |operation: &OperationDraft<'_>, identity: Option<Identity>, trimmed| {
            let resolves = rules.resolves(&operation.view(), identity);
            (identity.is_some() || span.is_some() || resolves).then_some(RecallDetails {
                identity,
                trimmed,
                span,
                resolves,
            })
        };
        let sender = || view.state.access().authorship(session).id;
        let recall = |read_at, target, details| Recall {
            sender: sender(),
            read_at,
            target,
            thread: thread.clone().map(|(_, thread, _)| thread),
            details,
        };
        let quote = read.as_deref().and_then(|read| move_reminder(view, &mut operation.act, read));
        let Some(sought) = rules.recall_needed(&operation.view()).or_else(|| reminded(view, &operation.view())) else {
            let depends_on_sender =
                view.state.env().recalls() && (is_rewritten || rules.has_unsafe_key(&operation.view()));
            let details =
                details_of_post(operation, rules.replaced_identity(&operation.view(), None), view.state.trimmed());
            return Ok(
                (depends_on_sender || thread.is_some() || details.is_some()).then(|| recall(None, None, details))
            );
        };
        // Some rewritten keys depend on the time, so the next attempt can look for another one.
        let failures = read.as_ref().map_or(0, |read| read.failures + 1);
        let Some(mut read) = read.filter(|read| read.sought == sought) else {
            let fallback = rules.replaced_identity(&operation.view(), None);
            return Err(TargetRead { fallback, ..TargetRead::new(sought, thread, failures) }.retry());
        };
        if read.result == LinkResult::Incomplete {
            return Err(NotAdmitted::Waits(read));
        }
        let Some(target) = targets::target(view, &self.authors, &operation.view(), (sought.0, &read.result)) else {
            return Err(TargetRead { failures, ..*read }.retry());
        };
        if let Operation::Amend { room, seq, amendment } = &operation.act {
            if quote.is_none() && !targets::can_amend(view, room.at(*seq), amendment, (&read.result, target.is_some()))
            {
                return Err(ErrorCode::NoSuchMessage.into());
            }
            if let (Amendment::Reminder { .. }, Some(MessageRef { seq: original, .. })) =
                (amendment, targets::posting(&read.result).and_then(|it| it.quoted()))
            {
                let read = TargetRead::new((*room, Sought::Number(original)), None, read.failures);
                return Err(NotAdmitted::Waits(TargetRead { quote: quote.or(Some(*seq)), ..read }.into()));
            }
            let identity = target.as_ref().and_then(|target| targets::identity(amendment, &read.result, target));
            let details = view.state.env().records_identities().then_some(RecallDetails {
                identity,
                trimmed: read.trimmed,
                span: None,
                resolves: false,
            });
            return Ok(Some(recall(Some(read.started_at), target, details)));
        }
        let mut recall = recall(Some(read.started_at), target, None);
        if let Some(notice) = operation.notice_mut().filter(|_| !is_rewritten) {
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
        if let Some(notice) = operation.notice_mut()
            && recall.target.take_if(|target| target.author.id != recall.sender).is_some()
        {
            notice.key = with_author_suffix(&notice.key, recall.sender, Lamport(0)).into();
        }
        let current = rules.replaced_identity(&operation.view(), recall.target.as_ref());
        let identity = current.map(|current| read.fallback.filter(|_| recall.target.is_none()).unwrap_or(current));
        Ok(Some(Recall { details: details_of_post(operation, identity, read.trimmed), ..recall }))
    }
}

/// Sets the thread of a reply. Returns the facts about an answered or followed thread if they come from the log. Takes
/// `read` if that was for the thread.
fn find_thread(
    view: &View,
    operation: &mut OperationDraft<'_>,
    read: &mut Option<Box<TargetRead>>,
) -> Result<Option<ThreadOf>, NotAdmitted> {
    let (access, env, tables) = (view.state.access(), view.state.env(), view.state.message_tables());
    let own = read.take_if(|read| matches!(read.sought.1, Sought::Thread(_)));
    let named = named_thread(access, &operation.view()).filter(|_| access.may_recall(&operation.view()));
    let Some(message @ MessageRef { room, seq }) = named else { return Ok(None) };
    let own = own.filter(|read| read.sought == (room, Sought::Thread(seq)));
    let recalled = match own.as_deref() {
        Some(TargetRead { result: LinkResult::Thread(found), applied, .. }) => {
            let root = tables.thread_spans().root(env, message, found.first, found.span);
            let span = found.span.filter(|_| env.records_identities() && root == found.first);
            let participants = participants_named(access, &found.writers);
            Some((message, RecalledThread { root, participants, read_at: *applied }, span))
        }
        _ => read.as_ref().and_then(|read| read.thread.clone()).filter(|(other, ..)| *other == message),
    };
    let cached = if operation.act.reply_to().is_some() { tables.thread_root(room, seq) } else { Some(seq) };
    let cached =
        cached.filter(|root| !env.records_identities() || tables.thread_spans().get(env, room.at(*root)).is_some());
    let Some(root) = recalled.as_ref().map(|(_, it, _)| it.root).or(cached) else {
        return Err(match own {
            Some(own) if own.result == LinkResult::Incomplete => NotAdmitted::Waits(own),
            Some(own) => TargetRead { failures: own.failures + 1, ..*own }.retry(),
            None => TargetRead::new((room, Sought::Thread(seq)), None, 0).retry(),
        });
    };
    operation.extras.place_reply(&operation.act, |place| place.root = root);
    Ok(recalled)
}

/// Returns the message on which an operation sets a reminder. Only the log knows whether it is a quote.
fn reminded(view: &View, operation: &OperationView<'_>) -> Option<(RoomId, Sought)> {
    let Operation::Amend { room, seq, amendment: Amendment::Reminder { .. } } = *operation.act else { return None };
    let state = &view.state;
    (state.env().recalls()
        && state.access().may_recall(operation)
        && state.message_tables().amendable_room(state.rooms(), room.at(seq)).is_ok())
    .then_some((room, Sought::Number(seq)))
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
