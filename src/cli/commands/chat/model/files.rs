//! The chat's file commands. The caller performs the transfers.

use std::collections::VecDeque;

use super::ChatModel;
use crate::cli::commands::chat::input::FileCommand;
use crate::cli::commands::render::Style;
use crate::limits;
use crate::model::{Attachment, EventKind, RoomEvent};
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
        };
        self.files.requests.push_back(request);
    }
}
