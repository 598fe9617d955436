//! Builds the room events that this server sends, from applied commands or from what the log reader has found.

use std::sync::Arc;

use crate::chat::EventLocation;
use crate::chat::command::{Command, Stamp};
use crate::model::{EventKind, Presentation, RoomEvent};
use crate::node::View;
use crate::protocol::wire::entry;
use crate::storage::log::FoundEvent;
use crate::types::{Position, RoomId};

/// Decodes the command that has produced an event.
pub(in crate::node) fn command_of(found: &FoundEvent) -> Option<(Stamp, Command<'_>)> {
    entry::command_at(&found.entry.payload, found.part)
}

/// Builds a command's event as this server sends it, which includes the URL of a file.
pub(in crate::node) fn event_of<'a>(
    view: &View,
    command: &'a Command<'_>,
    stamp: &Stamp,
    location: EventLocation,
) -> Option<RoomEvent<'a>> {
    let mut event = command.event(stamp, location)?;
    if let EventKind::File(message) = &mut event.what
        && let Some(base) = view.config.web_url(view.me, view.shared_name.as_deref())
    {
        message.url = format!("{}{}", base.trim_end_matches('/'), message.attachment.path());
    }
    Some(event)
}

/// Builds an event unless it was deleted or has expired.
pub(in crate::node) fn visible_event(view: &View, room: RoomId, found: &FoundEvent) -> Option<RoomEvent<'static>> {
    let (stamp, command) = command_of(found)?;
    let event = event_of(view, &command, &stamp, (room, found.position, found.seq))?;
    let is_visible = found.entry.index > view.state.trimmed() && !view.state.is_redacted(&command, &event);
    is_visible.then(|| event.into_owned())
}

/// Returns the presentation of a message with its position, unless a deletion hides it.
pub(super) fn visible_presentation(
    view: &View,
    room: RoomId,
    found: &FoundEvent,
) -> Option<(Position, Arc<Presentation>)> {
    let (stamp, command) = command_of(found)?;
    let presentation = command.presentation()?;
    let event = command.event(&stamp, (room, found.position, found.seq))?;
    (presentation.is_only_place() || !view.state.is_redacted(&command, &event))
        .then(|| (found.position, Arc::clone(presentation)))
}

/// Returns the size of an event's texts in a response.
pub(super) fn encoded_len(kind: &EventKind<'_>) -> usize {
    match kind {
        EventKind::Notice(notice) => notice.len(),
        // It is sent in its text form, followed by the attachment and the URL.
        EventKind::File(message) => {
            let attachment = &message.attachment;
            message.text_form().len() + attachment.name.len() + attachment.media_type.len() + message.url.len()
        }
        _ => kind.text().map_or(0, str::len),
    }
}
