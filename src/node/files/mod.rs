//! Moves the bytes of files between clients, this server's disk and other servers. The replicated file table says what
//! should exist, and everything here works toward it, so any message may be lost and the process may restart at any time.
//!
//! - `uploads`, `downloads`: the requests of clients.
//! - `transfers`: incomplete copies, which a client or other servers fill.
//! - `pieces`: reading a piece from this server's disk or from another server.
//! - `inventory`: comparing the disk with the table. `scrub`: finding corruption.
//! - `leader`: what the leader decides. `messages`: what a server adds to outcomes.
//! - `health`, `metrics`: what operators see.

mod downloads;
mod health;
mod inventory;
mod leader;
mod messages;
mod metrics;
mod pieces;
mod scrub;
mod transfers;
mod uploads;

use super::queries::FreshQuery;
use super::{Effect, LogLevel, Node};
use crate::model::{ErrorCode, FileRequest, FileResponse, Response};
use crate::protocol::wire::files::FilePeerMessage;
use crate::protocol::wire::peer::PeerMessage;
use crate::storage::files::{FileJob, FileReport};
use crate::types::{ConnId, ServerId, Tick};

/// The node's local state of files.
#[derive(Clone, Debug)]
pub(super) struct FileService {
    inventory: inventory::Inventory,
    transfers: transfers::Transfers,
    pieces: pieces::Pieces,
    uploads: uploads::Uploads,
    downloads: downloads::Downloads,
    scrubber: scrub::Scrubber,
    /// Whether the server log says that the next membership change waits for files.
    has_logged_wait: bool,
    monitor: health::FileMonitor,
    counters: metrics::FileCounters,
}

impl FileService {
    pub fn new(now: Tick, seed: u64) -> FileService {
        FileService {
            inventory: inventory::Inventory::default(),
            transfers: transfers::Transfers::default(),
            pieces: pieces::Pieces::new(seed),
            uploads: uploads::Uploads::default(),
            downloads: downloads::Downloads::default(),
            scrubber: scrub::Scrubber::new(now),
            has_logged_wait: false,
            monitor: health::FileMonitor::default(),
            counters: metrics::FileCounters::default(),
        }
    }

    pub fn forget(&mut self, conn: ConnId) {
        self.uploads.forget(conn);
        self.downloads.forget(conn);
    }
}

/// Why a request is rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Rejection {
    code: ErrorCode,
    text: String,
}

impl Rejection {
    fn new(code: ErrorCode, text: impl Into<String>) -> Rejection {
        Rejection { code, text: text.into() }
    }
}

impl From<ErrorCode> for Rejection {
    fn from(code: ErrorCode) -> Rejection {
        Rejection::new(code, code.message())
    }
}

impl Node {
    /// Handles a request. `fresh` is `None` at its arrival, and otherwise whether the state is known to be up to date.
    pub(super) fn handle_file_request(&mut self, conn: ConnId, id: u64, request: FileRequest, fresh: Option<bool>) {
        if self.reject_if_stale(conn, id) {
            return;
        }
        self.files.counters.count_request(&request);
        let handled = match &request {
            _ if !self.files.inventory.is_scanned() => Err(Rejection::new(ErrorCode::Busy, "this server is starting")),
            FileRequest::Write { file, offset, bytes } => self.write_upload((conn, id), *file, *offset, bytes),
            FileRequest::Finish { file, size } => self.finish_upload((conn, id), *file, *size),
            FileRequest::Info { file } => self.describe_file((conn, id), *file),
            FileRequest::Read { file, offset, length } => self.queue_download((conn, id), *file, *offset, *length),
        };
        let Err(rejection) = handled else { return };
        // This server may not have applied the file's commands yet. A hidden file takes the same path, because a faster
        // response would reveal it. A write is not held back, because `Finish` precedes it on a new connection.
        let is_unknown = rejection.code == ErrorCode::NoSuchFile && !matches!(request, FileRequest::Write { .. });
        let rejection = match fresh {
            None if is_unknown => return self.start_fresh_query(conn, FreshQuery::File { id, request }),
            Some(false) if is_unknown => Rejection::new(ErrorCode::Busy, "no quorum: this server may lack the file"),
            _ => rejection,
        };
        self.respond_to_file_request((conn, id), Err(rejection));
    }

    fn respond_to_file_request(&mut self, (conn, id): (ConnId, u64), result: Result<FileResponse, Rejection>) {
        result.iter().for_each(|response| self.files.counters.count_response(response));
        let response = match result {
            Ok(response) => Response::File { id, response: response.into() },
            Err(Rejection { code, text }) => Response::Refused { id, code, text },
        };
        self.reply(conn, response);
    }

    pub(super) fn on_file_message(&mut self, from: ServerId, message: FilePeerMessage) {
        // Servers that are not members can connect too.
        if self.config.server(from).is_none() || !self.files.inventory.is_scanned() {
            return;
        }
        self.files.counters.count_received(&message);
        match message {
            FilePeerMessage::Offer { file, pieces } => self.on_offer(from, file, pieces),
            FilePeerMessage::Declined { file } => self.files.uploads.record_declined(file, from),
            FilePeerMessage::Fetch { token, piece } => {
                self.files.uploads.record_fetch(piece.file, from);
                self.read_piece_for_peer(from, token, piece);
            }
            FilePeerMessage::Piece { token, piece, hash, bytes } => {
                self.on_peer_piece(from, token, piece, (hash, bytes))
            }
            FilePeerMessage::Unavailable { token } => self.on_piece_unavailable(from, token),
            // The links handle this one.
            FilePeerMessage::Dial => {}
        }
    }

    pub(super) fn on_file_report(&mut self, report: FileReport) {
        match report {
            FileReport::Scanned { found, missing } => {
                if !missing.is_empty() {
                    let text = format!("{} file(s) have disappeared from the data directory", missing.len());
                    self.log_event(LogLevel::Warn, text);
                }
                self.files.inventory.on_scanned(self.now.tick, found, &missing);
            }
            FileReport::Written { file, bytes, copy } => self.files.transfers.on_written(file, bytes, copy),
            FileReport::Finished { file, content } => {
                let is_upload = self.files.monitor.on_finished(file);
                self.files.counters.repairs += u64::from(!is_upload);
                self.files.transfers.on_finished(file);
                self.files.inventory.on_finished(file, content);
                self.reconcile_file(file);
            }
            FileReport::Failed { file, token, error } => {
                self.files.monitor.on_failed(self.now.tick, file, &error);
                self.on_transfer_failed(file, token, &error);
            }
            FileReport::Piece { token, piece } => self.on_local_piece(token, piece),
            FileReport::Corrupt { file, cause } => {
                self.log_event(LogLevel::Warn, format!("this server's copy of file {file} is corrupt: {cause}"));
                self.files.counters.corruptions += 1;
                self.files.inventory.on_corrupt(file);
                self.reconcile_file(file);
            }
            FileReport::Unreadable { cause } => {
                let text = format!("cannot read the directory \"files\": {cause}");
                if self.files.monitor.on_unreadable(self.now.tick, &text) {
                    self.log_event(LogLevel::Error, text);
                }
            }
            FileReport::Removed { file } => self.files.inventory.on_removed(file),
        }
    }

    /// Does the work that is due. Runs once per iteration, after entries were applied.
    pub(super) fn advance_files(&mut self) {
        if !self.files.inventory.is_scanned() {
            return;
        }
        self.expire_piece_requests();
        self.advance_file_monitor();
        self.advance_inventory();
        self.advance_transfers();
        self.advance_uploads();
        self.advance_downloads();
        self.advance_scrubber();
        self.send_copy_reports();
    }

    pub(super) fn files_deadline(&self) -> Option<Tick> {
        let FileService { inventory, transfers, pieces, uploads, scrubber, .. } = &self.files;
        if !inventory.is_scanned() {
            return None;
        }
        // Uploads and transfers have several timeouts, none of which needs precision.
        let is_active = !transfers.is_idle() || !uploads.is_empty() || self.state.files().uploads().next().is_some();
        let retry = is_active.then(|| self.now.tick.after(crate::limits::FILE_RETRY_INTERVAL));
        let scrub = scrubber.deadline().filter(|_| !inventory.is_empty());
        [retry, inventory.deadline(&self.state), pieces.deadline(), scrub].into_iter().flatten().min()
    }

    fn submit_file_job(&mut self, job: FileJob) {
        self.effects.push_back(Effect::File(job));
    }

    fn send_file_message(&mut self, to: ServerId, message: FilePeerMessage) {
        self.files.counters.count_sent(&message);
        self.effects.push_back(Effect::Peer(to, PeerMessage::File(message)));
    }

    fn broadcast_file_message(&mut self, message: &FilePeerMessage) {
        for server in self.linked_members() {
            self.send_file_message(server, message.clone());
        }
    }

    fn linked_members(&self) -> Vec<ServerId> {
        self.cluster.links().filter(|server| self.config.server(*server).is_some()).collect()
    }
}
