//! Moves the bytes of files between clients, this server's disk and other servers. The replicated file table says what
//! should exist, and everything here works toward it, so any message may be lost and the process may restart at any time.
//!
//! - `uploads`, `downloads`, `listing`: the requests of clients. `receivers`: uploads whose server has failed.
//! - `transfers`: incomplete copies, which a client or other servers fill.
//! - `pieces`: reading a piece from this server's disk or from another server.
//! - `inventory`: comparing the disk with the table. `scrub`: finding corruption.
//! - `leader`: what the leader decides. `messages`: what a server adds to outcomes.
//! - `gate`, `verification`: what a membership change waits for.
//! - `health`, `metrics`: what operators see.

mod downloads;
mod gate;
mod health;
mod inventory;
mod leader;
mod listing;
mod messages;
mod metrics;
mod pieces;
mod receivers;
mod rejection;
mod scrub;
mod transfers;
mod uploads;
mod verification;

pub(super) use gate::abandon_files;
pub(super) use health::quota_problem;
pub(super) use listing::list_own_files;
pub(super) use messages::explain_file_limit;
pub(super) use receivers::bind_uploads;

use super::reads::FreshQuery;
use super::{Context, Effect, LogLevel, View};
use crate::model::{ErrorCode, FileRequest, FileResponse, Response};
use crate::protocol::wire::files::FilePeerMessage;
use crate::protocol::wire::peer::PeerMessage;
use crate::storage::files::{FileJob, FileReport};
use crate::types::{ConnId, ServerId, Tick};
use rejection::Rejection;

/// The node's local state of files.
#[derive(Clone, Debug)]
pub(super) struct FileService {
    inventory: inventory::Inventory,
    transfers: transfers::Transfers,
    pieces: pieces::Pieces,
    uploads: uploads::Uploads,
    missing_receivers: receivers::MissingReceivers,
    downloads: downloads::Downloads,
    scrubber: scrub::Scrubber,
    verification: verification::Verification,
    waiting_change: Option<gate::WaitingChange>,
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
            missing_receivers: receivers::MissingReceivers::default(),
            downloads: downloads::Downloads::default(),
            scrubber: scrub::Scrubber::new(now),
            verification: verification::Verification::new(seed),
            waiting_change: None,
            monitor: health::FileMonitor::default(),
            counters: metrics::FileCounters::default(),
        }
    }

    #[cfg(feature = "internals")]
    pub fn is_verifying(&self, now: Tick) -> bool {
        self.verification.is_active(now)
    }

    pub fn forget(&mut self, conn: ConnId) {
        self.uploads.forget(conn);
        self.downloads.forget(conn);
    }

    /// Handles a request. `fresh` is `None` at its arrival, and otherwise whether the state is known to be up to date.
    /// Returns the query to start if the request has to wait for an up-to-date state.
    pub fn handle_request(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        id: u64,
        request: FileRequest,
        fresh: Option<bool>,
    ) -> Option<FreshQuery> {
        self.counters.count_request(&request);
        let handled = match &request {
            _ if !self.inventory.is_scanned() => Err(Rejection::new(ErrorCode::Busy, "this server is starting")),
            FileRequest::Write { file, offset, bytes } => self.write_upload(cx, (conn, id), *file, *offset, bytes),
            FileRequest::Finish { file, size } => self.finish_upload(cx, (conn, id), *file, *size),
            FileRequest::Info { file } => self.describe_file(cx, (conn, id), *file),
            FileRequest::Read { file, offset, length } => {
                self.downloads.enqueue(cx, (conn, id), *file, *offset, *length)
            }
        };
        let rejection = handled.err()?;
        // This server may not have applied the file's commands yet. A hidden file takes the same path, because a faster
        // response would reveal it. A write is not held back, because `Finish` precedes it on a new connection.
        let is_unknown = rejection.code == ErrorCode::NoSuchFile && !matches!(request, FileRequest::Write { .. });
        let rejection = match fresh {
            None if is_unknown => return Some(FreshQuery::File { id, request }),
            Some(false) if is_unknown => Rejection::new(ErrorCode::Busy, "no quorum: this server may lack the file"),
            _ => rejection,
        };
        self.respond(cx, (conn, id), Err(rejection));
        None
    }

    fn respond(&mut self, cx: &mut Context<'_>, (conn, id): (ConnId, u64), result: Result<FileResponse, Rejection>) {
        result.iter().for_each(|response| self.counters.count_response(response));
        let response = match result {
            Ok(response) => Response::File { id, response: response.into() },
            Err(Rejection { code, text }) => Response::Refused { id, code, text },
        };
        cx.reply(conn, response);
    }

    pub fn on_message(&mut self, cx: &mut Context<'_>, from: ServerId, message: FilePeerMessage) {
        // Servers that are not members can connect too.
        if cx.config.server(from).is_none() || !self.inventory.is_scanned() {
            return;
        }
        self.counters.count_received(&message);
        match message {
            FilePeerMessage::Offer { file, pieces } => self.on_offer(cx, from, file, pieces),
            FilePeerMessage::Declined { file } => self.uploads.record_declined(file, from),
            FilePeerMessage::Fetch { token, piece } => {
                self.uploads.record_fetch(piece.file, from);
                self.read_piece_for_peer(cx, from, token, piece);
            }
            FilePeerMessage::Piece { token, piece, hash, bytes } => {
                self.on_peer_piece(cx, from, token, piece, (hash, bytes))
            }
            FilePeerMessage::Unavailable { token } => self.on_piece_unavailable(cx, from, token),
            // The links handle this one.
            FilePeerMessage::Dial => {}
        }
    }

    pub fn on_report(&mut self, cx: &mut Context<'_>, report: FileReport) {
        match report {
            FileReport::Scanned { found, missing } => {
                if !missing.is_empty() {
                    let text = format!("{} file(s) have disappeared from the data directory", missing.len());
                    cx.output.log_event(LogLevel::Warn, text);
                }
                self.inventory.on_scanned(cx.now.tick, found, &missing);
            }
            FileReport::Written { file, bytes, copy } => self.transfers.on_written(file, bytes, copy),
            FileReport::Finished { file, content } => {
                let is_upload = self.monitor.on_finished(file);
                self.counters.repairs += u64::from(!is_upload);
                self.transfers.on_finished(file);
                self.inventory.on_finished(file, content);
                self.reconcile_file(cx, file);
            }
            FileReport::Failed { file, token, error } => {
                self.monitor.on_failed(cx.now.tick, file, &error);
                self.on_transfer_failed(cx, file, token, &error);
            }
            FileReport::Piece { token, piece } => self.on_local_piece(cx, token, piece),
            FileReport::Corrupt { file, cause } => {
                cx.output.log_event(LogLevel::Warn, format!("this server's copy of file {file} is corrupt: {cause}"));
                self.counters.corruptions += 1;
                self.inventory.on_corrupt(file);
                self.reconcile_file(cx, file);
            }
            FileReport::Unreadable { cause } => {
                self.inventory.on_unreadable();
                let text = format!("cannot read the directory \"files\": {cause}");
                if self.monitor.on_unreadable(cx.now.tick, &text) {
                    cx.output.log_event(LogLevel::Error, text);
                }
            }
            FileReport::Removed { file } => self.inventory.on_removed(file),
        }
    }

    /// Does the work that is due. Runs once per iteration, after entries were applied.
    pub fn advance(&mut self, cx: &mut Context<'_>) {
        if !self.inventory.is_scanned() {
            return self.inventory.load_step();
        }
        self.expire_piece_requests(cx);
        self.advance_file_monitor(cx);
        self.advance_inventory(cx);
        self.advance_transfers(cx);
        self.advance_uploads(cx);
        self.advance_downloads(cx);
        self.advance_scrubber(cx);
        self.advance_verification(cx);
        self.inventory.send_copy_reports(cx);
    }

    pub fn deadline(&self, view: &View) -> Option<Tick> {
        let FileService { inventory, transfers, pieces, uploads, scrubber, .. } = self;
        if !inventory.is_scanned() {
            return inventory.is_loading().then_some(view.now.tick);
        }
        // Uploads and transfers have several timeouts, none of which needs precision.
        let is_active = !transfers.is_idle() || !uploads.is_empty() || view.state.files().uploads().next().is_some();
        let retry = is_active.then(|| view.now.tick.after(crate::limits::FILE_RETRY_INTERVAL));
        let scrub = scrubber.deadline().filter(|_| !inventory.is_empty());
        [retry, inventory.deadline(&view.state), pieces.deadline(), scrub].into_iter().flatten().min()
    }

    fn send(&mut self, cx: &mut Context<'_>, to: ServerId, message: FilePeerMessage) {
        self.counters.count_sent(&message);
        cx.output.emit(Effect::Peer(to, PeerMessage::File(message)));
    }

    fn broadcast(&mut self, cx: &mut Context<'_>, message: &FilePeerMessage) {
        for server in linked_members(cx) {
            self.send(cx, server, message.clone());
        }
    }
}

fn submit_file_job(cx: &mut Context<'_>, job: FileJob) {
    cx.output.emit(Effect::File(job));
}

fn linked_members(view: &View) -> Vec<ServerId> {
    view.cluster.links().filter(|server| view.config.server(*server).is_some()).collect()
}
