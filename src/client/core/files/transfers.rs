//! Connects the transfers to the rest of the core: the outbox, the connection, timeouts and the choice of a server.

use std::collections::BTreeMap;

use super::download::Downloader;
use super::upload::Uploader;
use super::{Effect, FileCall, FileEvent, TransferError, Upload};
use crate::chat::admission;
use crate::client::core::calls::{DeliveryStatus, Event, Ticket};
use crate::client::core::subscriptions::Hold;
use crate::client::core::{ClientCore, LinkStage};
use crate::limits;
use crate::model::{ErrorCode, EventKind, FileRequest, FileResponse, Operation, Request, RoomEvent};
use crate::types::{ClientSeq, Span, Tick};
use crate::util::text::file_name::safe_file_name;

/// The ticket of `CancelFile`, whose outcome nothing waits for.
const RELEASE_TICKET: Ticket = Ticket(u64::MAX - 1);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Machine {
    Upload(Box<Uploader>),
    Download(Downloader),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Transfer {
    machine: Machine,
    timeout: Option<Span>,
    /// The time of the last progress. `None` stands for the current step.
    progressed_at: Option<Tick>,
    /// Whether the user has been told that there is no progress.
    is_stall_reported: bool,
    /// No request is sent before this time.
    paused_until: Option<Tick>,
    /// How often a server could not store or serve the file.
    failures: usize,
    /// The last rejection since the last progress.
    obstacle: Option<String>,
    /// The id of its last request. The transfer with the lowest goes next.
    last_request: u64,
}

impl Transfer {
    fn uploader(&self) -> Option<&Uploader> {
        if let Machine::Upload(uploader) = &self.machine { Some(uploader) } else { None }
    }

    fn unanswered_reads(&self) -> usize {
        if let Machine::Download(downloader) = &self.machine { downloader.unanswered() } else { 0 }
    }

    fn has_request(&self, id: u64) -> bool {
        match &self.machine {
            Machine::Upload(uploader) => uploader.has_request(id),
            Machine::Download(downloader) => downloader.has_request(id),
        }
    }

    fn stall_notice_at(&self) -> Option<Tick> {
        let is_reported = self.is_stall_reported || self.uploader().is_some_and(Uploader::is_reported);
        self.progressed_at.filter(|_| !is_reported).map(|at| at.after(limits::CLIENT_TRANSFER_STALL_NOTICE))
    }

    fn timeout_at(&self) -> Option<Tick> {
        let timeout = self.timeout.filter(|_| !self.uploader().is_some_and(Uploader::is_reported))?;
        Some(Tick(self.progressed_at?.0.saturating_add(timeout.0)))
    }
}

/// The transfers in progress, at most `limits::CLIENT_TRANSFERS_MAX`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Transfers {
    active: BTreeMap<Ticket, Transfer>,
    shows_attachments: bool,
    /// Set once a server has rejected reads beyond those that it works on, as release 0.3.0 does.
    is_read_ahead_rejected: bool,
}

impl Transfers {
    pub fn is_empty(&self) -> bool {
        self.active.is_empty()
    }

    fn uploaders(&self) -> impl Iterator<Item = &Uploader> {
        self.active.values().filter_map(Transfer::uploader)
    }

    fn uploader_mut(&mut self, ticket: Ticket) -> Option<&mut Uploader> {
        if let Machine::Upload(uploader) = &mut self.active.get_mut(&ticket)?.machine { Some(uploader) } else { None }
    }

    fn tickets(&self) -> Vec<Ticket> {
        self.active.keys().copied().collect()
    }

    fn unanswered_reads(&self) -> usize {
        self.active.values().map(Transfer::unanswered_reads).sum()
    }

    pub fn need_quorum(&self) -> bool {
        self.uploaders().next().is_some()
    }

    /// Returns whether bytes of a file are on their way to the server, where they delay a ping.
    pub fn is_writing(&self) -> bool {
        self.uploaders().any(Uploader::is_writing)
    }

    pub fn awaits_response(&self) -> bool {
        self.uploaders().any(Uploader::awaits_response) || self.unanswered_reads() > 0
    }

    pub fn has_request(&self, id: u64) -> bool {
        self.active.values().any(|transfer| transfer.has_request(id))
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.active.values().flat_map(|it| [it.timeout_at(), it.paused_until, it.stall_notice_at()]).flatten().min()
    }

    /// Counts a part of a response as progress, because one piece may take longer than the timeout on a slow link.
    pub fn on_partial_response(&mut self) {
        for transfer in self.active.values_mut() {
            if let Machine::Download(downloader) = &mut transfer.machine
                && downloader.on_partial_response()
            {
                transfer.progressed_at = None;
            }
        }
    }

    /// Returns how many reads may be unanswered.
    fn reads_max(&self, round_trip: Span) -> usize {
        let reads_ahead = round_trip >= limits::CLIENT_READ_AHEAD_ROUND_TRIP && !self.is_read_ahead_rejected;
        if reads_ahead { limits::CLIENT_FILE_PIECES_MAX } else { limits::FILE_READS_PER_CLIENT_MAX }
    }

    /// Prepares for a new connection.
    pub fn rewind(&mut self) {
        for transfer in self.active.values_mut() {
            match &mut transfer.machine {
                Machine::Upload(uploader) => uploader.rewind(),
                Machine::Download(downloader) => downloader.rewind(),
            }
        }
    }

    /// Returns the next request of the transfer that has waited longest.
    fn next_request(&mut self, now: Tick, id: u64, (may_write, reads_max): (bool, usize)) -> Option<FileRequest> {
        let may_read = self.unanswered_reads() < reads_max;
        let mut ready: Vec<_> = self.active.values_mut().filter(|transfer| transfer.paused_until.is_none()).collect();
        ready.sort_by_key(|transfer| transfer.last_request);
        ready.into_iter().find_map(|transfer| {
            let request = match &mut transfer.machine {
                Machine::Upload(uploader) if may_write => uploader.next_request(now, id)?,
                Machine::Download(downloader) if may_read => downloader.next_request(id)?,
                _ => return None,
            };
            transfer.last_request = id;
            Some(request)
        })
    }
}

fn use_text_form(event: &mut RoomEvent<'static>) {
    if let EventKind::File(message) = &event.what {
        event.what = EventKind::Notice(message.text_form().into());
    }
}

impl ClientCore {
    pub(in crate::client::core) fn on_file_call(&mut self, call: FileCall) {
        match call {
            FileCall::ShowAttachments => self.transfers.shows_attachments = true,
            FileCall::Upload { ticket, upload, timeout } => self.start_upload(ticket, upload, timeout, false),
            FileCall::CheckLimit { ticket, upload, timeout } => self.start_upload(ticket, upload, timeout, true),
            FileCall::Download { ticket, file, timeout } => {
                self.start_transfer(ticket, Machine::Download(Downloader::new(ticket, file)), timeout);
            }
            FileCall::Bytes { ticket, offset, bytes } => {
                if let Some(uploader) = self.transfers.uploader_mut(ticket) {
                    uploader.on_bytes(offset, bytes);
                }
            }
            FileCall::Consumed { ticket } => {
                if let Some(transfer) = self.transfers.active.get_mut(&ticket)
                    && let Machine::Download(downloader) = &mut transfer.machine
                {
                    downloader.on_consumed();
                    transfer.progressed_at = None;
                }
            }
            FileCall::Cancel { ticket } => self.abort_transfer(ticket, TransferError::Cancelled),
        }
    }

    fn start_upload(&mut self, ticket: Ticket, upload: Upload, timeout: Option<Span>, is_check: bool) {
        // An invalid text would otherwise be rejected only after the whole file has been sent.
        let code = match admission::check_notice(&upload.notice, limits::MESSAGE_BYTES_CEILING) {
            _ if !self.continuity.is_current(upload.room) => ErrorCode::HistoryChanged,
            Ok(()) | Err(ErrorCode::EmptyText) => {
                self.session.want();
                let upload = Upload { name: safe_file_name(&upload.name), ..upload };
                let machine = Machine::Upload(Uploader::new(ticket, upload, is_check).into());
                return self.start_transfer(ticket, machine, timeout);
            }
            Err(code) => code,
        };
        self.emit(Event::File(FileEvent::Failed { ticket, error: code.into() }));
    }

    fn start_transfer(&mut self, ticket: Ticket, machine: Machine, timeout: Option<Span>) {
        let error = if self.closing.is_some() {
            TransferError::Cancelled
        } else if self.transfers.active.len() >= limits::CLIENT_TRANSFERS_MAX {
            TransferError::Rejected { code: ErrorCode::Busy, text: "too many transfers are in progress".to_string() }
        } else {
            let (progressed_at, paused_until, obstacle) = (None, None, None);
            let transfer = Transfer {
                machine,
                timeout,
                progressed_at,
                paused_until,
                is_stall_reported: false,
                failures: 0,
                obstacle,
                last_request: 0,
            };
            self.transfers.active.insert(ticket, transfer);
            return;
        };
        self.emit(Event::File(FileEvent::Failed { ticket, error }));
    }

    fn abort_transfer(&mut self, ticket: Ticket, error: TransferError) {
        let effects = match self.transfers.active.get_mut(&ticket).map(|transfer| &mut transfer.machine) {
            Some(Machine::Upload(uploader)) => uploader.abort(error, !self.outbox.withdraw(ticket)),
            Some(Machine::Download(downloader)) => downloader.abort(error),
            None => return,
        };
        self.apply_transfer_effects(ticket, effects);
    }

    pub(in crate::client::core) fn abort_transfers(&mut self, error: &TransferError) {
        self.transfers.tickets().into_iter().for_each(|ticket| self.abort_transfer(ticket, error.clone()));
    }

    /// Ends the transfers after a change of the history. A message in the outbox gets its outcome from there.
    pub(in crate::client::core) fn end_outdated_transfers(&mut self) {
        for ticket in self.transfers.tickets() {
            match self.transfers.uploader_mut(ticket) {
                Some(uploader) if uploader.is_posting() => {}
                Some(uploader) => {
                    let effects = uploader.on_history_changed();
                    self.outbox.reassign(ticket, RELEASE_TICKET);
                    self.apply_transfer_effects(ticket, effects);
                }
                None => self.abort_transfer(ticket, ErrorCode::HistoryChanged.into()),
            }
        }
    }

    fn apply_transfer_effects(&mut self, ticket: Ticket, effects: Vec<Effect>) {
        for effect in effects {
            match effect {
                Effect::Emit(event) => self.emit(Event::File(event)),
                // Nothing can follow the session's `Close`.
                Effect::Submit(_) | Effect::Release(_) if self.closing.is_some() => {}
                Effect::Submit(operation) => self.outbox.push(ticket, operation, None),
                Effect::Release(file) => self.outbox.push(RELEASE_TICKET, Operation::CancelFile { file }, None),
                Effect::Progress => {
                    if let Some(transfer) = self.transfers.active.get_mut(&ticket) {
                        (transfer.progressed_at, transfer.obstacle, transfer.is_stall_reported) = (None, None, false);
                        // A full disk accepts some bytes each time it is tried, so those do not reset the count.
                        transfer.failures = transfer.uploader().map_or(0, |_| transfer.failures);
                    }
                }
                Effect::End => drop(self.transfers.active.remove(&ticket)),
            }
        }
    }

    /// Returns the event as the application should see it, or `None` if it is about an operation of a transfer.
    pub(in crate::client::core) fn filter_file_event(&mut self, mut event: Event) -> Option<Event> {
        match &mut event {
            Event::Item(item) if !self.transfers.shows_attachments => use_text_form(item),
            Event::Found { hits, .. } if !self.transfers.shows_attachments => {
                hits.hits.iter_mut().for_each(|hit| use_text_form(&mut hit.item));
            }
            Event::Done { ticket: RELEASE_TICKET, .. } | Event::Unknown { ticket: RELEASE_TICKET } => return None,
            Event::Done { ticket, session, seq, outcome } => {
                if let Some(uploader) = self.transfers.uploader_mut(*ticket) {
                    let effects = uploader.on_outcome(*session, *seq, outcome.clone());
                    self.apply_transfer_effects(*ticket, effects);
                    return None;
                }
            }
            Event::Unknown { ticket } => {
                if let Some(uploader) = self.transfers.uploader_mut(*ticket) {
                    let effects = uploader.on_unknown();
                    self.apply_transfer_effects(*ticket, effects);
                    return None;
                }
            }
            _ => {}
        }
        Some(event)
    }

    /// Keeps the explanation for the rejection of an operation. Returns false if it is not that of an upload.
    pub(in crate::client::core) fn explain_upload_rejection(&mut self, seq: u64, code: ErrorCode, text: &str) -> bool {
        let uploader = self.outbox.ticket_of(ClientSeq(seq)).and_then(|ticket| self.transfers.uploader_mut(ticket));
        uploader.map(|uploader| uploader.rejection = Some((code, text.to_string()))).is_some()
    }

    /// Handles the response to a `Request::File`, or its rejection.
    pub(in crate::client::core) fn on_file_response(
        &mut self,
        now: Tick,
        id: u64,
        response: Result<FileResponse, (ErrorCode, String)>,
    ) {
        let round_trip = self.timing.round_trip();
        if matches!(response, Err((ErrorCode::Busy, _)))
            && self.transfers.unanswered_reads() > limits::FILE_READS_PER_CLIENT_MAX
        {
            // A new connection has none of the responses that are in flight on this one.
            self.transfers.is_read_ahead_rejected = true;
            self.servers.prefer_current();
            return self.switch_server(now);
        }
        let Some((&ticket, transfer)) = self.transfers.active.iter_mut().find(|(_, it)| it.has_request(id)) else {
            return;
        };
        let handled = response.and_then(|response| {
            let effects = match &mut transfer.machine {
                // The size of writes follows the time that they wait in queues, not the distance to the server.
                Machine::Upload(uploader) => {
                    uploader.on_response(Tick(now.0.saturating_sub(round_trip.0)), id, response)
                }
                Machine::Download(downloader) => downloader.on_response(id, response),
            };
            effects.ok_or_else(|| (ErrorCode::FileUnavailable, "the server sent an invalid response".to_string()))
        });
        let (code, text) = match handled {
            Ok(effects) => return self.apply_transfer_effects(ticket, effects),
            Err(rejection) => rejection,
        };
        let is_failure = matches!(code, ErrorCode::FileDiskFull | ErrorCode::FileUnavailable);
        transfer.failures += usize::from(is_failure);
        let has_attempts = transfer.failures < self.servers.len() * limits::CLIENT_FILE_ROUNDS;
        if code == ErrorCode::Busy || (is_failure && has_attempts) {
            transfer.paused_until = Some(now.after(limits::CLIENT_BUSY_RETRY_DELAY));
            transfer.obstacle = Some(text);
            self.switch_server(now);
        } else {
            self.abort_transfer(ticket, TransferError::Rejected { code, text });
        }
    }

    /// Runs the timers of the transfers, and sends their requests.
    pub(in crate::client::core) fn advance_transfers(&mut self, now: Tick) {
        if self.transfers.is_empty() || self.link == LinkStage::Closed {
            return;
        }
        self.transfers.tickets().into_iter().for_each(|ticket| self.run_transfer_timers(now, ticket));
        let LinkStage::Up { quorum, .. } = self.link else { return };
        match self.continuity.supports_files() {
            Some(true) if self.continuity.hold() == Hold::Nothing => {}
            Some(false) => {
                let text = "this server is too old to support files: upgrade all servers".to_string();
                return self.abort_transfers(&TransferError::Rejected { code: ErrorCode::NotYet, text });
            }
            _ => return,
        }
        for ticket in self.transfers.tickets() {
            let effects = self.transfers.uploader_mut(ticket).map(Uploader::advance);
            self.apply_transfer_effects(ticket, effects.unwrap_or_default());
        }
        // A server that does not know the user yet would hide the files of private rooms.
        let is_anonymous = self.session.pending() && !self.identifies();
        let reads_max = if is_anonymous && quorum { 0 } else { self.transfers.reads_max(self.timing.round_trip()) };
        let allowed = (self.session.attached().is_some(), reads_max);
        while let Some(request) = self.transfers.next_request(now, self.last_id + 1, allowed) {
            let id = self.next_id();
            self.send(Request::File { id, request });
        }
    }

    fn run_transfer_timers(&mut self, now: Tick, ticket: Ticket) {
        let Some(transfer) = self.transfers.active.get_mut(&ticket) else { return };
        transfer.progressed_at.get_or_insert(now);
        transfer.paused_until.take_if(|until| *until <= now);
        if transfer.timeout_at().is_none_or(|at| at > now) {
            let is_stalled = transfer.stall_notice_at().is_some_and(|at| at <= now);
            transfer.is_stall_reported |= is_stalled;
            // A missing quorum has its own notice.
            if is_stalled && !self.quorum_search.notified {
                let seconds = limits::CLIENT_TRANSFER_STALL_NOTICE.as_ms() / 1000;
                self.emit(Event::Remark(format!("the transfer has made no progress for {seconds} seconds; retrying")));
            }
            return;
        }
        let status = match transfer.obstacle.take() {
            // Servers are reachable, even if the client happens to be between two of them.
            Some(text) => {
                self.emit(Event::Remark(text));
                DeliveryStatus::NoQuorum
            }
            None => self.unsent_status(),
        };
        self.abort_transfer(ticket, TransferError::TimedOut(status));
    }
}
