//! Serves backups. A client pulls one bounded piece at a time, which the log reader or the maintenance worker reads, so
//! a slow client needs no queue and a fast one cannot crowd out the others.

use std::collections::BTreeMap;

use super::maintenance::{ChunkRecipient, MaintenanceState};
use crate::chat::authorization::Permission;
use crate::chat::cluster::time_resets::is_in_future;
use crate::chat::command::{Command, ServerCommand};
use crate::consensus::message::{CheckpointId, Entry};
use crate::limits;
use crate::model::{BackupHead, BackupRequest, BackupResponse, ErrorCode, Response};
use crate::node::reads::FreshQuery;
use crate::node::{Context, Effect, PendingRead, View};
use crate::protocol::wire::backup::encode_entry;
use crate::storage::log::ReadRequest;
use crate::types::{Blob, ConnId, FeatureLevel, FileId, GroupId, LogIndex, Tick};

/// The connections that read for a backup. A connection keeps its slot until it closes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct Backups(BTreeMap<ConnId, Slot>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Slot {
    stage: Stage,
    /// The earliest time for the next read.
    not_before: Tick,
    /// The entry after those that were sent last.
    next_entry: LogIndex,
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

    pub fn accepts_read(&self, conn: ConnId) -> bool {
        self.0.get(&conn).is_none_or(|slot| slot.stage == Stage::Idle)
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

    /// Handles a request.
    /// Returns the query to start if the request has to wait for an up-to-date state.
    pub fn handle_request(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        id: u64,
        mut request: BackupRequest,
    ) -> Option<FreshQuery> {
        if let Err(code) = cx.authorize(conn, Permission::CopyData) {
            cx.reject(conn, id, code);
            return None;
        }
        // Later entries may not be committed.
        let applied = cx.state.applied();
        if let BackupRequest::Entries { from: from @ LogIndex(0), .. } = &mut request
            && let Some(slot) = self.0.get(&conn)
        {
            *from = slot.next_entry;
        }
        let result = match request {
            BackupRequest::Head => return Some(FreshQuery::BackupHead { id }),
            BackupRequest::Standing => {
                let response = BackupResponse::Standing(crate::node::cluster::standing(cx)).into();
                cx.reply(conn, Response::Backup { id, response });
                Ok(())
            }
            BackupRequest::Files { offset } => {
                let page = self.list_files(cx, conn, offset);
                page.map(|page| cx.reply(conn, Response::Backup { id, response: page.into() }))
            }
            BackupRequest::Record { index } if index <= applied => {
                record_backup(cx, conn, id, index);
                Ok(())
            }
            BackupRequest::Entries { from, to } if from <= to && to <= applied => {
                self.enqueue(conn, id, Piece::Entries { from, to })
            }
            BackupRequest::Checkpoint { offset } => self.enqueue(conn, id, Piece::Checkpoint { offset }),
            BackupRequest::Record { .. } | BackupRequest::Entries { .. } => {
                Err("this server has not applied these entries".to_owned())
            }
        };
        if let Err(text) = result {
            reject_backup(cx, conn, id, &text);
        }
        None
    }

    /// Returns a page of the posted files. The first page fixes their ids, so that a backup knows exactly which files
    /// its last entry needs, even if some are deleted meanwhile.
    fn list_files(&mut self, view: &View, conn: ConnId, offset: u64) -> Result<BackupResponse, String> {
        let (head, table) = (backup_head(view), view.state.files());
        let listing = &mut self.slot(conn)?.listing;
        if offset == 0 {
            *listing = Some((head?, table.posted().map(|(file, _)| file).collect()));
        }
        let (head, ids) = listing.as_ref().ok_or("the listing must start at offset 0")?;
        let page = ids.iter().skip(usize::try_from(offset).unwrap_or(usize::MAX)).take(limits::BACKUP_FILES_PER_PAGE);
        let files = page.map(|file| (*file, table.get(*file).and_then(|record| record.content.clone()))).collect();
        Ok(BackupResponse::Files { head: *head, files, total: ids.len() as u64 })
    }

    /// Issues the reads whose pause has ended.
    pub fn issue_reads(&mut self, cx: &mut Context<'_>, maintenance: &mut MaintenanceState) {
        while let Some((conn, piece, checkpoint)) = self.start_read(cx.now.tick) {
            match piece {
                Piece::Entries { from, to } => {
                    let token = cx.output.register_read(PendingRead::Backup(conn));
                    let (group, bytes_max) = (GroupId::ROOT, limits::BACKUP_READ_BYTES_MAX);
                    cx.output.emit(Effect::Read(ReadRequest::Entries { token, group, from, to, bytes_max }));
                }
                Piece::Checkpoint { offset } => maintenance.read_checkpoint_chunk(
                    cx,
                    ChunkRecipient::Backup(conn),
                    checkpoint.filter(|_| offset > 0),
                    offset,
                ),
            }
        }
    }

    /// Sends the result of a log read. There are no entries if they were trimmed or are unreadable.
    pub fn on_entries(&mut self, cx: &mut Context<'_>, conn: ConnId, entries: &[Entry]) {
        let Some(id) = self.finish_read(cx.now.tick, conn, None) else { return };
        let Some(last) = entries.last() else {
            return reject_backup(cx, conn, id, "this server has trimmed these entries or cannot read them");
        };
        self.0.entry(conn).and_modify(|slot| slot.next_entry = last.index.next());
        let mut encoded = Vec::with_capacity(limits::CLIENT_FRAME_BYTES_MAX);
        entries.iter().for_each(|entry| encode_entry(entry, &mut encoded));
        cx.reply(conn, Response::Backup { id, response: BackupResponse::Entries(Blob::new(&encoded)).into() });
    }

    pub fn on_chunk(&mut self, cx: &mut Context<'_>, conn: ConnId, piece: Option<(CheckpointId, u64, Blob)>) {
        let selected = piece.as_ref().map(|(checkpoint, ..)| *checkpoint);
        let Some(id) = self.finish_read(cx.now.tick, conn, selected) else { return };
        let Some((CheckpointId { bytes: size, .. }, _, chunk)) = piece else {
            return reject_backup(cx, conn, id, "this server has removed the checkpoint or cannot read it");
        };
        cx.reply(conn, Response::Backup { id, response: BackupResponse::Checkpoint { chunk, size }.into() });
    }
}

pub(in crate::node) fn send_backup_head(cx: &mut Context<'_>, conn: ConnId, id: u64, fresh: bool) {
    let head = match backup_head(cx) {
        _ if !fresh => {
            return reject_backup(cx, conn, id, "no quorum, so this server may lack the latest entries");
        }
        Ok(head) => head,
        Err(text) => return reject_backup(cx, conn, id, text),
    };
    let (first, recorded) = (cx.first_offered_entry(), cx.state.cluster().last_backup().index);
    cx.reply(conn, Response::Backup { id, response: BackupResponse::Head { head, first, recorded }.into() });
}

fn backup_head(view: &View) -> Result<BackupHead, &'static str> {
    let index = view.state.applied();
    let chain = view.cluster.chain_at(index).filter(|_| view.halted.is_none());
    let chain = chain.ok_or("this server is catching up or has stopped applying entries")?;
    Ok(BackupHead {
        cluster: view.cluster.sender().cluster,
        index,
        chain,
        digest: view.state.digest(),
        time_ms: match view.state.clock().time_ms {
            log_ms if is_in_future(log_ms, view.now.wall_ms) => view.now.wall_ms,
            log_ms => log_ms.max(view.now.wall_ms),
        },
        messages: view.state.messages(),
        trimmed: view.state.trimmed(),
    })
}

fn record_backup(cx: &mut Context<'_>, conn: ConnId, id: u64, index: LogIndex) {
    if cx.state.level() < FeatureLevel::BACKUPS {
        let text = cx.upgrade_needed_message(FeatureLevel::BACKUPS);
        return cx.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
    }
    if index > cx.state.cluster().last_backup().index {
        cx.output.push_command(&Command::Server(ServerCommand::BackedUp { index }));
    }
    cx.reply(conn, Response::Backup { id, response: BackupResponse::Proposed.into() });
}

/// Rejects a request that may succeed later or at another server.
fn reject_backup(cx: &mut Context<'_>, conn: ConnId, id: u64, text: &str) {
    cx.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text: text.to_owned() });
}
