//! A client core that runs inside a server and posts on behalf of clients that have no outbox, such as HTTP clients.
//! Their messages go through a session owned by the server, which assigns sequence numbers, resends them when the
//! leader changes, and acknowledges them once a majority has persisted them. Performs no I/O.

use std::collections::{BTreeMap, VecDeque};

use super::calls::{Call, DeliveryStatus, Event, Input, Options, Output, Query, Ticket, room_name};
use super::proxy_uploads::{ProxyUploads, RESERVATION_LOST, ReservedFile, TransferEnd};
use super::{ClientCore, QUERY_ID_BASE};
use crate::chat::admission;
use crate::limits;
use crate::model::{
    Ack, Attachment, ErrorCode, KeySecret, NewFile, Operation, OperationExtras, Outcome, Ping, ProxyOperation, Request,
    Response, Submission, UploadStep,
};
use crate::types::{ClientSeq, ConnId, Origin, RoomId, Tick};

pub use super::proxy_action::ProxyAction;
pub use crate::model::proxy::ProxyMessage;

/// The operation that a message with a file is waiting for. Between the two, it is in [`ProxyUploads`].
#[derive(Clone, Debug)]
enum FileStage {
    Reserving(NewFile),
    Posting(RoomId, Box<Attachment>),
}

/// A message whose client is waiting for the outcome.
#[derive(Clone, Debug)]
struct PendingMessage {
    requester: ConnId,
    message: Submission,
    /// When to stop waiting and report a timeout to the client.
    deadline: Tick,
    /// The room that the message was sent to, kept so that a rejected notice can be resent as a plain message.
    sent: Option<RoomId>,
    file: Option<FileStage>,
}

impl PendingMessage {
    fn new(now: Tick, requester: ConnId, message: Submission, file: Option<FileStage>) -> PendingMessage {
        PendingMessage { requester, message, deadline: now.after(limits::PROXY_TIMEOUT), sent: None, file }
    }

    fn bytes(&self) -> usize {
        self.message.notice.len() + self.message.extra_bytes()
    }

    fn is_reserving(&self) -> bool {
        matches!(self.file, Some(FileStage::Reserving(_)))
    }

    /// Returns the room if it needs no lookup.
    fn known_room(&self) -> Option<RoomId> {
        match (&self.file, &self.message.operation.as_deref().and_then(ProxyOperation::room)) {
            (Some(FileStage::Posting(room, _)), _) | (_, Some(room)) => Some(*room),
            _ => self.message.presumed_room.as_ref().map(|(_, room)| *room),
        }
    }

    fn to_operation(&self, room: RoomId, is_plain: bool) -> Operation<'static> {
        let ProxyMessage { notice, dedup, .. } = &*self.message;
        let operation = match &self.file {
            None if let Some(operation) = &self.message.operation => operation.to_operation(room),
            None if is_plain => self.message.to_operation(room, true),
            None => self.message.present(self.message.to_operation(room, false)),
            Some(FileStage::Reserving(file)) => Operation::ReserveFile { room, size: file.size, dedup: *dedup },
            Some(FileStage::Posting(_, attachment)) => self.message.present(Operation::PostFile {
                room,
                notice: notice.clone().into(),
                attachment: attachment.clone(),
                dedup: *dedup,
            }),
        };
        let room_name = self.message.presumed_room.clone().map(|(name, _)| name);
        operation.wrap(OperationExtras { room_name, presentation: None, extensions: self.message.extensions })
    }
}

/// A session through which the server posts on behalf of clients.
#[derive(Clone, Debug)]
pub struct ProxySession {
    author: &'static str,
    options: Options,
    core: ClientCore,
    seed: u64,
    conn: Option<ConnId>,
    last_ticket: u64,
    waiting: BTreeMap<Ticket, PendingMessage>,
    waiting_bytes: usize,
    /// Cached room ids, keyed by the names that clients used.
    pub(super) rooms: BTreeMap<String, RoomId>,
    /// Whether the session's name turned out to be taken, so that it must be reopened under a different name.
    needs_name: bool,
    /// When the last message was submitted to this session.
    last_used: Tick,
    origin: Origin,
    /// Whether another user has taken the name of the open session. The messages in flight will be rejected, and a new
    /// session is opened after that.
    has_lost_name: bool,
    /// Whether opening the session failed. The next message tries again.
    open_failed: bool,
    uploads: ProxyUploads,
    /// The node's explanations of operations that it will reject, by sequence number.
    explanations: BTreeMap<u64, (ErrorCode, String)>,
    actions: VecDeque<ProxyAction>,
}

/// The error message for a client whose message may still be stored.
const OUTCOME_UNKNOWN: &str =
    "the message may or may not have been stored; send it again, with the same Idempotency-Key if it had one";

const NOT_RESERVED: &str =
    "the upload could not start, because this server has no quorum or is busy; retry in a moment";

/// Appended to the session's name if another user already has that name.
const NAME_SUFFIX: char = '+';

fn new_core(options: &Options, seed: u64) -> ClientCore {
    let mut core = ClientCore::new(options.clone(), seed);
    core.continuity.is_disabled = true;
    core
}

impl ProxySession {
    /// Creates a proxy that opens its session at the first message.
    #[must_use]
    pub fn new(author: &'static str, key: KeySecret, origin: Origin, secret: [u8; 16], seed: u64) -> ProxySession {
        let options = Options {
            servers: vec!["this server".to_string()],
            in_order: true,
            only: true,
            name: author.to_string(),
            is_guess: !key.is_none(),
            key: key.0,
            shows_key: false,
            secret,
            agent: "agent".to_string(),
        };
        let core = new_core(&options, seed);
        ProxySession {
            author,
            options,
            core,
            seed,
            conn: None,
            last_ticket: 0,
            waiting: BTreeMap::new(),
            waiting_bytes: 0,
            rooms: BTreeMap::new(),
            needs_name: false,
            last_used: Tick(0),
            origin,
            has_lost_name: false,
            open_failed: false,
            uploads: ProxyUploads::default(),
            explanations: BTreeMap::new(),
            actions: VecDeque::new(),
        }
    }

    /// Returns whether `message` should be posted through this session.
    #[must_use]
    pub fn is_for(&self, message: &ProxyMessage) -> bool {
        // All cluster tokens use the same empty key, so they share idempotency keys. Comparing origins gives each token
        // its own sessions.
        self.author == message.author
            && self.options.key == message.key.0
            && (!message.key.is_none() || self.origin == message.origin)
    }

    /// Returns the number of waiting messages and their total size in bytes.
    pub(super) fn queued(&self) -> (usize, usize) {
        (self.waiting.len(), self.waiting_bytes)
    }

    fn take_waiting(&mut self, ticket: Ticket) -> Option<PendingMessage> {
        self.waiting.remove(&ticket).inspect(|waiting| self.waiting_bytes -= waiting.bytes())
    }

    /// Returns when the session was last used, or `None` if a client is still uploading or waiting for an outcome.
    #[must_use]
    pub fn idle_since(&self) -> Option<Tick> {
        (self.waiting.is_empty() && self.uploads.count() == 0).then_some(self.last_used)
    }

    /// Closes the session and its connection.
    pub fn close(&mut self, now: Tick) {
        self.step(now, Input::Call(Call::Close));
        self.actions.extend(self.conn.take().map(ProxyAction::Disconnect));
    }

    /// Posts a message. `requester` always receives a response.
    pub(crate) fn post_or_submit(&mut self, now: Tick, requester: ConnId, message: Submission) {
        // An invalid operation must not create its room.
        if let Some(operation) = &message.operation
            && let Err(code) = admission::check(&mut operation.to_operation(RoomId::default()), 0)
        {
            let response = Response::Refused { id: 0, code, text: code.message().to_string() };
            return self.actions.push_back(ProxyAction::Tell(requester, response));
        }
        self.accept(now, PendingMessage::new(now, requester, message, None));
    }

    /// Handles a step of an upload.
    pub(super) fn upload(&mut self, now: Tick, requester: ConnId, step: UploadStep) {
        match step {
            UploadStep::Start(message, file) => {
                // The clients of pending reservations may hold a buffered body each.
                if self.reservations().count() >= limits::FILE_UPLOADS_MAX {
                    return self.respond_busy(requester, ErrorCode::TooManyUploads.message());
                }
                self.accept(now, PendingMessage::new(now, requester, *message, Some(FileStage::Reserving(file))));
            }
            UploadStep::Write(bytes) => self.uploads.append(now, requester, Some(bytes)),
            UploadStep::Finish => self.uploads.append(now, requester, None),
            UploadStep::Cancel => {
                let reservation = self.reservations().find(|(_, waiting)| *waiting == requester);
                if let Some((ticket, _)) = reservation {
                    self.take_waiting(ticket);
                }
                self.uploads.cancel(requester);
            }
        }
        self.advance_uploads(now);
    }

    /// Returns the tickets and requesters of the uploads that wait for their reservation.
    fn reservations(&self) -> impl Iterator<Item = (Ticket, ConnId)> {
        let reserving = self.waiting.iter().filter(|(_, waiting)| waiting.is_reserving());
        reserving.map(|(ticket, waiting)| (*ticket, waiting.requester))
    }

    pub(super) fn is_transferring(&self, requester: ConnId) -> bool {
        self.uploads.contains(requester)
    }

    pub(super) fn has_upload(&self, requester: ConnId) -> bool {
        self.is_transferring(requester) || self.reservations().any(|(_, waiting)| waiting == requester)
    }

    fn accept(&mut self, now: Tick, message: PendingMessage) {
        self.last_used = now;
        if std::mem::take(&mut self.open_failed) {
            self.reopen(now);
        }
        let is_full = self.waiting.len() >= limits::SESSION_RESULTS_MAX || !self.core.has_outbox_capacity();
        if is_full || self.has_lost_name {
            return self
                .respond_busy(message.requester, "too many messages are queued on this server; retry in a moment");
        }
        self.resolve_room(now, message);
    }

    /// Sends the requests of uploads that are due, and posts or cancels the files whose transfer has ended.
    fn advance_uploads(&mut self, now: Tick) {
        let conn = self.conn.filter(|_| self.core.session.attached().is_some());
        self.uploads.advance(now, conn, &mut self.actions);
        while let Some(end) = self.uploads.ended.pop_front() {
            self.last_used = now;
            match end {
                TransferEnd::Stored(file, attachment) => {
                    let stage = FileStage::Posting(file.room, attachment.into());
                    self.resolve_room(now, PendingMessage::new(now, file.requester, file.message, Some(stage)));
                }
                // If this fails, the reservation expires.
                TransferEnd::Abandoned(file) => {
                    self.last_ticket += 1;
                    let (ticket, deadline) = (Ticket(self.last_ticket), Some(now.after(limits::FILE_UPLOAD_TIMEOUT)));
                    self.step(now, Input::Call(Call::Submit { ticket, act: Operation::CancelFile { file }, deadline }));
                }
            }
        }
    }

    /// Resolves the room of a message.
    fn resolve_room(&mut self, now: Tick, waiting: PendingMessage) {
        if let Some(room) = waiting.known_room() {
            let ticket = self.register(waiting);
            return self.post_to_room(now, ticket, room, false);
        }
        let name = waiting.message.room.clone();
        let room = self.rooms.get(&name).copied();
        let ping = waiting.message.ping();
        let may_create = waiting.message.may_create_room();
        // A ping without output saves the quorum read, because it has no text to put in the wrong room.
        let needs_quorum = room.is_none() || ping.is_none_or(Ping::is_failure);
        let ticket = self.register(waiting);
        match (room, self.has_account()) {
            (Some(room), false) => self.post_to_room(now, ticket, room, false),
            // Resolve the name with a find-or-create operation. Unlike a lookup, it runs in the account's session, so
            // it finds the account's private room rather than a public room with the same name.
            (None, true) if may_create => self.create(now, ticket),
            // For an account, verify the cached ID with a fresh lookup. The name may now refer to a private room, and
            // this server may not have applied that change yet.
            (_, has_account) => {
                let query = Query::Lookup { name, fresh: needs_quorum && (has_account || !may_create) };
                self.step(now, Input::Call(Call::Ask { ticket, question: query }));
            }
        }
    }

    fn has_account(&self) -> bool {
        !KeySecret(self.options.key).is_none()
    }

    /// Returns whether the message had a presumed room.
    fn forget_presumed_room(&mut self, ticket: Ticket) -> bool {
        self.waiting.get_mut(&ticket).and_then(|waiting| waiting.message.presumed_room.take()).is_some()
    }

    fn cached_room(&self, ticket: Ticket) -> Option<RoomId> {
        self.rooms.get(&self.waiting.get(&ticket)?.message.room).copied()
    }

    /// Reports that the requested connection is open.
    pub fn connected(&mut self, now: Tick, conn: ConnId) {
        self.conn = Some(conn);
        self.step(now, Input::Connected);
    }

    /// Returns whether `conn` belongs to this session. If so, the node's responses on it must be passed to
    /// [`ProxySession::on_response`].
    #[must_use]
    pub fn is_own(&self, conn: ConnId) -> bool {
        self.conn == Some(conn)
    }

    pub fn on_response(&mut self, now: Tick, response: Response) {
        if !self.uploads.on_response(now, &response, &mut self.actions) {
            if let Response::Refused { id, code, text } = &response
                && *id <= QUERY_ID_BASE
            {
                self.explanations.insert(*id, (*code, text.clone()));
            }
            self.step(now, Input::Answer(response));
        }
        self.advance_uploads(now);
    }

    pub fn timer(&mut self, now: Tick) {
        self.step(now, Input::Timer);
        self.advance_uploads(now);
    }

    /// Returns when [`ProxySession::timer`] must be called. `None` before the first message.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        self.core.deadline().filter(|_| self.last_ticket > 0).into_iter().chain(self.uploads.deadline()).min()
    }

    pub fn poll(&mut self) -> Option<ProxyAction> {
        self.actions.pop_front()
    }

    fn register(&mut self, waiting: PendingMessage) -> Ticket {
        self.last_ticket += 1;
        let ticket = Ticket(self.last_ticket);
        self.waiting_bytes += waiting.bytes();
        self.waiting.insert(ticket, waiting);
        ticket
    }

    fn step(&mut self, now: Tick, input: Input) {
        self.core.step(now, input);
        while let Some(output) = self.core.poll() {
            match output {
                Output::Connect { .. } => self.actions.push_back(ProxyAction::Connect(self.origin)),
                // Skip the hello: the server already introduced this client to the node when it opened the connection.
                Output::Send(Request::Hello { .. }) => {}
                Output::Send(request) => self.actions.extend(self.conn.map(|conn| ProxyAction::Ask(conn, request))),
                Output::Disconnect => self.actions.extend(self.conn.take().map(ProxyAction::Disconnect)),
                Output::Event(event) => self.on_event(now, event),
            }
        }
        if std::mem::take(&mut self.needs_name) || (self.has_lost_name && self.waiting.is_empty()) {
            self.options.name.push(NAME_SUFFIX);
            if self.options.name.len() > limits::NAME_BYTES_MAX {
                self.options.name = self.author.to_string();
                return self.fail_all();
            }
            self.reopen(now);
        }
    }

    fn on_event(&mut self, now: Tick, event: Event) {
        match event {
            Event::Room { ticket, room: Some(info), fresh }
                if !self.has_account() || (fresh && self.cached_room(ticket) == Some(info.room)) =>
            {
                self.on_room_found(now, ticket, info.room)
            }
            Event::Room { ticket, room: None, fresh }
                if self.waiting.get(&ticket).is_some_and(|it| !it.message.may_create_room()) =>
            {
                let code = if fresh { ErrorCode::NoSuchRoom } else { ErrorCode::Busy };
                self.respond(ticket, ClientSeq(0), Outcome::Refused(code));
            }
            Event::Room { ticket, .. } => self.create(now, ticket),
            Event::AskRefused { ticket, .. } if self.has_account() => self.create(now, ticket),
            Event::Done { ticket, outcome: Outcome::Room { room, .. }, .. } => self.on_room_found(now, ticket, room),
            Event::Done { ticket, seq, outcome: Outcome::Reserved { file, size_max }, .. } => {
                let Some(PendingMessage {
                    requester,
                    message,
                    sent: Some(room),
                    file: Some(FileStage::Reserving(new)),
                    ..
                }) = self.take_waiting(ticket)
                else {
                    // The client has left, or was told that the request timed out.
                    return self.uploads.ended.push_back(TransferEnd::Abandoned(file));
                };
                self.uploads.start(now, ReservedFile { requester, message, room, id: file, name: new.name });
                let ack = Ack { seq, outcome: Outcome::Reserved { file, size_max } };
                self.actions.push_back(ProxyAction::Tell(requester, Response::Acks(vec![ack])));
            }
            // This server had not yet applied the change that gave the name another meaning.
            Event::Done { ticket, outcome: Outcome::Refused(ErrorCode::NoSuchRoom), .. }
                if self.forget_presumed_room(ticket) =>
            {
                self.create(now, ticket)
            }
            Event::Done { ticket, seq, outcome, .. } => {
                // Only a message without a file can be sent again in another form.
                let sent = self.waiting.get(&ticket).and_then(|waiting| {
                    waiting.sent.filter(|_| waiting.file.is_none() && waiting.message.operation.is_none())
                });
                let has_time = self.waiting.get(&ticket).is_some_and(|waiting| now < waiting.deadline);
                // While any server runs the first release, `NotYet` is reported as its legacy equivalent, because the
                // log may only contain error codes that every server can decode.
                let not_yet = [ErrorCode::NotYet, ErrorCode::NotYet.to_legacy()].map(Outcome::Refused);
                match (outcome, sent) {
                    (outcome, Some(room)) if not_yet.contains(&outcome) => self.post_to_room(now, ticket, room, true),
                    // The alert group changed while the report was in flight.
                    (Outcome::Refused(ErrorCode::Busy), Some(room)) if has_time => {
                        self.post_to_room(now, ticket, room, false)
                    }
                    (outcome, _) => {
                        self.has_lost_name |= matches!(outcome, Outcome::Refused(code) if code.is_name_conflict());
                        self.respond(ticket, seq, outcome);
                    }
                }
                self.explanations.retain(|explained, _| *explained > seq.0);
            }
            Event::TimedOut { ticket, fate } => {
                let text = match fate {
                    DeliveryStatus::Unreached | DeliveryStatus::NoQuorum => {
                        "no quorum, or this server cannot write: the message was not sent"
                    }
                    DeliveryStatus::Unknown => OUTCOME_UNKNOWN,
                };
                self.fail(ticket, text);
            }
            Event::Unknown { ticket } => self.fail(ticket, OUTCOME_UNKNOWN),
            Event::AskRefused { ticket, code: ErrorCode::Busy, .. } => {
                self.fail(ticket, "this server is overloaded; retry in a moment");
            }
            // The key is not authorized for that room.
            Event::AskRefused { ticket, code, .. } => self.respond(ticket, ClientSeq(0), Outcome::Refused(code)),
            Event::OpenRefused { code, .. } if code.is_name_conflict() => self.needs_name = true,
            Event::OpenRefused { code, .. } if !self.options.is_guess || code == ErrorCode::SessionsFull => {
                self.fail_all()
            }
            // The account or its key was removed after the protocol layer checked it.
            Event::OpenRefused { code, .. } => {
                self.open_failed = true;
                self.uploads.reject_all(code, &mut self.actions);
                while let Some((&ticket, _)) = self.waiting.first_key_value() {
                    self.respond(ticket, ClientSeq(0), Outcome::Refused(code));
                }
            }
            Event::Elsewhere { .. } => self.fail_all(),
            // An account's session that is in use ends only if its key stops being valid.
            Event::Expired => {
                let code = if self.has_account() { ErrorCode::LoginNeeded } else { ErrorCode::NoSuchSession };
                self.uploads.reject_all(code, &mut self.actions);
            }
            Event::Opened { new: true, .. } => self.explanations.clear(),
            _ => {}
        }
    }

    fn on_room_found(&mut self, now: Tick, ticket: Ticket, room: RoomId) {
        if let Some(waiting) = self.waiting.get(&ticket) {
            if self.rooms.len() >= limits::PROXY_ROOMS_MAX {
                self.rooms.clear();
            }
            self.rooms.insert(waiting.message.room.clone(), room);
        }
        self.post_to_room(now, ticket, room, false);
    }

    fn create(&mut self, now: Tick, ticket: Ticket) {
        if let Some(waiting) = self.take_waiting(ticket) {
            let operation = Operation::Create { room: room_name(&waiting.message.room), or_find: true };
            self.submit(now, waiting, operation);
        }
    }

    fn post_to_room(&mut self, now: Tick, ticket: Ticket, room: RoomId, is_plain: bool) {
        if let Some(mut waiting) = self.take_waiting(ticket) {
            waiting.sent = (!is_plain).then_some(room);
            let operation = waiting.to_operation(room, is_plain);
            self.submit(now, waiting, operation);
        }
    }

    fn submit(&mut self, now: Tick, waiting: PendingMessage, operation: Operation<'static>) {
        let deadline = Some(waiting.deadline);
        let ticket = self.register(waiting);
        self.step(now, Input::Call(Call::Submit { ticket, act: operation, deadline }));
    }

    /// Opens a new session and resubmits the waiting messages. This cannot create duplicates, because no message is
    /// sent before a session is open.
    fn reopen(&mut self, now: Tick) {
        self.actions.extend(self.conn.take().map(ProxyAction::Disconnect));
        self.seed = self.seed.wrapping_add(1);
        self.core = new_core(&self.options, self.seed);
        self.has_lost_name = false;
        self.waiting_bytes = 0;
        for waiting in std::mem::take(&mut self.waiting).into_values() {
            self.resolve_room(now, waiting);
        }
    }

    /// Fails all waiting messages because no session could be opened.
    fn fail_all(&mut self) {
        self.open_failed = true;
        while let Some((&ticket, _)) = self.waiting.first_key_value() {
            self.fail(ticket, "this server cannot accept messages now; try another server");
        }
    }

    fn respond(&mut self, ticket: Ticket, seq: ClientSeq, outcome: Outcome) {
        let Some(PendingMessage { requester, message, file, .. }) = self.take_waiting(ticket) else {
            return;
        };
        if outcome == Outcome::Refused(ErrorCode::NoSuchRoom) {
            self.rooms.remove(&message.room);
        }
        if outcome == Outcome::Refused(ErrorCode::NoSuchFile) {
            return self.respond_busy(requester, RESERVATION_LOST);
        }
        let response = match self.explanations.remove(&seq.0) {
            Some((code, text))
                if (file.is_some() || message.operation.is_some()) && outcome == Outcome::Refused(code) =>
            {
                Response::Refused { id: 0, code, text }
            }
            _ => Response::Acks(vec![Ack { seq, outcome: outcome.clone() }]),
        };
        self.actions.push_back(ProxyAction::Tell(requester, response));
        if !matches!(outcome, Outcome::Posted { .. }) {
            self.abandon(file);
        }
    }

    /// Cancels the file of a message that was not posted. This has no effect if the message is posted after all.
    fn abandon(&mut self, file: Option<FileStage>) {
        if let Some(FileStage::Posting(_, attachment)) = file {
            self.uploads.ended.push_back(TransferEnd::Abandoned(attachment.id));
        }
    }

    fn fail(&mut self, ticket: Ticket, text: &str) {
        if let Some(waiting) = self.take_waiting(ticket) {
            self.respond_busy(waiting.requester, if waiting.is_reserving() { NOT_RESERVED } else { text });
            self.abandon(waiting.file);
        }
    }

    fn respond_busy(&mut self, requester: ConnId, text: &str) {
        let (id, code, text) = (0, ErrorCode::Busy, text.to_string());
        self.actions.push_back(ProxyAction::Tell(requester, Response::Refused { id, code, text }));
    }
}

#[cfg(test)]
mod tests;
