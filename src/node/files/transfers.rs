//! Incomplete copies. A copy grows from its start, with bytes from the uploading client or with pieces from other
//! servers, and may switch between the two. A client that fails over can therefore continue where its new server is.

use std::collections::BTreeMap;

use super::pieces::Recipient;
use super::rejection::rejection_of;
use super::{FileService, submit_file_job};
use crate::limits::{self, FILE_PIECE_BYTES};
use crate::model::{FileContent, FileHash};
use crate::node::{Context, LogLevel, View};
use crate::protocol::wire::files::{FilePeerMessage, PieceRequest};
use crate::storage::files::{FileJob, StoreError};
use crate::types::{Blob, FileId, ServerId, Span, Tick};

#[derive(Clone, Debug, Default)]
pub(super) struct Transfer {
    token: u64,
    /// The bytes that were passed to the file store.
    pub accepted: u64,
    /// The bytes that the file store has written.
    pub written: u64,
    pub is_finishing: bool,
    /// The server that receives the upload, and the number of pieces that it has.
    offer: Option<(ServerId, u64)>,
    /// `accepted` when no server last had the next piece.
    stalled_at: u64,
    /// The first piece that has not been requested.
    next_piece: u64,
    /// Pieces that have arrived before an earlier one. They are within the window.
    early: BTreeMap<u64, (FileHash, Blob)>,
}

/// The last failure to copy a file.
#[derive(Clone, Debug)]
struct Failure {
    retry_at: Tick,
    delay: Span,
    /// `None` if no server had the next piece.
    error: Option<StoreError>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Transfers {
    active: BTreeMap<FileId, Transfer>,
    /// At most one for each file in the table.
    failures: BTreeMap<FileId, Failure>,
    /// Posted files that this server lacks, oldest first.
    wanted: Vec<FileId>,
    /// No fetch of a posted file starts before this time, after the disk has failed.
    paused_until: Tick,
    /// No failure is logged before this time.
    quiet_until: Tick,
    /// The bytes that wait for the file store, including those of aborted copies.
    queued: u64,
    last_token: u64,
}

impl Transfers {
    pub fn get(&self, file: FileId) -> Option<&Transfer> {
        self.active.get(&file)
    }

    pub fn files(&self) -> impl Iterator<Item = FileId> {
        self.active.keys().copied()
    }

    pub fn is_idle(&self) -> bool {
        self.active.is_empty() && self.wanted.is_empty()
    }

    pub fn has_queue_space(&self) -> bool {
        self.queued < limits::FILE_QUEUE_BYTES_MAX
    }

    /// Replaces the list of posted files to fetch, and forgets the failures of files that no longer exist.
    pub fn set_wanted(&mut self, wanted: Vec<FileId>, exists: impl Fn(FileId) -> bool) {
        self.wanted = wanted;
        self.failures.retain(|file, _| exists(*file));
    }

    /// Returns why the disk has recently rejected a file.
    pub fn disk_error(&self, now: Tick, file: FileId) -> Option<&StoreError> {
        self.delaying_failure(now, file)?.error.as_ref().filter(|error| **error != StoreError::Mismatch)
    }

    fn delaying_failure(&self, now: Tick, file: FileId) -> Option<&Failure> {
        self.failures.get(&file).filter(|failure| now < failure.retry_at)
    }

    fn record_failure(&mut self, now: Tick, file: FileId, error: Option<StoreError>) {
        let (first, longest) = limits::FILE_FAILURE_DELAY;
        let before = self.failures.remove(&file);
        let delay = before.as_ref().map_or(first, |failure| failure.delay.times(2).min(longest));
        // Keep verifying at the source after a mismatch.
        let error = error.or(before.and_then(|failure| failure.error).filter(|error| *error == StoreError::Mismatch));
        self.failures.insert(file, Failure { retry_at: now.after(delay), delay, error });
    }

    pub fn on_written(&mut self, file: FileId, bytes: u64, copy: Option<(u64, u64)>) {
        self.queued = self.queued.saturating_sub(bytes);
        if let Some(((token, length), transfer)) = copy.zip(self.active.get_mut(&file))
            && transfer.token == token
        {
            transfer.written = length;
        }
    }

    pub fn on_finished(&mut self, file: FileId) {
        self.failures.remove(&file);
        // If the table lists another content, the file needs a new transfer.
        self.active.extract_if(file..=file, |_, transfer| transfer.is_finishing).for_each(drop);
    }

    /// Starts a copy of a listed file, unless one is in progress.
    pub fn start(&mut self, cx: &mut Context<'_>, file: FileId) {
        let Some(record) = cx.state.files().get(file).filter(|_| self.get(file).is_none()) else {
            return;
        };
        let stated = record.reservation().filter(|it| it.is_size_known).map(|it| it.size_max);
        let size = record.content.as_ref().map(|content| content.size).or(stated).unwrap_or(0);
        if self.active.len() >= limits::FILE_TRANSFERS_MAX {
            // Uploads go first. A posted file is fetched again later.
            let least_advanced = self.repairs(cx).min_by_key(|(_, transfer)| transfer.accepted).map(|(file, _)| file);
            least_advanced.into_iter().for_each(|file| self.abort(cx, file));
        }
        self.last_token += 1;
        let token = self.last_token;
        self.active.insert(file, Transfer { token, ..Transfer::default() });
        submit_file_job(cx, FileJob::Begin { file, token, size });
    }

    /// Starts to fetch a file, unless that has failed recently.
    pub fn start_fetch(&mut self, cx: &mut Context<'_>, file: FileId) {
        if self.delaying_failure(cx.now.tick, file).is_none() {
            self.start(cx, file);
        }
    }

    pub fn abort(&mut self, cx: &mut Context<'_>, file: FileId) {
        if self.active.remove(&file).is_some() {
            submit_file_job(cx, FileJob::Abort { file });
        }
    }

    /// Returns the transfers of files that are not being uploaded.
    fn repairs(&self, view: &View) -> impl Iterator<Item = (FileId, &Transfer)> {
        self.active.iter().map(|(file, it)| (*file, it)).filter(|(file, _)| !is_upload(view, *file))
    }

    /// Starts to fetch as many of the wanted files as fit. Small ones are fetched many at a time, so that they share round
    /// trips and syncs.
    fn start_repairs(&mut self, cx: &mut Context<'_>, is_stored: impl Fn(FileId) -> bool) {
        if self.wanted.is_empty() || cx.now.tick < self.paused_until {
            return;
        }
        let mut repairs = self.repairs(cx).count();
        let mut bytes: u64 = self.repairs(cx).map(|(file, _)| window_of(cx, file)).sum();
        // Files whose fetch has failed recently start no repair, and there can be any number of them.
        for _ in 0..limits::FILE_SWEEP_STEP {
            let has_space = self.active.len() < limits::FILE_UPLOADS_MAX && bytes < limits::FILE_REPAIR_BYTES_MAX;
            let Some(file) = self.wanted.pop_if(|_| repairs < limits::FILE_REPAIRS_MAX || has_space) else { return };
            if self.get(file).is_none() && !is_stored(file) {
                self.start_fetch(cx, file);
                repairs += usize::from(self.get(file).is_some());
                bytes += self.get(file).map_or(0, |_| window_of(cx, file));
            }
        }
    }

    /// Appends the bytes that a copy lacks, unless they start beyond its end.
    pub fn write(&mut self, cx: &mut Context<'_>, file: FileId, offset: u64, bytes: Blob, hash: Option<FileHash>) {
        let end = offset + bytes.len() as u64;
        let continues = |transfer: &&mut Transfer| (offset..end).contains(&transfer.accepted) && !transfer.is_finishing;
        if let Some(transfer) = self.active.get_mut(&file).filter(continues) {
            transfer.accepted = end;
            self.queued += bytes.len() as u64;
            submit_file_job(cx, FileJob::Write { file, offset, bytes, hash });
        }
    }

    pub fn finish(&mut self, cx: &mut Context<'_>, file: FileId) {
        if let Some(transfer) = self.active.get_mut(&file).filter(|it| !it.is_finishing) {
            transfer.is_finishing = true;
            let expected = cx.state.files().get(file).and_then(|record| record.hash());
            submit_file_job(cx, FileJob::Finish { file, expected });
        }
    }

    pub fn on_piece(
        &mut self,
        cx: &mut Context<'_>,
        token: u64,
        request: PieceRequest,
        piece: Option<(FileHash, Blob)>,
    ) {
        let (PieceRequest { file, index, .. }, now) = (request, cx.now.tick);
        let is_upload = is_upload(cx, file);
        let size = cx.state.files().get(file).and_then(|record| Some(record.content.as_ref()?.size));
        let length = size.map_or(u64::MAX, |size| size.saturating_sub(index * FILE_PIECE_BYTES)).min(FILE_PIECE_BYTES);
        let Some(transfer) = self.active.get_mut(&file).filter(|transfer| transfer.token == token) else { return };
        if let Some(piece) = piece.filter(|(_, bytes)| bytes.len() as u64 == length) {
            transfer.early.insert(index, piece);
            return;
        }
        (transfer.offer, transfer.next_piece) = (None, 0);
        if self.failures.get(&file).is_some_and(|failure| now < failure.retry_at) {
            return;
        }
        // Keep the bytes so far for the client or another source, unless the copy is stuck and holds up other files.
        let is_stuck = std::mem::replace(&mut transfer.stalled_at, transfer.accepted) == transfer.accepted;
        let is_in_the_way = !is_upload && is_stuck && (transfer.accepted == 0 || !self.wanted.is_empty());
        self.record_failure(now, file, None);
        if is_in_the_way {
            self.abort(cx, file);
        }
    }
}

impl FileService {
    pub(super) fn on_offer(&mut self, cx: &mut Context<'_>, from: ServerId, file: FileId, pieces: u64) {
        if !is_upload(cx, file) || self.inventory.content(file).is_some() {
            return;
        }
        if self.transfers.disk_error(cx.now.tick, file).is_some() {
            return self.send(cx, from, FilePeerMessage::Declined { file });
        }
        self.transfers.start_fetch(cx, file);
        if let Some(transfer) = self.transfers.active.get_mut(&file)
            && transfer.offer.is_none_or(|(_, offered)| offered <= pieces)
        {
            transfer.offer = Some((from, pieces));
        }
    }

    pub(super) fn on_transfer_failed(&mut self, cx: &mut Context<'_>, file: FileId, token: u64, error: &StoreError) {
        let (now, transfers) = (cx.now.tick, &mut self.transfers);
        if transfers.active.extract_if(file..=file, |_, transfer| transfer.token == token).next().is_none() {
            return;
        }
        transfers.record_failure(now, file, Some(error.clone()));
        let is_logged = now >= transfers.quiet_until;
        if is_logged {
            transfers.quiet_until = now.after(limits::FILE_FAILURE_DELAY.1);
            cx.output.log_event(LogLevel::Warn, format!("cannot store file {file}: {error}"));
        }
        if *error != StoreError::Mismatch {
            self.transfers.paused_until = now.after(limits::FILE_FAILURE_DELAY.0);
            if is_upload(cx, file) {
                self.broadcast(cx, &FilePeerMessage::Declined { file });
            }
        }
        self.fail_upload(cx, file, &rejection_of(cx.me, error));
    }

    /// Starts repairs, writes the pieces that have arrived, and requests more.
    pub(super) fn advance_transfers(&mut self, cx: &mut Context<'_>) {
        self.transfers.start_repairs(cx, |file| self.inventory.content(file).is_some());
        for file in self.transfers.files().collect::<Vec<_>>() {
            while let Some(transfer) = self.transfers.active.get_mut(&file)
                && let Some(first) = transfer.early.first_entry()
                && *first.key() <= transfer.accepted / FILE_PIECE_BYTES
            {
                let (index, (hash, bytes)) = first.remove_entry();
                self.transfers.write(cx, file, index * FILE_PIECE_BYTES, bytes, Some(hash));
            }
            if !self.uploads.is_receiving(cx.now.tick, file) {
                self.fetch_pieces(cx, file);
            }
        }
    }

    /// Requests the next pieces of a copy from other servers, or finishes it.
    fn fetch_pieces(&mut self, cx: &mut Context<'_>, file: FileId) {
        let content = cx.state.files().get(file).and_then(|record| record.content.as_ref());
        let (size, hash, pieces) =
            (content.map(|it| it.size), content.map(|it| it.hash), content.map(FileContent::pieces));
        // An equal share for each copy, so that a small upload does not wait for large ones.
        let share = (limits::FILE_FETCHES_MAX / self.transfers.active.len().max(1)).max(1) as u64;
        let window = limits::FILE_WINDOW_BYTES.min(share * FILE_PIECE_BYTES);
        while self.transfers.delaying_failure(cx.now.tick, file).is_none()
            && self.transfers.has_queue_space()
            && let Some(transfer) = self.transfers.active.get_mut(&file)
        {
            if size.is_some_and(|size| transfer.accepted >= size) {
                return self.transfers.finish(cx, file);
            }
            let index = transfer.next_piece.max(transfer.accepted / FILE_PIECE_BYTES);
            let available = pieces.or(transfer.offer.map(|(_, pieces)| pieces)).unwrap_or(0);
            if transfer.is_finishing || index >= available || index * FILE_PIECE_BYTES >= transfer.written + window {
                return;
            }
            transfer.next_piece = index + 1;
            let (token, offer) = (transfer.token, transfer.offer.filter(|_| hash.is_none()));
            // After a mismatch, the source finds out whether its own copy is corrupt.
            let error = self.transfers.failures.get(&file).and_then(|failure| failure.error.as_ref());
            let request =
                PieceRequest { file, index, content: hash, is_verified: error == Some(&StoreError::Mismatch) };
            let sources = offer.map_or_else(|| self.piece_sources(cx, request), |(server, _)| vec![server]);
            self.read_piece(cx, Recipient::Transfer(token), request, sources);
        }
    }
}

fn is_upload(view: &View, file: FileId) -> bool {
    view.state.files().get(file).is_some_and(|record| record.reservation().is_some())
}

/// Returns how many bytes of a posted file can be in memory while it is fetched.
fn window_of(view: &View, file: FileId) -> u64 {
    let content = view.state.files().get(file).and_then(|record| record.content.as_ref());
    content.map_or(0, |content| content.size.min(limits::FILE_WINDOW_BYTES))
}
