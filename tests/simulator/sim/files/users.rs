//! What users do with files, and the transfers that they make through the real client core.

use syncnet::client::core::calls::{Call, Input, Ticket};
use syncnet::client::core::files::{FileCall, FileEvent, TransferError, Upload};
use syncnet::model::{Amendment, Attachment, ErrorCode, Operation, Outcome, RoomChange};
use syncnet::protocol::wire::auth::key_id;
use syncnet::types::{Blob, FileId, RoomId, Span};

use super::FileStep;
use super::source::Source;
use crate::sim::clients::PendingRequest;
use crate::sim::tolerances::{Tolerance, tolerate};
use crate::sim::world::{SimEvent, World};

#[derive(Clone, Copy, Debug)]
pub struct Transfer {
    client: usize,
    kind: TransferKind,
}

#[derive(Clone, Copy, Debug)]
enum TransferKind {
    /// `offset` is the end of the bytes that the core has requested.
    Upload {
        source: Source,
        file: Option<FileId>,
        offset: u64,
    },
    Download {
        file: FileId,
        offset: u64,
    },
}

impl World {
    /// Lets a user upload, download or delete a file.
    pub fn file_action(&mut self, at: usize) {
        let rng = &mut self.files.rng;
        let public: Vec<RoomId> = self.oracle.known_rooms.values().copied().collect();
        let private = rng.pick(&self.clients[at].private_rooms).filter(|_| rng.chance(50));
        let room = *private.or(rng.pick(&public)).expect("the lobby");
        let posted = self.oracle.files.files.iter().filter_map(|(id, it)| Some((*id, it, it.message.as_ref()?.seq)));
        let posted: Vec<_> = posted.filter(|(id, ..)| self.files.acknowledged.contains(id)).collect();
        let key = key_id(&self.clients[at].key);
        let own: Vec<_> = posted.iter().filter(|(_, file, _)| file.key == key).map(|it| (it.1.room, it.2)).collect();
        let (file, own) = (rng.pick(&posted).map(|(id, ..)| *id), rng.pick(&own).copied());
        match (rng.below(100), file, own) {
            (..12, Some(file), _) => {
                let ticket = self.start_transfer(at, TransferKind::Download { file, offset: 0 });
                self.clients[at].call(Call::File(FileCall::Download {
                    ticket,
                    file,
                    timeout: Some(Span::from_ms(10_000)),
                }));
            }
            (12..40, Some(file), _) => self.start_direct_download(at, file, false),
            (40..54, _, Some((room, seq))) => {
                let operation = match !public.contains(&room) && rng.chance(50) {
                    true => Operation::Change { room, change: RoomChange::Deleted },
                    false => Operation::Amend { room, seq, amendment: Amendment::Deleted },
                };
                self.submit(at, PendingRequest::Other, operation);
            }
            (78.., ..) => self.start_direct_upload(at, room),
            _ => {
                let (source, timeout) = (Source::draw(rng), rng.chance(30).then_some(Span::from_ms(2_000)));
                let ticket = self.start_transfer(at, TransferKind::Upload { source, file: None, offset: 0 });
                let mut upload = Upload::new(room, "upload.bin".to_string(), source.size);
                upload.notice.text = format!("file {}", ticket.0).into();
                self.clients[at].call(Call::File(FileCall::Upload { ticket, upload, timeout }));
            }
        }
    }

    fn start_transfer(&mut self, client: usize, kind: TransferKind) -> Ticket {
        let ticket = self.files.ticket();
        self.files.transfers.insert(ticket, Transfer { client, kind });
        ticket
    }

    /// Abandons the transfers of a client that has ended.
    pub fn abandon_transfers(&mut self, at: usize) {
        self.files.transfers.retain(|_, transfer| transfer.client != at);
        self.abandon_direct_transfers(at);
    }

    pub(super) fn supply_bytes(&mut self, ticket: Ticket, offset: u64, length: usize) {
        let Some(&Transfer { client, kind: TransferKind::Upload { source, .. } }) = self.files.transfers.get(&ticket)
        else {
            return;
        };
        let bytes = Blob::new(&source.bytes(offset, length));
        let call = match self.files.rng.below(if self.faults_active { 100 } else { 1 }) {
            1..4 => FileCall::Cancel { ticket },
            roll => {
                if roll >= 90 {
                    self.reset_stream(client);
                }
                FileCall::Bytes { ticket, offset, bytes }
            }
        };
        // A client that hangs makes the call when it resumes.
        self.clients[client].call(Call::File(call));
        if !self.hung.contains(&client) {
            self.step_client(client, Input::Timer);
        }
    }

    pub fn on_file_event(&mut self, at: usize, event: FileEvent) -> Result<(), String> {
        let ticket = event.ticket();
        let Some(Transfer { client, mut kind }) = self.files.transfers.remove(&ticket) else {
            ensure!(self.clients[at].closed, "{event:?} follows the end of its transfer");
            return Ok(());
        };
        match (event, &mut kind) {
            (FileEvent::Reserved { file: reserved, .. }, TransferKind::Upload { source, file, .. }) => {
                *file = Some(reserved);
                self.files.sources.insert(reserved, *source);
            }
            (FileEvent::BytesNeeded { offset, length, .. }, TransferKind::Upload { source, file, offset: end }) => {
                if offset < std::mem::replace(end, offset + length as u64) {
                    self.coverage.increment("uploads rewound by the client core");
                    source.has_changed |= self.files.rng.chance(20);
                    self.files.sources.extend(file.map(|file| (file, *source)));
                }
                let delay = Span(self.files.rng.below(50_000));
                self.schedule_after(delay, SimEvent::File(FileStep::Bytes { ticket, offset, length }));
            }
            (FileEvent::Posted { outcome, attachment, .. }, TransferKind::Upload { source, file, .. }) => {
                let is_own = attachment.is_some_and(|it| (Some(it.id), it.size) == (*file, source.size));
                ensure!(is_own, "{ticket:?} has posted another file than {file:?}");
                self.coverage.increment("uploads through the client core");
                return self.check_acknowledgment(ticket, file.unwrap_or_default(), &outcome);
            }
            (FileEvent::Described { attachment, .. }, TransferKind::Download { file, .. }) => {
                self.check_description(*file, &attachment)?;
            }
            (FileEvent::Data { offset, bytes, .. }, TransferKind::Download { file, offset: expected }) => {
                ensure!(offset == *expected, "the download of file {file} continues at {offset} instead of {expected}");
                self.check_download(*file, offset, &bytes)?;
                *expected += bytes.len() as u64;
                self.clients[client].call(Call::File(FileCall::Consumed { ticket }));
            }
            (FileEvent::Downloaded { .. }, TransferKind::Download { file, offset }) => {
                self.coverage.increment("downloads through the client core");
                ensure!(*offset == self.files.sources[&*file].size, "the download of file {file} ended at {offset}");
                return Ok(());
            }
            (FileEvent::Failed { error: TransferError::Rejected { code, .. }, .. }, _) => {
                return match kind {
                    TransferKind::Upload { source, file, .. } => self.check_upload_rejection(source, file, code),
                    TransferKind::Download { file, .. } => self.check_download_rejection(file, code),
                };
            }
            (FileEvent::Failed { .. }, _) => {
                self.coverage.increment("transfers cancelled or timed out");
                return Ok(());
            }
            (FileEvent::Progress { .. }, _) => {}
            (event, _) => return Err(format!("{event:?} does not belong to {kind:?}")),
        }
        self.files.transfers.insert(ticket, Transfer { client, kind });
        Ok(())
    }

    pub(super) fn check_acknowledgment(
        &mut self,
        ticket: Ticket,
        file: FileId,
        outcome: &Outcome,
    ) -> Result<(), String> {
        self.coverage.increment("files acknowledged");
        self.files.acknowledged.insert(file);
        self.check_majority(file, "at its acknowledgment");
        self.oracle.acknowledged_file(&format!("file {}", ticket.0), file, outcome)
    }

    pub(super) fn check_description(&self, file: FileId, attachment: &Attachment) -> Result<(), String> {
        let posted = self.oracle.files.files.get(&file).and_then(|file| file.message.as_ref());
        ensure!(posted.is_none_or(|it| it.attachment == *attachment), "{posted:?} was described as {attachment:?}");
        Ok(())
    }

    pub(super) fn check_download(&mut self, file: FileId, offset: u64, bytes: &[u8]) -> Result<(), String> {
        let Some((image, size)) = self.image(file) else {
            tolerate(Tolerance::RemovedFileServed);
            return Ok(());
        };
        let is_right = bytes.is_empty() || image[..size].get(offset as usize..).is_some_and(|it| it.starts_with(bytes));
        ensure!(is_right, "a download returned wrong bytes of file {file} at offset {offset}");
        self.coverage.increment("ranges downloaded");
        Ok(())
    }

    /// Returns whether a user may lose the right to a room. Only the authorization mixes check such rejections.
    pub(super) fn may_be_locked_out(&self, code: ErrorCode) -> bool {
        let codes = [
            ErrorCode::LoginNeeded,
            ErrorCode::Suspended,
            ErrorCode::NoSuchRoom,
            ErrorCode::NotPermitted,
            ErrorCode::Muted,
            ErrorCode::Archived,
        ];
        self.operator.at.is_some() && codes.contains(&code)
    }

    pub(super) fn check_download_rejection(&mut self, file: FileId, code: ErrorCode) -> Result<(), String> {
        let is_public = |room| self.oracle.known_rooms.values().any(|known| *known == room);
        let is_expected = match code {
            ErrorCode::NoSuchFile => self.oracle.files.files.get(&file).is_none_or(|it| !is_public(it.room)),
            ErrorCode::FileUnavailable | ErrorCode::Busy => true,
            _ => self.may_be_locked_out(code),
        };
        ensure!(is_expected, "the download of the acknowledged file {file} was rejected with {code:?}");
        self.coverage.increment("downloads rejected");
        Ok(())
    }

    pub(super) fn check_upload_rejection(
        &mut self,
        source: Source,
        file: Option<FileId>,
        code: ErrorCode,
    ) -> Result<(), String> {
        let model = file.and_then(|file| self.oracle.files.files.get(&file));
        let is_public = |room| self.oracle.known_rooms.values().any(|known| *known == room);
        let is_expected = match code {
            ErrorCode::NoSuchFile => model.is_none_or(|it| it.message.is_some() || !is_public(it.room)),
            // The limit of a file with an unknown size depends on the quotas.
            ErrorCode::FileTooLarge => source.size > self.plan.config.files.size_max || file.is_some(),
            ErrorCode::Malformed => source.has_changed,
            ErrorCode::FileQuotaExceeded | ErrorCode::FilesFull | ErrorCode::TooManyUploads | ErrorCode::Busy => {
                file.is_none()
            }
            ErrorCode::FileDiskFull | ErrorCode::NotYet => true,
            ErrorCode::NameTaken | ErrorCode::NameOwned | ErrorCode::NoSuchSession => true,
            _ => self.may_be_locked_out(code),
        };
        ensure!(is_expected, "the upload of {source:?} as {file:?} was rejected with {code:?}");
        self.coverage.increment(code.name());
        Ok(())
    }
}
