//! A backup's connection to one server. It sends the next reads ahead, so that a distant server does not take a round trip for
//! each piece.

use std::collections::VecDeque;
use std::iter;
use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;

use crate::client::operator_channel::{ChannelError, OperatorChannel};
use crate::limits::{BACKUP_READS_AHEAD_MAX, FILE_PIECE_BYTES};
use crate::model::{BackupRequest, BackupResponse, ErrorCode, FileRequest, FileResponse, Request, Response};
use crate::storage::backup::{Absence, Source};
use crate::types::{Blob, FeatureLevel, FileId, LogIndex};

const UNEXPECTED: &str = "unexpected response";

/// A message for the user, with a code if the server has rejected the request.
type Error = (Option<ErrorCode>, String);

/// A request without its id.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Query {
    Status,
    Backup(BackupRequest),
    File(FileId, u64),
}

/// A request whose response has not been consumed.
struct Pending {
    id: u64,
    query: Query,
    sent: Instant,
    response: Option<Response>,
}

pub(super) struct Connection<'a> {
    pipeline: Pipeline<'a>,
    has_read_entries: bool,
    /// The size of the checkpoint's latest chunk, and of the whole checkpoint.
    checkpoint: (usize, u64),
    /// The files that remain to be read, with their sizes.
    files: VecDeque<(FileId, u64)>,
}

impl<'a> Connection<'a> {
    /// Requests fail once `stop` holds a message.
    pub fn new(channel: OperatorChannel, stop: &'a Receiver<()>) -> Connection<'a> {
        let pipeline = Pipeline { channel, stop, last_id: 0, pending: VecDeque::new(), window: 1, round_trip: None };
        Connection { pipeline, has_read_entries: false, checkpoint: (1, 0), files: VecDeque::new() }
    }

    /// Enables reading ahead if the server supports it.
    pub fn negotiate(&mut self) -> Result<(), String> {
        let sent = Instant::now();
        match self.pipeline.exchange(Query::Status, iter::empty()) {
            Ok(Response::Status { row, .. }) if row.supports >= FeatureLevel::BACKUP_READ_AHEAD => {
                self.pipeline.round_trip = Some(sent.elapsed());
            }
            Err((None, text)) => return Err(text),
            _ => {}
        }
        Ok(())
    }

    pub fn call(&mut self, request: BackupRequest) -> Result<BackupResponse, Error> {
        let query = Query::Backup(request);
        let response = match request {
            BackupRequest::Entries { to, .. } if self.pipeline.round_trip.is_some() => {
                let next = Query::Backup(BackupRequest::Entries { from: LogIndex(0), to });
                let continues = std::mem::replace(&mut self.has_read_entries, true);
                self.pipeline.exchange(if continues { next } else { query }, iter::repeat(next))
            }
            BackupRequest::Checkpoint { offset } => {
                let (chunk, size) = self.checkpoint;
                let later = (offset..size).step_by(chunk).skip(1);
                self.pipeline.exchange(query, later.map(|offset| Query::Backup(BackupRequest::Checkpoint { offset })))
            }
            _ => self.pipeline.exchange(query, iter::empty()),
        };
        let Response::Backup { response, .. } = response? else { return Err((None, UNEXPECTED.to_owned())) };
        if let BackupResponse::Checkpoint { chunk, size } = &*response {
            self.checkpoint = (chunk.len().max(1), *size);
        }
        Ok(*response)
    }
}

impl Source for Connection<'_> {
    fn request(&mut self, request: BackupRequest) -> Result<BackupResponse, String> {
        self.call(request).map_err(|(_, text)| text)
    }

    fn request_if_supported(&mut self, request: BackupRequest) -> Result<Option<BackupResponse>, String> {
        match self.call(request) {
            Err((Some(ErrorCode::Malformed), _)) => Ok(None),
            result => result.map(Some).map_err(|(_, text)| text),
        }
    }

    fn expect_files(&mut self, files: impl Iterator<Item = (FileId, u64)>) {
        self.files = files.collect();
    }

    fn read_file(&mut self, file: FileId, offset: u64) -> Result<Result<Blob, Absence>, String> {
        while self.files.pop_front_if(|(id, _)| *id != file).is_some() {}
        let later = self.files.iter().flat_map(|&(id, size)| {
            let first = if id == file { offset / FILE_PIECE_BYTES + 1 } else { 0 };
            (first..size.div_ceil(FILE_PIECE_BYTES)).map(move |piece| Query::File(id, piece * FILE_PIECE_BYTES))
        });
        match self.pipeline.exchange(Query::File(file, offset), later) {
            Ok(Response::File { response, .. }) => match *response {
                FileResponse::Data { bytes, .. } => Ok(Ok(bytes)),
                _ => Err(UNEXPECTED.to_owned()),
            },
            Ok(_) => Err(UNEXPECTED.to_owned()),
            Err((Some(ErrorCode::NoSuchFile), _)) => Ok(Err(Absence::Deleted)),
            Err((Some(ErrorCode::FileUnavailable), _)) => Ok(Err(Absence::Unavailable)),
            Err((_, text)) => Err(text),
        }
    }
}

/// Matches responses to the requests in flight.
struct Pipeline<'a> {
    channel: OperatorChannel,
    stop: &'a Receiver<()>,
    last_id: u64,
    pending: VecDeque<Pending>,
    /// How many requests may be pending.
    window: usize,
    /// The shortest time that a response has taken. `None` if reads must not be sent ahead.
    round_trip: Option<Duration>,
}

impl Pipeline<'_> {
    /// Returns the response to `query`. `later` predicts the queries of the next calls.
    fn exchange(&mut self, query: Query, later: impl Iterator<Item = Query>) -> Result<Response, Error> {
        if self.pending.front().is_some_and(|first| first.query != query) {
            self.pending.clear();
            self.window = 1;
        }
        let lost = |error: ChannelError| (None, error.to_string());
        for query in iter::once(query).chain(later).take(self.window).skip(self.pending.len()) {
            self.send(query).map_err(lost)?;
        }
        while self.stop.is_empty() {
            match self.pending.pop_front_if(|first| first.response.is_some()) {
                Some(Pending { response: Some(Response::Refused { code, text, .. }), .. }) => {
                    return Err((Some(code), text));
                }
                Some(Pending { response: Some(response), sent, .. }) => {
                    self.adapt_window(sent.elapsed());
                    return Ok(response);
                }
                _ => self.receive().map_err(lost)?,
            }
        }
        Err((None, "interrupted".to_owned()))
    }

    fn send(&mut self, query: Query) -> Result<(), ChannelError> {
        self.last_id += 1;
        let (id, length) = (self.last_id, FILE_PIECE_BYTES as u32);
        self.pending.push_back(Pending { id, query, sent: Instant::now(), response: None });
        self.channel.send(&match query {
            Query::Status => Request::Status { id },
            Query::Backup(request) => Request::Backup { id, request },
            Query::File(file, offset) => Request::File { id, request: FileRequest::Read { file, offset, length } },
        })
    }

    /// Stores the next response. A rejection can overtake the responses to earlier requests.
    fn receive(&mut self) -> Result<(), ChannelError> {
        let response = self.channel.receive()?;
        let pending = match response {
            // A server cannot tell the id of a request that it does not know.
            Response::Refused { id: 0, .. } => self.pending.front_mut(),
            Response::Status { id, .. }
            | Response::Backup { id, .. }
            | Response::File { id, .. }
            | Response::Refused { id, .. } => self.pending.iter_mut().find(|it| it.id == id),
            // A server also sends notifications, for example when the members change.
            _ => None,
        };
        if let Some(pending) = pending {
            pending.response = Some(response);
        }
        Ok(())
    }

    /// Shrinks the window while responses wait in a queue, where they would also delay the servers' own traffic. Grows it
    /// only while it is in use, so that the first reads do not flood a narrow link.
    fn adapt_window(&mut self, latency: Duration) {
        let Some(round_trip) = &mut self.round_trip else { return };
        *round_trip = latency.min(*round_trip);
        if latency > *round_trip * 2 {
            self.window = (self.window - 1).max(1);
        } else if self.pending.len() + 1 >= self.window {
            self.window = (self.window + 1).min(BACKUP_READS_AHEAD_MAX);
        }
    }
}
