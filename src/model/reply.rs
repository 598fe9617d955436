//! Replies. A reply is a notice whose first tag is `reply-to:` and the number of an earlier message in the same room.
//!
//! The tag lets every kind of message be a reply, also in a cluster that is being upgraded, and clients of earlier
//! releases display it. It does not count against the limit for the sender's tags.
//!
//! Threads are flat: a reply to a reply belongs to the thread of the first message. See [`ThreadPlace`].

use std::borrow::Cow;

use super::{Amendment, EventKind, Notice, Operation, RoomEvent};
use crate::types::{RoomId, Seq};

const TAG_PREFIX: &str = "reply-to:";

impl Notice<'_> {
    /// Returns the number of the message that this notice replies to.
    #[must_use]
    pub fn reply_to(&self) -> Option<Seq> {
        self.split_reply_tag().map(|(parent, _)| parent)
    }

    /// Makes the notice a reply to a message. `None` leaves it unchanged.
    #[must_use]
    pub fn replying_to(mut self, parent: Option<Seq>) -> Self {
        if parent.is_some() {
            self.tags = with_reply_tag(parent, self.other_tags().to_string()).into();
        }
        self
    }

    /// Returns the tags without the one that makes the notice a reply.
    pub(crate) fn other_tags(&self) -> &str {
        self.split_reply_tag().map_or(&self.tags, |(_, others)| others)
    }

    fn split_reply_tag(&self) -> Option<(Seq, &str)> {
        let tags = self.tags.strip_prefix(TAG_PREFIX)?;
        let (number, others) = tags.split_once(',').unwrap_or((tags, ""));
        Some((Seq(number.parse().ok().filter(|number| *number > 0)?), others))
    }

    /// Returns whether the notice is a reply with nothing but a text.
    pub(crate) fn is_plain_reply(&self) -> bool {
        self.split_reply_tag().is_some_and(|(_, others)| others.is_empty())
            && self.len() == self.text.len() + self.tags.len()
            && self.priority == Notice::DEFAULT_PRIORITY
    }
}

/// Prepends the tag of a reply to comma-separated tags, if there is a `parent`.
pub(crate) fn with_reply_tag(parent: Option<Seq>, tags: String) -> String {
    let Some(parent) = parent else { return tags };
    format!("{TAG_PREFIX}{parent}{}{tags}", if tags.is_empty() { "" } else { "," })
}

impl RoomEvent<'_> {
    /// Returns the number of the earlier message that this message replies to.
    #[must_use]
    pub fn reply_to(&self) -> Option<Seq> {
        self.what.notice()?.reply_to().filter(|parent| *parent < self.seq)
    }
}

impl EventKind<'_> {
    /// Replaces the text of a message or edit.
    pub(crate) fn set_text(&mut self, text: String) {
        match self {
            EventKind::Notice(notice) => notice.text = text.into(),
            EventKind::File(message) => message.notice.text = text.into(),
            EventKind::Amended(_, edit) => **edit = Amendment::Text(text.into()),
            kind => *kind = EventKind::Message(text.into()),
        }
    }
}

impl<'a> Operation<'a> {
    /// Returns the operation that posts a text, as a reply if there is a `parent`.
    pub(crate) fn post_or_reply(room: RoomId, text: Cow<'a, str>, parent: Option<Seq>) -> Operation<'a> {
        Operation::posting(room, Notice { text, ..Notice::default() }.replying_to(parent), None)
    }

    /// Returns the message that this operation answers.
    pub(crate) fn reply_to(&self) -> Option<Seq> {
        self.notice()?.1.reply_to()
    }

    /// Keeps a reply out of its room's timeline, or shows it there.
    pub(crate) fn with_thread_only(mut self, is_thread_only: bool) -> Operation<'a> {
        let mut extras = self.take_extras();
        extras.place_reply(&self, |place| place.is_thread_only = is_thread_only);
        self.wrap(extras)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_first_tag_with_a_message_number_makes_a_reply() {
        for (tags, parent, others) in [
            ("reply-to:12", Some(12), ""),
            ("reply-to:12,db,prod", Some(12), "db,prod"),
            ("db,reply-to:12", None, "db,reply-to:12"),
            ("reply-to:ann", None, "reply-to:ann"),
            ("reply-to:0", None, "reply-to:0"),
            ("", None, ""),
        ] {
            let notice = Notice { tags: tags.into(), ..Notice::default() };
            assert_eq!((notice.reply_to(), notice.other_tags()), (parent.map(Seq), others), "{tags}");
            let reply = notice.replying_to(Some(Seq(7)));
            assert_eq!((reply.reply_to(), reply.other_tags()), (Some(Seq(7)), others), "{tags}");
        }
    }
}
