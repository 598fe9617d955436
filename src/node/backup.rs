//! Serves backups. A client pulls one bounded piece at a time, which the log reader or the maintenance worker reads, so
//! a slow client needs no queue and a fast one cannot crowd out the others.

use std::collections::BTreeMap;

use super::maintenance::ChunkRecipient;
use super::queries::FreshQuery;
use super::{Effect, Node, PendingRead};
use crate::chat::authorization::Permission;
use crate::chat::command::{Command, ServerCommand};
use crate::consensus::message::{CheckpointId, Entry};
use crate::limits;
use crate::model::{BackupHead, BackupRequest, BackupResponse, ErrorCode, Response};
use crate::protocol::wire::backup::encode_entry;
use crate::storage::log::ReadRequest;
use crate::types::{Blob, ConnId, FeatureLevel, FileId, GroupId, LogIndex, Tick};

/// The connections that read for a backup. A connection keeps its slot until it closes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Backups(BTreeMap<ConnId, Slot>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Slot {
    stage: Stage,
    /// The earliest time for the next read.
    not_before: Tick,
    /// The checkpoint that is being copied.
    checkpoint: Option<CheckpointId>,
    /// The state whose files are being listed, and their ids.
    listing: Option<(BackupHead, Vec<FileId>)>,
}

/// The progress of a connection's request. The number is the request's id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Stage {
    #[default]
    Idle,
    Paused(u64, Piece),
    Reading(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Piece {
    Entries { from: LogIndex, to: LogIndex },
    Checkpoint { offset: u64 },
}

impl Backups {
    pub fn forget(&mut self, conn: ConnId) {
        self.0.remove(&conn);
    }

    /// Returns when the next paused read is due.
    pub fn deadline(&self) -> Option<Tick> {
        self.0.values().filter(|slot| matches!(slot.stage, Stage::Paused(..))).map(|slot| slot.not_before).min()
    }

    fn slot(&mut self, conn: ConnId) -> Result<&mut Slot, String> {
        if self.0.len() >= limits::BACKUPS_MAX && !self.0.contains_key(&conn) {
            return Err(format!("this server is already serving {} backups", limits::BACKUPS_MAX));
        }
        Ok(self.0.entry(conn).or_default())
    }

    fn enqueue(&mut self, conn: ConnId, id: u64, piece: Piece) -> Result<(), String> {
        let slot = self.slot(conn)?;
        if slot.stage != Stage::Idle {
            return Err("wait for the response to the previous request".to_owned());
        }
        slot.stage = Stage::Paused(id, piece);
        Ok(())
    }

    /// Returns a read that is due, with the checkpoint that its connection has selected.
    fn start_read(&mut self, now: Tick) -> Option<(ConnId, Piece, Option<CheckpointId>)> {
        self.0.iter_mut().find_map(|(conn, slot)| match slot.stage {
            Stage::Paused(id, piece) if slot.not_before <= now => {
                slot.stage = Stage::Reading(id);
                Some((*conn, piece, slot.checkpoint))
            }
            _ => None,
        })
    }

    /// Returns the id of the request, unless its connection has closed.
    fn finish_read(&mut self, now: Tick, conn: ConnId, checkpoint: Option<CheckpointId>) -> Option<u64> {
        let slot = self.0.get_mut(&conn)?;
        let Stage::Reading(id) = slot.stage else { return None };
        (slot.stage, slot.not_before, slot.checkpoint) =
            (Stage::Idle, now.after(limits::BACKUP_READ_PAUSE), checkpoint);
        Some(id)
    }
}

impl Node {
    pub(super) fn handle_backup_request(&mut self, conn: ConnId, id: u64, request: BackupRequest) {
        if let Err(code) = self.authorize(conn, Permission::CopyData) {
            return self.reject(conn, id, code);
        }
        // Later entries may not be committed.
        let applied = self.state.applied();
        let piece = match request {
            BackupRequest::Head => return self.start_fresh_query(conn, FreshQuery::BackupHead { id }),
            BackupRequest::Files { offset } => {
                return match self.list_files_for_backup(conn, offset) {
                    Ok(page) => self.reply(conn, Response::Backup { id, response: page.into() }),
                    Err(text) => self.reject_backup(conn, id, &text),
                };
            }
            BackupRequest::Record { index } if index <= applied => return self.record_backup(conn, id, index),
            BackupRequest::Entries { from, to } if from <= to && to <= applied => Piece::Entries { from, to },
            BackupRequest::Checkpoint { offset } => Piece::Checkpoint { offset },
            BackupRequest::Record { .. } | BackupRequest::Entries { .. } => {
                return self.reject_backup(conn, id, "this server has not applied these entries");
            }
        };
        if let Err(text) = self.backups.enqueue(conn, id, piece) {
            self.reject_backup(conn, id, &text);
        }
    }

    pub(super) fn send_backup_head(&mut self, conn: ConnId, id: u64, fresh: bool) {
        let head = match self.backup_head() {
            _ if !fresh => {
                return self.reject_backup(conn, id, "no quorum, so this server may lack the latest entries");
            }
            Ok(head) => head,
            Err(text) => return self.reject_backup(conn, id, text),
        };
        let (first, recorded) = (self.first_offered_entry(), self.state.last_backup().index);
        self.reply(conn, Response::Backup { id, response: BackupResponse::Head { head, first, recorded }.into() });
    }

    fn backup_head(&self) -> Result<BackupHead, &'static str> {
        let index = self.state.applied();
        let chain = self.cluster.chain_at(index).filter(|_| self.halted.is_none());
        let chain = chain.ok_or("this server is catching up or has stopped applying entries")?;
        Ok(BackupHead {
            cluster: self.cluster.sender().cluster,
            index,
            chain,
            digest: self.state.digest(),
            time_ms: self.now.wall_ms.max(self.state.clock().time_ms),
            messages: self.state.messages(),
            trimmed: self.state.trimmed(),
        })
    }

    /// Returns a page of the posted files. The first page fixes their ids, so that a backup knows exactly which files
    /// its last entry needs, even if some are deleted meanwhile.
    fn list_files_for_backup(&mut self, conn: ConnId, offset: u64) -> Result<BackupResponse, String> {
        let (head, table) = (self.backup_head(), self.state.files());
        let listing = &mut self.backups.slot(conn)?.listing;
        if offset == 0 {
            *listing = Some((head?, table.posted().map(|(file, _)| file).collect()));
        }
        let (head, ids) = listing.as_ref().ok_or("the listing must start at offset 0")?;
        let page = ids.iter().skip(usize::try_from(offset).unwrap_or(usize::MAX)).take(limits::BACKUP_FILES_PER_PAGE);
        let files = page.map(|file| (*file, table.get(*file).and_then(|record| record.content.clone()))).collect();
        Ok(BackupResponse::Files { head: *head, files, total: ids.len() as u64 })
    }

    fn record_backup(&mut self, conn: ConnId, id: u64, index: LogIndex) {
        if self.state.level() < FeatureLevel::BACKUPS {
            let text = self.upgrade_needed_message(FeatureLevel::BACKUPS);
            return self.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
        }
        if index > self.state.last_backup().index {
            self.push_command(&Command::Server(ServerCommand::BackedUp { index }));
        }
        self.reply(conn, Response::Backup { id, response: BackupResponse::Proposed.into() });
    }

    /// Issues the reads whose pause has ended.
    pub(super) fn issue_backup_reads(&mut self) {
        while let Some((conn, piece, checkpoint)) = self.backups.start_read(self.now.tick) {
            match piece {
                Piece::Entries { from, to } => {
                    let token = self.register_read(PendingRead::Backup(conn));
                    let (group, bytes_max) = (GroupId::ROOT, limits::BACKUP_READ_BYTES_MAX);
                    self.effects.push_back(Effect::Read(ReadRequest::Entries { token, group, from, to, bytes_max }));
                }
                Piece::Checkpoint { offset } => {
                    self.read_checkpoint_chunk(ChunkRecipient::Backup(conn), checkpoint.filter(|_| offset > 0), offset)
                }
            }
        }
    }

    /// Sends the result of a log read. There are no entries if they were trimmed or are unreadable.
    pub(super) fn on_backup_entries(&mut self, conn: ConnId, entries: &[Entry]) {
        let Some(id) = self.backups.finish_read(self.now.tick, conn, None) else { return };
        if entries.is_empty() {
            return self.reject_backup(conn, id, "this server has trimmed these entries or cannot read them");
        }
        let mut encoded = Vec::with_capacity(limits::CLIENT_FRAME_BYTES_MAX);
        entries.iter().for_each(|entry| encode_entry(entry, &mut encoded));
        self.reply(conn, Response::Backup { id, response: BackupResponse::Entries(Blob::new(&encoded)).into() });
    }

    pub(super) fn on_backup_chunk(&mut self, conn: ConnId, piece: Option<(CheckpointId, u64, Blob)>) {
        let selected = piece.as_ref().map(|(checkpoint, ..)| *checkpoint);
        let Some(id) = self.backups.finish_read(self.now.tick, conn, selected) else { return };
        let Some((CheckpointId { bytes: size, .. }, _, chunk)) = piece else {
            return self.reject_backup(conn, id, "this server has removed the checkpoint or cannot read it");
        };
        self.reply(conn, Response::Backup { id, response: BackupResponse::Checkpoint { chunk, size }.into() });
    }

    /// Rejects a request that may succeed later or at another server.
    fn reject_backup(&mut self, conn: ConnId, id: u64, text: &str) {
        self.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text: text.to_owned() });
    }
}
