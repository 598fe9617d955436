//! The blocking client.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::connection::{Connection, Connector};
use super::error::Error;
use super::file::{Attachment, transfer_error};
use super::post::{Post, Receipt};
use super::subscription::{Start, Subscription};
use crate::chat::admission::fold_room;
use crate::client::core::calls::Query;
use crate::client::files::{self, DownloadDirectory, FileFailure, FileSource};
use crate::limits;
use crate::model::{AccountRequest, ErrorCode, Operation, Outcome};
use crate::types::RoomId;

/// A blocking client that fails over between the servers of a cluster.
///
/// Create one with [`Client::builder`]. Dropping it closes its session.
pub struct Client {
    connector: Connector,
    /// `None` after a failed call. The next call opens a new connection.
    connection: Option<Connection>,
    /// Cached IDs of the rooms that this client has posted to, keyed by the name that the caller passed.
    rooms: BTreeMap<String, RoomId>,
}

impl Client {
    pub(super) fn connect(connector: Connector, has_token: bool) -> Result<Client, Error> {
        let deadline = connector.deadline();
        let mut connection = connector.open()?;
        connection.wait_until_connected(deadline)?;
        if has_token {
            verify_token(&mut connection, deadline)?;
        }
        Ok(Client { connector, connection: Some(connection), rooms: BTreeMap::new() })
    }

    /// Posts a message and waits until a majority of the servers have written it to disk. Creates the room if it does
    /// not exist.
    ///
    /// The message is stored exactly once, even if a server fails during the call. The client caches the room's ID, so
    /// later calls with the same `room` go to the same room even if it has been renamed. It forgets the IDs after a
    /// connection error, and when the cluster has been restored from a backup.
    ///
    /// # Errors
    /// [`Error::Unacknowledged`] means that the message may or may not have been stored. [`Error::Rejected`],
    /// [`Error::NoQuorum`] and [`Error::Unreachable`] mean that it was not stored. The first call after a restore may be
    /// rejected with the code `history_changed`, because the name may now mean another room.
    pub fn send(&mut self, room: &str, post: impl Into<Post>) -> Result<Receipt, Error> {
        let post = post.into().normalize()?;
        let deadline = self.connector.deadline();
        let id = self.room_id(room, deadline)?;
        let outcome = self.submit(post.into_operation(id), deadline)?;
        self.receipt(room, id, outcome)
    }

    /// Posts a message with the file at `path`, and waits until a majority of the servers have both on disk. The text may
    /// be empty. Otherwise it is like [`Client::send`], but the timeout limits the time without progress.
    ///
    /// # Errors
    /// As for [`Client::send`], and [`Error::File`]. The message of a rejection names the limit that the file exceeds.
    pub fn upload(&mut self, room: &str, path: impl AsRef<Path>, post: impl Into<Post>) -> Result<Receipt, Error> {
        let (path, post) = (path.as_ref(), post.into().with_plain_text()?);
        let mut source = FileSource::open(path).map_err(Error::File)?;
        let id = self.room_id(room, self.connector.deadline())?;
        let upload = post.into_upload(id, path.file_name().unwrap_or_default().to_string_lossy().into_owned());
        let timeout = Some(self.connector.timeout);
        let uploaded = self.transfer(|connection| files::upload(connection, &mut source, upload, timeout))?;
        self.receipt(room, id, uploaded.outcome)
    }

    /// Saves a file in `directory`, which is created if necessary, and returns its path. The file appears only when it is
    /// complete. It never replaces another: if its name is taken, it gets a number.
    ///
    /// # Errors
    /// [`Error::Rejected`] with the code `no_such_file` if the file was deleted or has expired, [`Error::File`], or a
    /// connection error.
    pub fn download(&mut self, attachment: &Attachment, directory: impl AsRef<Path>) -> Result<PathBuf, Error> {
        let directory = DownloadDirectory::open(directory.as_ref()).map_err(Error::File)?;
        let timeout = Some(self.connector.timeout);
        self.transfer(|connection| files::download(connection, &attachment.file, &directory, timeout))
    }

    /// Runs a transfer. A rejection or a local error keeps the connection, which then still cancels the reservation.
    fn transfer<T>(&mut self, run: impl FnOnce(&mut Connection) -> Result<T, FileFailure<Error>>) -> Result<T, Error> {
        let result = self.with_connection(|connection| {
            match run(connection).map_err(|failure| transfer_error(connection, failure)) {
                Err(error @ (Error::Rejected { .. } | Error::File(_))) => Ok(Err(error)),
                result => result.map(Ok),
            }
        })?;
        // The room may have been deleted, so resolve its name again next time.
        result.inspect_err(|_| self.rooms.clear())
    }

    fn room_id(&mut self, room: &str, deadline: Option<Instant>) -> Result<RoomId, Error> {
        match self.rooms.get(room) {
            Some(id) => Ok(*id),
            None => self.find_or_create(room, deadline),
        }
    }

    fn receipt(&mut self, room: &str, id: RoomId, outcome: Outcome) -> Result<Receipt, Error> {
        match outcome {
            Outcome::Posted { room: stored_in, seq, .. } if stored_in == id => Ok(Receipt { seq: seq.0 }),
            Outcome::Posted { .. } => Err(Error::Rejected {
                code: "posted_elsewhere",
                message: "the idempotency key was already used in another room".to_string(),
            }),
            outcome => {
                // The room may have been deleted, so resolve its name again next time.
                self.rooms.remove(room);
                Err(rejection(&outcome))
            }
        }
    }

    /// Creates a public room. Succeeds if the room already exists.
    ///
    /// # Errors
    /// [`Error::Rejected`] if the name is invalid or the user may not create rooms, or a connection error.
    pub fn create_room(&mut self, room: &str) -> Result<(), Error> {
        self.find_or_create(room, self.connector.deadline()).map(drop)
    }

    /// Subscribes to an existing room. The subscription has its own connection, so the client stays usable.
    ///
    /// # Errors
    /// [`Error::Rejected`] with the code `no_such_room` if the room does not exist or is a private room that the
    /// user is not a member of, or a connection error.
    pub fn subscribe(&self, room: &str, start: Start) -> Result<Subscription, Error> {
        fold_room(room).map_err(Error::rejected)?;
        Subscription::open(&self.connector, room, start)
    }

    fn find_or_create(&mut self, name: &str, deadline: Option<Instant>) -> Result<RoomId, Error> {
        let room = fold_room(name).map_err(Error::rejected)?;
        match self.submit(Operation::Create { room, or_find: true }, deadline) {
            Ok(Outcome::Room { room, .. }) => {
                self.rooms.insert(name.to_string(), room);
                Ok(room)
            }
            Ok(outcome) => Err(rejection(&outcome)),
            // The room may or may not have been created, but no message has been sent, so report that nothing was
            // posted.
            Err(Error::Unacknowledged) => Err(Error::NoQuorum),
            Err(error) => Err(error),
        }
    }

    fn submit(&mut self, operation: Operation<'static>, deadline: Option<Instant>) -> Result<Outcome, Error> {
        self.with_connection(|connection| connection.submit(operation, deadline))
    }

    fn with_connection<T>(&mut self, call: impl FnOnce(&mut Connection) -> Result<T, Error>) -> Result<T, Error> {
        let mut connection = self.connection.take().map_or_else(|| self.connector.open(), Ok)?;
        // An error drops the connection and its outbox, so that a failed operation is not sent later.
        let outcome = call(&mut connection);
        // A new connection could not tell whether the IDs are still valid.
        if outcome.is_err() || std::mem::take(&mut connection.has_new_history) {
            self.rooms.clear();
        }
        self.connection = outcome.is_ok().then_some(connection);
        outcome
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        if let Some(connection) = self.connection.take() {
            connection.close();
        }
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").field("options", &self.connector.options).finish_non_exhaustive()
    }
}

/// Fails if the cluster does not recognize the token. Without this check, a cluster that allows guests would treat an
/// invalid token as a guest's key.
fn verify_token(connection: &mut Connection, deadline: Option<Instant>) -> Result<(), Error> {
    let mut delays = limits::CLIENT_TOKEN_RETRIES.iter();
    loop {
        match (connection.query(Query::Account(AccountRequest::Whoami), deadline), delays.next()) {
            (Err(Error::Rejected { .. }), Some(delay)) => std::thread::sleep(Duration::from_micros(delay.0)),
            (result, _) => return result.map(drop),
        }
    }
}

fn rejection(outcome: &Outcome) -> Error {
    Error::rejected(if let Outcome::Refused(code) = outcome { *code } else { ErrorCode::Malformed })
}
