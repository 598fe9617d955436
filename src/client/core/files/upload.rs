//! The state machine of one upload: reserve, send the bytes, wait for a majority, post.

use std::collections::VecDeque;

use super::{Effect, FileEvent, TransferError, Upload};
use crate::client::core::ticket::{DeliveryStatus, Ticket};
use crate::limits;
use crate::model::{Attachment, ErrorCode, FileRequest, FileResponse, Operation, Outcome};
use crate::types::{Blob, ClientSeq, FileId, SessionId, Tick};

const WRITES_MAX: usize = (limits::FILE_WINDOW_BYTES / limits::FILE_PIECE_BYTES) as usize;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Stage {
    /// Waiting for a server that supports files. A released one would close the connection.
    Waiting,
    Reserving,
    Sending(Sender),
    Posting(Attachment),
    /// Cancelled or timed out while an operation was in flight. Its outcome tells whether a reservation is left.
    Abandoned {
        file: Option<FileId>,
        is_reported: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum WriteStage {
    /// Waiting for the application's bytes.
    Needed,
    Ready(Blob),
    Sent {
        id: u64,
        at: Tick,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Write {
    offset: u64,
    length: u64,
    /// The sender's `write_size` when this write was planned.
    write_size: u64,
    stage: WriteStage,
}

/// The transfer of the bytes over one connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Sender {
    file: FileId,
    /// Where the next write starts. `None` until the server has said what it lacks.
    next: Option<u64>,
    /// The unanswered writes, by offset.
    window: VecDeque<Write>,
    /// A power of two. It follows the link's speed, so that responses stay frequent enough to show that the server is
    /// alive.
    write_size: u64,
    /// The id of the unanswered `Finish`.
    finish: Option<u64>,
    /// The value of the last `Replicating`.
    copied: u64,
}

impl Sender {
    fn new(file: FileId) -> Sender {
        let write_size = limits::CLIENT_FILE_WRITE_BYTES_MIN;
        Sender { file, next: None, window: VecDeque::new(), write_size, finish: None, copied: 0 }
    }

    fn position_of(&self, request: u64) -> Option<usize> {
        self.window.iter().position(|write| matches!(write.stage, WriteStage::Sent { id, .. } if id == request))
    }

    /// Returns the range of the next write, if the window has room for it.
    fn plan_write(&mut self, size: u64) -> Option<(u64, u64)> {
        let offset = self.next.filter(|next| *next < size && self.window.len() < WRITES_MAX)?;
        // Aligned writes never span two pieces.
        let length = (self.write_size - offset % self.write_size).min(size - offset);
        self.window.push_back(Write { offset, length, write_size: self.write_size, stage: WriteStage::Needed });
        self.next = Some(offset + length);
        Some((offset, length))
    }

    fn next_request(&mut self, now: Tick, id: u64, size: u64) -> Option<FileRequest> {
        let file = self.file;
        if self.window.is_empty() && self.finish.is_none() && self.next.is_none_or(|next| next >= size) {
            self.finish = Some(id);
            return Some(FileRequest::Finish { file, size });
        }
        let write = self.window.iter_mut().find(|write| !matches!(write.stage, WriteStage::Sent { .. }))?;
        let WriteStage::Ready(bytes) = write.stage.clone() else { return None };
        write.stage = WriteStage::Sent { id, at: now };
        Some(FileRequest::Write { file, offset: write.offset, bytes })
    }

    /// Removes the writes up to the one that was answered, and returns its end.
    fn on_written(&mut self, now: Tick, request: u64) -> Option<u64> {
        let write = self.window.drain(..=self.position_of(request)?).next_back()?;
        let WriteStage::Sent { at, .. } = write.stage else { return None };
        let (fast, slow) = limits::CLIENT_FILE_WRITE_LATENCY;
        if now.since(at) < fast {
            self.write_size = self.write_size.max(write.write_size * 2).min(limits::FILE_PIECE_BYTES);
        } else if now.since(at) > slow {
            self.write_size = self.write_size.min(write.write_size / 2).max(limits::CLIENT_FILE_WRITE_BYTES_MIN);
        }
        Some(write.offset + write.length)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Uploader {
    ticket: Ticket,
    upload: Upload,
    /// Whether the application only wants to know the limit.
    is_check: bool,
    stage: Stage,
    /// The explanation that a server has sent ahead of the operation's outcome.
    pub rejection: Option<(ErrorCode, String)>,
    /// Whether a server has reported a majority before. A repetition is no progress.
    was_stored: bool,
}

impl Uploader {
    pub fn new(ticket: Ticket, upload: Upload, is_check: bool) -> Uploader {
        Uploader { ticket, upload, is_check, stage: Stage::Waiting, rejection: None, was_stored: false }
    }

    /// Returns whether the outbox has the upload's message.
    pub fn is_posting(&self) -> bool {
        matches!(self.stage, Stage::Posting(_))
    }

    /// Returns whether the application has been told that the upload has failed.
    pub fn is_reported(&self) -> bool {
        matches!(self.stage, Stage::Abandoned { is_reported: true, .. })
    }

    pub fn has_request(&self, id: u64) -> bool {
        matches!(&self.stage, Stage::Sending(sender) if sender.finish == Some(id) || sender.position_of(id).is_some())
    }

    pub fn is_writing(&self) -> bool {
        let is_sent = |write: &Write| matches!(write.stage, WriteStage::Sent { .. });
        matches!(&self.stage, Stage::Sending(sender) if sender.window.front().is_some_and(is_sent))
    }

    pub fn awaits_response(&self) -> bool {
        self.is_writing() || matches!(&self.stage, Stage::Sending(sender) if sender.finish.is_some())
    }

    /// Forgets what belongs to the connection.
    pub fn rewind(&mut self) {
        if let Stage::Sending(sender) = &mut self.stage {
            *sender = Sender::new(sender.file);
        }
    }

    /// Submits the reservation, or asks the application for bytes. The server must support files.
    pub fn advance(&mut self) -> Vec<Effect> {
        let (ticket, Upload { room, size, dedup, .. }) = (self.ticket, &self.upload);
        match &mut self.stage {
            Stage::Waiting => {
                self.stage = Stage::Reserving;
                let size = (!self.is_check).then_some(*size);
                vec![Effect::Submit(Operation::ReserveFile { room: *room, size, dedup: *dedup })]
            }
            Stage::Sending(sender) => std::iter::from_fn(|| sender.plan_write(*size))
                .map(|(offset, length)| FileEvent::BytesNeeded { ticket, offset, length: length as usize })
                .map(Effect::Emit)
                .collect(),
            _ => Vec::new(),
        }
    }

    /// Takes bytes from the application. Those that were requested before a failover may no longer be needed.
    pub fn on_bytes(&mut self, offset: u64, bytes: Blob) {
        let Stage::Sending(sender) = &mut self.stage else { return };
        let needed = (offset, bytes.len() as u64, &WriteStage::Needed);
        if let Some(write) = sender.window.iter_mut().find(|write| (write.offset, write.length, &write.stage) == needed)
        {
            write.stage = WriteStage::Ready(bytes);
        }
    }

    pub fn next_request(&mut self, now: Tick, id: u64) -> Option<FileRequest> {
        let Stage::Sending(sender) = &mut self.stage else { return None };
        sender.next_request(now, id, self.upload.size)
    }

    /// Handles the response to one of its requests. Returns `None` if the response is invalid.
    pub fn on_response(&mut self, now: Tick, id: u64, response: FileResponse) -> Option<Vec<Effect>> {
        let Stage::Sending(sender) = &mut self.stage else { return None };
        let is_finish = sender.finish.take_if(|finish| *finish == id).is_some();
        let progress = |offset| Effect::Emit(FileEvent::Progress { ticket: self.ticket, offset });
        match response {
            FileResponse::Written { .. } => Some(vec![Effect::Progress, progress(sender.on_written(now, id)?)]),
            FileResponse::Expected { offset } if offset < self.upload.size => {
                sender.window.clear();
                sender.next = Some(offset);
                Some(vec![progress(offset)])
            }
            FileResponse::Replicating { copied } if is_finish => {
                let has_grown = std::mem::replace(&mut sender.copied, copied) < copied;
                Some(has_grown.then_some(Effect::Progress).into_iter().collect())
            }
            FileResponse::Stored(stored) if (stored.id, stored.size) == (sender.file, self.upload.size) => {
                let Upload { room, name, notice, dedup, .. } = self.upload.clone();
                let attachment = Attachment { name, ..stored };
                self.stage = Stage::Posting(attachment.clone());
                let post = Operation::PostFile { room, notice: notice.into(), attachment: attachment.into(), dedup };
                let is_first = !std::mem::replace(&mut self.was_stored, true);
                Some(is_first.then_some(Effect::Progress).into_iter().chain([Effect::Submit(post)]).collect())
            }
            _ => None,
        }
    }

    /// Handles the outcome of its operation.
    pub fn on_outcome(&mut self, session: SessionId, seq: ClientSeq, outcome: Outcome) -> Vec<Effect> {
        let (ticket, rejection) = (self.ticket, self.rejection.take());
        match (&self.stage, outcome) {
            (Stage::Abandoned { is_reported, file }, outcome) => {
                let file = match outcome {
                    Outcome::Reserved { file, .. } => Some(file),
                    Outcome::Refused(_) => *file,
                    _ => None,
                };
                let report = (!is_reported).then(|| self.failed(TransferError::Cancelled));
                file.map(Effect::Release).into_iter().chain(report).chain([Effect::End]).collect()
            }
            (Stage::Reserving, Outcome::Reserved { file, size_max }) if self.is_check => {
                vec![Effect::Release(file), Effect::Emit(FileEvent::Limit { ticket, size_max }), Effect::End]
            }
            (Stage::Reserving, Outcome::Reserved { file, .. }) => {
                self.stage = Stage::Sending(Sender::new(file));
                vec![Effect::Progress, Effect::Emit(FileEvent::Reserved { ticket, file })]
            }
            (stage, outcome @ Outcome::Posted { .. }) => {
                let attachment = if let Stage::Posting(attachment) = stage { Some(attachment.clone()) } else { None };
                vec![Effect::Emit(FileEvent::Posted { ticket, session, seq, outcome, attachment }), Effect::End]
            }
            (Stage::Posting(attachment), Outcome::Refused(ErrorCode::FileNotStored)) => {
                self.stage = Stage::Sending(Sender::new(attachment.id));
                Vec::new()
            }
            (_, Outcome::Refused(ErrorCode::HistoryChanged)) => self.on_history_changed(),
            (_, Outcome::Refused(code)) => {
                // A cluster at the first release's level replaces `NotYet` with a code that it knows.
                let rejection = rejection.filter(|(sent, _)| *sent == code || *sent == ErrorCode::NotYet);
                self.fail(rejection.map_or_else(|| code.into(), |(code, text)| TransferError::Rejected { code, text }))
            }
            _ => self.fail(ErrorCode::Malformed.into()),
        }
    }

    /// Handles the end of the session while its operation was in flight.
    pub fn on_unknown(&mut self) -> Vec<Effect> {
        match self.stage {
            // If there is a reservation, it expires.
            Stage::Reserving => {
                self.stage = Stage::Waiting;
                Vec::new()
            }
            Stage::Abandoned { is_reported: true, .. } => vec![Effect::End],
            Stage::Posting(_) => vec![self.failed(TransferError::TimedOut(DeliveryStatus::Unknown)), Effect::End],
            _ => self.fail(TransferError::Cancelled),
        }
    }

    /// Ends the upload without freeing its reservation, whose id may now mean another file.
    pub fn on_history_changed(&mut self) -> Vec<Effect> {
        let report = (!self.is_reported()).then(|| self.failed(ErrorCode::HistoryChanged.into()));
        report.into_iter().chain([Effect::End]).collect()
    }

    /// Ends the upload early. `is_in_flight` means that its operation was sent and has no outcome yet.
    pub fn abort(&mut self, error: TransferError, is_in_flight: bool) -> Vec<Effect> {
        let is_cancelled = error == TransferError::Cancelled;
        match &self.stage {
            _ if self.is_reported() => Vec::new(),
            _ if !is_in_flight => self.fail(error),
            Stage::Posting(_) if is_cancelled => Vec::new(),
            Stage::Posting(attachment) => {
                self.stage = Stage::Abandoned { file: Some(attachment.id), is_reported: true };
                vec![self.failed(TransferError::TimedOut(DeliveryStatus::Unknown))]
            }
            // A cancellation is reported once the reservation can be freed, because the application may then close.
            _ => {
                self.stage = Stage::Abandoned { file: None, is_reported: !is_cancelled };
                (!is_cancelled).then(|| self.failed(error)).into_iter().collect()
            }
        }
    }

    fn fail(&self, error: TransferError) -> Vec<Effect> {
        let file = match &self.stage {
            Stage::Sending(sender) => Some(sender.file),
            Stage::Posting(attachment) => Some(attachment.id),
            _ => None,
        };
        file.map(Effect::Release).into_iter().chain([self.failed(error), Effect::End]).collect()
    }

    fn failed(&self, error: TransferError) -> Effect {
        Effect::Emit(FileEvent::Failed { ticket: self.ticket, error })
    }
}
