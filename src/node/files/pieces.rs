//! Reads pieces of files. A request tries this server's disk and then the other servers, one after the other, until one
//! has an intact copy of the piece.

use std::collections::BTreeMap;

use super::{FileService, linked_members, submit_file_job};
use crate::limits;
use crate::model::FileHash;
use crate::node::{Context, View};
use crate::protocol::wire::files::{FilePeerMessage, PieceRequest};
use crate::storage::files::FileJob;
use crate::types::{Blob, ConnId, ServerId, Span, Tick};
use crate::util::rng::mix;

/// How often the timeout of a request is extended because its source is sending pieces that were requested later.
const EXTENSIONS_MAX: u8 = 8;

/// Who needs a piece.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Recipient {
    /// The incomplete copy with this token.
    Transfer(u64),
    Client(ConnId),
    /// Another server, with the token of its request.
    Peer(ServerId, u64),
    Scrubber,
}

#[derive(Clone, Debug)]
struct PendingPiece {
    recipient: Recipient,
    request: PieceRequest,
    /// The servers that have not failed yet. The last is being asked.
    sources: Vec<ServerId>,
    /// `None` while this server's disk is being read.
    deadline: Option<Tick>,
    /// Whether a later request has been answered, which suggests that this one was lost.
    is_overtaken: bool,
    extensions: u8,
}

/// The pieces that are being read. Each kind of recipient limits its own requests.
#[derive(Clone, Debug)]
pub(super) struct Pieces {
    pending: BTreeMap<u64, PendingPiece>,
    /// Starts at a random value, so that a response to an earlier process matches no request.
    last_token: u64,
    /// When each server last sent a piece, or a part of one.
    delivered: BTreeMap<ServerId, Tick>,
    /// When each server last failed to respond, if it has sent no piece since.
    timed_out: BTreeMap<ServerId, Tick>,
}

impl Pieces {
    pub fn new(seed: u64) -> Pieces {
        let (pending, delivered, timed_out) = Default::default();
        Pieces { pending, last_token: mix(seed) >> 2, delivered, timed_out }
    }

    pub fn count(&self, matches: impl Fn(Recipient) -> bool) -> usize {
        self.pending.values().filter(|pending| matches(pending.recipient)).count()
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.pending.values().filter_map(|pending| pending.deadline).min()
    }
}

/// Returns how long a source may send nothing. The first request also waits for the handshake of the file link.
fn fetch_timeout(view: &View, source: ServerId) -> Span {
    limits::FILE_FETCH_TIMEOUT.plus(view.cluster.allowance(source))
}

impl FileService {
    /// Reads a piece from the first of `sources` that has it.
    pub(super) fn read_piece(
        &mut self,
        cx: &mut Context<'_>,
        recipient: Recipient,
        request: PieceRequest,
        mut sources: Vec<ServerId>,
    ) {
        sources.reverse();
        self.pieces.last_token += 1;
        let pending = PendingPiece { recipient, request, sources, deadline: None, is_overtaken: false, extensions: 0 };
        self.ask_for_piece(cx, self.pieces.last_token, pending);
    }

    /// Returns the servers to ask for a piece, best first. One that is not a holder may have a partly corrupt copy.
    pub(super) fn piece_sources(&self, view: &View, request: PieceRequest) -> Vec<ServerId> {
        let holders = view.state.files().get(request.file).map_or(&[][..], |record| &record.holders);
        let mut sources = linked_members(view);
        sources.sort_by_key(|server| {
            let is_holder = view.cluster.link_directory(*server).is_some_and(|directory| holders.contains(&directory));
            (self.pieces.timed_out.get(server).copied(), !is_holder)
        });
        if self.inventory.has_pieces(request.file) {
            sources.insert(0, view.me);
        }
        sources
    }

    fn ask_for_piece(&mut self, cx: &mut Context<'_>, token: u64, mut pending: PendingPiece) {
        let Some(&source) = pending.sources.last() else { return self.deliver_piece(cx, &pending, None) };
        if source == cx.me {
            // Only another server can find out later that the piece was corrupt, and ask again.
            let is_verified = pending.request.is_verified || !matches!(pending.recipient, Recipient::Peer(..));
            pending.deadline = None;
            submit_file_job(cx, FileJob::Read { token, piece: PieceRequest { is_verified, ..pending.request } });
        } else {
            pending.deadline = Some(cx.now.tick.after(fetch_timeout(cx, source)));
            self.send(cx, source, FilePeerMessage::Fetch { token, piece: pending.request });
        }
        self.pieces.pending.insert(token, pending);
    }

    fn deliver_piece(&mut self, cx: &mut Context<'_>, pending: &PendingPiece, piece: Option<(FileHash, Blob)>) {
        match pending.recipient {
            Recipient::Transfer(token) => self.transfers.on_piece(cx, token, pending.request, piece),
            Recipient::Client(conn) => self.on_download_piece(cx, conn, piece.map(|(_, bytes)| bytes)),
            Recipient::Peer(server, token) => {
                let message = piece.map_or(FilePeerMessage::Unavailable { token }, |(hash, bytes)| {
                    FilePeerMessage::Piece { token, piece: pending.request, hash, bytes }
                });
                self.send(cx, server, message);
            }
            Recipient::Scrubber => self.scrubber.on_verified(cx.now.tick),
        }
    }

    pub(super) fn read_piece_for_peer(
        &mut self,
        cx: &mut Context<'_>,
        from: ServerId,
        token: u64,
        request: PieceRequest,
    ) {
        if self.pieces.count(|it| matches!(it, Recipient::Peer(..))) < limits::FILE_PEER_READS_MAX {
            self.read_piece(cx, Recipient::Peer(from, token), request, vec![cx.me]);
        }
    }

    pub(super) fn on_local_piece(&mut self, cx: &mut Context<'_>, token: u64, piece: Option<(FileHash, Blob)>) {
        if piece.is_none() {
            self.on_piece_unavailable(cx, cx.me, token);
        } else if let Some(pending) = self.pieces.pending.remove(&token) {
            self.deliver_piece(cx, &pending, piece);
        }
    }

    pub fn on_partial_piece(&mut self, now: Tick, from: ServerId) {
        self.pieces.delivered.insert(from, now);
    }

    /// Accepts a piece, also from a server that has already timed out.
    pub(super) fn on_peer_piece(
        &mut self,
        cx: &mut Context<'_>,
        from: ServerId,
        token: u64,
        request: PieceRequest,
        piece: (FileHash, Blob),
    ) {
        let pieces = &mut self.pieces;
        pieces.delivered.insert(from, cx.now.tick);
        pieces.timed_out.remove(&from);
        for (_, earlier) in pieces.pending.range_mut(..token) {
            earlier.is_overtaken |= earlier.sources.last() == Some(&from);
        }
        let is_awaited = |pending: &PendingPiece| pending.request == request && pending.deadline.is_some();
        if let Some((_, pending)) = pieces.pending.extract_if(token..=token, |_, pending| is_awaited(pending)).next() {
            self.deliver_piece(cx, &pending, Some(piece));
        }
    }

    pub(super) fn on_piece_unavailable(&mut self, cx: &mut Context<'_>, from: ServerId, token: u64) {
        let is_asked = |_: &u64, pending: &mut PendingPiece| pending.sources.last() == Some(&from);
        let failed = self.pieces.pending.extract_if(token..=token, is_asked).next();
        if let Some((_, mut pending)) = failed {
            pending.sources.pop();
            self.ask_for_piece(cx, token, pending);
        }
    }

    /// Moves on from sources that have not responded in time, or to which there is no link.
    pub(super) fn expire_piece_requests(&mut self, cx: &mut Context<'_>) {
        let (now, mut failed) = (cx.now.tick, Vec::new());
        let Pieces { pending, delivered, timed_out, .. } = &mut self.pieces;
        let is_linked = |server: ServerId| cx.cluster.links().any(|link| link == server);
        for (token, pending) in pending {
            let (Some(deadline), Some(&source)) = (pending.deadline, pending.sources.last()) else { continue };
            let extended = delivered.get(&source).map(|at| at.after(fetch_timeout(cx, source)));
            if !is_linked(source) {
                failed.push((source, *token));
            } else if now < deadline {
            } else if extended > Some(now) && pending.extensions < EXTENSIONS_MAX {
                (pending.deadline, pending.extensions) =
                    (extended, pending.extensions + u8::from(pending.is_overtaken));
            } else {
                timed_out.insert(source, now);
                failed.push((source, *token));
            }
        }
        [delivered, timed_out].into_iter().for_each(|times| times.retain(|server, _| is_linked(*server)));
        failed.into_iter().for_each(|(source, token)| self.on_piece_unavailable(cx, source, token));
    }
}
