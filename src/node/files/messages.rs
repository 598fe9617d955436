//! What a server adds about files to the events and outcomes that it sends.

use crate::chat::EventLocation;
use crate::chat::command::{Command, Stamp};
use crate::model::{EventKind, Operation, Outcome, Response, RoomEvent, SequencedOperation};
use crate::node::Node;
use crate::types::ConnId;

impl Node {
    /// Builds a command's event as this server sends it, which includes the URL of a file.
    pub(in crate::node) fn event_of<'a>(
        &self,
        command: &'a Command<'_>,
        stamp: &Stamp,
        location: EventLocation,
    ) -> Option<RoomEvent<'a>> {
        let mut event = command.event(stamp, location)?;
        if let EventKind::File(message) = &mut event.what
            && let Some(base) = self.config.web_url(self.me)
        {
            message.url = format!("{}{}", base.trim_end_matches('/'), message.attachment.path());
        }
        Some(event)
    }

    /// Tells a client which limit has rejected its reservation. An outcome has only the code.
    pub(in crate::node) fn explain_file_limit(
        &mut self,
        conn: ConnId,
        SequencedOperation { head, act: operation, .. }: &SequencedOperation<'_>,
        outcome: &Outcome,
    ) {
        if let (Operation::ReserveFile { size, .. }, &Outcome::Refused(code)) = (operation, outcome)
            && let Some(limit) = self.state.exceeded_file_limit(head.session, *size).filter(|it| it.code() == code)
        {
            self.reply(conn, Response::Refused { id: head.seq.0, code, text: limit.to_string() });
        }
    }
}
