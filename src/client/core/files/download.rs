//! The state machine of one download.

use std::collections::VecDeque;
use std::ops::Range;

use super::{Effect, FileEvent, TransferError};
use crate::client::core::ticket::Ticket;
use crate::limits::{self, FILE_PIECE_BYTES};
use crate::model::{FileRequest, FileResponse};
use crate::types::FileId;

const SHORTEST_READ: usize = limits::CLIENT_FILE_READ_BYTES.len() - 1;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Downloader {
    ticket: Ticket,
    file: FileId,
    /// `None` until a server has described the file.
    size: Option<u64>,
    /// The number of bytes delivered.
    received: u64,
    /// The offset of the next read.
    requested: u64,
    /// Whether the last response was shorter than requested. A read beyond the next one would probably be wasted.
    is_short: bool,
    /// The ids of the unanswered requests, each with the bytes that it asks for.
    requests: VecDeque<(u64, Range<u64>)>,
    /// The number of pieces that the application has not consumed yet.
    unconsumed: usize,
    /// Whether a part of the next response has arrived.
    has_partial: bool,
    /// The number of incomplete responses that were lost, less one for each piece that has arrived since.
    losses: usize,
}

impl Downloader {
    pub fn new(ticket: Ticket, file: FileId) -> Downloader {
        Downloader {
            ticket,
            file,
            size: None,
            received: 0,
            requested: 0,
            is_short: false,
            requests: VecDeque::new(),
            unconsumed: 0,
            has_partial: false,
            losses: 0,
        }
    }

    pub fn has_request(&self, id: u64) -> bool {
        self.requests.iter().any(|(sent, _)| *sent == id)
    }

    pub fn unanswered(&self) -> usize {
        self.requests.len()
    }

    /// Forgets what belongs to the connection.
    pub fn rewind(&mut self) {
        self.losses += usize::from(std::mem::take(&mut self.has_partial));
        self.requests.clear();
        self.requested = self.received;
    }

    /// Returns whether a part of a response counts as progress. It does not once even the shortest read has been lost.
    pub fn on_partial_response(&mut self) -> bool {
        self.has_partial = !self.requests.is_empty();
        self.has_partial && self.losses <= SHORTEST_READ
    }

    pub fn on_consumed(&mut self) {
        self.unconsumed = self.unconsumed.saturating_sub(1);
    }

    pub fn next_request(&mut self, id: u64) -> Option<FileRequest> {
        let (file, offset) = (self.file, self.requested);
        let (request, length) = match self.size {
            None if self.requests.is_empty() => (FileRequest::Info { file }, 0),
            Some(_) if self.is_short && !self.requests.is_empty() => return None,
            Some(size) if offset < size && self.unconsumed + self.requests.len() < limits::CLIENT_FILE_PIECES_MAX => {
                let unit = limits::CLIENT_FILE_READ_BYTES[self.losses.min(SHORTEST_READ)];
                let length = (unit - offset % unit).min(size - offset);
                (FileRequest::Read { file, offset, length: length as u32 }, length)
            }
            _ => return None,
        };
        self.requested += length;
        self.requests.push_back((id, offset..self.requested));
        Some(request)
    }

    /// Handles the response to one of its requests. Returns `None` if the response is invalid.
    pub fn on_response(&mut self, id: u64, response: FileResponse) -> Option<Vec<Effect>> {
        let (ticket, (_, range)) = (self.ticket, self.requests.pop_front_if(|(first, _)| *first == id)?);
        self.has_partial = false;
        let event = match (response, self.size) {
            (FileResponse::Info(attachment), None) if attachment.id == self.file => {
                self.size = Some(attachment.size);
                FileEvent::Described { ticket, attachment }
            }
            (FileResponse::Data { offset, bytes }, Some(_))
                if offset == range.start && (1..=range.end - offset).contains(&(bytes.len() as u64)) =>
            {
                // After a short response, the reads that were already sent start beyond the gap.
                if offset != self.received {
                    return Some(vec![Effect::Progress]);
                }
                (self.received, self.unconsumed) = (offset + bytes.len() as u64, self.unconsumed + 1);
                let ends_piece = self.received.is_multiple_of(FILE_PIECE_BYTES);
                self.losses = self.losses.min(SHORTEST_READ).saturating_sub(ends_piece.into());
                self.is_short = self.received < range.end;
                if self.is_short {
                    self.requested = self.received;
                }
                FileEvent::Data { ticket, offset, bytes }
            }
            _ => return None,
        };
        let mut effects = vec![Effect::Progress, Effect::Emit(event)];
        if self.size == Some(self.received) {
            effects.extend([Effect::Emit(FileEvent::Downloaded { ticket }), Effect::End]);
        }
        Some(effects)
    }

    pub fn abort(&self, error: TransferError) -> Vec<Effect> {
        vec![Effect::Emit(FileEvent::Failed { ticket: self.ticket, error }), Effect::End]
    }
}
