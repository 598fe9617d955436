//! Receives uploads from this server's clients, and offers them to the other servers while they arrive.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::FileService;
use super::receivers::bind_uploads;
use super::rejection::{Rejection, rejection_of};
use crate::chat::ServerFileCommand;
use crate::chat::authorization::Permission;
use crate::chat::command::{Command, ServerCommand};
use crate::chat::files::Reservation;
use crate::limits::{self, FILE_PIECE_BYTES};
use crate::model::{ErrorCode, FileResponse, format_bytes};
use crate::node::{Context, View};
use crate::protocol::wire::files::FilePeerMessage;
use crate::types::{Blob, ConnId, FileId, ServerId, Span, Tick};

/// How often an upload is reported as active within its timeout.
const TOUCHES_PER_TIMEOUT: u64 = 4;

/// A connection and the id of its request.
type Requester = (ConnId, u64);

/// An upload for which a client has sent requests to this server.
#[derive(Clone, Debug, Default)]
struct Upload {
    /// The connection that sent the last request, and when. `None` once it has closed.
    client: Option<(ConnId, Tick)>,
    /// The writes that wait for the disk, each with its end.
    writes: VecDeque<(Requester, u64)>,
    /// A `Finish` that waits for a majority, with its size and deadline.
    finish: Option<(Requester, u64, Tick)>,
    /// The number of pieces last offered, and when to repeat the offer.
    offered: (u64, Tick),
    /// When the log should next hear that the upload is active.
    touch_at: Tick,
    /// The servers that cannot store the file.
    declined: BTreeSet<ServerId>,
    /// The number of pieces that other servers have requested.
    fetched: u64,
}

/// At most `limits::FILE_UPLOADS_MAX`, because each has a reservation.
#[derive(Clone, Debug, Default)]
pub(super) struct Uploads(BTreeMap<FileId, Upload>);

impl Uploads {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether a client of this server is sending the file's bytes.
    pub fn is_receiving(&self, now: Tick, file: FileId) -> bool {
        let client = self.0.get(&file).and_then(|upload| upload.client);
        client.is_some_and(|(_, heard)| now.since(heard) < limits::FILE_FETCH_TIMEOUT)
    }

    pub fn forget(&mut self, conn: ConnId) {
        for upload in self.0.values_mut() {
            upload.client.take_if(|(client, _)| *client == conn);
            upload.finish.take_if(|((client, _), ..)| *client == conn);
            upload.writes.retain(|((client, _), _)| *client != conn);
        }
    }

    pub fn record_declined(&mut self, file: FileId, server: ServerId) {
        self.0.entry(file).and_modify(|upload| _ = upload.declined.insert(server));
    }

    pub fn record_fetch(&mut self, file: FileId, server: ServerId) {
        if let Some(upload) = self.0.get_mut(&file) {
            upload.declined.remove(&server);
            upload.fetched += 1;
        }
    }

    /// Fails if so many voters have declined a file that it cannot reach a majority.
    fn check_declined(&self, view: &View, file: FileId) -> Result<(), Rejection> {
        let Some((upload, (_, members))) = self.0.get(&file).zip(view.cluster.membership()) else {
            return Ok(());
        };
        let declined = members.voters().filter(|voter| upload.declined.contains(&voter.id));
        let declined: Vec<String> = declined.map(|voter| voter.id.to_string()).collect();
        if 2 * declined.len() < members.voters().count() {
            return Ok(());
        }
        let text = format!("no majority can store the file: the disk is full or has failed on {}", declined.join(", "));
        Err(Rejection::new(ErrorCode::FileDiskFull, text))
    }

    /// Returns the response to a waiting `Finish`, if it is due.
    fn finish_result(&self, view: &View, file: FileId) -> Option<Result<FileResponse, Rejection>> {
        let upload = self.0.get(&file)?;
        let ((conn, _), size, deadline) = upload.finish?;
        let content = view.state.files().get(file)?.content.as_ref();
        Some(match (reservation_for(view, conn, file), content) {
            (Err(code), _) => Err(code.into()),
            (_, Some(content)) if content.size != size => {
                Err(Rejection::new(ErrorCode::Malformed, "the size differs from that of the upload"))
            }
            (Ok(reservation), Some(content)) if reservation.is_durable => {
                Ok(FileResponse::Stored(content.attachment(file, "")))
            }
            _ if view.now.tick < deadline => Err(self.check_declined(view, file).err()?),
            _ if view.is_quorum_lost() => Err(Rejection::new(ErrorCode::Busy, "no quorum: the file was not stored")),
            _ => Ok(FileResponse::Replicating { copied: upload.fetched }),
        })
    }
}

fn too_large(size_max: u64) -> Rejection {
    let limit = format_bytes(size_max);
    let text = format!("the file is larger than {limit}, which is what files.size_max and the quotas allow for it");
    Rejection::new(ErrorCode::FileTooLarge, text)
}

impl FileService {
    /// Records a client's request, and starts this server's copy if it needs one. Returns how many bytes it has, or
    /// `None` if it needs no more.
    fn receive_upload(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        file: FileId,
        is_durable: bool,
    ) -> Result<Option<u64>, Rejection> {
        let (now, timeout) = (cx.now.tick, cx.state.files().limits().upload_timeout);
        let upload = self.uploads.0.entry(file).or_default();
        upload.client = Some((conn, now));
        if now >= upload.touch_at {
            upload.touch_at = now.after(Span(timeout.0 / TOUCHES_PER_TIMEOUT));
            cx.output
                .push_command(&Command::Server(ServerCommand::Files(ServerFileCommand::Touch { files: vec![file] })));
            // The first command may have been lost, or have overtaken a reservation that waited for a room's home.
            if !cx.state.files().receivers().contains_key(&file) {
                bind_uploads(cx, conn);
            }
        }
        if is_durable {
            return Ok(None);
        }
        self.uploads.check_declined(cx, file)?;
        if self.inventory.content(file).is_some() {
            return Ok(None);
        }
        if let Some(error) = self.transfers.disk_error(now, file) {
            return Err(rejection_of(cx.me, error));
        }
        self.transfers.start(cx, file);
        Ok(self.transfers.get(file).filter(|transfer| !transfer.is_finishing).map(|transfer| transfer.accepted))
    }

    pub(super) fn write_upload(
        &mut self,
        cx: &mut Context<'_>,
        from: Requester,
        file: FileId,
        offset: u64,
        bytes: &Blob,
    ) -> Result<(), Rejection> {
        let Reservation { size_max, is_durable, .. } = *reservation_for(cx, from.0, file)?;
        let end = offset.saturating_add(bytes.len() as u64);
        if end > size_max {
            return Err(too_large(size_max));
        }
        if let Some(accepted) = self.receive_upload(cx, from.0, file, is_durable)?.filter(|accepted| *accepted < offset)
        {
            self.respond(cx, from, Ok(FileResponse::Expected { offset: accepted }));
            return Ok(());
        }
        let written = self.transfers.get(file).map_or(end, |transfer| transfer.written);
        let has_queue_space = self.transfers.has_queue_space();
        let writes = &mut self.uploads.0.entry(file).or_default().writes;
        // After a failover, pieces from other servers may fill a window too.
        if writes.len() >= limits::FILE_WRITES_MAX || end > written + 2 * limits::FILE_WINDOW_BYTES || !has_queue_space
        {
            return Err(Rejection::new(ErrorCode::Busy, "too many bytes of files are waiting for this server's disk"));
        }
        writes.push_back((from, end));
        self.transfers.write(cx, file, offset, bytes.clone(), None);
        Ok(())
    }

    pub(super) fn finish_upload(
        &mut self,
        cx: &mut Context<'_>,
        from: Requester,
        file: FileId,
        size: u64,
    ) -> Result<(), Rejection> {
        let Reservation { size_max, is_size_known, is_durable, .. } = *reservation_for(cx, from.0, file)?;
        let wrong_size = || Rejection::new(ErrorCode::Malformed, "the size differs from that of the upload");
        if size > size_max {
            return Err(too_large(size_max));
        } else if is_size_known && size != size_max {
            return Err(wrong_size());
        }
        match self.receive_upload(cx, from.0, file, is_durable)? {
            Some(accepted) if accepted < size => {
                self.respond(cx, from, Ok(FileResponse::Expected { offset: accepted }));
                return Ok(());
            }
            Some(accepted) if accepted > size => return Err(wrong_size()),
            Some(_) => self.transfers.finish(cx, file),
            None => {}
        }
        let upload = self.uploads.0.entry(file).or_default();
        let copied = upload.fetched;
        if let Some((earlier, ..)) = upload.finish.replace((from, size, cx.now.tick.after(limits::FILE_FINISH_WAIT))) {
            self.respond(cx, earlier, Ok(FileResponse::Replicating { copied }));
        }
        Ok(())
    }

    /// Rejects the requests that wait for an upload.
    pub(super) fn fail_upload(&mut self, cx: &mut Context<'_>, file: FileId, rejection: &Rejection) {
        let Some(upload) = self.uploads.0.get_mut(&file) else { return };
        let writes = std::mem::take(&mut upload.writes).into_iter().map(|(from, _)| from);
        for from in writes.chain(upload.finish.take().map(|(from, ..)| from)) {
            self.respond(cx, from, Err(rejection.clone()));
        }
    }

    /// Responds to the requests whose wait is over, and offers new pieces to the other servers.
    pub(super) fn advance_uploads(&mut self, cx: &mut Context<'_>) {
        for file in self.uploads.0.keys().copied().collect::<Vec<_>>() {
            if cx.state.files().get(file).is_none_or(|record| record.reservation().is_none()) {
                self.fail_upload(cx, file, &ErrorCode::NoSuchFile.into());
                self.uploads.0.remove(&file);
                continue;
            }
            let written = self.transfers.get(file).filter(|it| it.written < it.accepted).map(|it| it.written);
            while let Some(upload) = self.uploads.0.get_mut(&file)
                && let Some((from, offset)) = upload.writes.pop_front_if(|(_, end)| written.is_none_or(|it| *end <= it))
            {
                self.respond(cx, from, Ok(FileResponse::Written { offset }));
            }
            self.offer_upload(cx, file);
            if let Some(result) = self.uploads.finish_result(cx, file)
                && let Some((from, ..)) = self.uploads.0.get_mut(&file).and_then(|upload| upload.finish.take())
            {
                self.respond(cx, from, result);
            }
        }
    }

    fn offer_upload(&mut self, cx: &mut Context<'_>, file: FileId) {
        let now = cx.now.tick;
        let transfer = self.transfers.get(file).filter(|_| self.uploads.is_receiving(now, file));
        let Some(pieces) = transfer.map(|transfer| transfer.written / FILE_PIECE_BYTES) else { return };
        let Some(Upload { offered, .. }) = self.uploads.0.get_mut(&file) else { return };
        if pieces != offered.0 || now >= offered.1 {
            *offered = (pieces, now.after(limits::FILE_RETRY_INTERVAL));
            self.broadcast(cx, &FilePeerMessage::Offer { file, pieces });
        }
    }
}

/// Returns the reservation of a file if the connection may upload it.
fn reservation_for(view: &View, conn: ConnId, file: FileId) -> Result<&Reservation, ErrorCode> {
    view.authorize(conn, Permission::OpenSession)?;
    let record = view.state.files().get(file).ok_or(ErrorCode::NoSuchFile)?;
    let own = record.reservation().filter(|reservation| view.key_of(conn) == Some(reservation.key));
    let (reservation, room) = own.zip(view.state.room(record.room)).ok_or(ErrorCode::NoSuchFile)?;
    view.authorize(conn, Permission::Post(room.into()))?;
    Ok(reservation)
}
