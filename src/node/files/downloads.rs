//! Serves files to this server's clients. Each piece is authorized and verified on its own, and comes from another
//! server if this one has no intact copy of it.

use std::collections::{BTreeMap, VecDeque};

use super::FileService;
use super::pieces::Recipient;
use super::rejection::Rejection;
use crate::chat::authorization::Permission;
use crate::chat::files::FileRecord;
use crate::limits::{self, FILE_PIECE_BYTES};
use crate::model::{Attachment, ErrorCode, FileResponse};
use crate::node::{Context, View};
use crate::protocol::wire::files::PieceRequest;
use crate::types::{Blob, ConnId, FileId};

#[derive(Clone, Copy, Debug)]
struct Read {
    id: u64,
    file: FileId,
    offset: u64,
    length: u32,
}

/// The reads of clients. A connection's reads run one after the other, so that their responses are in order.
#[derive(Clone, Debug, Default)]
pub(super) struct Downloads {
    /// The unanswered reads of each connection that has any.
    reads: BTreeMap<ConnId, VecDeque<Read>>,
    /// The connections whose first read has not started, in turn.
    waiting: VecDeque<ConnId>,
    /// Whether the responses that wait for clients exceed their memory budget.
    is_congested: bool,
}

impl Downloads {
    pub fn forget(&mut self, conn: ConnId) {
        if self.reads.remove(&conn).is_some() {
            self.waiting.retain(|waiting| *waiting != conn);
        }
    }

    fn first(&self, conn: ConnId) -> Option<Read> {
        self.reads.get(&conn)?.front().copied()
    }

    fn remove_first(&mut self, conn: ConnId) {
        let Some(reads) = self.reads.get_mut(&conn) else { return };
        reads.pop_front();
        if reads.is_empty() {
            self.reads.remove(&conn);
        } else {
            self.waiting.push_back(conn);
        }
    }

    pub fn enqueue(
        &mut self,
        view: &View,
        (conn, id): (ConnId, u64),
        file: FileId,
        offset: u64,
        length: u32,
    ) -> Result<(), Rejection> {
        file_for(view, conn, file)?;
        let Downloads { reads, waiting, .. } = self;
        let reads = reads.entry(conn).or_default();
        if reads.len() >= limits::FILE_READS_PER_CLIENT_MAX {
            return Err(Rejection::new(ErrorCode::Busy, "wait for the responses to the previous reads"));
        }
        if reads.is_empty() {
            waiting.push_back(conn);
        }
        reads.push_back(Read { id, file, offset, length });
        Ok(())
    }
}

impl FileService {
    /// Sets whether responses must be short. Each client that stops reading would otherwise hold two more pieces.
    pub fn set_output_congested(&mut self, is_congested: bool) {
        self.downloads.is_congested = is_congested;
    }

    pub fn accepts_read(&self, conn: ConnId) -> bool {
        self.downloads.reads.get(&conn).is_none_or(|reads| reads.len() < limits::FILE_READS_PER_CLIENT_MAX)
    }

    pub(super) fn describe_file(
        &mut self,
        cx: &mut Context<'_>,
        from: (ConnId, u64),
        file: FileId,
    ) -> Result<(), Rejection> {
        let (_, attachment) = file_for(cx, from.0, file)?;
        self.respond(cx, from, Ok(FileResponse::Info(attachment)));
        Ok(())
    }

    /// Starts the reads whose turn has come.
    pub(super) fn advance_downloads(&mut self, cx: &mut Context<'_>) {
        while !self.downloads.waiting.is_empty()
            && self.pieces.count(|it| matches!(it, Recipient::Client(_))) < limits::FILE_CLIENT_READS_MAX
            && let Some(conn) = self.downloads.waiting.pop_front()
        {
            let Some(Read { file, offset, .. }) = self.downloads.first(conn) else { continue };
            match file_for(cx, conn, file) {
                Ok((record, attachment)) if offset < attachment.size => {
                    let (index, content) = (offset / FILE_PIECE_BYTES, record.hash());
                    let request = PieceRequest { file, index, content, is_verified: true };
                    self.read_piece(cx, Recipient::Client(conn), request, self.piece_sources(cx, request));
                }
                _ => self.on_download_piece(cx, conn, None),
            }
        }
    }

    /// Responds to a connection's first read, if it may still read the file.
    pub(super) fn on_download_piece(&mut self, cx: &mut Context<'_>, conn: ConnId, piece: Option<Blob>) {
        let Some(Read { id, file, offset, length }) = self.downloads.first(conn) else { return };
        self.downloads.remove_first(conn);
        let start = (offset % FILE_PIECE_BYTES) as usize;
        let length_max = if self.downloads.is_congested { limits::OUTPUT_BYTES_GUARANTEED } else { usize::MAX };
        let end = start.saturating_add(length_max.min(length as usize));
        let bytes = file_for(cx, conn, file).and_then(|(_, attachment)| match piece {
            _ if offset >= attachment.size => Ok(Blob::empty()),
            Some(piece) if start < piece.len() => Ok(piece.slice(start..piece.len().min(end))),
            _ => Err(ErrorCode::FileUnavailable),
        });
        let result = bytes.map(|bytes| FileResponse::Data { offset, bytes }).map_err(Rejection::from);
        self.respond(cx, (conn, id), result);
    }
}

/// Returns a posted file if the connection may read its room, or makes a backup.
fn file_for(view: &View, conn: ConnId, file: FileId) -> Result<(&FileRecord, Attachment), ErrorCode> {
    view.authorize_any_read(conn)?;
    let record = view.state.files().get(file).ok_or(ErrorCode::NoSuchFile)?;
    let attachment = record.attachment(file).ok_or(ErrorCode::NoSuchFile)?;
    if view.authorize(conn, Permission::CopyData).is_err() {
        view.room_for(conn, record.room)?.ok_or(ErrorCode::NoSuchFile)?;
    }
    Ok((record, attachment))
}
