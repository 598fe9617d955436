//! The chat's file commands. The caller performs the transfers.

use std::collections::{BTreeMap, VecDeque};

use super::{ChatModel, PendingRequest};
use crate::cli::commands::chat::input::FileCommand;
use crate::cli::commands::render::{Style, sanitize};
use crate::client::core::calls::{Query, Ticket};
use crate::limits;
use crate::model::{
    Amendment, Attachment, EventKind, FileCursor, Operation, OwnFile, OwnFiles, RoomEvent, count_files, format_bytes,
};
use crate::types::RoomId;

/// What the caller is to do. Paths are as the user typed them, without quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TransferRequest {
    Upload { user: String, room: RoomId, path: String, text: String },
    Download { attachment: Attachment, directory: String },
    Cancel,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ChatFiles {
    /// The files that were displayed, each with its number for `/download`. The latest to be displayed is last. Unlike
    /// a message's number, this one is unique across rooms.
    shown: VecDeque<(u64, Attachment)>,
    last_number: u64,
    /// The files that `/files` has listed, by id, and where `/files more` continues.
    listed: BTreeMap<u64, OwnFile>,
    more: Option<FileCursor>,
    requests: VecDeque<TransferRequest>,
    pub is_uploading: bool,
}

impl ChatFiles {
    /// Returns what to append to the line of an event: for a file, the command that downloads it.
    pub fn hint(&mut self, event: &RoomEvent<'_>, style: Style) -> String {
        let EventKind::File(message) = &event.what else { return String::new() };
        let at = self.shown.iter().position(|(_, attachment)| attachment.id == message.attachment.id);
        let (number, attachment) = at.and_then(|at| self.shown.remove(at)).unwrap_or_else(|| {
            self.last_number += 1;
            (self.last_number, message.attachment.clone())
        });
        if self.shown.len() == limits::CLIENT_SHOWN_FILES_MAX {
            self.shown.pop_front();
        }
        self.shown.push_back((number, attachment));
        format!("  {}", style.dim(&format!("(/download {number})")))
    }

    /// Forgets the files, whose ids mean nothing in a changed history.
    pub fn forget(&mut self) {
        self.shown.clear();
        self.listed.clear();
        self.more = None;
    }
}

impl ChatModel {
    pub(crate) fn next_transfer(&mut self) -> Option<TransferRequest> {
        self.files.requests.pop_front()
    }

    pub(crate) fn set_uploading(&mut self, is_uploading: bool) {
        self.files.is_uploading = is_uploading;
    }

    pub(super) fn execute_file_command(&mut self, command: FileCommand) {
        let request = match command {
            FileCommand::Upload { path, text } => {
                let Some(room) = self.rooms.current else { return self.report_no_room(None) };
                (self.rooms.last_sent, self.files.is_uploading) = (Some(room), true);
                TransferRequest::Upload { user: self.name.clone(), room, path, text }
            }
            FileCommand::Download { number, directory } => {
                let found = self.files.shown.iter().rfind(|(shown, _)| number.is_none_or(|number| number == *shown));
                let Some((_, attachment)) = found else {
                    return self.note("no such file has been shown; /history and /search show older files");
                };
                TransferRequest::Download { attachment: attachment.clone(), directory }
            }
            FileCommand::Cancel => TransferRequest::Cancel,
            FileCommand::List => {
                self.files.listed.clear();
                return self.query(PendingRequest::OwnFiles, Query::OwnFiles(None));
            }
            FileCommand::ListMore if self.files.more.is_none() => {
                return self.note("no more files; /files starts the list again");
            }
            FileCommand::ListMore => return self.query(PendingRequest::OwnFiles, Query::OwnFiles(self.files.more)),
            FileCommand::Delete(ids) => return self.delete_files(&ids),
        };
        self.files.requests.push_back(request);
    }

    pub(super) fn show_own_files(&mut self, ticket: Ticket, page: OwnFiles) {
        self.requests.remove(ticket);
        let hint = if page.files.is_empty() { "" } else { "; /files delete ID deletes a file and its message" };
        for file in page.files {
            let (size, name, room) = (format_bytes(file.size), sanitize(&file.name), sanitize(&file.room));
            self.print(format!("  ID {:<8} {size:>10}  {name} (message {} in {room})", file.id.0, file.seq));
            self.files.listed.insert(file.id.0, file);
        }
        if page.hidden > 0 {
            self.note(&format!("not shown: {} in rooms that you can no longer read", count_files(page.hidden)));
        }
        let [used, quota] = [page.bytes, page.quota_bytes].map(format_bytes);
        self.note(&format!("you use {used} of {quota} for {}{hint}", count_files(page.count)));
        self.files.more = page.more;
        if page.more.is_some() {
            self.note("/files more continues the list");
        }
        if !page.fresh {
            self.note("no quorum; the list of files may be out of date");
        }
    }

    /// Deletes the messages of listed files. A mistyped id deletes none of them.
    fn delete_files(&mut self, ids: &[u64]) {
        let files: Result<Vec<_>, _> = ids.iter().map(|id| self.files.listed.get(id).cloned().ok_or(id)).collect();
        let files = match files {
            Ok(files) => files,
            Err(id) => return self.note(&format!("no listed file has the ID {id}; /files lists them")),
        };
        for OwnFile { name, room, room_id, seq, .. } in files {
            let confirmation = format!("you deleted {} in {}", sanitize(&name), sanitize(&room));
            let operation = Operation::Amend { room: room_id, seq, amendment: Amendment::Deleted };
            self.submit(PendingRequest::Confirm(confirmation), operation);
        }
    }
}
