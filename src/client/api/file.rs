//! Files that are attached to messages.

use super::connection::Connection;
use super::error::Error;
use crate::client::core::calls::{DeliveryStatus, Event, Ticket};
use crate::client::core::files::{FileEvent, TransferError};
use crate::client::files::{FileConnection, FileFailure};
use crate::client::link::{self, ClientStopped};
use crate::model;

/// The file of a [`Message`](crate::Message). Pass it to [`Client::download`](crate::Client::download).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attachment {
    pub(super) file: Box<model::Attachment>,
    pub(super) url: String,
}

impl Attachment {
    /// Returns the name that the sender gave the file.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.file.name
    }

    /// Returns the size in bytes.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.file.size
    }

    /// Returns the media type, such as `image/png`, which a server has derived from the contents.
    #[must_use]
    pub fn media_type(&self) -> &str {
        &self.file.media_type
    }

    /// Returns the file's URL, if the server that delivered the message has an HTTP port.
    #[must_use]
    pub fn url(&self) -> Option<&str> {
        Some(self.url.as_str()).filter(|url| !url.is_empty())
    }
}

impl FileConnection for Connection {
    type Error = Error;

    fn client(&self) -> &link::Client {
        &self.link
    }

    fn next_file_event(&mut self, ticket: Ticket) -> Result<FileEvent, Error> {
        loop {
            match self.next_event(None) {
                Ok(Some(Event::File(event))) if event.ticket() == ticket => return Ok(event),
                Ok(_) => {}
                // A server refused to resume the session, but the message may have been posted before.
                Err(Error::Rejected { .. }) if self.has_session => return Err(Error::Unacknowledged),
                Err(error) => return Err(error),
            }
        }
    }
}

pub(super) fn transfer_error(connection: &Connection, failure: FileFailure<Error>) -> Error {
    match failure {
        FileFailure::Connection(error) => error,
        FileFailure::Local(error) => Error::File(error),
        FileFailure::Transfer(error) => match error {
            TransferError::Rejected { code, text } => Error::Rejected { code: code.name(), message: text },
            TransferError::TimedOut(DeliveryStatus::Unreached) => connection.timeout_error(),
            TransferError::TimedOut(DeliveryStatus::NoQuorum) => Error::NoQuorum,
            TransferError::TimedOut(DeliveryStatus::Unknown) => Error::Unacknowledged,
            TransferError::Cancelled => Error::stopped(ClientStopped),
        },
    }
}
