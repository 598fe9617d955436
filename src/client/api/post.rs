//! An outgoing message and its acknowledgement.

use super::error::Error;
use crate::chat::admission;
use crate::client::core::files::Upload;
use crate::client::key::idempotency_key;
use crate::limits;
use crate::model::{IdempotencyKey, Notice, Operation};
use crate::types::{RoomId, Seq};
use crate::util::plain_text::PlainText;

/// A message to [send](crate::Client::send). A `&str` or `String` converts into one.
///
/// ```
/// let alert = syncnet::Post::new("disk is 95% full").title("db1").priority(5).key("db1-disk");
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Post {
    notice: Notice<'static>,
    idempotency_key: Option<IdempotencyKey>,
}

/// The acknowledgement of a stored message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Receipt {
    /// The number of the message in its room, starting at 1.
    pub seq: u64,
}

impl Post {
    /// Creates a plain message. CRLF becomes LF; a byte order mark and terminal escape sequences are removed.
    pub fn new(text: impl Into<String>) -> Post {
        Post { notice: Notice { text: text.into().into(), ..Notice::default() }, idempotency_key: None }
    }

    /// Sets a one-line title.
    pub fn title(mut self, title: impl Into<String>) -> Post {
        self.notice.title = title.into().into();
        self
    }

    /// Sets the priority, from 1 (lowest) to 5 (urgent). The default is 3.
    pub fn priority(mut self, priority: u8) -> Post {
        self.notice.priority = priority;
        self
    }

    /// Attaches a URL.
    pub fn link(mut self, url: impl Into<String>) -> Post {
        self.notice.link = url.into().into();
        self
    }

    /// Adds a tag. To add several at once, separate them with commas.
    pub fn tag(mut self, tag: &str) -> Post {
        let separator = if self.notice.tags.is_empty() { "" } else { "," };
        self.notice.tags.to_mut().extend([separator, tag]);
        self
    }

    /// Makes the message replace the sender's previous message with the same key in this room.
    pub fn key(mut self, key: impl Into<String>) -> Post {
        self.notice.key = key.into().into();
        self
    }

    /// Makes the message a reply to the message with this number in the same room.
    pub fn reply_to(mut self, seq: u64) -> Post {
        self.notice = self.notice.replying_to(Some(Seq(seq)));
        self
    }

    /// Sets an idempotency key, which makes it safe to send the message again, even after a restart. The cluster stores
    /// one message per sender and key, and responds to a duplicate with the original [`Receipt`]. This is equivalent to
    /// `syncnet send --id`.
    pub fn idempotency_key(mut self, key: &str) -> Post {
        self.idempotency_key = Some(idempotency_key(key, 1));
        self
    }

    /// Cleans up the text and validates the message. A message that is too large for a frame must never be submitted,
    /// because every server would respond by closing the connection.
    pub(super) fn normalize(self) -> Result<Post, Error> {
        let post = self.with_plain_text()?;
        admission::check_notice(&post.notice, limits::MESSAGE_BYTES_CEILING).map_err(Error::rejected)?;
        Ok(post)
    }

    pub(super) fn with_plain_text(mut self) -> Result<Post, Error> {
        let plain = PlainText::read(self.notice.text.into_owned().into_bytes());
        let plain = plain.map_err(|error| Error::Rejected { code: error.code().name(), message: error.to_string() })?;
        self.notice.text = plain.text.into();
        Ok(self)
    }

    pub(super) fn into_upload(self, room: RoomId, name: String) -> Upload {
        Upload { notice: self.notice, dedup: self.idempotency_key, ..Upload::new(room, name, 0) }
    }

    pub(super) fn into_operation(self, room: RoomId) -> Operation<'static> {
        Operation::posting(room, self.notice, self.idempotency_key)
    }
}

impl From<&str> for Post {
    fn from(text: &str) -> Post {
        Post::new(text)
    }
}

impl From<String> for Post {
    fn from(text: String) -> Post {
        Post::new(text)
    }
}
